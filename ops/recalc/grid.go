package recalc

import (
	"cmp"
	"errors"
	"iter"
	"regexp"
	"slices"
	"strings"

	"aergo/format/formula"
	"aergo/format/formula/eval"
	"aergo/format/workbook"
)

// grid holds the cells of a workbook. It is an eval.Book.
type grid struct {
	sheets         []workbook.Sheet
	cells          [][][]cell // by sheet, row and column, all counted from 0
	widths         []int
	names          map[string][]string
	lists          [][]workbook.List
	structuredPart *regexp.Regexp
	// refused has the formulas that must not be evaluated, with the reason.
	refused map[eval.Place]error
}

type cell struct {
	value     eval.Value // for a formula, its stored result
	text      string     // the same in plain form
	formula   string
	isFormula bool
	isSaved   bool // the stored result is up to date
}

// maxGridCells limits the cells of all sheets.
const maxGridCells = 2 * maxCells

func readGrid(b workbook.Book) (*grid, error) {
	g := &grid{sheets: b.Sheets(), lists: listsOf(b), refused: map[eval.Place]error{}, structuredPart: regexp.MustCompile(structuredPart)}
	size := 0
	for _, sheet := range g.sheets {
		var rows [][]cell
		width := 0
		err := sheet.Each(func(n int, cells []workbook.Cell) (bool, error) {
			gap := max(n-len(rows), 0)
			rows, size, width = append(rows, make([][]cell, gap)...), size+len(cells)+gap/4, max(width, len(cells))
			rows[n-1] = make([]cell, len(cells))
			for i := range cells {
				c := &cells[i]
				rows[n-1][i] = cell{value: valueOf(c), text: c.Text, formula: c.Formula, isFormula: c.IsFormula}
			}
			return size <= maxGridCells, nil
		})
		if err != nil {
			return nil, err
		}
		if size > maxGridCells {
			return nil, errors.New("it is too large")
		}
		g.cells, g.widths = append(g.cells, rows), append(g.widths, width)
	}
	g.names = b.DefinedNames()
	return g, nil
}

// listsOf returns the drop-down lists of each sheet. Lists only help, so damaged ones are left out.
func listsOf(b workbook.Book) [][]workbook.List {
	if lists, err := b.Lists(); err == nil && len(lists) == len(b.Sheets()) {
		return lists
	}
	return make([][]workbook.List, len(b.Sheets()))
}

// Sheet implements eval.Book.
func (g *grid) Sheet(name string) int {
	return slices.IndexFunc(g.sheets, func(s workbook.Sheet) bool { return strings.EqualFold(s.Name, name) })
}

// Extent implements eval.Book.
func (g *grid) Extent(sheet int) (columns, rows int) { return g.widths[sheet], len(g.cells[sheet]) }

// Cell implements eval.Book. A table stores an error and an empty text alike, so such a result is evaluated
// again even if it is up to date.
func (g *grid) Cell(at eval.Place) (v eval.Value, isFormula bool) {
	if c := g.cell(at); c != nil {
		return c.value, c.isFormula && (!c.isSaved || c.text == "")
	}
	return v, false
}

// Formula implements eval.Book.
func (g *grid) Formula(at eval.Place) (string, error) {
	c := g.cell(at)
	if c == nil || c.formula == "" {
		return "", errors.New("aergo cannot compute an array formula")
	}
	return g.expandNames(c.formula, at), g.refused[at]
}

// cell returns the cell at a place, or nil.
func (g *grid) cell(at eval.Place) *cell {
	rows := g.cells[at.Sheet]
	if at.Row > len(rows) || at.Column > len(rows[at.Row-1]) {
		return nil
	}
	return &rows[at.Row-1][at.Column-1]
}

// cellsIn returns an iterator over the cells of a range on a sheet. The zero range is the whole sheet.
func (g *grid) cellsIn(sheet int, r formula.Ref) iter.Seq2[eval.Place, *cell] {
	return func(yield func(eval.Place, *cell) bool) {
		rows := g.cells[sheet]
		for row := max(r.Top.N, 1); row <= min(cmp.Or(r.Bottom.N, len(rows)), len(rows)); row++ {
			cells := rows[row-1]
			for column := max(r.Left.N, 1); column <= min(cmp.Or(r.Right.N, len(cells)), len(cells)); column++ {
				if !yield(eval.Place{Sheet: sheet, Column: column, Row: row}, &cells[column-1]) {
					return
				}
			}
		}
	}
}

// findVolatile returns the cells whose results depend on the day.
func (g *grid) findVolatile() formula.CellSet {
	volatile := formula.CellSet{}
	each := func(fn func(at eval.Place, text string)) {
		for sheet := range g.sheets {
			for at, c := range g.cellsIn(sheet, formula.Ref{}) {
				if c.formula != "" {
					fn(at, g.expandNames(c.formula, at))
				}
			}
		}
	}
	each(func(at eval.Place, text string) {
		formula.Scan(text, func(formula.Ref) string { return "" }, func(n formula.Name) {
			if n.IsCall && (strings.EqualFold(n.Text, "TODAY") || strings.EqualFold(n.Text, "NOW")) {
				volatile.Add(g.sheets[at.Sheet].Name, at.Column, at.Row)
			}
		})
	})
	if len(volatile) == 0 {
		return volatile
	}

	var all []*formula.Dependent
	each(func(at eval.Place, text string) {
		d := &formula.Dependent{Area: formula.Cell(at.Column, at.Row)}
		d.Area.Sheet = g.sheets[at.Sheet].Name
		formula.Rewrite(text, d.Read)
		all = append(all, d)
	})
	volatile.AddDependents(all)
	return volatile
}
