package workbook

import (
	"slices"

	"aergo/format/formula"
)

// totalsFinder finds the totals at the end of a table by their formulas, whatever their labels are. They
// begin with a row whose formula covers all rows above it in its own column, like SUM(D2:D9) in D10. Further
// rows, such as a tax, read the totals above them, or are a lone remark. None of them has a typed number.
type totalsFinder struct {
	first, last int // the rows of data so far
	start       int // the first row of totals, or 0
}

// add takes the next row below the header.
func (f *totalsFinder) add(n int, cells []Cell) {
	isNumber := func(c Cell) bool { return !c.IsFormula && c.Text != "" && (!c.IsText || c.IsMoment) }
	switch {
	case f.first == 0:
		f.first, f.last = n, n
	case slices.ContainsFunc(cells, isNumber) || !f.isTotals(n, cells):
		f.start, f.last = 0, n
	case f.start == 0:
		f.start = n
	}
}

func (f *totalsFinder) isTotals(n int, cells []Cell) bool {
	for i := range cells {
		for _, r := range formula.Refs(cells[i].Formula) {
			isRunning := r.Top.Fixed != r.Bottom.Fixed // as in D$2:D9, which is filled down
			covers := r.IsRange && !isRunning && r.HasColumn(i+1) && r.Top.N <= f.first && r.Bottom.N >= f.last
			if r.Sheet == "" && r.Bottom.N < n && (covers || f.start > 0 && r.Top.N >= f.start) {
				return true
			}
		}
	}
	return f.start > 0 && len(cells) == 1
}
