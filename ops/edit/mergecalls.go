package edit

import (
	"cmp"
	"context"
	"errors"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/merge"
	"aergo/ops/plumbing"
	"aergo/ops/renumber"
)

// checkRowsOfCalls refuses a merge that applies a transaction to another row than its author meant.
func (m *mergeJob) checkRowsOfCalls(ctx context.Context, res *merge.Result) error {
	err := plumbing.NewRenumberChecker(WithWriter(m.ledger, m.writer)).CheckMerge(ctx, m.plan.Target, m.plan.Source, res.Block)
	if found := new(renumber.Error); errors.As(err, &found) {
		return hint.With(err, "merge the commits before it with aergo merge "+found.Before.Short()+
			", and make the later changes again with the new keys; or merge in the other direction")
	}
	return err
}

// followIfRefused returns the result of a merge, unless that is a pull whose calls, reverts or rows cannot be
// merged here although the remote has already merged the target. The target then takes the remote's head,
// which runs nothing.
func (m *mergeJob) followIfRefused(ctx context.Context, result error) error {
	isOfCalls := errors.Is(result, renumber.ErrOtherRow) || errors.Is(result, branch.ErrErased) || errors.Is(result, branch.ErrSteps)
	if !isOfCalls && !errors.Is(result, ErrStrayRevert) && !errors.Is(result, merge.ErrFlaw) || !m.IsSameBranch || m.IsPushed {
		return result
	}
	if can, err := m.canFastForward(ctx, m.plan.CanForward); err != nil || !can {
		return cmp.Or(err, result)
	}
	return m.follow(ctx)
}
