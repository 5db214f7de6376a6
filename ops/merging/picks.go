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
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// checkUnseenWork refuses a cherry-pick whose schemas clash with work that its author had not seen.
func (v *Review) checkUnseenWork(ctx context.Context) error {
	err := merge.ReviewPick(ctx, v.Ledger, v.Before, v.Made)
	if plumbing.IsLacking(err) {
		return nil
	}
	return err
}

// checkPickedRows refuses a cherry-pick that edits another row than its author saw, or that would change a
// number differently than a merge.
func (v *Review) checkPickedRows(ctx context.Context) error {
	const again = "make them again if they are still needed"
	for _, fault := range []struct {
		find   pickSearch
		cause  error
		advice string
	}{
		{hold.Move.FindMisdirected, hold.ErrOtherRow, "make them on the right rows with aergo put"},
		{hold.Move.FindCoincidences, errors.New("a call has led to the same number"), again},
		{hold.Move.FindRepeats, errors.New("this branch has made the same change before"), again},
	} {
		found, err := v.examinePick(ctx, fault.find)
		if err != nil && !plumbing.IsLacking(err) {
			return err
		}
		if len(found) > 0 {
			return hint.With(fmt.Errorf("cherry-pick: %w: %s; %w", edit.ErrConflict, conflictsv1.DescribeRows(found), fault.cause),
				"nothing was changed; aergo show COMMIT lists the changes: "+fault.advice)
		}
	}
	return nil
}

// pickSearch finds the transactions of a cherry-pick that have some fault.
type pickSearch func(hold.Move, context.Context, *branch.Ledger) ([]object.Exclusion, error)

func (v *Review) examinePick(ctx context.Context, find pickSearch) (_ []object.Exclusion, err error) {
	l := v.Ledger
	move := hold.Move{Head: v.Before, Before: l.State(v.Before), After: l.State(v.After)}
	for _, e := range v.Made.Entries {
		batch, err := l.Batch(ctx, e.Batch)
		if err != nil {
			return nil, err
		}
		for _, run := range e.Runs {
			move.Spans = append(move.Spans, branch.Span{Batch: batch, First: run.First, Count: run.Count})
		}
	}
	if move.Spans == nil {
		return nil, nil
	}
	move.Seen, err = l.Block(ctx, move.Spans[0].Batch.Mark.Block)
	if err != nil {
		return nil, err
	}
	return find(move, ctx, l)
}
