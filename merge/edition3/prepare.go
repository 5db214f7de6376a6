package edition3

import (
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/merge"
	"aergo/repo/object"
	"aergo/repo/store"
)

// Preparer makes the blocks that keep reverts from becoming stray.
type Preparer struct {
	Ledger *branch.Ledger // reads the new blocks too
	Writer store.Writer
	Order  merge.Request // says who signs the blocks, when, and for which branch
	// Merge merges two blocks without choosing a side.
	Merge func(ctx context.Context, target, source branch.Block) (branch.Block, error)
}

// Prepare takes one step on the side that lacks the strays, and returns the blocks to merge instead.
func (p Preparer) Prepare(ctx context.Context, plan *merge.Plan, strays []StrayRevert) (target, source branch.Block, err error) {
	p.Order.Message = "Prepare reverted changes for a merge"
	if strays[0].IsOurs {
		source, err = p.prepareSource(ctx, plan.Source, strays)
		return plan.Target, source, err
	}
	target, err = p.prepareSide(ctx, plan.Target, strays)
	return target, plan.Source, err
}

// prepareSource is like prepareSide, with blocks that no branch points to. Of two reverts a merge gives up
// the incoming one. So after the blank reverts, it merges a fork of the source that has picked the strays.
func (p Preparer) prepareSource(ctx context.Context, head branch.Block, strays []StrayRevert) (branch.Block, error) {
	source, err := p.prepareSide(ctx, head, strays)
	if err != nil {
		return head, err
	}
	if selectNextSteps(source, strays).Items != nil {
		return source, nil
	}
	for i := range strays {
		strays[i].Pick = strays[i].Tx
	}
	fork, err := merge.Select(ctx, p.Ledger, p.Writer, selectNextSteps(head, strays), p.Order)
	if errors.Is(err, merge.ErrNothing) {
		return source, nil
	}
	if err != nil {
		return head, err
	}
	return p.Merge(ctx, source, fork.Block)
}

// prepareSide adds a block to head, which takes the next step for the stray reverts that are furthest behind.
func (p Preparer) prepareSide(ctx context.Context, head branch.Block, strays []StrayRevert) (branch.Block, error) {
	if s := selectNextSteps(head, strays); s.Items != nil {
		res, err := merge.Select(ctx, p.Ledger, p.Writer, s, p.Order)
		if err != nil {
			return head, err
		}
		if res.Applied > 0 {
			err = merge.ReviewPick(ctx, p.Ledger, head, res)
		}
		return res.Block, err
	}

	blanks, o := branch.NewPendingBatch(head), p.Order
	for _, s := range strays {
		if err := errors.Join(addBlankRevert(blanks.Open, s.Mark), blanks.CloseChunk(p.Writer, false)); err != nil {
			return head, err
		}
	}
	head, _, err := p.Ledger.Commit(ctx, p.Writer, blanks, branch.CommitRequest{
		Branch: o.Branch, Head: head, Author: o.Signer, Sealer: o.Signer, Now: o.Now, Authored: o.Now,
		Message: "Count discarded changes as reverted",
	})
	return head, err
}

// selectNextSteps returns the picks that the strays need, or else their drops.
func selectNextSteps(head branch.Block, strays []StrayRevert) merge.Selection {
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
