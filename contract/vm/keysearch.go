package vm

import (
	"bytes"
	"slices"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/repo/state/key"
	"aergo/table/execution"
)

// The state stores rows in key order, so a table's key is an index. A search that bounds or sorts by the next
// column of the key reads only its range, and stops when it has enough rows.
//
// That is exact only if keys sort as their values do. An integer column may hold keys that were stored as
// texts before the column got its type. All keys of one type are adjacent, so it is enough to check the first
// and the last row under the search's prefix.

// keyColumnOf returns the key column that follows the search's prefix, if the search bounds or sorts by that
// column, and otherwise -1.
func keyColumnOf(t *openTable, s lang.Search) int {
	column := t.OrderedKeyColumn(len(s.Key))
	isBounded := slices.ContainsFunc(s.Where, func(c lang.Condition) bool { return c.Column == column })
	if len(s.Order) == 0 && isBounded || len(s.Order) > 0 && s.Order[0].Column == column {
		return column
	}
	return -1
}

// isInKeyOrder reports whether the rows under prefix, including the call's changes, are sorted by their
// values in the given key column.
func (w *callState) isInKeyOrder(t *openTable, prefix []byte, column int) (bool, error) {
	end := slices.Concat(prefix, bytes.Repeat([]byte{0xff}, key.MaxBytes-len(prefix)))
	isSorted := true
	check := func(k string) bool {
		isSorted = isSorted && (len(k) < len(prefix) || k[:len(prefix)] != string(prefix) || t.SortsByValue(column, []byte(k[len(prefix):])))
		return false
	}
	w.changes.sorted().Ascend(string(prefix), func(k string, _ *stagedRow) bool { return check(k) })
	w.changes.sorted().Descend(string(end), func(k string, _ *stagedRow) bool { return check(k) })

	isFirst := true
	err := w.view.Rows(prefix, func(k, _ []byte) (bool, error) {
		check(string(k))
		if isFirst {
			isFirst = false
			return false, &execution.Seek{Key: end, Back: true}
		}
		return false, nil
	})
	return isSorted, err
}

// searchKeys runs the search on a range of keys, and passes the rows that it finds to the search's callback.
func (q *searcher) searchKeys() error {
	from, to := q.t.Bounds(q.prefix, q.Search)
	if bytes.Compare(from, to) >= 0 {
		return nil
	}
	span := keyRange{
		from: key.RowFromEncoded(q.t.Name, from), to: key.RowFromEncoded(q.t.Name, to),
		isDescending: len(q.Order) > 0 && q.Order[0].Descending,
	}
	if len(q.Order) <= 1 && !span.isDescending {
		return q.eachMatch(span, q.pass)
	}

	// Rows with equal values in the first sort column form a run, which is buffered and sorted by the other
	// columns.
	order := &index{columns: q.Order}
	var run []indexEntry
	err := q.eachMatch(span, func(r *relation.Row) (bool, error) {
		e, err := order.entryOf(r.Tuple, r)
		if err != nil {
			return false, err
		}
		if len(run) > 0 && lang.Compare(run[0].by[0], e.by[0]) != 0 {
			more, err := q.passSorted(order, run)
			run = run[:0]
			if err != nil || !more {
				return false, err
			}
		}
		run = append(run, e)
		return true, nil
	})
	if err == nil {
		_, err = q.passSorted(order, run)
	}
	return err
}

// eachInRange calls fn for the rows in a range of keys, with the call's changes applied. prefix is declared
// as read, and must cover the range.
func (w *callState) eachInRange(t *openTable, prefix []byte, s keyRange, fn func(*relation.Row) (bool, error)) error {
	stored := func(visit visitFunc) error { return s.eachBelow(w.view, prefix, visit) }
	return t.mergeRows(w.changes.within(s), s.isBefore, stored, w.decodeRows(t, fn))
}
