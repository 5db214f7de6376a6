package program

import (
	"bytes"
	"errors"
	"slices"

	"aergo/contract/engine"
	"aergo/contract/relation"
	"aergo/repo/state/key"
)

// What a search finds, and in which order, is fixed by engine.Search. How it is found is not: here rows are read by the
// beginning of their keys, and a call that asks for one column again and again makes an index of it for itself.

// Rows implements engine.Ledger.
func (w *work) Rows(of *engine.Table, s engine.Search, fn func(engine.Row) (bool, error)) error {
	t := w.tables[of]
	tuple, ok, err := t.Tuple(s.Key)
	if err != nil || !ok {
		return err
	}

	var found []*relation.Row
	err = w.candidates(t, key.RowFromEncoded(t.Name, tuple), s, func(r *relation.Row) (bool, error) {
		for _, c := range s.Where {
			if v, err := readable(r, c.Column); err != nil || !c.IsMetBy(v) {
				return err == nil, err
			}
		}
		if len(s.Order) == 0 {
			return fn(r)
		}
		found = append(found, r)
		return true, nil
	})
	if err != nil {
		return err
	}
	return inOrder(found, s.Order, fn)
}

// readable returns the content of a column, and NULL for one that programs cannot look at: no index would have it.
func readable(r *relation.Row, column int) (engine.Value, error) {
	v, err := r.Value(column)
	if err != nil && errors.As(err, new(*engine.Refusal)) {
		return engine.Value{}, nil
	}
	return v, err
}

// inOrder calls fn for rows, which ascend by key, in an order, until it returns false.
func inOrder(rows []*relation.Row, order []engine.Sorting, fn func(engine.Row) (bool, error)) error {
	type sorted struct {
		row *relation.Row
		by  []engine.Value
	}
	all := make([]sorted, len(rows))
	for i, r := range rows {
		all[i].row = r
		for _, o := range order {
			v, err := readable(r, o.Column)
			if err != nil {
				return err
			}
			all[i].by = append(all[i].by, v)
		}
	}

	slices.SortStableFunc(all, func(a, b sorted) int {
		for i, o := range order {
			c := engine.Compare(a.by[i], b.by[i])
			if o.Descending {
				c = -c
			}
			if c != 0 {
				return c
			}
		}
		return 0
	})
	for _, s := range all {
		if more, err := fn(s.row); err != nil || !more {
			return err
		}
	}
	return nil
}

// index is the rows below a prefix, as they were before the call, by the content of one column.
type index struct {
	asked int                  // how often a search has wanted it
	rows  map[string][]viewRow // by engine.Value.Identity, each ascending; nil until it is worth making
}

type indexName struct {
	below  string
	column int
}

type viewRow struct{ key, data []byte }

// scansBeforeIndex is how often a call reads all rows for one column before it makes an index of it.
const scansBeforeIndex = 2

// candidates calls fn, in the order of keys, for rows below a prefix among which are all that a search finds.
func (w *work) candidates(t *opened, below []byte, s engine.Search, fn func(*relation.Row) (bool, error)) error {
	stored := func(fn func(k, row []byte) (bool, error)) error { return w.view.Rows(below, fn) }
	at := slices.IndexFunc(s.Where, func(c engine.Condition) bool { return c.Relation == engine.Equal })
	if at < 0 {
		return w.over(t, below, stored, fn)
	}

	x, err := w.index(t, below, s.Where[at].Column)
	if err != nil {
		return err
	}
	if x.rows != nil {
		stored = func(fn func(k, row []byte) (bool, error)) error {
			for _, r := range x.rows[string(s.Where[at].Value.Identity(nil))] {
				if more, err := fn(r.key, r.data); err != nil || !more {
					return err
				}
			}
			return nil
		}
	}
	return w.over(t, below, stored, fn)
}

// index returns the index of a column, with its rows once it has been asked for often enough.
func (w *work) index(t *opened, below []byte, column int) (*index, error) {
	name := indexName{string(below), column}
	x := w.indexes[name]
	if x == nil {
		if w.indexes == nil {
			w.indexes = map[indexName]*index{}
		}
		x = &index{}
		w.indexes[name] = x
	}
	if x.asked++; x.asked != scansBeforeIndex+1 {
		return x, nil
	}

	x.rows = map[string][]viewRow{}
	return x, w.view.Rows(below, func(k, data []byte) (bool, error) {
		k = bytes.Clone(k)
		_, _, tuple, err := key.Split(k)
		if err != nil {
			return false, err
		}
		v, err := readable(&relation.Row{Table: t.Table, Tuple: tuple, Data: data, HasFiles: true}, column)
		id := string(v.Identity(nil))
		x.rows[id] = append(x.rows[id], viewRow{k, data})
		return err == nil, err
	})
}

// over calls fn for stored rows with the call's own rows below a prefix on top, in the order of keys.
func (w *work) over(t *opened, below []byte, stored func(func(k, row []byte) (bool, error)) error, fn func(*relation.Row) (bool, error)) error {
	own := w.changes.below(below)
	// ownUntil gives the call's own rows that come before a key; nil is behind all.
	ownUntil := func(k []byte) (bool, error) {
		for len(own) > 0 && (k == nil || bytes.Compare(own[0].key, k) < 0) {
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
