package recalc

import (
	"cmp"
	"errors"
	"iter"
	"regexp"
	"slices"
	"strings"

	"aergo/format/formats"
	"aergo/format/formula"
	"aergo/format/formula/eval"
	"aergo/format/workbook"
	"aergo/internal/lists"
)

// grid holds the cells of a workbook. It is an eval.Book.
type grid struct {
	sheets         []workbook.Sheet
	cells          [][][]cell // by sheet, row and column, all counted from 0
	widths         []int
	size           int
	names          map[string][]string
	lists          [][]workbook.List
	structuredPart *regexp.Regexp
	// refused has the formulas that must not be evaluated, with the reason.
	refused map[eval.Place]error
	// hasGuessed is set once a formula or a list has read a guess, or a value has found no cell.
	hasGuessed bool
}

type cell struct {
	workbook.Cell
	value    eval.Value  // for a formula, its stored result
	computed *eval.Value // the formula's present result, if it is known and not saved
	isSaved  bool        // the stored result is up to date
	isGuess  bool        // see cellOf
}

// maxGridCells limits the cells of all sheets.
const maxGridCells = 2 * maxCells

func openBook(formatName string, data []byte) (workbook.Book, error) {
	kind, err := formats.Workbook(formatName)
	if err != nil {
		return nil, err
	}
	return kind.OpenBytes(data)
}

func readGrid(formatName string, data []byte) (*grid, error) {
	b, err := openBook(formatName, data)
	if err != nil {
		return nil, err
	}
	g := &grid{sheets: slices.Clone(b.Sheets()), lists: listsOf(b), refused: map[eval.Place]error{}}
	for index, sheet := range g.sheets {
		var rows [][]cell
		width := 0
		err := sheet.Each(func(n int, cells []workbook.Cell) (bool, error) {
			gap := max(n-len(rows), 0)
			rows, g.size, width = append(rows, make([][]cell, gap)...), g.size+len(cells)+gap/4, max(width, len(cells))
			rows[n-1] = make([]cell, len(cells))
			for i := range cells {
				rows[n-1][i] = cell{Cell: cells[i], value: valueOf(&cells[i])}
			}
			return g.size <= maxGridCells, nil
		})
		if err != nil {
			return nil, err
		}
		if g.size > maxGridCells {
			return nil, errors.New("it is too large")
		}
		g.cells, g.widths = append(g.cells, rows), append(g.widths, width)
		each := func(fn workbook.Row) error { return g.eachRow(index, fn) }
		g.sheets[index] = workbook.Sheet{Name: sheet.Name, Hidden: sheet.Hidden, Tables: sheet.Tables, Each: each}
	}
	g.names, g.structuredPart = b.DefinedNames(), regexp.MustCompile(structuredPart)
	return g, nil
}

func (g *grid) eachRow(sheet int, fn workbook.Row) (err error) {
	for i, more := 0, true; i < len(g.cells[sheet]) && more && err == nil; i++ {
		more, err = fn(i+1, lists.Map(g.cells[sheet][i], func(c cell) workbook.Cell { return c.Cell }))
	}
	return err
}

// listsOf returns the drop-down lists of each sheet. Lists only help, so damaged ones are left out.
func listsOf(b workbook.Book) [][]workbook.List {
	if all, err := b.Lists(); err == nil && len(all) == len(b.Sheets()) {
		return all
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
	switch c := g.cell(at); {
	case c == nil:
		return v, false
	case c.computed != nil:
		return *c.computed, false
	case c.IsFormula && (!c.isSaved || c.Text == ""):
		return v, true
	default:
		g.hasGuessed = g.hasGuessed || c.isGuess
		return c.value, false
	}
}

// Formula implements eval.Book.
func (g *grid) Formula(at eval.Place) (string, error) {
	c := g.cell(at)
	if c == nil || c.Formula == "" {
		return "", errors.New("aergo cannot compute an array formula")
	}
	return g.expandNames(c.Formula, at), g.refused[at]
}

// cell returns the cell at a place, or nil.
func (g *grid) cell(at eval.Place) *cell {
	rows := g.cells[at.Sheet]
	if min(at.Row, at.Column) < 1 || at.Row > len(rows) || at.Column > len(rows[at.Row-1]) {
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
