package workbook

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"aergo/format/formula"
)

// tracer finds the cells that the formulas of a table read. If the cells cannot be determined, as with
// INDIRECT, it assumes that a formula reads every cell. A result may thus be wrongly reported as stale, but a
// stale result is never missed.
type tracer struct {
	*Edits
	sheets  []Sheet
	width   int                   // the last column that belongs to the table or has a heading
	names   map[string][]string   // the defined names
	outside map[int][]locatedCell // non-table cells by sheet, top down; loaded on first reference
	columns map[int]*columnTrace  // the columns that have formulas
}

// locatedCell is a cell with its position.
type locatedCell struct {
	column, row int
	Cell
}

func appendOutside(all []locatedCell, c locatedCell) []locatedCell {
	if c.isBlank() {
		return all
	}
	return append(all, c)
}

// columnTrace has the references of the formulas in one column.
type columnTrace struct {
	rows           map[int]bool     // as in Calculation
	inputs, ranges map[int]bool     // numbers of the table columns that are read
	areas          map[strip][2]int // first and last row that the formulas read in each strip
	names          map[string]bool  // defined names that have already been scanned
	facts          factSet          // the formulas without their references, and the outside cells
	isVolatile     bool
}

// strip is a range of columns on a sheet. References to the same strip are merged, so a column of formulas
// that each read a different row of another sheet needs only one area.
type strip struct{ sheet, left, right int }

func (t *tracer) isTableCell(column, row int) bool {
	_, isColumn := t.Columns[column]
	isNamed := column <= len(t.Names) && t.Names[column-1] != "" // Read leaves out formulas without results
	return (isColumn || isNamed) && row > t.Header && row <= t.Last
}

func (t *tracer) traceOf(c locatedCell) *columnTrace {
	if t.columns[c.column] == nil {
		t.columns[c.column] = &columnTrace{
			rows: map[int]bool{}, inputs: map[int]bool{}, ranges: map[int]bool{}, areas: map[strip][2]int{}, names: map[string]bool{},
			facts: factSet{},
		}
	}
	trace := t.columns[c.column]
	trace.rows[c.row] = !c.NoResult && !c.IsAssumed
	return trace
}

// traceArrayCell traces c, a cell that is filled by an array formula in another cell. The parameter last is
// the formula cell seen most recently. If c's column has no earlier formula, last is assumed to hold the
// array formula.
func (t *tracer) traceArrayCell(c, last locatedCell) {
	isNew := t.columns[c.column] == nil
	trace := t.traceOf(c)
	if isNew {
		t.scan(trace, last.Formula, t.Sheet, 0)
	}
}

// scan adds the references of a formula on a sheet. row is the formula's row in the table, or 0.
func (t *tracer) scan(c *columnTrace, text string, sheet, row int) {
	bare := formula.Scan(text, func(r formula.Ref) string {
		t.addReference(c, r, sheet, row)
		return formula.ColumnName(r.Left.N)
	}, func(n formula.Name) { t.addName(c, n, row) })
	c.facts.add(NormalizeFormula(strings.ReplaceAll(bare, ";", ",")))
}

func (t *tracer) addReference(c *columnTrace, r formula.Ref, sheet, row int) {
	if r.Sheet != "" {
		sheet = slices.IndexFunc(t.sheets, func(s Sheet) bool { return strings.EqualFold(s.Name, r.Sheet) })
	}
	if sheet < 0 {
		return
	}
	top, bottom := max(r.Top.N, 1), cmp.Or(r.Bottom.N, MaxRows)
	at := strip{sheet, max(r.Left.N, 1), cmp.Or(r.Right.N, MaxColumns)}
	isInside := sheet == t.Sheet && top > t.Header && bottom <= t.Last && at.right <= t.width
	for column := at.left; sheet == t.Sheet && top <= t.Last && bottom > t.Header && column <= min(at.right, t.width); column++ {
		switch {
		case !t.isTableCell(column, t.Last):
			isInside = false
		case top == row && bottom == row && !r.Top.Fixed && !r.Bottom.Fixed:
			c.inputs[column] = true
		default:
			c.ranges[column] = true
		}
	}
	if !isInside {
		old := c.areas[at]
		c.areas[at] = [2]int{min(top, cmp.Or(old[0], top)), max(bottom, old[1])}
	}
}

func (t *tracer) addName(c *columnTrace, n formula.Name, row int) {
	word := strings.ToLower(n.Text)
	isLocal := strings.HasPrefix(word, "_xlpm.") // a variable of LET or LAMBDA
	c.isVolatile = c.isVolatile || n.IsCall && (word == "today" || word == "now")
	switch {
	case n.IsCall && word != "offset" && word != "indirect", word == "true", word == "false", isLocal:
		return
	case t.addNativeTable(c, n, row), c.names[word]:
		return
	}

	c.names[word] = true
	for _, text := range t.names[word] {
		t.scan(c, text, t.Sheet, 0)
	}
	for sheet := 0; len(t.names[word]) == 0 && sheet < len(t.sheets); sheet++ {
		t.addReference(c, formula.Ref{}, sheet, 0) // the whole sheet
	}
}

// addNativeTable adds a structured reference such as Sales[[#This Row],[qty]], and reports whether n is such
// a reference.
func (t *tracer) addNativeTable(c *columnTrace, n formula.Name, row int) bool {
	for sheet := range t.sheets {
		for _, table := range t.sheets[sheet].Tables {
			isOwn := t.Own != nil && table.Name == t.Own.Name
			if !strings.EqualFold(table.Name, n.Text) && (n.Text != "" || !isOwn) {
				continue
			}
			area := table.Area
			if !isOwn {
				t.addReference(c, area, sheet, 0)
				return true
			}
			area.Top.N, area.Bottom.N = t.Header+1, t.Last
			if row > 0 && (strings.Contains(n.Parts, "[#This Row]") || strings.HasPrefix(n.Parts, "[@")) {
				area.Top.N, area.Bottom.N = row, row
			}
			area.Left.N, area.Right.N = t.namedColumns(n.Parts, area.Left.N, area.Right.N)
			t.addReference(c, area, sheet, row)
			return true
		}
	}
	return false
}

// namedColumns returns the first and last of the columns between left and right that are named in parts, the
// brackets of a structured reference. If none is named, it returns left and right.
func (t *tracer) namedColumns(parts string, left, right int) (first, last int) {
	parts = strings.ToLower(strings.NewReplacer("[@[", "[[", "[@", "[", "''", "'", "'", "").Replace(parts))
	for column := left; column <= min(right, len(t.Names)); column++ {
		if strings.Contains(parts, "["+strings.ToLower(t.Names[column-1])+"]") {
			first, last = cmp.Or(first, column), column
		}
	}
	return cmp.Or(first, left), cmp.Or(last, right)
}

// traceOutside finds the cells outside the table that the formulas of column c read, directly or through
// other formulas. Of these cells, it hashes the ones without a formula into c.facts, so that a change to them
// is detected.
func (t *tracer) traceOutside(c *columnTrace) error {
	followed := map[[3]int]bool{}
	for before := -1; before != len(followed); {
		before = len(followed)
		for at, rows := range maps.Clone(c.areas) {
			cells, err := t.cellsIn(at, rows)
			if err != nil {
				return err
			}
			for _, cell := range cells {
				place := [3]int{at.sheet, cell.column, cell.row}
				if cell.IsFormula && !followed[place] {
					followed[place] = true
					t.scan(c, cell.Formula, at.sheet, 0)
				}
			}
		}
	}

	for at, rows := range c.areas {
		cells, _ := t.cellsIn(at, rows) // already loaded, so this cannot fail
		var typed []any
		for _, cell := range cells {
			if !cell.IsFormula {
				typed = append(typed, cell.column, cell.Text)
			}
		}
		if typed != nil {
			c.facts.add(typed...)
		}
	}
	return nil
}

// cellsIn returns the cells outside the table that lie in a range of columns (at) and in the given range of
// rows.
func (t *tracer) cellsIn(at strip, rows [2]int) (found []locatedCell, err error) {
	all, isRead := t.outside[at.sheet]
	if !isRead {
		err = t.sheets[at.sheet].Each(func(n int, cells []Cell) (bool, error) {
			for i, c := range cells {
				all = appendOutside(all, locatedCell{i + 1, n, c})
			}
			return true, nil
		})
		t.outside[at.sheet] = all
	}
	for _, c := range all {
		if c.column >= at.left && c.column <= at.right && c.row >= rows[0] && c.row <= rows[1] {
			found = append(found, c)
		}
	}
	return found, err
}
