package branch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"aergo/branch/erasure"
	"aergo/branch/runset"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
	"aergo/table"
)

func (b *testLedger) commitPool(w store.Writer, p *PendingBatch, head Block) Block {
	b.t.Helper()
	block, _, err := b.Commit(b.t.Context(), w, p, CommitRequest{
		Branch: b.branch, Head: head, Author: b.ada, Sealer: b.ada, Message: "pool", Authored: 1, Now: b.tick(),
	})
	must.Do(b.t, err)
	return block
}

// numberedTransactions returns n puts that are spread over many rows, mixed with increments of one shared
// row.
func numberedTransactions(n int) [][]table.Spec {
	var out [][]table.Spec
	for i := range n {
		out = append(out, put(fmt.Sprintf("row%06d", i%(n/2+1)), num("n", uint64(i))))
		if i%10 == 0 {
			out = append(out, singleOp(table.Incr, "count", 0, num("n", 1)))
		}
	}
	return out
}

// A pending batch gives the same block whether it is executed in parts as it grows, or all at the end.
func TestCommitDoesNotDependOnWhatWasDoneBefore(t *testing.T) {
	rng := random.New(t)
	b := newTestLedger(t, 3)
	txs := numberedTransactions(700)
	type roots struct{ state, receipts object.Hash }
	seen := map[roots]bool{}
	for try := range 8 {
		p := NewPendingBatch(b.root)
		overlay := NewOverlay(t.Context(), b.Runtime, b.State(b.root))
		for from := 0; from < len(txs); {
			n := min(len(txs)-from, 1+rng.IntN(400))
			b.addTransactions(p, overlay, txs[from:from+n]...)
			from += n
			b.write(func(w store.Writer) {
				if try > 0 && rng.IntN(2) == 0 {
					must.Do(t, p.CloseChunk(w, true))
				}
				if try > 1 && rng.IntN(2) == 0 {
					must.Do(t, b.Materialise(t.Context(), w, p, b.root))
				}
			})
		}
		pending, err := b.PendingState(t.Context(), p, b.root)
		must.Do(t, err)
		var block Block
		b.write(func(w store.Writer) { block = b.commitPool(w, p, b.root) })
		if block.Header.State != pending.Root() {
			t.Error("the pending state is not that of the block")
		}
		must.Do(t, b.Validate(t.Context(), block))
		// The verdict tree is not compared: it names the batch, whose ID depends on the division into chunks.
		seen[roots{block.Header.State, block.Receipts}] = true
		body := b.splitBlock(block).body
		if len(body.Entries) != 1 || len(body.Entries[0].Runs) != 1 || body.Entries[0].Runs[0].Count != uint64(len(txs)) {
			t.Errorf("the entries are %+v", body.Entries)
		}
	}
	if len(seen) != 1 {
		t.Errorf("%d different blocks came of one pool", len(seen))
	}
}

// A pending batch that was prepared on another head is executed again on the new head, or refused as a whole.
func TestPoolsMoveToAnotherHead(t *testing.T) {
	b := newTestLedger(t, 2)
	base := b.commit(b.root, put("a", num("n", 1)), put("b", num("n", 1)))
	p := NewPendingBatch(base)
	b.addTransactions(p, NewOverlay(t.Context(), b.Runtime, b.State(base)), put("a", num("n", 2)), put("c", num("n", 2)))
	b.write(func(w store.Writer) { must.Do(t, b.Materialise(t.Context(), w, p, base)) })
	harmless, fatal := b.commit(base, put("b", num("n", 9))), b.commit(base, put("a", num("n", 9)))

	b.write(func(w store.Writer) {
		moved := b.commitPool(w, p, harmless)
		if moved.Parent != harmless.ID {
			t.Error("the block is not on the new head")
		}
	})
	_, err := b.PendingState(t.Context(), p, fatal)
	stale := new(ExcludedError)
	if !errors.Is(err, ErrStale) || !errors.As(err, &stale) || len(stale.Exclusions) != 1 || stale.Exclusions[0].Index != 0 {
		t.Errorf("error is %v", err)
	}
	b.write(func(w store.Writer) {
		if _, _, err := b.Commit(t.Context(), w, p, CommitRequest{Branch: b.branch, Head: fatal, Author: b.ada, Sealer: b.ada}); !errors.Is(err,
			ErrStale) {
			t.Errorf("commit: %v", err)
		}
	})
}

// A commit by an author without write access enters through an order that a writer signs.
func TestCommitByNonWriterNeedsAnOrder(t *testing.T) {
	b := newTestLedger(t, 2)
	block, batch := b.commitOn(b.branch, b.root, person("ben"), put("a", num("n", 1)))
	must.Do(t, b.Validate(t.Context(), block))
	body := b.splitBlock(block).body
	if len(body.Orders) != 1 || body.Entries[0].Order != 1 || body.Entries[0].Batch != batch.ID || batch.Author.Name != "ben" {
		t.Errorf("the body is %+v", body)
	}
	empty, _ := b.commitOn(b.branch, block, person("ben"))
	must.Do(t, b.Validate(t.Context(), empty))
	if empty.Header.State != block.Header.State || empty.Header.Account != block.Header.Account {
		t.Error("a commit of nothing changes something")
	}
}

// An import through Ingest gives the same block as adding its transactions one by one.
func TestIngestMatchesAddingTransactionsSingly(t *testing.T) {
	for _, n := range []int{0, 1, 300, 6000} {
		b := newTestLedger(t, 3)
		head := b.commit(b.root, put("count", num("n", 0)))
		p, q := NewPendingBatch(head), NewPendingBatch(head)
		b.addTransactions(p, NewOverlay(t.Context(), b.Runtime, b.State(head)), put("before", num("n", 1)))
		b.addTransactions(q, NewOverlay(t.Context(), b.Runtime, b.State(head)), put("before", num("n", 1)))
		var one, other Block
		b.write(func(w store.Writer) {
			in, err := b.NewIngest(t.Context(), w, p, head)
			must.Do(t, err)
			b.ingestImport(in, n)
			must.Do(t, in.Finish(t.Context()))
			if p.Done.Count != uint64(n)+1 || p.Count() != uint64(n)+1 {
				t.Fatalf("%d transactions are done, %d pending", p.Done.Count, p.Count())
			}
			one = b.commitPool(w, p, head)
		})
		b.write(func(w store.Writer) {
			must.Do(t, q.CloseChunk(w, true))
			for i := range n {
				q.Open.Add(&object.Transaction{Payload: payloadOf(t, q.Open, i)})
				must.Do(t, q.CloseChunk(w, false))
			}
			must.Do(t, q.CloseChunk(w, true))
			other = b.commitPool(w, q, head)
		})
		must.Do(t, b.Validate(t.Context(), one))
		if one.Header.State != other.Header.State || one.Header.Account != other.Header.Account ||
			one.Receipts != other.Receipts || one.Entries != other.Entries {
			t.Errorf("%d transactions: the blocks differ", n)
		}
	}
}

// Executing transactions while more are being added gives the same result as executing them all at the end.
func TestEarlyExecutionMatchesLateExecution(t *testing.T) {
	for _, n := range []int{0, 1, 300, 6000} {
		b := newTestLedger(t, 3)
		head := b.commit(b.root, put("count", num("n", 0)))
		p, q := NewPendingBatch(head), NewPendingBatch(head)
		b.write(func(w store.Writer) {
			for _, p := range []*PendingBatch{p, q} {
				b.addTransactions(p, NewOverlay(t.Context(), b.Runtime, b.State(head)), put("before", num("n", 1)))
			}
			a, err := b.NewScatteredIngest(t.Context(), w, p, head, n/2) // twice as many arrive as announced
			must.Do(t, err)
			if row, ok, err := a.State().Get(t.Context(), rowKey(t, "before")); err != nil || !ok {
				t.Errorf("the state before has no row of what was pending: %x, %v", row, err)
			}
			b.ingestImport(a, n)
			must.Do(t, a.Finish(t.Context()))
			a.Abort() // has no effect after Finish
			b.addImport(q, n, func() error { return q.CloseChunk(w, false) })
			must.Do(t, b.Materialise(t.Context(), w, q, head))
		})
		if p.Count() != uint64(n)+1 || p.Done.Count != q.Done.Count || p.Done.State != q.Done.State || !slices.Equal(p.Done.Runs, q.Done.Runs) ||
			!slices.Equal(p.Done.Receipts.Encode(), q.Done.Receipts.Encode()) {
			t.Errorf("%d transactions: executed ahead they give %+v, at the end %+v", n, p.Done, q.Done)
		}
		var block Block
		b.write(func(w store.Writer) { block = b.commitPool(w, p, head) })
		must.Do(t, b.Validate(t.Context(), block))
	}
}

// addImport adds the n transactions of an import to p, and calls added after each.
func (b *testLedger) addImport(p *PendingBatch, n int, added func() error) {
	b.t.Helper()
	for i := range n {
		p.Open.Add(&object.Transaction{Payload: payloadOf(b.t, p.Open, i)})
		must.Do(b.t, added())
	}
}

func TestAheadReportsWhatDoesNotApply(t *testing.T) {
	b := newTestLedger(t, 3)
	head := b.commit(b.root, put("count", num("n", 0)), put("imported 0000005", num("n", 0)))
	b.write(func(w store.Writer) {
		p := NewPendingBatch(head)
		a, err := b.NewScatteredIngest(t.Context(), w, p, head, 3000)
		must.Do(t, err)
		defer a.Abort()
		b.ingestImport(a, 3000)
		why := new(ExcludedError)
		if err := a.Finish(t.Context()); !errors.As(err, &why) || len(why.Exclusions) != 1 || why.Exclusions[0].Index != 5 {
			t.Errorf("error is %v", err)
		}
	})
}

func TestAheadCanBeAborted(t *testing.T) {
	b := newTestLedger(t, 3)
	head := b.commit(b.root, put("count", num("n", 0)))
	w, err := b.mem.Begin(t.Context())
	must.Do(t, err)
	p := NewPendingBatch(head)
	a, err := b.NewScatteredIngest(t.Context(), w, p, head, 8000)
	must.Do(t, err)
	b.ingestImport(a, 4000)
	a.Abort()
	if a.x.Count() != 0 {
		t.Errorf("%d transactions were executed all the same", a.x.Count())
	}
	must.Do(t, w.Rollback())
}

// payloadOf returns the payload of transaction i of an import.
func payloadOf(t testing.TB, names table.Namer, i int) []byte {
	t.Helper()
	builder := table.NewBuilder(names)
	s := spec(table.Insert, fmt.Sprintf("imported %07d", i), 0, num("n", uint64(i)), text("word", strings.Repeat("word", 100)))
	if i%1000 == 7 {
		s = spec(table.Incr, "count", 0, num("n", 1))
	}
	op, err := table.Draft(oneRowView{rowKey(t, "count")}, &s)
	must.Do(t, err)
	must.Do(t, builder.Add(&op))
	return builder.AppendPayload(nil)
}

// oneRowView is a view in which only the row with the given key exists.
type oneRowView struct{ key []byte }

func (v oneRowView) Exists(k []byte) (bool, error)                 { return slices.Equal(k, v.key), nil }
func (v oneRowView) Field([]byte, string) ([]byte, bool, error)    { return nil, false, nil }
func (v oneRowView) Row(k []byte) (row []byte, ok bool, err error) { return nil, false, nil }

func (b *testLedger) ingestImport(in *Ingest, n int) {
	b.t.Helper()
	for i := range n {
		_, err := in.Add(b.t.Context(), &object.Transaction{Payload: payloadOf(b.t, in.Names(), i)})
		must.Do(b.t, err)
	}
}

func TestIngestReportsWhatDoesNotApply(t *testing.T) {
	b := newTestLedger(t, 3)
	head := b.commit(b.root, put("count", num("n", 0)), put("imported 0000005", num("n", 0)))
	b.write(func(w store.Writer) {
		p := NewPendingBatch(head)
		in, err := b.NewIngest(t.Context(), w, p, head)
		must.Do(t, err)
		b.ingestImport(in, 7000)
		b.ingestImport(in, 3) // inserting the same rows again is harmless
		builder := table.NewBuilder(in.Names())
		s := spec(table.Insert, "imported 0000001", 0, num("n", 77))
		op, err := table.Draft(oneRowView{}, &s)
		must.Do(t, err)
		must.Do(t, builder.Add(&op))
		_, err = in.Add(t.Context(), &object.Transaction{Payload: builder.AppendPayload(nil)})
		must.Do(t, err)
		why := new(ExcludedError)
		if err := in.Finish(t.Context()); !errors.As(err, &why) || len(why.Exclusions) != 2 {
			t.Fatalf("error is %v", err)
		}
		for i, want := range []uint64{5, 7003} {
			if x := why.Exclusions[i]; x.Index != want || x.Reason != object.ReasonRowExists {
				t.Errorf("exclusion %d is %+v", i, x)
			}
		}
	})
}

func TestIngestCanBeAborted(t *testing.T) {
	b := newTestLedger(t, 3)
	head := b.commit(b.root, put("count", num("n", 0)))
	w, err := b.mem.Begin(t.Context())
	must.Do(t, err)
	in, err := b.NewIngest(t.Context(), w, NewPendingBatch(head), head)
	must.Do(t, err)
	b.ingestImport(in, 8000)
	in.Abort()
	in.Abort()
	must.Do(t, w.Rollback())
	select {
	case <-in.done:
	default:
		t.Error("something runs still")
	}
	after := b.commit(head, put("count", num("n", 1)))
	must.Do(t, b.Validate(t.Context(), after))
}

// Trace reports every applied transaction with its rows before and after, and these rows lead from the
// parent's state to the block's state.
func TestTraceLeadsFromStateToState(t *testing.T) {
	rng := random.New(t)
	b, head := newSeededLedger(t, rng)
	p := NewPendingBatch(head)
	b.write(func(w store.Writer) {
		(&txGenerator{rng: rng, rows: 60, hotTenths: 2, changesSchema: true}).fill(b, w, p, head, 400)
	})
	batch := b.signPending(b.ada, head, p, nil)
	block := b.makeBlock(blockPlan{parent: &head, spans: []Span{{Batch: batch, Count: batch.Count}}})
	must.Do(t, b.Validate(t.Context(), block))
	b.checkTrace(t, head, block)
	w := newSampleHistory(t)
	w.checkTrace(t, w.ours, w.merged)
	limit := w.commit(w.merged, put("r", num("a", 1)))
	growing := w.growRowBatch(limit, 300, 300)
	full := w.makeBlock(blockPlan{parent: &limit, spans: []Span{{Batch: growing, Count: growing.Count}}})
	must.Do(t, w.Validate(t.Context(), full))
	w.checkTrace(t, limit, full)
}

func (b *testLedger) checkTrace(t *testing.T, parent, block Block) {
	t.Helper()
	rows := map[string][]byte{}
	var applied []TxID
	must.Do(t, b.Trace(t.Context(), block, func(tr TxTrace) error {
		applied = append(applied, TxID{Batch: tr.Batch.ID, Index: tr.Index})
		for i := range tr.Effects {
			k := string(tr.Effects[i].Key)
			before, known := rows[k]
			if !known {
				var err error
				if before, _, err = b.State(parent).Get(t.Context(), []byte(k)); err != nil {
					return err
				}
			}
			if (before == nil) != (tr.Before[i] == nil) || !slices.Equal(before, tr.Before[i]) {
				t.Errorf("transaction %d: the row before is %x, want %x", tr.Index, tr.Before[i], before)
			}
			rows[k] = tr.After[i]
		}
		return nil
	}))
	var want []TxID
	for _, e := range b.splitBlock(block).body.Entries {
		for _, run := range e.Runs {
			for i := run.First; run.Verdict == object.VerdictApplied && i < runset.End(run); i++ {
				want = append(want, TxID{Batch: e.Batch, Index: i})
			}
		}
	}
	if !slices.Equal(applied, want) {
		t.Errorf("traced are %d transactions, applied were %d", len(applied), len(want))
	}
	must.Do(t, state.Diff(t.Context(), b.State(parent), b.State(block), func(k, old, new []byte) error {
		if after, ok := rows[string(k)]; !ok || !slices.Equal(after, new) {
			t.Errorf("row %x ends as %x, the trace says %x", k, new, after)
		}
		delete(rows, string(k))
		return nil
	}))
	for k, after := range rows {
		if before, _, err := b.State(parent).Get(t.Context(), []byte(k)); err != nil || !slices.Equal(before, after) {
			t.Errorf("row %x was changed in the trace alone", k)
		}
	}
}

// chunkReadCounter counts the chunks that are written to a store, and how often they are read back.
type chunkReadCounter struct {
	store.Writer
	chunks  sync.Map // a set of hashes
	written int
	reads   atomic.Int64
}

func (w *chunkReadCounter) Put(kind object.Kind, h object.Hash, data []byte) error {
	if kind == object.KindChunk {
		w.chunks.Store(h, true)
		w.written++
	}
	return w.Writer.Put(kind, h, data)
}

func (w *chunkReadCounter) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	if _, is := w.chunks.Load(h); is {
		w.reads.Add(1)
	}
	return w.Writer.Get(ctx, h)
}

func TestIngestDoesNotRereadChunks(t *testing.T) {
	b := newTestLedger(t, 3)
	head := b.commit(b.root, put("count", num("n", 0)))
	inner, err := b.mem.Begin(t.Context())
	must.Do(t, err)
	w := &chunkReadCounter{Writer: inner}

	a, err := b.NewScatteredIngest(t.Context(), w, NewPendingBatch(head), head, 6000)
	must.Do(t, err)
	b.ingestImport(a, 6000)
	must.Do(t, a.Finish(t.Context()))

	p := NewPendingBatch(head)
	in, err := b.NewIngest(t.Context(), w, p, head)
	must.Do(t, err)
	for i := range 6000 {
		_, err := in.Add(t.Context(), &object.Transaction{Payload: payloadOf(t, in.Names(), i)})
		must.Do(t, err)
	}
	must.Do(t, in.Finish(t.Context()))
	if w.written < 5 || w.reads.Load() > 0 {
		t.Errorf("%d of %d chunks were read back", w.reads.Load(), w.written)
	}
	must.Do(t, inner.Rollback())
}

// CheckRebase is called on every path that runs pending transactions on a block other than their base.
func TestPendingTransactionsOnAnotherHeadAreChecked(t *testing.T) {
	b := newTestLedger(t, 1)
	pendingOnRoot := func(key string) *PendingBatch {
		p := NewPendingBatch(b.root)
		b.addTransactions(p, NewOverlay(t.Context(), b.Runtime, b.State(b.root)), put(key, num("n", 1)))
		return p
	}
	refusal := errors.New("refused")
	var head Block
	b.CheckRebase = func(_ context.Context, from, to, result state.Tree) error {
		if from.Root() != b.root.Header.State || to.Root() != head.Header.State || result.Root() == to.Root() {
			t.Errorf("CheckRebase got the states %s, %s and %s", from.Root().Short(), to.Root().Short(), result.Root().Short())
		}
		return refusal
	}
	b.write(func(w store.Writer) { head = b.commitPool(w, pendingOnRoot("theirs"), b.root) })

	p := pendingOnRoot("ours")
	_, read := b.PendingState(t.Context(), p, head)
	b.write(func(w store.Writer) {
		stored := b.Materialise(t.Context(), w, p, head)
		_, _, committed := b.Commit(t.Context(), w, p, CommitRequest{Branch: b.branch, Head: head, Author: b.ada, Sealer: b.ada, Now: b.tick()})
		for _, err := range []error{read, stored, committed} {
			if !errors.Is(err, refusal) {
				t.Errorf("reading, storing and committing give %v, %v and %v", read, stored, committed)
			}
		}
	})
}

// The node cache must not hold a root that an erasure has replaced, since the store serves the replacement.
func TestErasedRootIsNotCached(t *testing.T) {
	original, replacement, other := object.Sum([]byte("a")), object.Sum([]byte("b")), object.Sum([]byte("c"))
	record := &erasure.Record{States: []erasure.Replacement{{Object: original, By: replacement}}}
	var none *erasure.Set
	cached, uncached := state.NewOverlay(nil), state.NewOverlay(nil)
	w := erasedNodeWriter{cached, uncached, none.With(erasure.SignedRecord{Tag: &object.Tag{}, Record: record})}
	for _, h := range []object.Hash{original, replacement, other} {
		must.Do(t, w.Put(object.KindStateNode, h, []byte("node")))
	}
	if _, err := cached.Get(t.Context(), original); err == nil || cached.Len() != 2 {
		t.Errorf("%d nodes are cached, and reading the erased root gives %v", cached.Len(), err)
	}
}
