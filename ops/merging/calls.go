package merging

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

// checkRowsOfCalls refuses a block that applies a transaction to another row than its author meant.
func (v *Review) checkRowsOfCalls(ctx context.Context) error {
	checker := plumbing.NewRenumberChecker(v.Ledger)
	if v.merge == nil {
		return checker.CheckPick(ctx, v.After)
	}

	err := checker.CheckMerge(ctx, v.Before, v.merge.plan.Source, v.After)
	if found := new(renumber.Error); errors.As(err, &found) {
		return hint.With(err, "merge the commits before it with aergo merge "+found.Before.Short()+
			", and make the later changes again with the new keys; or merge in the other direction")
	}
	return err
}

// followIfRefused returns the result of a merge, unless that is a pull whose calls, reverts or rows cannot be
// merged here although the remote has already merged the target. The target then takes the remote's head,
// which runs nothing.
func (m *job) followIfRefused(ctx context.Context, result error) error {
	isOfCalls := errors.Is(result, renumber.ErrOtherRow) || errors.Is(result, branch.ErrErased) || errors.Is(result, branch.ErrSteps)
	if !isOfCalls && !errors.Is(result, ErrStrayRevert) && !errors.Is(result, merge.ErrFlaw) || !m.from.isPull() {
		return result
	}
	if can, err := m.canFastForward(ctx, m.plan.CanForward); err != nil || !can {
		return cmp.Or(err, result)
	}
	return m.follow(ctx)
}
