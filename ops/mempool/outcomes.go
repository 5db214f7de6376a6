package mempool

import (
	"context"
	"errors"

	"aergo/branch"
	"aergo/branch/inbox"
	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// RecordFinalOutcomes records the outcomes of locally accepted batches for the branches in moved, whose final
// heads have advanced. A batch has an outcome once a final block has decided it, or no later block can
// include it. RecordFinalOutcomes also drops the relayed batches that are in the new final blocks.
func RecordFinalOutcomes(ctx context.Context, r *plumbing.Repository, moved []ref.Name) error {
	for _, name := range moved {
		open, err := Of(r).OpenOn(ctx, name)
		if err != nil {
			return err
		}
		if len(open) == 0 && RelayedTo(r).IsEmpty() {
			continue
		}
		settled, err := outcomesOn(ctx, r, name, open)
		if err != nil {
			return err
		}
		if len(settled) == 0 {
			continue
		}
		if err := Of(r).recordOutcomes(ctx, Of(r).lookupQueue(name), settled); err != nil {
			return err
		}
	}
	if len(moved) > 0 {
		Of(r).settled.Raise()
	}
	return nil
}

// outcomesOn returns the final outcomes of batches on a branch, and drops the relayed batches of its newest
// blocks. It omits the batches that may still enter a block.
func outcomesOn(ctx context.Context, r *plumbing.Repository, name ref.Name, open []*branch.AcceptedBatch) ([]inbox.Outcome, error) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	b, err := r.Refs.Branch(ctx, name)
	if err != nil {
		return nil, err
	}
	head, err := l.Block(ctx, b.Head)
	if err != nil {
		return nil, err
	}
	left, err := Undecided(ctx, l, head, open)
	if err != nil {
		return nil, err
	}

	var out []inbox.Outcome
	decided := make(map[object.Hash]*branch.AcceptedBatch, len(open))
	for _, a := range open {
		decided[a.Batch.ID] = a
	}
	for _, a := range left {
		delete(decided, a.Batch.ID)
		if reason := checkEntry(b, head, a); reason != nil {
			out = append(out, inbox.Outcome{Receipt: a.Receipt, Refusal: reason.Error()})
		}
	}

	found, err := tip{l, b, head}.readOutcomes(ctx, r, decided)
	if err != nil {
		return nil, err
	}
	for _, a := range open {
		if decided[a.Batch.ID] == nil {
			continue
		}
		s, err := FindDecision(ctx, l, head, a.Batch, &a.Receipt) // slower, for batches decided in parts or long ago
		if err != nil {
			return nil, err
		}
		out = append(out, s)
	}
	return append(found, out...), nil
}

// readOutcomes returns the outcomes of the batches that the newest blocks hold as a whole, and removes these
// batches from decided and from the relayed ones. It reads each block once, from the head back to the first
// that has nothing more to give.
func (t tip) readOutcomes(
	ctx context.Context, r *plumbing.Repository, decided map[object.Hash]*branch.AcceptedBatch,
) ([]inbox.Outcome, error) {
	found, at := make([]inbox.Outcome, 0, len(decided)), t.head
	for range r.Opts.Limits.TurnBlocks {
		body, err := t.ledger.Body(ctx, at)
		if err != nil {
			return found, plumbing.Ignore(err, store.ErrNotFound) // a node that has joined from a snapshot lacks older blocks
		}
		for i := range body.Entries {
			e := &body.Entries[i]
			if a := decided[e.Batch]; a != nil && runset.Count(e.Runs) == a.Batch.Count {
				found = append(found, outcomeOf(at, e, a.Receipt))
				delete(decided, e.Batch)
			}
		}

		hadRelayed := RelayedTo(r).forgetFinal(t.branch.Name, body.Entries)
		if !hadRelayed && len(decided) == 0 || at.Parent.IsZero() {
			break
		}
		if at, err = t.ledger.Block(ctx, at.Parent); err != nil {
			return found, plumbing.Ignore(err, store.ErrNotFound)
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
