package edit

import (
	"bytes"
	"context"
	"hash/maphash"
	"slices"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table"
	"aergo/table/execution"
)

// loadedRows are the effects of consecutive untried transactions that no overlay has seen. They are plain
// lists, since most loads are never read before they are committed. Each key occurs once.
type loadedRows struct {
	load              branch.Load // without its Edits
	deleted, inserted []state.Edit
	// ended holds the earlier loads of a draft, for Draft.handOver.
	ended      []branch.Load
	endedBytes int
	keepsEnded bool
}

// minLoad is the length from which a load saves more than its own update of the state costs.
const minLoad = 1000

// maxEndedBytes bounds the memory of a draft's earlier loads. The transactions of further ones are executed.
const maxEndedBytes, editBytes = 64 << 20, 64

// maxEndedShare is the factor by which a draft may outgrow these loads. Beyond that it frees them, since
// they would save little.
const maxEndedShare = 4

func (l *loadedRows) isEmpty() bool { return l.load.Count == 0 }

func (l *loadedRows) clone() loadedRows {
	c := *l
	c.deleted, c.inserted, c.ended = slices.Clone(l.deleted), slices.Clone(l.inserted), slices.Clip(l.ended)
	c.load.Receipts.Runs = slices.Clone(l.load.Receipts.Runs)
	return c
}

// add appends the transaction that joins p next. It may delete a row of t, and then leaves row.
func (l *loadedRows) add(p *branch.PendingBatch, t *bulkTable, ops []table.Op, row []byte) {
	if l.isEmpty() {
		l.load = branch.Load{First: p.Count(), SchemaKey: t.schemaKey, DependsOn: execution.DependsOnRules}
		if t.rules != nil {
			l.load.DependsOn = execution.DependsOnAll
		}
	}
	l.load.Count++
	l.load.Receipts.Add(1, object.Receipt{Verdict: object.VerdictApplied, Cost: table.Cost(ops)})
	l.load.IsOpaque = l.load.IsOpaque || ops[0].Code == table.Del || ops[0].Code == table.Incr
	if len(ops) > 1 {
		l.deleted = appendEdit(l.deleted, state.Edit{Key: ops[0].Key, Delete: true})
	}
	l.inserted = appendEdit(l.inserted, state.Edit{Key: ops[len(ops)-1].Key, Value: row})
}

// appendEdit doubles a full list. append alone would copy a long one five times over.
func appendEdit(list []state.Edit, e state.Edit) []state.Edit {
	if len(list) == cap(list) {
		list = slices.Grow(list, len(list))
	}
	return append(list, e)
}

// edits returns the rows in key order.
func (l *loadedRows) edits() []state.Edit {
	compare := func(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) }
	slices.SortFunc(l.deleted, compare)
	slices.SortFunc(l.inserted, compare)
	l.deleted, l.inserted = nil, branch.MergeEdits(l.deleted, l.inserted) // spares the next call the merge
	return l.inserted
}

// end empties the lists, once a state or an overlay has their rows.
func (l *loadedRows) end() {
	if l.keepsEnded && l.load.Count >= minLoad && l.endedBytes < maxEndedBytes {
		l.load.Edits = l.edits()
		for _, e := range l.load.Edits {
			l.endedBytes += editBytes + len(e.Key) + len(e.Value)
		}
		l.ended = append(l.ended, l.load)
	}
	if n := len(l.ended); l.endedBytes >= maxEndedBytes && n > 0 && l.load.End() > maxEndedShare*l.ended[n-1].End() {
		l.ended = nil
	}
	l.load, l.deleted, l.inserted = branch.Load{}, nil, nil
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

// put writes the rows of a transaction; see loadedRows.add. It retains row and the keys.
func (r *rowLoader) put(p *branch.PendingBatch, t *bulkTable, ops []table.Op, row []byte) {
	known := len(r.written)
	for i := 0; i < len(ops) && !r.usesOverlay; i++ {
		r.written[maphash.Bytes(r.seed, ops[i].Key)] = struct{}{}
	}
	if len(r.written) == known+len(ops) {
		r.loaded.add(p, t, ops, row)
		return
	}

	r.flush()
	if len(ops) > 1 {
		r.overlay.Put(ops[0].Key, nil)
	}
	r.overlay.Put(ops[len(ops)-1].Key, row)
}

// flush moves the loaded rows into the overlay, and returns it.
func (r *rowLoader) flush() *branch.Overlay {
	if r.loaded.isEmpty() {
		return r.overlay
	}
	for _, e := range r.loaded.edits() {
		r.overlay.Put(e.Key, e.Value)
	}
	r.loaded.end()
	return r.overlay
}
