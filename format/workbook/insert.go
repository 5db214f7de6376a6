package workbook

import (
	"bytes"
	"slices"
)

// Order takes the encoded keys of a table's rows, ascending, and returns their indexes from the top row to
// the bottom row. It returns nil if it knows no order.
type Order func(tuples [][]byte) []int

// keptRow is a row that stays on the sheet.
type keptRow struct {
	tuple  []byte
	number int
}

// placeAdded puts each row of e.Added, whose keys are added, directly below the row that precedes it in
// order. Appending the rows and sorting them would not do: ranges follow an insertion, but not a sort.
func (e *Edits) placeAdded(kept []keptRow, added [][]byte, order Order) {
	type newRow struct {
		values Values
		after  int
	}
	var tuples [][]byte
	numbers, values, last := map[string]int{}, map[string]Values{}, e.Header
	for _, r := range kept {
		tuples, numbers[string(r.tuple)], last = append(tuples, r.tuple), r.number, max(last, r.number)
	}
	for i, tuple := range added {
		tuples, values[string(tuple)] = append(tuples, tuple), e.Added[i]
	}
	slices.SortFunc(tuples, bytes.Compare)

	var rows []newRow
	after, below := e.Header, len(kept)
	for _, i := range order(tuples) {
		switch number, isKept := numbers[string(tuples[i])]; {
		case isKept:
			after, below = number, below-1
		case below == 0:
			rows = append(rows, newRow{values[string(tuples[i])], last})
		default:
			rows = append(rows, newRow{values[string(tuples[i])], after})
		}
	}

	slices.SortStableFunc(rows, func(a, b newRow) int { return a.after - b.after })
	for i, r := range rows {
		e.Added[i] = r.values
		if r.after < last {
			e.after = append(e.after, r.after)
		}
	}
}
