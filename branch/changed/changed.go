// Package changed keeps rows that have changed since a state, and shows them on top of it.
//
// The package refuses to know transactions, and what rows hold.
package changed

import (
	"bytes"
	"context"
	"errors"
	"iter"
	"slices"
	"strings"

	"github.com/tidwall/btree"

	"aergo/contract"
	"aergo/repo/state"
)

// Row is a row, or that there is none.
type Row struct {
	Data   []byte
	Exists bool
}

// Entry is a row with its key.
type Entry struct {
	Key []byte
	Row
}

// Over calls fn for the rows of a tree whose keys begin with a prefix, as they are with the changed ones, which ascend, on top.
func Over(ctx context.Context, own []Entry, tree state.Tree, prefix []byte, fn func(k, row []byte) (bool, error)) error {
	return OverEach(ctx, slices.Values(own), tree, prefix, fn)
}

// OverEach is Over that takes no more of the changed rows than fn comes to. fn may return a *contract.Seek, once.
func OverEach(ctx context.Context, own iter.Seq[Entry], tree state.Tree, prefix []byte, fn func(k, row []byte) (bool, error)) error {
	c := tree.Cursor(ctx)
	err := walk{c, prefix, false}.from(prefix, own, fn)
	seek, ok := errors.AsType[*contract.Seek](err)
	if !ok {
		return err
	}

	rest := func(yield func(Entry) bool) {
		for e := range own {
			if isBelow := bytes.Compare(e.Key, seek.Key) < 0; isBelow == seek.Back && !yield(e) {
				return
			}
		}
	}
	if seek.Back {
		below := slices.Collect(rest)
		slices.Reverse(below)
		rest = slices.Values(below)
	}
	return walk{c, prefix, seek.Back}.from(seek.Key, rest, fn)
}

// walk is a way through the rows of a tree whose keys begin with a prefix.
type walk struct {
	*state.Cursor
	prefix []byte
	isBack bool
}

// from calls fn for the rows from a key on, or for those below it, with changed ones in the same order on top.
func (w walk) from(start []byte, own iter.Seq[Entry], fn func(k, row []byte) (bool, error)) error {
	more, step, before := w.Seek(start), w.Next, -1
	if w.isBack {
		more, step, before = w.Prev(), w.Prev, 1
	}
	more = more && bytes.HasPrefix(w.Key(), w.prefix)
	advance := func() { more = step() && bytes.HasPrefix(w.Key(), w.prefix) }

	for e := range own {
		for ; more && bytes.Compare(w.Key(), e.Key) == before; advance() {
			if goesOn, err := fn(w.Key(), w.Value()); err != nil || !goesOn {
				return err
			}
		}
		if w.Err() != nil {
			return w.Err()
		}
		if e.Exists {
			if goesOn, err := fn(e.Key, e.Data); err != nil || !goesOn {
				return err
			}
		}
		if more && bytes.Equal(w.Key(), e.Key) {
			advance()
		}
	}

	for ; more; advance() {
		if goesOn, err := fn(w.Key(), w.Value()); err != nil || !goesOn {
			return err
		}
	}
	return w.Err()
}

// Rows are rows by their keys. A nil *Rows has none, and a copy costs next to nothing. Whoever changes one shares it with nobody.
type Rows struct{ rows btree.Map[string, Row] }

// Set notes a row.
func (c *Rows) Set(k string, r Row) { c.rows.Set(k, r) }

// Get returns a row, and whether it has changed.
func (c *Rows) Get(k string) (Row, bool) {
	if c == nil {
		return Row{}, false
	}
	return c.rows.Get(k)
}

// Copy returns the rows as they are now.
func (c *Rows) Copy() *Rows { return &Rows{*c.rows.Copy()} }

// Below returns the rows whose keys begin with a prefix, ascending, with those of above in their place.
func (c *Rows) Below(prefix []byte, above map[string]Row) []Entry {
	var out []Entry
	for k, r := range above {
		if strings.HasPrefix(k, string(prefix)) {
			out = append(out, Entry{[]byte(k), r})
		}
	}
	if c != nil {
		c.rows.Ascend(string(prefix), func(k string, r Row) bool {
			if !strings.HasPrefix(k, string(prefix)) {
				return false
			}
			if _, changed := above[k]; !changed {
				out = append(out, Entry{[]byte(k), r})
			}
			return true
		})
	}
	slices.SortFunc(out, func(a, b Entry) int { return bytes.Compare(a.Key, b.Key) })
	return out
}

// Each gives the rows whose keys begin with a prefix, ascending, with those of above in their place, which ascend too.
func (c *Rows) Each(prefix []byte, above []Entry) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		above, from, goesOn := above, string(prefix), true
		c.rows.Ascend(from, func(k string, r Row) bool {
			if !strings.HasPrefix(k, from) {
				return false
			}
			for ; goesOn && len(above) > 0 && string(above[0].Key) < k; above = above[1:] {
				goesOn = yield(above[0])
			}
			if goesOn && (len(above) == 0 || string(above[0].Key) != k) {
				goesOn = yield(Entry{[]byte(k), r})
			}
			return goesOn
		})

		for ; goesOn && len(above) > 0; above = above[1:] {
			goesOn = yield(above[0])
		}
	}
}

// Edits returns the edits that lead to the rows, ascending.
func (c *Rows) Edits() []state.Edit {
	edits := make([]state.Edit, 0, c.rows.Len())
	c.rows.Scan(func(k string, r Row) bool {
		edits = append(edits, state.Edit{Key: []byte(k), Value: r.Data, Delete: !r.Exists})
		return true
	})
	return edits
}
