package edit

import (
	"bytes"
	"context"
	"hash/maphash"
	"slices"

	"aergo/branch"
	"aergo/repo/state"
	"aergo/table"
	"aergo/table/execution"
)

// loadedRows are the effects of untried transactions that no overlay has seen. They are plain lists, since
// most loads are never read before they are committed. Each key occurs once.
type loadedRows struct{ deleted, inserted []state.Edit }

func (l *loadedRows) isEmpty() bool { return len(l.deleted)+len(l.inserted) == 0 }

// joinWith returns the rows together with the sorted edits of other keys, all in key order.
func (l *loadedRows) joinWith(edits []state.Edit) []state.Edit {
	for _, own := range [...][]state.Edit{l.deleted, l.inserted} {
		slices.SortFunc(own, compareEdits)
		edits = mergeEdits(edits, own)
	}
	return edits
}

func compareEdits(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) }

// mergeEdits merges two sorted lists. The result may be one of them.
func mergeEdits(a, b []state.Edit) []state.Edit {
	if len(a) == 0 {
		return b
	}
	if len(b) == 0 {
		return a
	}
	all := make([]state.Edit, 0, len(a)+len(b))
	for len(a) > 0 && len(b) > 0 {
		if compareEdits(a[0], b[0]) > 0 {
			a, b = b, a
		}
		all, a = append(all, a[0]), a[1:]
	}
	return append(append(all, a...), b...)
}

// A rowLoader reads and writes the rows of untried transactions beside an overlay.
//
// A row that nothing has written yet is read from the state below the overlay, and its new value joins the
// loadedRows. Any other row is read and written in the overlay. Whoever else reads the overlay must call
// flush first.
type rowLoader struct {
	overlay *branch.Overlay
	loaded  *loadedRows
	// Deletions and insertions have a cursor each, since the keys of either kind tend to ascend.
	deleting, inserting *state.Cursor

	written     map[uint64]struct{} // the hashes of the written keys; a collision only costs time
	seed        maphash.Seed
	usesOverlay bool // for all rows, since it has them already, or any may have been written
}

func newRowLoader(ctx context.Context, tree state.Tree, overlay *branch.Overlay, loaded *loadedRows) *rowLoader {
	return &rowLoader{
		overlay: overlay, loaded: loaded, deleting: tree.Cursor(ctx), inserting: tree.Cursor(ctx),
		written: map[uint64]struct{}{}, seed: maphash.MakeSeed(),
	}
}

// noteEffects records the rows that a transaction has written in the overlay.
func (r *rowLoader) noteEffects(effects []execution.Effect) {
	for i := 0; i < len(effects) && !r.usesOverlay; i++ {
		r.written[maphash.Bytes(r.seed, effects[i].Key)] = struct{}{}
	}
}

// get returns the row that an operation finds under the state key k, and whether there is one.
func (r *rowLoader) get(k []byte, code table.Code) ([]byte, bool, error) {
	if _, ok := r.written[maphash.Bytes(r.seed, k)]; ok || r.usesOverlay {
		return r.flush().Row(k)
	}
	cursor := r.inserting
	if code == table.Del {
		cursor = r.deleting
	}
	if !cursor.Seek(k) || !bytes.Equal(cursor.Key(), k) {
		return nil, false, cursor.Err()
	}
	return cursor.Value(), true, nil
}

// put writes a row, or deletes it if row is nil. It retains both arguments.
func (r *rowLoader) put(k, row []byte) {
	known := len(r.written)
	if !r.usesOverlay {
		r.written[maphash.Bytes(r.seed, k)] = struct{}{}
	}
	switch {
	case len(r.written) == known:
		r.flush().Put(k, row)
	case row == nil:
		r.loaded.deleted = append(r.loaded.deleted, state.Edit{Key: k, Delete: true})
	default:
		r.loaded.inserted = append(r.loaded.inserted, state.Edit{Key: k, Value: row})
	}
}

// flush moves the loaded rows into the overlay, and returns it.
func (r *rowLoader) flush() *branch.Overlay {
	if r.loaded.isEmpty() {
		return r.overlay
	}
	for _, e := range slices.Concat(r.loaded.deleted, r.loaded.inserted) {
		r.overlay.Put(e.Key, e.Value)
	}
	*r.loaded = loadedRows{}
	return r.overlay
}
