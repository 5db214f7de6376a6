package branch

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table"
)

// growRowBatch returns a batch of n transactions that each enlarge the row "r" by about sizeBytes, mostly in
// a field of their own. All are authored on the state of head.
func (b *testLedger) growRowBatch(head Block, n, sizeBytes int) Batch {
	b.t.Helper()
	p := NewPendingBatch(head)
	for i := range n {
		specs := put("r", text(fmt.Sprintf("f%05d", i), strings.Repeat("x", sizeBytes)))
		if i%7 == 3 {
			specs = singleOp(table.Append, "r", 0, text("tags", strings.Repeat("y", sizeBytes)+fmt.Sprint(i)))
		}
		payload, err := table.NewAuthor(p.Open).AppendPayload(nil, NewOverlay(b.t.Context(), b.Runtime, b.State(head)), specs)
		must.Do(b.t, err)
		p.Open.Add(&object.Transaction{Payload: payload})
	}
	return b.signPending(b.ada, head, p, nil)
}

func countLimitExclusions(entries []object.Entry) (n int) {
	for _, e := range entries {
		for _, x := range e.Excluded {
			if x.Reason == object.ReasonLimit {
				n++
			}
		}
	}
	return n
}

// The order of changes decides which of them fit into a nearly full row, so the changes of such a row must
// run in block order.
func TestRowsGrowToTheirLimitInBlockOrder(t *testing.T) {
	b := newTestLedger(t, 2)
	head := b.commit(b.root, put("r", num("a", 1)))
	batch := b.growRowBatch(head, 400, 300) // 120 KB for a row of at most 63 KB
	spans := []Span{{Batch: batch, Count: batch.Count}}
	serial, err := b.runByTree(head, spans, dtt.Serial(400), 1)
	must.Do(t, err)
	if n := countLimitExclusions(serial.Entries()); n < 150 || n > 250 {
		t.Fatalf("%d transactions do not fit", n)
	}
	if v := verdicts(serial.Entries()); v[0] != object.VerdictApplied || v[399] != object.VerdictExcluded {
		t.Error("it is not the first ones that fit")
	}
	for workers := 1; workers <= 16; workers *= 2 {
		x := b.executor(head, workers)
		x.options = dtt.Options{MinLeaf: 1, Workers: 16}
		must.Do(t, x.Propose(t.Context(), spans))
		if !resultOf(x).equal(resultOf(serial)) {
			t.Errorf("%d workers come to another result", workers)
		}
	}
	if _, err := b.runByTree(head, spans, dtt.Even(400, 2), 4); !errors.Is(err, dtt.ErrConflict) {
		t.Errorf("side by side: error is %v", err)
	}
}

// The changes of a row commute as long as all of them are sure to fit.
func TestRowsThatStayBelowTheirLimitGrowInAnyOrder(t *testing.T) {
	b := newTestLedger(t, 2)
	head := b.commit(b.root, put("r", num("a", 1)))
	batch := b.growRowBatch(head, 100, 300)
	spans := []Span{{Batch: batch, Count: batch.Count}}
	serial, err := b.runByTree(head, spans, dtt.Serial(100), 1)
	must.Do(t, err)
	if countLimitExclusions(serial.Entries()) != 0 {
		t.Fatal("some do not fit")
	}
	side, err := b.runByTree(head, spans, dtt.Even(100, 20), 8)
	must.Do(t, err)
	if !resultOf(side).equal(resultOf(serial)) {
		t.Error("side by side they come to another result")
	}
}

// A pending batch is executed in parts, and each part may find that a row has room for all of its own
// changes. The block that holds all the parts must still be valid.
func TestRowsThatGrowInEveryPartOfABlock(t *testing.T) {
	b := newTestLedger(t, 4)
	head := b.commit(b.root, put("r", num("n", 1)))
	for _, parts := range []int{2, 3, 7} {
		var block Block
		b.write(func(w store.Writer) {
			p := NewPendingBatch(head)
			for range parts {
				for range 600 { // declares 54 KB of growth, but adds only a few bytes
					b.addTransactions(p, NewOverlay(t.Context(), b.Runtime, b.State(head)), singleOp(table.Incr, "r", 0, num("n", 1)))
				}
				must.Do(t, b.Materialise(t.Context(), w, p, head))
			}
			if p.Done.Tree.Leaves() < 2*parts {
				t.Fatalf("a tree of %d leaves: nothing runs side by side", p.Done.Tree.Leaves())
			}
			var err error
			block, _, err = b.Commit(t.Context(), w, p, CommitRequest{Branch: b.branch, Head: head, Author: b.ada, Sealer: b.ada, Now: b.tick()})
			must.Do(t, err)
		})
		must.Do(t, b.Validate(t.Context(), block))
		if n, _ := b.field(block, "r", "n"); n != uint64(1+600*parts) {
			t.Errorf("n is %d", n)
		}
	}
}

// The overlay and the executor exclude a transaction that overflows a row in the same way, and neither
// applies any part of it.
func TestRowOverflowExcludesWholeTransaction(t *testing.T) {
	b := newTestLedger(t, 2)
	head := b.commit(b.root, put("r", text("a", strings.Repeat("x", 40<<10))), put("small", num("n", 1)))
	p := NewPendingBatch(head)
	specs := []table.Spec{
		spec(table.Put, "small", 0, num("n", 2)),
		spec(table.Append, "r", 0, text("tags", strings.Repeat("y", 30<<10))),
		spec(table.Put, "small", 0, num("m", 2)),
	}
	payload, err := table.NewAuthor(p.Open).AppendPayload(nil, NewOverlay(t.Context(), b.Runtime, b.State(head)), specs)
	must.Do(t, err)
	tx := object.Transaction{Payload: payload}
	overlay := NewOverlay(t.Context(), b.Runtime, b.State(head))
	changed, x, err := overlay.Try(&tx, b.Runtime.Prepare(p.Open.Names()))
	if err != nil || changed || x == nil || x.Reason != object.ReasonLimit || x.Op != 1 || string(x.Key) != string(rowKey(t, "r")) {
		t.Fatalf("overlay says %v, %+v, %v", changed, x, err)
	}
	if v, _, _ := overlay.Field(rowKey(t, "small"), "n"); string(v) != "\x01" {
		t.Error("the overlay made half of it")
	}
	p.Open.Add(&tx)
	batch := b.signPending(b.ada, head, p, nil)
	run, err := b.runByTree(head, []Span{{Batch: batch, Count: 1}}, dtt.Serial(1), 1)
	must.Do(t, err)
	got := run.Entries()[0].Excluded
	if len(got) != 1 || !sameExclusion(&got[0], x) || run.State().Root() != head.Header.State {
		t.Errorf("the executor says %+v", got)
	}
}
