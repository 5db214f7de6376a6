package branch

import (
	"bytes"
	"context"
	"errors"
	"hash/maphash"
	"slices"

	"aergo/dtt"
	"aergo/internal/parallel"
	"aergo/repo/editions"
	"aergo/repo/state"
	"aergo/table/execution"
)

// The fast path for plain transactions. Most transactions of a large block are plain: each is a single
// operation on a row that no rule ties to others, so it touches only that row, and reads its schema (see
// execution.PlainDeclarer). Plain transactions on distinct rows cannot conflict. They need no locks, and no
// [slot] for their rows. They need not be declared either, that is, have their access lists computed: these
// lists are empty once the rows that cannot cause a conflict are omitted, and every transaction tree is valid
// for them.
//
// An executor runs a block's transactions in groups (see [stage]). It does not declare a plain transaction
// when it arrives, but appends it to the stage's tail ([plainTail]). The invariant is that the tail holds the
// last transactions of the stage, and that these are plain and name distinct rows. If a new transaction would
// break the invariant, the transactions in the tail are declared first. When the stage is complete, the
// declared transactions run as usual, and then the tail runs on the resulting state. In
//
//	t0: define items
//	t1: insert items/1
//	t2: insert items/2
//
// t0 is declared and t1 and t2 are the tail. After a further "put items/1", all four would be declared.
//
// Both the fast path and the usual path call Runtime.Run and Executor.recordResults, so verdicts, receipts
// and conflict records agree. A stage that consists only of its tail also gets the same transaction tree on
// both paths.

// plainTail holds the last transactions of a [stage], if they are plain and name distinct rows.
type plainTail struct {
	txs     []stageTx
	rows    []plainRow            // parallel to txs
	schemas map[string]*schemaRow // by state key
	last    *schemaRow            // the schema that was looked up last
	keys    arena

	// hashes holds the hashes of the rows' keys. It stays empty for as long as the keys ascend, since they
	// cannot repeat then.
	hashes map[uint64]struct{}
	seed   maphash.Seed

	order []int32 // indexes of rows, by ascending key
	edits []state.Edit
}

// plainRow is the row that a plain transaction touches.
type plainRow struct {
	key, data []byte
	schema    *schemaRow
	exists    bool
	isChanged bool
}

// schemaRow is the row that holds the schema of a table.
type schemaRow struct {
	key, data []byte
	exists    bool
}

func newPlainTail() plainTail {
	return plainTail{schemas: map[string]*schemaRow{}, hashes: map[uint64]struct{}{}, seed: maphash.MakeSeed()}
}

func (t *plainTail) reset() {
	t.drop(len(t.txs))
	clear(t.edits)
	clear(t.schemas)
	clear(t.hashes)
	t.last = nil
	t.keys.reset()
}

// drop removes the first n transactions.
func (t *plainTail) drop(n int) {
	t.txs = slices.Delete(t.txs, 0, n)
	t.rows = slices.Delete(t.rows, 0, n)
}

// isAscending reports whether the transactions have come in the order of their keys.
func (t *plainTail) isAscending() bool { return len(t.hashes) == 0 }

// findSchema returns the schema with state key k, or nil if none of the transactions in t uses the schema's
// table.
func (t *plainTail) findSchema(k []byte) *schemaRow {
	if t.last == nil || !bytes.Equal(t.last.key, k) {
		t.last = t.schemas[string(k)]
	}
	return t.last
}

// add appends a transaction whose only operation is on the row with key k. It adds nothing and returns false
// if t may already have a transaction on that row.
func (t *plainTail) add(it *stageTx, k []byte, schema *schemaRow) bool {
	n := len(t.rows)
	if t.isAscending() && n > 0 && bytes.Compare(t.rows[n-1].key, k) >= 0 {
		for i := range t.rows {
			t.hashes[maphash.Bytes(t.seed, t.rows[i].key)] = struct{}{}
		}
	}
	if known := len(t.hashes); known > 0 {
		t.hashes[maphash.Bytes(t.seed, k)] = struct{}{}
		if len(t.hashes) == known {
			return false
		}
	}

	t.txs = append(t.txs, *it)
	t.rows = append(t.rows, plainRow{key: t.keys.clone(k), schema: schema})
	return true
}

// prepare reads the schemas from tree, and sorts the keys.
func (t *plainTail) prepare(ctx context.Context, tree state.Tree, workers int) (err error) {
	for _, schema := range t.schemas {
		if schema.data, schema.exists, err = tree.Get(ctx, schema.key); err != nil {
			return err
		}
	}

	t.order = slices.Grow(t.order[:0], len(t.rows))
	for i := range t.rows {
		t.order = append(t.order, int32(i))
	}
	if !t.isAscending() {
		parallel.Sort(workers, t.order, func(a, b int32) int { return bytes.Compare(t.rows[a].key, t.rows[b].key) })
	}
	return nil
}

// sweepRows is about how many stored rows one sweep passes over. A sweep reads the rows of some transactions
// of the tail, runs these, and writes the rows. If it passed over more leaves than even a small cache holds,
// it would read each of them twice.
const sweepRows = 1 << 16

// minSweepTransactions keeps sweeps from being so short that their copies of the upper nodes would count.
const minSweepTransactions = 512

// sweepLength returns the number of transactions in each sweep of the tail.
func (x *Executor) sweepLength(ctx context.Context) (int, error) {
	rows, order := x.stage.tail.rows, x.stage.tail.order
	least := min(minSweepTransactions, x.sweepRows)
	if x.sweepRows == 0 || len(rows) < 2*least {
		return len(rows), nil
	}
	stored, err := x.tree.CountRange(ctx, rows[order[0]].key, rows[order[len(rows)-1]].key)
	if err != nil {
		return 0, err
	}
	sweeps := int(stored/uint64(x.sweepRows)) + 1
	return max((len(rows)+sweeps-1)/sweeps, least), nil
}

// loadTail reads from tree the rows of some transactions of the tail, which come in key order. It skips those
// for which a merge has ruled that nothing changes.
func (s *stage) loadTail(ctx context.Context, tree state.Tree, txs []int32, workers int) error {
	keys, rows := make([][]byte, 0, len(txs)), make([]*plainRow, 0, len(txs))
	for _, i := range txs {
		if ruling := s.txs[i].ruling; ruling == nil || len(ruling.Effects) > 0 {
			keys, rows = append(keys, s.tail.rows[i].key), append(rows, &s.tail.rows[i])
		}
	}
	return tree.GetMany(ctx, keys, workers, func(i int, value []byte, ok bool) error {
		rows[i].data, rows[i].exists = value, ok
		return nil
	})
}

// takeChanges returns those rows of t.order[from:to] that have changed, in key order. The tail lets go of
// their values, which may keep whole leaves in memory.
func (t *plainTail) takeChanges(from, to int) []state.Edit {
	t.edits = slices.Grow(t.edits[:0], to-from)
	for _, i := range t.order[from:to] {
		row := &t.rows[i]
		if row.isChanged {
			t.edits = append(t.edits, state.Edit{Key: row.key, Value: row.data, Delete: !row.exists})
		}
		row.data = nil
	}
	return t.edits
}

// plainDeclarer returns the declarer that recognizes plain transactions. It returns nil if all accesses must
// be declared. That includes edition 1, whose conflict records are derived from the declared accesses.
func (x *Executor) plainDeclarer() execution.PlainDeclarer {
	if x.declaresAll || !editions.Of(x.edition).CellMerge || x.hasDisputes() {
		return nil
	}
	plain, _ := x.declarer.(execution.PlainDeclarer)
	return plain
}

// splitTree splits a block's published transaction tree into two trees that run one after the other. The
// first tree is as short as possible, but has at least the given number of transactions. If t cannot be
// split, the second tree is empty. A tree with cuts is never split, since a cut identifies its rows through
// the accesses that the transactions declare.
func splitTree(t dtt.Tree, least int) (first, second dtt.Tree) {
	if t.Cuts() > 0 {
		return t, dtt.Tree{}
	}
	if least == 0 {
		return dtt.Tree{}, t
	}

	var before, after []dtt.Tree
	for _, child := range seriesOf(t) {
		if child.First() < least {
			before = append(before, child.Tree())
		} else {
			after = append(after, child.Tree())
		}
	}
	return dtt.Seq(before...), dtt.Seq(after...)
}

// isTailSeparable reports whether the tail of s should run separately from the earlier transactions. It
// should not if it is too short to be worth a second update of the state. Nor should it if both parts touch
// the same row: mayOverflow adds up a row's growth over all transactions of s, so running the parts
// separately could change the result of checking a block's published transaction tree.
func (s *stage) isTailSeparable() bool {
	isDeclared := func(row plainRow) bool {
		_, ok := s.table.find(row.key)
		return ok
	}
	return len(s.txs) == 0 || len(s.tail.txs) >= minParallelTransactions && !slices.ContainsFunc(s.tail.rows, isDeclared)
}

// runTail runs the transactions in [plainTail] as a [stage] of their own, and writes their changes. The
// argument given is the transaction tree that the block has published for them. If it is nil, runTail plans a
// tree.
func (x *Executor) runTail(ctx context.Context, spans []Span, given *dtt.Tree) error {
	s := x.stage
	s.reset()
	s.txs, s.tail.txs = s.tail.txs, s.txs
	defer func() { s.txs, s.tail.txs = s.tail.txs, s.txs }()

	s.starts = append(s.starts, make([]uint32, len(s.txs))...) // no transaction has accesses
	s.results = slices.Grow(s.results, len(s.txs))[:len(s.txs)]
	lists, err := s.accessLists(false)
	if err != nil {
		return err
	}
	var tree dtt.Tree
	if given == nil {
		tree = x.planner.Build(lists, nil, x.options)
	} else {
		tree = *given
		if err := x.checkTree(spans, lists, tree, 0); err != nil {
			return err
		}
	}

	if err := s.tail.prepare(ctx, x.tree, x.pool.Workers()); err != nil {
		return err
	}
	length, err := x.sweepLength(ctx)
	if err != nil {
		return err
	}
	nodes, unfilled := x.tree.Reader(), x.tree.WithoutFilling().Reader()
	defer func() { x.tree = state.New(nodes, x.tree.Root()) }()
	for from := 0; ; from += length {
		to := min(from+length, len(s.txs))
		if length < len(s.txs) { // no later sweep needs these leaves
			x.tree = state.New(state.NewBriefCache(unfilled, executorCacheBytes), x.tree.Root())
		}
		edits, err := x.sweep(ctx, spans, tree, from, to)
		if err != nil {
			return err
		}
		if to == len(s.txs) {
			return x.finishStage(ctx, spans, tree, edits)
		}
		if x.tree, err = x.tree.Update(ctx, x.writer, edits, x.pool.Workers()); err != nil {
			return err
		}
	}
}

// sweep runs the transactions tail.order[from:to], and returns their changes. tree is that of the whole tail.
// Since any tree is valid for plain transactions, a part of the tail runs by an even one.
func (x *Executor) sweep(ctx context.Context, spans []Span, tree dtt.Tree, from, to int) ([]state.Edit, error) {
	s, txs := x.stage, x.stage.tail.order[from:to]
	if err := s.loadTail(ctx, x.tree, txs, x.pool.Workers()); err != nil {
		return nil, err
	}
	for i := range s.workers {
		s.workers[i].rows.reset()
	}
	if !s.tail.isAscending() {
		txs = slices.Sorted(slices.Values(txs))
	}
	if len(txs) < tree.Len() {
		tree = dtt.Even(len(txs), x.pool.Workers())
	}
	err := x.pool.Run(ctx, tree, func(ctx context.Context, worker, first, count int) error {
		return s.runPlainLeaf(ctx, spans, &s.workers[worker], txs[first:first+count])
	})
	if err != nil {
		return nil, err
	}
	return s.tail.takeChanges(from, to), nil
}

// runPlainLeaf runs some transactions of the tail by the fast path.
func (s *stage) runPlainLeaf(ctx context.Context, spans []Span, h *workerState, txs []int32) error {
	h.plain = plainView{runtime: s.runtime, txContext: txContext{directory: s.directory, block: s.block}}
	for n, index := range txs {
		i := int(index)
		if n&0x3ff == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if err := s.runPlain(&spans[s.txs[i].span], i, h); err != nil {
			return s.wrapError(spans, i, err)
		}
	}
	return nil
}

// runPlain is a faster form of runOne for transaction i of s.tail.
func (s *stage) runPlain(span *Span, i int, h *workerState) error {
	it, row := &s.txs[i], &s.tail.rows[i]
	h.plain.row = row
	h.plain.author = authorOf(&span.Batch)
	h.out.Reset()
	h.out.HasDeltas = false
	if err := s.runtime.Run(it.tx, it.dict, &h.plain, span.mergeContext(it.index, it.ruling, &h.mergeContext), &h.out); err != nil {
		return err
	}

	if len(h.out.Effects) > 0 {
		if err := s.applyPlain(row, h); err != nil {
			return err
		}
	}
	s.setResult(span, i, &h.out)
	return nil
}

// applyPlain applies the transaction's single row change, which is in h.out, to row. If the resulting row
// would be too large, the transaction is excluded.
func (s *stage) applyPlain(row *plainRow, h *workerState) error {
	for i := range h.out.Effects {
		if k := h.out.Effects[i].Key; i > 0 || !bytes.Equal(k, row.key) {
			return undeclared(k, "row")
		}
	}

	e := &h.out.Effects[0]
	after, exists, err := applyEffect(s.runtime, h.buffer[:0], row.data, row.exists, e)
	if errors.Is(err, execution.ErrEffect) {
		h.out.Exclude(tooLarge(e))
		return nil
	}
	if err != nil {
		return err
	}
	h.buffer = after
	row.isChanged = exists != row.exists || !bytes.Equal(after, row.data)
	row.data, row.exists = h.rows.clone(after), exists
	return nil
}

// plainView is the execution.View for a plain transaction. It confines the transaction to its row and to the
// table's schema.
type plainView struct {
	runtime Runtime
	row     *plainRow
	txContext
}

// Row implements execution.View.
func (v *plainView) Row(k []byte) ([]byte, bool, error) {
	switch row := v.row; {
	case bytes.Equal(k, row.key):
		return row.data, row.exists, nil
	case bytes.Equal(k, row.schema.key):
		return row.schema.data, row.schema.exists, nil
	}
	return nil, false, undeclared(k, "row")
}

// Exists implements execution.View.
func (v *plainView) Exists(k []byte) (bool, error) {
	_, exists, err := v.Row(k)
	return exists, err
}

// Field implements execution.View.
func (v *plainView) Field(k []byte, name string) ([]byte, bool, error) {
	row, exists, err := v.Row(k)
	if !exists {
		return nil, false, err
	}
	return v.runtime.Lookup(row, name)
}

// Rows implements execution.View.
func (*plainView) Rows(prefix []byte, _ func(k, row []byte) (bool, error)) error {
	return undeclared(prefix, "all rows below it,")
}

// arena holds copies of many small slices in few allocations. The zero value is ready to use.
type arena struct{ block []byte }

// clone returns a copy of b that is valid until reset.
func (a *arena) clone(b []byte) []byte {
	if cap(a.block)-len(a.block) < len(b) {
		a.block = make([]byte, 0, 2*cap(a.block)+len(b))
	}
	from := len(a.block)
	a.block = append(a.block, b...)
	return a.block[from:len(a.block):len(a.block)]
}

// reset discards all slices that were copied into the arena, and keeps the largest allocation for reuse.
func (a *arena) reset() { a.block = a.block[:0] }
