package merging

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/branch/conflictsv1"
	"aergo/internal/hint"
	"aergo/merge"
	"aergo/merge/hold"
	"aergo/merge/lineage"
	"aergo/ops/amounts"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
)

// checkUnseenWork refuses a cherry-pick whose schemas clash with work that its author had not seen.
func (v *Review) checkUnseenWork(ctx context.Context) error {
	return plumbing.IgnoreLacking(merge.ReviewPick(ctx, v.Ledger, v.Before, v.Made))
}

// checkPickedRows refuses a cherry-pick that edits another row than its author saw, or that would change a
// number differently than a merge.
func (v *Review) checkPickedRows(ctx context.Context) error {
	pick, err := v.readPick(ctx)
	if err != nil {
		return plumbing.IgnoreLacking(err)
	}
	fault, err := merge.FindPickFault(ctx, v.Ledger, pick, hold.Policy{IsAmount: amounts.Is})
	if err != nil {
		return plumbing.IgnoreLacking(err)
	}
	if fault == nil {
		return nil
	}
	advice := "make them again if they are still needed"
	if errors.Is(fault.Cause, lineage.ErrOtherRow) {
		advice = "make them on the right rows with aergo put"
	}
	return hint.With(fmt.Errorf("cherry-pick: %w: %s; %w", edit.ErrConflict, conflictsv1.DescribeRows(fault.Exclusions), fault.Cause),
		"nothing was changed; aergo show COMMIT lists the changes: "+advice)
}

func (v *Review) readPick(ctx context.Context) (_ lineage.Pick, err error) {
	l := v.Ledger
	pick := lineage.Pick{Seen: v.Before, Head: v.Before, Before: l.State(v.Before), After: l.State(v.After)}
	for _, e := range v.Made.Entries {
		batch, err := l.Batch(ctx, e.Batch)
		if err != nil {
			return pick, err
		}
		for _, run := range e.Runs {
			pick.Spans = append(pick.Spans, branch.Span{Batch: batch, First: run.First, Count: run.Count})
		}
	}
	if pick.Spans != nil {
		pick.Seen, err = l.Block(ctx, pick.Spans[0].Batch.Mark.Block)
	}
	return pick, err
}
