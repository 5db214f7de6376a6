package vm

import (
	"bytes"
	"errors"
	"slices"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/repo/state/key"
)

// What a search finds, and in which order, is fixed by lang.Search. How it is found is not: rows are read by
// the table's key where that helps (keysearch.go), and a call that sorts by other columns, or asks in one way
// again and again, makes an index for itself.

// scansBeforeIndex is how often a call reads all rows for searches of one form before it makes an index for
// them. A search by keys that reads wastedRows in vain counts as such a scan.
const (
	scansBeforeIndex = 2
	wastedRows       = 64
)

// Rows implements lang.Ledger.
func (w *callState) Rows(of *lang.Table, s lang.Search, fn func(lang.Row) (bool, error)) error {
	t := w.tables[of]
	tuple, ok, err := t.Tuple(s.Key)
	if err != nil || !ok {
		return err
	}
	if fn, err = w.checkSearch(t, tuple, s, fn); err != nil {
		return err
	}
	below := key.RowFromEncoded(t.Name, tuple)

	if len(s.Where)+len(s.Order) == 0 {
		return w.scan(t, below, func(r *relation.Row) (bool, error) { return fn(r) })
	}

	x, isByKeys := w.indexes.get(below, s), false
	if column := keyColumnOf(t, s); column >= 0 && x.asked < scansBeforeIndex {
		if isByKeys, err = w.isInKeyOrder(t, below, column); err != nil {
			return err
		}
	}
	if isByKeys {
		wasted, err := w.searchKeys(t, tuple, s, fn)
		if wasted >= wastedRows {
			x.asked++
		}
		return err
	}

	if x.asked++; x.asked > scansBeforeIndex || len(s.Order) > 0 {
		return w.searchIndex(t, below, x, s, fn)
	}
	return w.scan(t, below, func(r *relation.Row) (bool, error) {
		if meets, err := meetsAll(r, s.Where); err != nil || !meets {
			return err == nil, err
		}
		return fn(r)
	})
}

// indexableValue returns the content of a column, and NULL for one that programs cannot look at: no index
// would have it.
func indexableValue(r *relation.Row, column int) (lang.Value, error) {
	v, err := r.Value(column)
	if err != nil && errors.As(err, new(*lang.Refusal)) {
		return lang.Value{}, nil
	}
	return v, err
}

func meetsAll(r *relation.Row, conditions []lang.Condition) (bool, error) {
	for _, c := range conditions {
		if v, err := indexableValue(r, c.Column); err != nil || !c.IsMetBy(v) {
			return false, err
		}
	}
	return true, nil
}

// searchIndex calls fn for the rows that a search finds: those of an index of the view, with the call's own
// in their places.
func (w *callState) searchIndex(t *openTable, below []byte, x *index, s lang.Search, fn func(lang.Row) (bool, error)) error {
	if err := w.indexes.fill(x, w.view, t, below); err != nil {
		return err
	}
	stored, compare := x.find(s), x.compare
	if len(s.Order) == 0 && x.hasRange {
		compare = byKey
		stored = slices.SortedFunc(slices.Values(stored), byKey)
	}
	own, err := w.ownEntries(t, below, x, s)
	if err != nil {
		return err
	}
	slices.SortFunc(own, compare)

	for len(stored)+len(own) > 0 {
		var e indexEntry
		if len(stored) == 0 || len(own) > 0 && compare(own[0], stored[0]) < 0 {
			e, own = own[0], own[1:]
		} else if e, stored = stored[0], stored[1:]; w.changes.has(e.key) {
			continue
		}

		row := w.row(t, e.tuple, e.data)
		meets, err := meetsAll(row, s.Where)
		if err != nil {
			return err
		}
		if !meets {
			continue
		}
		if more, err := fn(row); err != nil || !more {
			return err
		}
	}
	return nil
}

// ownEntries returns the rows that the call has changed and a search finds, as an index would have them.
func (w *callState) ownEntries(t *openTable, below []byte, x *index, s lang.Search) (own []indexEntry, err error) {
	for _, r := range w.changes.withPrefix(below) {
		if !r.exists {
			continue
		}
		row := w.row(t, r.tuple, r.now)
		meets, err := meetsAll(row, s.Where)
		if err == nil && meets {
			var e indexEntry
			e, err = x.entryOf(r.key, row)
			own = append(own, e)
		}
		if err != nil {
			return nil, err
		}
	}
	return own, nil
}

// scan calls fn for the rows below a prefix, the call's own on top of those of the view, in the order of
// keys.
func (w *callState) scan(t *openTable, below []byte, fn func(*relation.Row) (bool, error)) error {
	stored := func(visit func(k, row []byte) (bool, error)) error { return w.view.Rows(below, visit) }
	return w.mergeRows(t, w.changes.withPrefix(below), keyRange{}.isBefore, stored, fn)
}

// mergeRows calls fn for the rows that stored visits, with the call's own on top. Both are sorted by
// isBefore.
func (w *callState) mergeRows(
	t *openTable, own []*stagedRow, isBefore func(a, b []byte) bool,
	stored func(visit func(k, row []byte) (bool, error)) error, fn func(*relation.Row) (bool, error),
) error {
	// ownUntil gives the call's own rows that come before a key; nil is behind all.
	ownUntil := func(k []byte) (bool, error) {
		for len(own) > 0 && (k == nil || isBefore(own[0].key, k)) {
			r := own[0]
			own = own[1:]
			if !r.exists {
				continue
			}
			if more, err := fn(w.row(t, r.tuple, r.now)); err != nil || !more {
				return false, err
			}
		}
		return true, nil
	}

	more := true
	err := stored(func(k, row []byte) (_ bool, err error) {
		if more, err = ownUntil(k); err != nil || !more {
			return false, err
		}
		if len(own) > 0 && bytes.Equal(own[0].key, k) {
			return true, nil // it comes with the next ones
		}
		_, _, tuple, err := key.Split(k)
		if err != nil {
			return false, err
		}
		more, err = fn(w.row(t, bytes.Clone(tuple), row))
		return more, err
	})
	if err == nil && more {
		_, err = ownUntil(nil)
	}
	return err
}
