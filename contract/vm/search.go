package vm

import (
	"bytes"
	"errors"
	"slices"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/repo/state/key"
)

// lang.Search fixes which rows a search finds, and in which order. It does not fix how they are found. Rows
// are read by the table's key (keysearch.go) and by its indexes (tableindex.go) where those help. A call that
// sorts by other columns, or repeats a costly search, builds an index in memory (index.go).

// scansBeforeIndex is the number of full scans of a table after which a call builds an index in memory. The
// scans are counted separately for each form of search. A search by keys also counts as a full scan if it
// reads wastedRows rows that do not match.
const (
	scansBeforeIndex = 2
	wastedRows       = 64
)

// searcher runs one search over a table's rows as a call sees them: the rows of the execution.View, with the
// call's own changes applied.
type searcher struct {
	lang.Search
	w      *callState
	t      *openTable
	prefix []byte // the encoding of Key
	below  []byte // the prefix of the rows' state keys
	fn     rowFunc

	read, matched, passed int // counts of rows: tested, meeting the conditions, and passed to fn

	entries     int // the number of keys that an index has returned
	indexedRows int // the rows that a scan would have read instead; 0 if no index was used
}

// Rows implements lang.Ledger.
func (w *callState) Rows(of *lang.Table, s lang.Search, fn func(lang.Row) (bool, error)) error {
	t := w.tables[of]
	prefix, ok, err := t.Tuple(s.Key)
	if err != nil || !ok {
		return err
	}
	if fn, err = w.checkSearch(t, prefix, s, fn); err != nil {
		return err
	}
	below := key.RowFromEncoded(t.Name, prefix)

	if len(s.Where)+len(s.Order) == 0 {
		return w.scan(t, below, func(r *relation.Row) (bool, error) { return fn(r) })
	}
	q := &searcher{Search: s, w: w, t: t, prefix: prefix, below: below, fn: fn}
	return q.run(w.indexes.get(below, s))
}

// run chooses how to search, and searches. x is the in-memory index that the running call keeps for searches
// like q. That index may not be filled yet.
func (q *searcher) run(x *index) (err error) {
	if x.scans >= scansBeforeIndex {
		return q.w.searchIndex(q.t, q.below, x, q.Search, q.fn)
	}
	isByKeys := false
	if column := keyColumnOf(q.t, q.Search); column >= 0 {
		if isByKeys, err = q.w.isInKeyOrder(q.t, q.below, column); err != nil {
			return err
		}
	}

	all := keyRange{from: q.below, to: append(slices.Clip(q.below), 0xff)}
	switch {
	case isByKeys:
		err = q.searchKeys()
	case len(q.Order) == 0:
		err = q.eachMatch(all, q.pass)
	case q.maySkipRows():
		err = q.sortMatches(all)
	default:
		x.scans++
		return q.w.searchIndex(q.t, q.below, x, q.Search, q.fn)
	}

	switch wasted := q.read + q.entries - q.passed; {
	case q.indexedRows > 0:
		x.addWaste(wasted, q.indexedRows)
	case !isByKeys || wasted >= wastedRows:
		x.scans++
	}
	return err
}

// pass calls the search's callback with a row, and counts the row.
func (q *searcher) pass(r *relation.Row) (more bool, err error) {
	q.passed++
	return q.fn(r)
}

// eachMatch calls fn for the rows in a range of keys that meet the conditions.
func (q *searcher) eachMatch(span keyRange, fn func(*relation.Row) (bool, error)) error {
	stored := func(visit visitFunc) error { return q.eachStored(span, visit) }
	return q.t.mergeRows(q.w.changes.within(span), span.isBefore, stored, func(tuple, data []byte) (bool, error) {
		q.read++
		if meets, err := meetsAll(q.w.row(q.t, tuple, data), q.Where); err != nil || !meets {
			return err == nil, err
		}
		q.matched++
		return fn(q.w.row(q.t, bytes.Clone(tuple), data))
	})
}

// sortMatches finds all matching rows in a range of keys, and passes them to the callback in the search's
// order.
func (q *searcher) sortMatches(span keyRange) error {
	order := &index{columns: q.Order}
	var found []indexEntry
	err := q.eachMatch(span, func(r *relation.Row) (bool, error) {
		e, err := order.entryOf(r.Tuple, r)
		found = append(found, e)
		return err == nil, err
	})
	if err == nil {
		_, err = q.passSorted(order, found)
	}
	return err
}

// passSorted sorts rows, and passes them to the search's callback.
func (q *searcher) passSorted(order *index, rows []indexEntry) (more bool, err error) {
	slices.SortFunc(rows, order.compare)
	for _, e := range rows {
		if more, err := q.pass(q.w.row(q.t, e.tuple, e.data)); err != nil || !more {
			return false, err
		}
	}
	return true, nil
}

// indexableValue returns the value of a column, or NULL if programs cannot read the value, since no index
// would contain it.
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

// searchIndex calls fn for the rows that a search finds. It combines the stored rows, which it looks up in
// the index x, with the rows that the running call has changed.
func (w *callState) searchIndex(t *openTable, prefix []byte, x *index, s lang.Search, fn func(lang.Row) (bool, error)) error {
	if err := w.indexes.fill(x, w.view, t, prefix); err != nil {
		return err
	}
	stored, compare := x.find(s), x.compare
	if len(s.Order) == 0 && x.hasRange {
		compare = byKey
		stored = slices.SortedFunc(slices.Values(stored), byKey)
	}
	own, err := w.ownEntries(t, prefix, x, s)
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

// ownEntries returns index entries for the rows that the call has changed and that match s.
func (w *callState) ownEntries(t *openTable, prefix []byte, x *index, s lang.Search) (own []indexEntry, err error) {
	for _, r := range w.changes.withPrefix(prefix) {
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

// scan calls fn for the rows under prefix in key order, with the call's changes applied.
func (w *callState) scan(t *openTable, prefix []byte, fn func(*relation.Row) (bool, error)) error {
	stored := func(visit visitFunc) error { return w.view.Rows(prefix, visit) }
	return t.mergeRows(w.changes.withPrefix(prefix), keyRange{}.isBefore, stored, w.decodeRows(t, fn))
}

// visitFunc receives a row's key and its encoded data. The key is valid only until the function returns.
type visitFunc = func(k, data []byte) (more bool, err error)

// decodeRows returns a function that passes each row of a table, given by its encoded key, to fn.
func (w *callState) decodeRows(t *openTable, fn func(*relation.Row) (bool, error)) visitFunc {
	return func(tuple, data []byte) (bool, error) { return fn(w.row(t, bytes.Clone(tuple), data)) }
}

// mergeRows merges two sequences of rows, and calls fn for each row of the result. The function stored yields
// the stored rows. The argument own holds the rows that the call has changed, which take precedence. Both are
// sorted by isBefore. stored yields keys of the state tree, and fn receives encoded tuples.
func (t *openTable) mergeRows(own []*stagedRow, isBefore func(a, b []byte) bool, stored func(visitFunc) error, fn visitFunc) error {
	// ownUntil passes to fn the changed rows that come before the key k, or all of them if k is nil.
	ownUntil := func(k []byte) (bool, error) {
		for len(own) > 0 && (k == nil || isBefore(own[0].key, k)) {
			r := own[0]
			own = own[1:]
			if !r.exists {
				continue
			}
			if more, err := fn(r.tuple, r.now); err != nil || !more {
				return false, err
			}
		}
		return true, nil
	}

	more, tableBytes := true, len(key.TablePrefix(t.Name))
	err := stored(func(k, row []byte) (_ bool, err error) {
		if more, err = ownUntil(k); err != nil || !more {
			return false, err
		}
		if len(own) > 0 && bytes.Equal(own[0].key, k) {
			return true, nil // the next ownUntil passes the changed row
		}
		more, err = fn(k[tableBytes:], row)
		return more, err
	})
	if err == nil && more {
		_, err = ownUntil(nil)
	}
	return err
}
