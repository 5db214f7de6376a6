package branch

import (
	"context"

	"aergo/repo/object"
	"aergo/repo/state"
)

// Adoption is a Merger's finding that the transactions of a merge would have the same effects on the target
// as they had on the source. They all apply, each to a different row, and these rows lie in a span of keys
// that the target has not changed.
type Adoption struct {
	Base, Source object.Hash // state roots, which differ only within Span
	Span         state.Span
	Receipts     object.Receipts
	HasDeltas    bool // some transaction adds to a number
}

// Adopt produces the same result as Propose for the transactions of a merge, without running them: it copies
// whole subtrees of the source's state into the target's. It must be the executor's first step. Validators
// still run the transactions.
func (x *Executor) Adopt(ctx context.Context, spans []Span, a *Adoption) (err error) {
	if err := x.loadConflicts(ctx); err != nil {
		return err
	}
	for i := range spans {
		s := &spans[i]
		x.marks[s.Batch.ID] = s.Batch.Mark.Height
		e := x.entryFor(s.Batch.ID, s.Order)
		e.Runs = append(e.Runs, object.Run{First: s.First, Count: s.Count, Verdict: object.VerdictApplied})
	}
	x.receipts, x.isOpaque = a.Receipts, a.HasDeltas
	if err := x.planUnexecuted(CountTransactions(spans), false); err != nil {
		return err
	}

	x.tree, err = x.tree.Graft(ctx, x.writer, state.New(x.nodes, a.Base), state.New(x.nodes, a.Source), a.Span, x.pool.Workers())
	return err
}
