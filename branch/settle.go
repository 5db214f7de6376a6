package branch

import (
	"context"

	"aergo/repo/object"
	"aergo/repo/state"
)

// SettleSpans looks at the spans that come by a merge and gives each what they settle
// among themselves, on the state before the block.
func SettleSpans(ctx context.Context, c Chain, runtime Runtime, base state.Tree, spans []Span, workers int) error {
	settler := runtime.Settle()
	if err := EachMerged(ctx, c, runtime, spans, func(_ *Span, _ uint64, tx *object.Transaction, dict any) { settler.Count(tx, dict) }); err != nil {
		return err
	}
	if !settler.Repeats() {
		return nil
	}
	if err := EachMerged(ctx, c, runtime, spans, func(_ *Span, _ uint64, tx *object.Transaction, dict any) { settler.Observe(tx, dict) }); err != nil {
		return err
	}
	keys := settler.Keys()
	if len(keys) == 0 {
		return nil
	}
	rows, err := base.GetAll(ctx, keys, workers)
	if err != nil {
		return err
	}
	settled := settler.Decide(rows)
	for i := range spans {
		if spans[i].RunsMerged() {
			spans[i].Settled = settled
		}
	}
	return nil
}

// RunsMerged says whether the span's transactions come by a merge and are to be run.
func (s *Span) RunsMerged() bool { return s.Merged && !s.Decided }

// EachMerged calls fn for the transactions of a merge that are to be run, in their order. dict is
// what the runtime has prepared for the chunk of each.
func EachMerged(ctx context.Context, c Chain, runtime Runtime, spans []Span,
	fn func(s *Span, index uint64, tx *object.Transaction, dict any)) error {
	var span *Span
	each := WithNames(runtime, func(index uint64, tx *object.Transaction, dict any) error {
		fn(span, index, tx, dict)
		return nil
	})

	chunks := ChunkReader{Chain: c}
	for i := range spans {
		if span = &spans[i]; !span.RunsMerged() {
			continue
		}
		if err := chunks.Transactions(ctx, span.Batch, span.First, span.Count, each); err != nil {
			return err
		}
	}
	return nil
}
