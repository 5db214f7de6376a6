package format

import (
	"bytes"
	"cmp"
	"fmt"

	"aergo/format/arena"
	"aergo/format/locale"
	"aergo/internal/hint"
	"aergo/table"
	"aergo/table/decimal"
	"aergo/table/value"
)

// findTotalsLabel notes the line of the last row if one of its cells is a word such as "Total". It is called
// before the rows are sorted.
func (t *Table) findTotalsLabel() {
	const fewestRows = 3 // a sum of one number proves nothing
	if t.Len() < fewestRows {
		return
	}
	line, rest := arena.TakeLine(t.rows.At(t.rows.Starts[t.Len()-1]))
	for range t.columns {
		var cell []byte
		cell, _, rest = arena.TakeCell(rest)
		if locale.IsTotal(cell) {
			t.labelLine = line
		}
		t.endsWithNumber = t.endsWithNumber || bytes.ContainsAny(cell, "0123456789")
	}
}

// HasTotalsLabel reports whether the last row of a CSV file or a sheet has a label like "Total".
func (t *Table) HasTotalsLabel() bool { return t.labelLine > 0 }

// SetTotalsLine records the line of a sheet on which, by their formulas, the totals begin.
func (t *Table) SetTotalsLine(line int) { t.sumLine = line }

// TotalsLine returns the first line of the totals at the end of a CSV file or a sheet, or 0. Unless formulas
// tell, that is a last row with a label, and a number that is the sum of those above it.
func (t *Table) TotalsLine() int {
	if t.sumLine > 0 || t.labelLine == 0 {
		return t.sumLine
	}
	sums, totals := map[string]decimal.Number{}, map[string]decimal.Number{}
	_ = t.Each(func(i int, _, row []byte) error { // whoever takes the rows reports an error
		into := sums
		if t.Line(i) == t.labelLine {
			into = totals
		}
		for name, enc := range table.Fields(row) {
			if n, ok := decimal.Parse(value.AppendPlain(nil, enc)); ok {
				into[string(name)] = into[string(name)].Add(n)
			}
		}
		return nil
	})
	for name, total := range totals {
		if total.Sign() != 0 && total.Cmp(sums[name]) == 0 {
			return t.labelLine
		}
	}
	return 0
}

// CheckNoTotals refuses formulas of totals, and a last row that has a label and a number, whatever the
// column's sum is.
func (t *Table) CheckNoTotals() error {
	line := cmp.Or(t.sumLine, t.labelLine)
	if t.sumLine == 0 && (t.labelLine == 0 || !t.endsWithNumber) {
		return nil
	}
	return hint.With(&Error{Line: line, Err: NewError(ErrLayout, "this looks like a totals row")},
		fmt.Sprintf("to leave it out, add --last-row %d; to take it as a row, --last-row %d", line-1, line))
}
