package branch

import (
	"fmt"
	"reflect"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table"
)

func TestLoadsGiveTheResultOfExecutionAcrossStages(t *testing.T) {
	b := newTestLedger(t, 2)
	p, overlay := NewPendingBatch(b.root), NewOverlay(t.Context(), b.Runtime, b.State(b.root))
	load := func(code table.Code, from, to int) Load {
		l := Load{First: p.Count(), Count: uint64(to - from)}
		for i := from; i < to; i++ {
			b.addTransactions(p, overlay, singleOp(code, fmt.Sprintf("row%04d", i), 0))
			k := append([]byte(nil), overlay.Effects()[0].Key...)
			l.Edits = append(l.Edits, state.Edit{Key: k, Value: overlay.RowAfter(0), Delete: code == table.Del})
			l.Receipts.Add(1, object.Receipt{Verdict: object.VerdictApplied, Cost: overlay.out.CostUnits})
		}
		return l
	}
	loads := []Load{load(table.Insert, 0, 200), load(table.Del, 100, 150)}
	b.addTransactions(p, overlay, put("row0007", num("n", 1)))
	loads = append(loads, load(table.Insert, 200, 900))
	b.addTransactions(p, overlay, put("row0899", num("n", 1)))

	w := b.scratch()
	batch, err := p.storeBatch(w, b.root)
	must.Do(t, err)
	producer, validator := b.NewExecutor(w, p.Next(b.root)), b.NewExecutor(w, p.Next(b.root))
	producer.stageTransactions, validator.stageTransactions = 300, 300
	producer.resume(PendingResult{}, batch)
	must.Do(t, producer.proposePending(t.Context(), batch, loads))
	must.Do(t, validator.Follow(t.Context(), []Span{{Batch: batch, Count: batch.Count}}, producer.Tree()))
	if producer.State().Root() != validator.State().Root() || !reflect.DeepEqual(producer.receipts, validator.receipts) {
		t.Error("the state or the receipts differ")
	}
	if path := producer.Tree().CriticalPath(nil); path > batch.Count/2 {
		t.Errorf("%d of %d transactions run in sequence", path, batch.Count)
	}

	// On another head, the rows may exist already.
	moved := b.commit(b.root, put("row0300", num("n", 2)))
	if b.Materialise(t.Context(), w, p, moved, loads...) == nil {
		t.Error("loads are trusted on another head")
	}
}
