package merging

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/merge"
	"aergo/merge/edition3"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/query"
	"aergo/repo/object"
)

// This file serves the editions that cannot hold transactions; see package edition3.

// ErrStrayRevert is wrapped if a merge would apply a [edition3.StrayRevert], and cannot make the blocks that
// prevent it.
var ErrStrayRevert = errors.New("would undo a change that is not applied")

// maxStrayRounds limits how often a merge starts over because of stray reverts. One round treats them all,
// and three are usually enough.
const maxStrayRounds = 16

// mergeWithoutStrays implements makeBlocks for a merge that would apply stray reverts. It prepares the side
// that lacks them, and merges again. The receiver is a copy, because its plan and ledger are replaced.
func (m job) mergeWithoutStrays(ctx context.Context, strays []edition3.StrayRevert) (err error) {
	name := query.ChangeName(ctx, m.repo, exchange.TxID(strays[0].Tx))
	refusal := hold.AdviseUpgrade(fmt.Errorf("merge: %w: the revert %s %w", edit.ErrConflict, name, ErrStrayRevert))
	m.strayRounds++
	if m.takesOneBlock() || strays[0].IsOurs && !m.decidesAlone || strays[0].IsShared || m.strayRounds > maxStrayRounds {
		return refusal
	}
	m.ledger = edit.WithWriter(m.ledger, m.writer)
	signer, err := m.sealer(ctx, m.ledger)
	if err != nil {
		return err
	}

	inner := m
	inner.out, inner.List, inner.Mode = &exchange.MergeResult{}, false, object.ModeExclude
	inner.Message = "Discard the reverts of discarded changes"
	order := merge.Request{Branch: m.target.ID, Signer: signer, Orderer: m.Orderer, Now: m.repo.Now()}
	preparer := edition3.Preparer{Ledger: m.ledger, Writer: m.writer, Order: order, Merge: inner.mergeAgain}
	target, source, err := preparer.Prepare(ctx, m.plan, strays)
	if err != nil {
		return err
	}
	merged, err := m.mergeAgain(ctx, target, source)
	if err != nil {
		return err
	}
	// The later rounds have excused what a pick has left wrong.
	if strays, err = edition3.FindStrayReverts(ctx, m.ledger, m.plan, merged); err != nil || len(strays) > 0 {
		return cmp.Or(err, refusal)
	}
	return nil
}

// mergeAgain merges two other blocks in place of the planned ones, and returns the new head.
func (m job) mergeAgain(ctx context.Context, target, source branch.Block) (_ branch.Block, err error) {
	if m.plan, err = merge.NewPlan(ctx, m.ledger.Chain, m.ledger.Edition, target, source); err != nil {
		return target, err
	}
	m.plan.Reopen()
	m.KeepsEmpty, m.out.Block, m.out.Height = true, target.ID, target.Height
	if err := m.makeBlocks(ctx); err != nil {
		return target, err
	}
	m.out.UpToDate = m.out.Block == m.target.Head
	return m.ledger.Block(ctx, m.out.Block)
}

// endWithoutHolds handles a merge that has failed with cause. If a pull's remote has merged the target
// already, the target takes its head, which runs nothing.
func (m *job) endWithoutHolds(ctx context.Context, cause error) error {
	if hold.FaultsOf(cause) != nil {
		cause = hold.AdviseUpgrade(cause)
	}
	if !m.from.isPull() || !errors.Is(cause, hold.ErrNeedsHolds) {
		return cause
	}
	return m.followInstead(ctx, cause)
}
