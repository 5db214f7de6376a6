package branch

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"testing"

	"aergo/repo/editions"
	"aergo/repo/object"
)

// fixedMerger gives the same answer for every merge.
type fixedMerger Reconciliation

func (m fixedMerger) Reconcile(context.Context, *Ledger, Sides) (*Reconciliation, error) {
	answer := Reconciliation(m)
	answer.Spans = slices.Clone(m.Spans)
	return &answer, nil
}

// mergerCase describes a block, the merger's answer for it, and the fault and message with which validation
// must refuse it.
type mergerCase struct {
	name    string
	plan    blockPlan
	answer  fixedMerger
	fault   Fault
	message string
}

func (b *testLedger) validateMerges(t *testing.T, cases []mergerCase) {
	t.Helper()
	for _, c := range cases {
		b.Mergers = func(uint64) Merger { return c.answer }
		wantFault(t, c.name, b.Validate(t.Context(), b.makeBlock(c.plan)), c.fault, c.message)
	}
}

func TestMergesOfEdition2FollowTheMerger(t *testing.T) {
	b := newTestLedger(t, 1)
	b.Edition = editions.Edition2
	target := b.commit(b.root, put("a", num("n", 1)))
	source, theirs := b.commitOn(object.Hash{1}, b.root, b.ada, put("b", num("n", 1)), put("c", num("n", 1)))
	first := Span{Batch: theirs, Order: 1, Count: 1, Merged: true}
	second := Span{Batch: theirs, Order: 1, First: 1, Count: 1, Merged: true}
	direct := Span{Batch: b.newBatch(b.ada, target, nil, put("d", num("n", 1))), Count: 1}
	order := b.signOrder(target, object.OrderMerge, b.ada, withSource(source))
	merge := func(spans ...Span) blockPlan {
		return blockPlan{parent: &target, orders: []object.Hash{order}, spans: spans}
	}
	replay := b.signOrder(target, object.OrderReplay, b.ada, withItems(object.Selection{Batch: theirs.ID, Count: 1}))
	withReplay := merge(first, second)
	withReplay.orders = append(withReplay.orders, replay)

	all := fixedMerger{Spans: []Span{first, second}}
	b.validateMerges(t, []mergerCase{
		{"valid", merge(first, second), all, "", ""},
		{"other work after the merge", merge(first, second, direct), all, "", ""},
		{"other work before the merge", merge(direct, first, second), all, FaultEntryForm, "do not come first"},
		{"a replay too", withReplay, all, FaultOrderSource, "more than one merge or replay order"},
		{"one too few", merge(first), all, FaultUndecided, "the merge has no verdict for"},
		{"one too many", merge(first, second), fixedMerger{Spans: []Span{first}}, FaultDecided, "transaction 1 already has a verdict"},
		{"reversed", merge(second, first), all, FaultEntryForm, "differently from the source"},
		{"no horizon", merge(first, second), fixedMerger{Spans: all.Spans, HorizonMillis: 7}, FaultExtensionForm, "read back to 7"},
	})

	b.Mergers = nil
	err := b.Validate(t.Context(), b.makeBlock(merge(first, second)))
	if err == nil || !strings.Contains(err.Error(), "no merger of edition 2") {
		t.Errorf("without a merger: error is %v", err)
	}
}

// From edition 3 on, a merge may give up a revert that its source has never seen.
func TestMergeDropsATransactionOfItsTarget(t *testing.T) {
	for edition, fault := range map[uint64]Fault{editions.Edition2: FaultOrderItems, editions.Edition3: ""} {
		b := newTestLedger(t, 1)
		b.Edition = edition
		target, ours := b.commitOn(object.Hash{1}, b.root, b.ada, put("a", num("n", 1)))
		source, theirs := b.commitOn(object.Hash{2}, b.root, b.ada, put("b", num("n", 1)))
		_, other := b.commitOn(object.Hash{3}, b.root, b.ada, put("c", num("n", 1)))
		order := b.signOrder(target, object.OrderMerge, b.ada, withSource(source))
		incoming := Span{Batch: theirs, Order: 1, Count: 1, Merged: true}
		dropping := func(batch Batch) []Span {
			return []Span{incoming, {Batch: batch, Order: 1, Count: 1, Merged: true, Again: true, Decided: true, Verdict: object.VerdictDropped}}
		}
		merge := func(spans []Span) blockPlan {
			return blockPlan{parent: &target, orders: []object.Hash{order}, spans: spans}
		}
		b.validateMerges(t, []mergerCase{
			{"as the merger says", merge(dropping(ours)), fixedMerger{Spans: dropping(ours)}, fault, ""},
			{"against the merger", merge(dropping(ours)), fixedMerger{Spans: []Span{incoming}}, cmp.Or(fault, FaultDecided), ""},
			{"of neither side", merge(dropping(other)), fixedMerger{Spans: dropping(other)}, FaultOrderItems, "not covered"},
		})
	}
}

func TestMergesOfEdition1RetryWhatTheMergerNames(t *testing.T) {
	w := newSampleHistory(t)
	w.Edition = editions.Edition1
	retry := []Span{{Batch: w.theirsBatch, Order: 1, First: 1, Count: 1, Merged: true}}

	// The first merge excluded this transaction because it expects row a to be 1. Setting a to 1 lets a retry
	// succeed.
	target := w.commit(w.merged, put("a", num("n", 1)))
	order := w.signOrder(target, object.OrderMerge, w.ada, withSource(w.dropped))
	merge := func(spans []Span) blockPlan {
		return blockPlan{parent: &target, orders: []object.Hash{order}, spans: slices.Clone(spans)}
	}
	w.validateMerges(t, []mergerCase{
		{"named and retried", merge(retry), fixedMerger{Again: retry}, "", ""},
		{"neither", merge(nil), fixedMerger{}, "", ""},
		{"only retried", merge(retry), fixedMerger{}, FaultDecided, "is already excluded on this branch"},
		{"only named", merge(nil), fixedMerger{Again: retry}, FaultUndecided, "the merge omits it"},
	})
}
