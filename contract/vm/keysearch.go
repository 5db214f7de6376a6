package vm

import (
	"bytes"
	"slices"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/repo/state/key"
	"aergo/table/execution"
)

// The state keeps rows in the order of their keys, so a table's key is an index. A search that bounds or
// sorts by the next column of the key reads only its range, and stops when it has enough.
//
// That is exact only if keys sort as their values do. A column of integers may hold keys that were stored as
// texts, before it got its type. All keys of one form are adjacent, so it is enough to look at the first and
// the last row of the search's prefix.

// keyColumnOf returns the column of the key that follows the search's prefix, if that serves the search, and
// otherwise -1.
func keyColumnOf(t *openTable, s lang.Search) int {
	column := t.OrderedKeyColumn(len(s.Key))
	isBounded := slices.ContainsFunc(s.Where, func(c lang.Condition) bool { return c.Column == column })
	if len(s.Order) == 0 && isBounded || len(s.Order) > 0 && s.Order[0].Column == column {
		return column
	}
	return -1
}

// isInKeyOrder reports whether the rows below a prefix, the call's own included, are sorted by their values
// in a column of the key.
func (w *callState) isInKeyOrder(t *openTable, below []byte, column int) (bool, error) {
	end := slices.Concat(below, bytes.Repeat([]byte{0xff}, key.MaxBytes-len(below)))
	isSorted := true
	check := func(k string) bool {
		isSorted = isSorted && (len(k) < len(below) || k[:len(below)] != string(below) || t.SortsByValue(column, []byte(k[len(below):])))
		return false
	}
	w.changes.rows.Ascend(string(below), func(k string, _ *stagedRow) bool { return check(k) })
	w.changes.rows.Descend(string(end), func(k string, _ *stagedRow) bool { return check(k) })

	isFirst := true
	err := w.view.Rows(below, func(k, _ []byte) (bool, error) {
		if check(string(k)); isFirst {
			isFirst = false
			return false, &execution.Seek{Key: end, Back: true}
		}
		return false, nil
	})
	return isSorted, err
}

// searchKeys calls fn for the rows that a search finds in a range of keys. It returns how many more rows it
// has read than it has passed on.
func (w *callState) searchKeys(t *openTable, prefix []byte, s lang.Search, fn rowFunc) (wasted int, err error) {
	from, to := t.Bounds(prefix, s)
	if bytes.Compare(from, to) >= 0 {
		return 0, nil
	}

	// Rows with one value in the first column of the order are a run, which is sorted by the other columns.
	order := &index{columns: s.Order}
	var run []indexEntry
	flush := func() (more bool, err error) {
		slices.SortFunc(run, order.compare)
		more = true
		for i := 0; i < len(run) && more && err == nil; i++ {
			wasted--
			more, err = fn(w.row(t, run[i].tuple, run[i].data))
		}
		run = run[:0]
		return more, err
	}
	isDescending := len(s.Order) > 0 && s.Order[0].Descending
	hasRuns := len(s.Order) > 1 || isDescending

	span := keyRange{from: key.RowFromEncoded(t.Name, from), to: key.RowFromEncoded(t.Name, to), isDescending: isDescending}
	err = w.eachInRange(t, key.RowFromEncoded(t.Name, prefix), span, func(r *relation.Row) (bool, error) {
		if meets, err := meetsAll(r, s.Where); err != nil || !meets {
			wasted++
			return err == nil, err
		}
		if !hasRuns {
			return fn(r)
		}

		wasted++
		e, err := order.entryOf(r.Tuple, r)
		if err != nil {
			return false, err
		}
		if len(run) > 0 && lang.Compare(run[0].by[0], e.by[0]) != 0 {
			if more, err := flush(); err != nil || !more {
				return false, err
			}
		}
		run = append(run, e)
		return true, nil
	})
	if err == nil {
		_, err = flush()
	}
	return wasted, err
}

// eachInRange calls fn for the rows in a range of keys, the call's own on top of those of the view. prefix is
// declared as read, and has to cover the range.
func (w *callState) eachInRange(t *openTable, prefix []byte, s keyRange, fn func(*relation.Row) (bool, error)) error {
	stored := func(visit func(k, row []byte) (bool, error)) error { return s.eachBelow(w.view, prefix, visit) }
	own := w.changes.within(s)
	if s.isDescending {
		slices.Reverse(own)
	}
	return w.mergeRows(t, own, s.isBefore, stored, fn)
}
