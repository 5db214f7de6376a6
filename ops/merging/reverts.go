package merging

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/merge"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
)

// ErrStrayRevert is wrapped if a merge would apply a [merge.StrayRevert], and cannot make the blocks that
// prevent it.
var ErrStrayRevert = problem.NewSubkind("edit.stray-revert", "would undo a change that is not applied")

// maxStrayRounds limits how often a merge starts over because of stray reverts. One round treats them all,
// and three are usually enough.
const maxStrayRounds = 16

// mergeWithoutStrays implements makeBlocks for a merge that would apply stray reverts. It prepares the side
// that lacks them, and merges again. The receiver is a copy, because its plan and ledger are replaced.
func (m job) mergeWithoutStrays(ctx context.Context, strays []merge.StrayRevert) (err error) {
	name := query.ChangeName(ctx, m.repo, exchange.TxID(strays[0].Tx))
	refusal := fmt.Errorf("merge: %w: the revert %s %w", edit.ErrConflict, name, ErrStrayRevert)
	if m.takesOneBlock() || strays[0].IsOurs && !m.decidesAlone {
		return hint.With(refusal, "make this merge on a branch of your own, in a clone; then run aergo push or aergo propose")
	}
	refusal = hint.With(refusal,
		"merge in the other direction first, as aergo push does for a pull, and resolve the conflicts; or run aergo revert "+name)
	m.strayRounds++
	if strays[0].IsShared || m.strayRounds > maxStrayRounds {
		return refusal
	}
	m.ledger = edit.WithWriter(m.ledger, m.writer)

	requested, target, source := m.plan, m.plan.Target, m.plan.Source
	if strays[0].IsOurs {
		source, err = m.prepareSource(ctx, strays)
	} else {
		target, err = m.prepareSide(ctx, target, strays)
	}
	if err != nil {
		return err
	}
	merged, err := m.mergeAgain(ctx, target, source)
	if err != nil {
		return err
	}
	// The later rounds have excused what a pick has left wrong.
	if strays, err = merge.FindStrayReverts(ctx, m.ledger, requested, merged); err != nil || len(strays) > 0 {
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

// prepareSource is like prepareSide, with blocks that no branch points to. Of two reverts a merge gives up
// the incoming one. So after the blank reverts, it merges a fork of the source that has picked the strays.
func (m job) prepareSource(ctx context.Context, strays []merge.StrayRevert) (branch.Block, error) {
	source, err := m.prepareSide(ctx, m.plan.Source, strays)
	if err != nil || selectNextSteps(source, strays).Items != nil {
		return source, err
	}
	for i := range strays {
		strays[i].Pick = strays[i].Tx
	}
	fork, err := m.runOrder(ctx, selectNextSteps(m.plan.Source, strays))
	if err != nil {
		return source, plumbing.Ignore(err, merge.ErrNothing)
	}
	m.out, m.Message, m.List, m.Mode = &exchange.MergeResult{}, "Discard the reverts of discarded changes", false, object.ModeExclude
	return m.mergeAgain(ctx, source, fork.Block)
}

// runOrder makes the block of a pick or a drop.
func (m *job) runOrder(ctx context.Context, s merge.Selection) (*merge.Result, error) {
	signer, err := m.sealer(ctx, m.ledger)
	if err != nil {
		return nil, err
	}
	return merge.Select(ctx, m.ledger, m.writer, s, merge.Request{
		Branch: m.target.ID, Message: "Prepare reverted changes for a merge", Signer: signer, Orderer: m.Orderer, Now: m.repo.Now(),
	})
}

// prepareSide adds a block to head, which takes the next step for the stray reverts that are furthest behind.
func (m *job) prepareSide(ctx context.Context, head branch.Block, strays []merge.StrayRevert) (branch.Block, error) {
	if s := selectNextSteps(head, strays); s.Items != nil {
		res, err := m.runOrder(ctx, s)
		if err != nil {
			return head, err
		}
		if res.Applied > 0 {
			err = merge.ReviewPick(ctx, m.ledger, head, res)
		}
		return res.Block, err
	}

	now := m.repo.Now()
	signer, err := m.sealer(ctx, m.ledger)
	if err != nil {
		return head, err
	}
	p := branch.NewPendingBatch(head)
	for _, s := range strays {
		if err := errors.Join(merge.AddBlankRevert(p.Open, s.Mark), p.CloseChunk(m.writer, false)); err != nil {
			return head, err
		}
	}
	head, _, err = m.ledger.Commit(ctx, m.writer, p, branch.CommitRequest{
		Branch: m.target.ID, Head: head, Author: signer, Sealer: signer, Now: now, Authored: now, Message: "Count discarded changes as reverted",
	})
	return head, err
}

// selectNextSteps returns the picks that the strays need, or else their drops.
func selectNextSteps(head branch.Block, strays []merge.StrayRevert) merge.Selection {
	var picks, drops []branch.TxID
	for _, s := range strays {
		if s.Pick != (branch.TxID{}) {
			picks = append(picks, s.Pick)
		} else if s.Drop != (branch.TxID{}) {
			drops = append(drops, s.Drop)
		}
	}
	out, txs := merge.Selection{Target: head, Kind: object.OrderPick}, picks
	if picks == nil {
		out.Kind, txs = object.OrderDrop, drops
	}
	slices.SortFunc(txs, branch.TxID.Compare)
	for _, tx := range txs {
		out.Items = runset.Extend(out.Items, object.Selection{Batch: tx.Batch, First: tx.Index, Count: 1})
	}
	return out
}

// checkReplayedReverts fails if a replay has applied a stray revert.
func (v *Review) checkReplayedReverts(ctx context.Context) error {
	stray, err := merge.FindReplayedStray(ctx, v.Ledger, v.Before, v.After)
	if err != nil || stray == (branch.TxID{}) {
		return plumbing.Ignore(err, plumbing.ErrBeyond) // the original is older than a shallow clone
	}
	name := query.ChangeName(ctx, v.Repo, exchange.TxID(stray))
	return hint.With(fmt.Errorf("%w: the revert %s %w", edit.ErrConflict, name, ErrStrayRevert),
		"apply that change first, or discard it and run aergo excluded drop "+name)
}
