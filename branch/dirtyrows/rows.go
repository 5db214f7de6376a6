// Package dirtyrows holds changed rows in memory, and iterates over a state tree with them laid on top. It
// treats rows as opaque bytes.
package dirtyrows

import (
	"bytes"
	"context"
	"errors"
	"iter"
	"slices"
	"strings"

	"github.com/tidwall/btree"

	"aergo/repo/state"
	"aergo/table/execution"
)

// Row is the value of a row, which may be absent.
type Row struct {
	Data   []byte
	Exists bool
}

// Entry is a row with its key.
type Entry struct {
	Key []byte
	Row
}

// Changes returns an iterator over changed rows that starts at the key of a Seek and moves in its direction.
type Changes func(execution.Seek) iter.Seq[Entry]

// From iterates over the elements of a slice that is sorted by key. It starts at at.Key, and moves backwards
// if at.Back is set. It calls rowOf only for the elements that it yields.
func From[E any](at execution.Seek, sorted []E, keyOf func(E) []byte, rowOf func(E) Row) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		i, _ := slices.BinarySearchFunc(sorted, at.Key, func(e E, k []byte) int { return bytes.Compare(keyOf(e), k) })
		rest := slices.All(sorted[i:])
		if at.Back {
			rest = slices.Backward(sorted[:i])
		}
		for _, e := range rest {
			if !yield(Entry{keyOf(e), rowOf(e)}) {
				return
			}
		}
	}
}

// fromEntries is From for a slice of entries.
func fromEntries(sorted []Entry) Changes {
	return func(at execution.Seek) iter.Seq[Entry] {
		return From(at, sorted, func(e Entry) []byte { return e.Key }, func(e Entry) Row { return e.Row })
	}
}

// Over returns the rows of both c and under. For a key that both have, c takes precedence.
func (c Changes) Over(under Changes) Changes {
	return func(at execution.Seek) iter.Seq[Entry] {
		before := -1
		if at.Back {
			before = 1
		}
		return func(yield func(Entry) bool) {
			next, stop := iter.Pull(c(at))
			defer stop()
			top, more := next()
			for e := range under(at) {
				for ; more && bytes.Compare(top.Key, e.Key) == before; top, more = next() {
					if !yield(top) {
						return
					}
				}
				if (!more || !bytes.Equal(top.Key, e.Key)) && !yield(e) {
					return
				}
			}
			for more && yield(top) {
				top, more = next()
			}
		}
	}
}

// A Layer gives a scan the changed rows below its prefix.
type Layer struct {
	Each Changes
	// Get returns one of the rows of Each, and Indexes has been told of all their changes. Indexes may be
	// nil, and Get is then not needed.
	Get     func(k []byte) (Row, bool)
	Indexes *Indexes
	// Recent holds a few more rows in key order, which take precedence and are not indexed.
	Recent []Entry
}

func withAbove(above []Entry, rows Changes) Changes {
	if len(above) == 0 {
		return rows
	}
	return fromEntries(above).Over(rows)
}

// Scan calls fn for the rows of tree whose keys begin with prefix. The changed rows in own, which must be
// sorted by key, take precedence over the rows of tree.
func Scan(ctx context.Context, own []Entry, tree state.Tree, prefix []byte, fn func(k, row []byte) (bool, error)) error {
	return ScanLazy(ctx, Layer{Each: fromEntries(own)}, tree, prefix, fn)
}

// ScanLazy is like Scan, but reads only the changed rows that the scan reaches. fn may return a
// *execution.Seek, once, to restart the scan elsewhere.
func ScanLazy(ctx context.Context, own Layer, tree state.Tree, prefix []byte, fn func(k, row []byte) (bool, error)) error {
	w := walk{Cursor: tree.Cursor(ctx), prefix: prefix}
	err := w.scanFrom(prefix, withAbove(own.Recent, own.Each)(execution.Seek{Key: prefix}), fn)
	seek, ok := errors.AsType[*execution.Seek](err)
	if !ok {
		return err
	}

	w.isBack = seek.Back
	if seek.Narrow != nil {
		w.keys, w.isNarrowed = seek.Narrow(ctx, tree)
	}
	if in := own.Indexes.storedIndex(tree, prefix, seek.Filter); in != nil && !w.isNarrowed {
		own.Indexes.fillIfDue(ctx, in, tree, prefix)
		w.keys, w.isNarrowed = in.find(seek.Filter)
		fn = in.counting(fn)
	}
	if candidates := own.candidates(prefix, seek.Filter); candidates != nil {
		own.Each, w.getChanged = candidates, own.Get
	}
	return w.scanFrom(seek.Key, withAbove(own.Recent, own.Each)(*seek), fn)
}

// walk is a cursor over the rows of a tree whose keys begin with a prefix.
type walk struct {
	*state.Cursor
	prefix []byte
	isBack bool

	isNarrowed bool // visit only the rows that keys names
	keys       [][]byte
	// getChanged is set if the scan skips changed rows, whose stored versions must not show through.
	getChanged func(k []byte) (Row, bool)
}

// visit passes the row at the cursor to fn.
func (w walk) visit(fn func(k, row []byte) (bool, error)) (keepGoing bool, err error) {
	r := Row{Data: w.Value(), Exists: true}
	if w.getChanged != nil {
		if changed, ok := w.getChanged(w.Key()); ok {
			r = changed
		}
	}
	if !r.Exists {
		return true, nil
	}
	return fn(w.Key(), r.Data)
}

// start moves to the first row whose key is at least at or, if w.isBack, to the last row before at. It
// reports whether there is such a row, and returns the function that moves to the following row.
func (w walk) start(at []byte) (ok bool, step func() bool) {
	switch {
	case w.isNarrowed:
		step = w.stepAmongKeys(at)
		return step(), step
	case w.isBack:
		w.Seek(at)
		return w.Prev(), w.Prev
	}
	return w.Seek(at), w.Next
}

// stepAmongKeys returns a function that moves the walk to the next key in w.keys that exists in the state
// tree.
func (w walk) stepAmongKeys(at []byte) func() bool {
	next, _ := slices.BinarySearchFunc(w.keys, at, bytes.Compare)
	by := 1
	if w.isBack {
		next, by = next-1, -1
	}

	return func() bool {
		for next >= 0 && next < len(w.keys) {
			k := w.keys[next]
			next += by
			if w.Seek(k) && bytes.Equal(w.Key(), k) {
				return true
			}
		}
		return false
	}
}

// scanFrom calls fn for the rows from the key start onwards or, if w.isBack, for the rows before start in
// descending order. The argument own yields the changed rows in the same order, and these take precedence
// over the stored rows.
func (w walk) scanFrom(start []byte, own iter.Seq[Entry], fn func(k, row []byte) (bool, error)) error {
	more, step := w.start(start)
	before := -1
	if w.isBack {
		before = 1
	}
	more = more && bytes.HasPrefix(w.Key(), w.prefix)
	advance := func() { more = step() && bytes.HasPrefix(w.Key(), w.prefix) }

	for e := range own {
		for ; more && bytes.Compare(w.Key(), e.Key) == before; advance() {
			if keepGoing, err := w.visit(fn); err != nil || !keepGoing {
				return err
			}
		}
		if w.Err() != nil {
			return w.Err()
		}
		if e.Exists {
			if keepGoing, err := fn(e.Key, e.Data); err != nil || !keepGoing {
				return err
			}
		}
		if more && bytes.Equal(w.Key(), e.Key) {
			advance()
		}
	}

	for ; more; advance() {
		if keepGoing, err := w.visit(fn); err != nil || !keepGoing {
			return err
		}
	}
	return w.Err()
}

// Rows is an ordered map of changed rows, with cheap copies. Get and Below treat a nil *Rows as empty. It
// must not be read while it is modified.
type Rows struct {
	// tree is a *rowTree, or nil before the first Set. Its declared type is any because the compiler would
	// otherwise compile the generic B-tree again in each of the many packages whose types lead to Rows.
	tree any
}

type rowTree = btree.Map[string, Row]

// treeOf returns the B-tree of c for reading. It is not a method, because a method's signature would expose
// rowTree too.
func treeOf(c *Rows) *rowTree {
	if c == nil || c.tree == nil {
		return new(rowTree)
	}
	return c.tree.(*rowTree)
}

// Set records the new value of a row.
func (c *Rows) Set(k string, r Row) {
	if c.tree == nil {
		c.tree = new(rowTree)
	}
	treeOf(c).Set(k, r)
}

// Get returns a row, and whether it has changed.
func (c *Rows) Get(k string) (Row, bool) {
	if c == nil {
		return Row{}, false
	}
	return treeOf(c).Get(k)
}

// Copy returns a snapshot of the rows.
func (c *Rows) Copy() *Rows { return &Rows{treeOf(c).Copy()} }

// Below returns the changed rows whose keys begin with prefix, sorted by key. c may be nil.
func (c *Rows) Below(prefix []byte) []Entry {
	return slices.Collect(c.Each(prefix)(execution.Seek{Key: prefix}))
}

// Each returns a [Changes] iterator over the changed rows whose keys begin with prefix.
func (c *Rows) Each(prefix []byte) Changes {
	return func(at execution.Seek) iter.Seq[Entry] {
		along := treeOf(c).Ascend
		if at.Back {
			along = treeOf(c).Descend
		}
		return func(yield func(Entry) bool) {
			along(string(at.Key), func(k string, r Row) bool {
				return at.Back && k == string(at.Key) || strings.HasPrefix(k, string(prefix)) && yield(Entry{[]byte(k), r})
			})
		}
	}
}

// Edits returns the rows as state edits, in key order.
func (c *Rows) Edits() []state.Edit {
	edits := make([]state.Edit, 0, treeOf(c).Len())
	treeOf(c).Scan(func(k string, r Row) bool {
		edits = append(edits, state.Edit{Key: []byte(k), Value: r.Data, Delete: !r.Exists})
		return true
	})
	return edits
}
