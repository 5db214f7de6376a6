package mempool

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/branch/inbox"
	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// RecordFinalOutcomes records the outcomes of locally accepted batches, after some final heads have
// moved. A batch has an outcome once a final block has decided it, or no later block can include it.
// RecordFinalOutcomes also drops the relayed batches that are in the new final blocks.
func RecordFinalOutcomes(ctx context.Context, r *plumbing.Repository, moved []plumbing.RefEdit[ref.Branch]) error {
	for _, e := range moved {
		name := cmp.Or(e.Old.Name, e.New.Name)
		settled, err := outcomesOn(ctx, r, name, e.New, cmp.Or(e.Old.Head, e.New.Head))
		if err == nil && len(settled) > 0 {
			err = Of(r).recordOutcomes(ctx, Of(r).lookupQueue(name), settled)
		}
		if err != nil {
			return err
		}
	}
	if len(moved) > 0 {
		Of(r).settled.Raise()
	}
	return nil
}

// outcomesOn returns the final outcomes of the batches that wait on a branch, whose head was the block since.
// b is zero if the branch was deleted.
func outcomesOn(ctx context.Context, r *plumbing.Repository, name ref.Name, b ref.Branch, since object.Hash) ([]inbox.Outcome, error) {
	open, err := Of(r).OpenOn(ctx, name)
	if err != nil || len(open) == 0 && RelayedTo(r).IsEmpty() {
		return nil, err
	}
	l, head, err := r.LedgerAndBlock(ctx, cmp.Or(b.Head, since))
	if err != nil {
		return nil, err
	}
	waiting := make(map[object.Hash]*branch.AcceptedBatch, len(open))
	for _, a := range open {
		waiting[a.Batch.ID] = a
	}
	at := tip{l, b, head}
	found, err := at.readOutcomes(ctx, r, since, waiting)
	if err != nil {
		return nil, err
	}
	more, err := at.searchOutcomes(ctx, slices.DeleteFunc(open, func(a *branch.AcceptedBatch) bool { return waiting[a.Batch.ID] == nil }))
	return append(found, more...), err
}

// readOutcomes returns the outcomes of the batches that the blocks after since hold as a whole, and removes
// these batches from waiting and from the relayed ones.
func (t tip) readOutcomes(
	ctx context.Context, r *plumbing.Repository, since object.Hash, waiting map[object.Hash]*branch.AcceptedBatch,
) (found []inbox.Outcome, _ error) {
	for id, left := t.head.ID, r.Opts.Limits.TurnBlocks; id != since && !id.IsZero() && left > 0; left-- {
		at, err := t.ledger.Block(ctx, id)
		var body *object.Body
		if err == nil {
			body, err = t.ledger.Body(ctx, at)
		}
		if err != nil {
			return found, plumbing.Ignore(err, store.ErrNotFound) // a node that has joined from a snapshot lacks older blocks
		}

		found = slices.Grow(found, min(len(waiting), len(body.Entries)))
		for i := range body.Entries {
			e := &body.Entries[i]
			if a := waiting[e.Batch]; a != nil && runset.Count(e.Runs) == a.Batch.Count {
				found = append(found, outcomeOf(at, e, a.Receipt))
				delete(waiting, e.Batch)
			}
		}
		RelayedTo(r).forgetFinal(t.branch.Name, body.Entries)
		id = at.Parent
	}
	return found, nil
}

// searchOutcomes returns the outcomes of batches that were decided in parts or before a crash, or that no
// block can hold. Blocks take batches in order, so it looks up none behind one that may still enter a block.
func (t tip) searchOutcomes(ctx context.Context, open []*branch.AcceptedBatch) (found []inbox.Outcome, _ error) {
	isBehind := false
	for _, a := range open {
		reason := checkEntry(t.branch, t.head, a)
		if reason == nil && isBehind {
			continue
		}
		left, err := t.ledger.Undecided(ctx, t.head, a.Batch)
		switch {
		case err != nil:
			return nil, err
		case len(left) == 0:
			s, err := FindDecision(ctx, t.ledger, t.head, a.Batch, &a.Receipt)
			if err != nil {
				return nil, err
			}
			found = append(found, s)
		case reason != nil:
			found = append(found, inbox.Outcome{Receipt: a.Receipt, Refusal: reason.Error()})
		default:
			isBehind = true
		}
	}
	return found, nil
}

// outcomeOf returns the outcome of the batch in a block's entry. It has verdicts only if they differ from the
// receipt.
func outcomeOf(block branch.Block, e *object.Entry, receipt branch.PoolReceipt) inbox.Outcome {
	s := inbox.Outcome{Receipt: receipt, Block: block.ID, Height: block.Height}
	if !receipt.Kept(e.Runs, e.Excluded) {
		s.Runs, s.Excluded = e.Runs, e.Excluded
	}
	return s
}

// checkEntry returns nil if a later block of the branch b can still include the batch a. Otherwise it returns
// an error that gives the reason.
func checkEntry(b ref.Branch, head branch.Block, a *branch.AcceptedBatch) error {
	if a.Receipt.Branch != b.ID {
		return errBranchGone
	}
	return branch.CheckBatchScope(a.Batch, b.ID, head.Height+1)
}

var errBranchGone = hint.With(errors.New("its branch is gone"),
	"the submitted change was not committed, since its branch was deleted; submit it to another one: aergo branch lists them")
