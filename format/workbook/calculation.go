package workbook

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"

	"aergo/format"
	"aergo/format/formula"
	"aergo/internal/lists"
)

// Calculation describes the formulas in one column of a table.
type Calculation struct {
	Column string
	// Inputs are the columns that the formulas read in their own row, and Ranges the columns that they also
	// read in other rows. Both include columns that are read indirectly, through other formulas.
	Inputs, Ranges []string
	// Digest changes when the formulas change, or the cells outside the table that they read. It is not
	// affected by adding or deleting rows, or by saving the workbook with another program.
	Digest string
	// Rows maps the number of each row with a formula to whether a spreadsheet has stored the formula's
	// result.
	Rows map[int]bool
	// Outside has the columns in which the formulas read cells beyond the table, also through other formulas.
	Outside    []formula.Ref
	IsVolatile bool // the results depend on the day
}

// FormulaFinder is a Book that can rule out formulas on a sheet without reading the sheet's cells.
type FormulaFinder interface {
	MayHaveFormulas(sheet int) bool
}

// Calculations returns the columns of a workbook's table that have formulas, from left to right. A formula
// that reads no cells, such as =3+4, counts as a constant. The arguments are as for Edit.
func (f Format) Calculations(file []byte, rows *format.Table, opt format.Options) ([]Calculation, error) {
	b, err := f.OpenBytes(file)
	if err != nil {
		return nil, err
	}
	e, err := locateTable(b.Sheets(), rows, opt)
	if err != nil {
		return nil, err
	}
	if finder, ok := b.(FormulaFinder); ok && !finder.MayHaveFormulas(e.Sheet) {
		return nil, nil
	}
	return e.Calculations(b.Sheets(), b.DefinedNames(), rows)
}

// Calculations is like [Format.Calculations], for the table that Find has located in the sheets.
func (e *Edits) Calculations(sheets []Sheet, names map[string][]string, rows *format.Table) ([]Calculation, error) {
	t := &tracer{Edits: e, sheets: sheets, names: names, outside: map[int][]locatedCell{}, columns: map[int]*columnTrace{}}
	_, right := e.span()
	t.width = max(right, len(e.Names))
	if err := t.traceRows(rows); err != nil {
		return nil, err
	}
	for _, c := range t.columns {
		if err := t.traceOutside(c); err != nil {
			return nil, err
		}
	}

	return lists.Map(slices.Sorted(maps.Keys(t.columns)), t.calculation), nil
}

// Uncalculated returns the headings of the columns that Read has skipped, since their formulas have no
// results. The arguments are as for Edit.
func (f Format) Uncalculated(file []byte, rows *format.Table, opt format.Options) (names []string, _ error) {
	_, e, err := f.openTable(file, rows, opt)
	if err != nil {
		return nil, err
	}
	for i, name := range e.Names {
		if _, isRead := e.Columns[i+1]; !isRead && name != "" {
			names = append(names, name)
		}
	}
	return names, nil
}

// traceRows reads the table's sheet, and notes the references of the formulas in the table's rows.
func (t *tracer) traceRows(rows *format.Table) error {
	isRow := make(map[int]bool, rows.Len())
	for i := range rows.Len() {
		isRow[rows.Line(i)] = true
	}
	var array locatedCell // the last formula, whose array may fill the cells to its right and below
	var outside []locatedCell
	err := t.sheets[t.Sheet].Each(func(n int, cells []Cell) (bool, error) {
		for i, c := range cells {
			at := locatedCell{column: i + 1, row: n, Cell: c}
			if c.Formula != "" {
				array = at
			}
			switch {
			case !t.isTableCell(at.column, n):
				outside = appendOutside(outside, at)
			case !isRow[n] || !c.IsFormula:
			case c.Formula == "":
				t.traceArrayCell(at, array)
			case formula.Reads(c.Formula):
				t.scan(t.traceOf(at), at.Formula, t.Sheet, at.row)
			}
		}
		return true, nil
	})
	t.outside[t.Sheet] = outside
	return err
}

// calculation returns the Calculation of a column. It combines the references of the column's own formulas
// with the references of every formula column that they read, directly or indirectly.
func (t *tracer) calculation(column int) Calculation {
	inputs, ranges, facts := map[int]bool{}, map[int]bool{}, factSet{}
	out := Calculation{Column: t.ColumnName(column), Rows: t.columns[column].rows}
	var visit func(column int, isRange bool)
	read := func(column int, isRange bool) {
		seen := inputs
		if isRange {
			seen = ranges
		}
		if !seen[column] {
			seen[column] = true
			visit(column, isRange)
		}
	}
	visit = func(column int, isRange bool) {
		c := t.columns[column]
		if c == nil {
			return
		}
		maps.Copy(facts, c.facts)
		out.IsVolatile = out.IsVolatile || c.isVolatile
		for at := range c.areas {
			r := formula.Ref{Sheet: t.sheets[at.sheet].Name, Left: formula.Line{N: at.left}, Right: formula.Line{N: at.right}}
			out.Outside = append(out.Outside, r)
		}
		for input := range c.inputs {
			read(input, isRange)
		}
		for input := range c.ranges {
			read(input, true)
		}
	}
	visit(column, false)

	names := func(columns map[int]bool) []string { return lists.Map(slices.Sorted(maps.Keys(columns)), t.ColumnName) }
	const digestLength = 16
	out.Inputs, out.Ranges, out.Digest = names(inputs), names(ranges), facts.digest()[:digestLength]
	return out
}

// factSet is a set of hashes, each of which stands for a part of a workbook (see [Digester]). The set's
// digest does not depend on the order in which the hashes were added, or on repetitions.
type factSet map[[sha256.Size]byte]bool

func (f factSet) add(parts ...any) { f[sha256.Sum256(fmt.Appendln(nil, parts...))] = true }

func (f factSet) digest() string {
	sum := sha256.New()
	for _, fact := range slices.SortedFunc(maps.Keys(f), func(a, b [sha256.Size]byte) int { return slices.Compare(a[:], b[:]) }) {
		sum.Write(fact[:])
	}
	return hex.EncodeToString(sum.Sum(nil))
}
