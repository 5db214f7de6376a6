package branch

import (
	"context"

	"aergo/repo/object"
	"aergo/repo/state"
)

// SettleSpans computes the net change of each row that an edition 0 merge changes repeatedly. It records in
// the spans which changes cancel out or are on the target already, so that they are skipped. base is the
// state before the block.
func SettleSpans(ctx context.Context, c Chain, runtime Runtime, base state.Tree, spans []Span, workers int) error {
	settler := runtime.Settle()
	count := func(_ *Span, _ uint64, tx *object.Transaction, dict any) { settler.Count(tx, dict) }
	if err := EachMerged(ctx, c, runtime, spans, count); err != nil {
		return err
	}
	if !settler.Repeats() {
		return nil
	}

	observe := func(_ *Span, _ uint64, tx *object.Transaction, dict any) { settler.Observe(tx, dict) }
	if err := EachMerged(ctx, c, runtime, spans, observe); err != nil {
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

// RunsMerged reports whether the transactions of s are brought by a merge and have to be executed.
func (s *Span) RunsMerged() bool { return s.Merged && !s.Decided }

// EachMerged calls fn, in order, for the transactions of each [Span] in spans for which RunsMerged is true.
// dict is the dictionary of names from the transaction's chunk, as the runtime has prepared it.
func EachMerged(ctx context.Context, c Chain, runtime Runtime, spans []Span,
	fn func(s *Span, index uint64, tx *object.Transaction, dict any)) error {
	var span *Span
	each := WithNames(runtime, func(index uint64, tx *object.Transaction, dict any) error {
		fn(span, index, tx, dict)
		return nil
	})

	chunks := ChunkReader{Chain: c}
	for i := range spans {
		span = &spans[i]
		if !span.RunsMerged() {
			continue
		}
		if err := chunks.Transactions(ctx, span.Batch, span.First, span.Count, each); err != nil {
			return err
		}
	}
	return nil
}
