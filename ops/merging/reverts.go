package merging

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/internal/hint"
	"aergo/merge/edition3"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/query"
)

// ErrStrayRevert is wrapped if a merge or replay would apply a [edition3.StrayRevert].
var ErrStrayRevert = errors.New("would undo a change that is not applied")

// checkReverts fails if a merge applies a revert without the transaction that it undoes. Package hold
// prevents that, unless both sides have the revert.
func (v *Review) checkReverts(ctx context.Context) error {
	strays, err := edition3.FindStrayReverts(ctx, v.Ledger, v.merge.plan, v.After)
	if err != nil {
		return plumbing.IgnoreLacking(err) // the reverts may be older than a shallow clone
	}
	var faults []hold.Fault
	for _, s := range strays {
		status, err := conflicts.StatusOf(ctx, v.Ledger.State(v.After), s.Tx)
		if err != nil {
			return err
		}
		if !status.IsAbsent {
			original := branch.TxID{Batch: s.Mark.Original.Batch, Index: s.Mark.Original.Index}
			faults = append(faults, hold.Fault{Txs: []branch.TxID{s.Tx, original}, Words: "a revert would undo a change that is not applied"})
		}
	}
	if faults == nil {
		return nil
	}
	return hold.Blame(fmt.Errorf("merge: %w: a revert %w", edit.ErrConflict, ErrStrayRevert), faults...)
}

// checkReplayedReverts fails if a replay has applied a stray revert.
func (v *Review) checkReplayedReverts(ctx context.Context) error {
	stray, err := edition3.FindReplayedStray(ctx, v.Ledger, v.Before, v.After)
	if err != nil || stray == (branch.TxID{}) {
		return plumbing.Ignore(err, plumbing.ErrBeyond) // the original is older than a shallow clone
	}
	name := query.ChangeName(ctx, v.Repo, exchange.TxID(stray))
	return hint.With(fmt.Errorf("%w: the revert %s %w", edit.ErrConflict, name, ErrStrayRevert),
		"apply that change first, or discard it and run aergo resolve "+name+" --keep-local")
}
