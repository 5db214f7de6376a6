package mempool

import (
	"context"
	"errors"

	"aergo/branch"
	"aergo/branch/inbox"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// RecordFinalOutcomes records the outcomes of locally accepted batches for the branches in moved, whose final
// heads have advanced. A batch has an outcome once a final block has decided it, or no later block can
// include it. RecordFinalOutcomes also drops the relayed batches that are in the new final blocks.
func RecordFinalOutcomes(ctx context.Context, r *plumbing.Repository, moved []ref.Name) error {
	for _, name := range moved {
		if err := RelayedTo(r).forgetFinal(ctx, r, name); err != nil {
			return err
		}

		open, err := Of(r).OpenOn(ctx, name)
		if err != nil {
			return err
		}
		if len(open) == 0 {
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

// outcomesOn returns the final outcomes of batches on a branch. It omits the batches that may still enter a
// block.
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
	undecided := map[object.Hash]bool{}
	for _, a := range left {
		undecided[a.Batch.ID] = true
	}
	var out []inbox.Outcome
	search := &decisionSearch{ledger: l, head: head, maxBlocks: r.Opts.Limits.TurnBlocks}
	for _, a := range open {
		if undecided[a.Batch.ID] {
			if reason := checkEntry(b, head, a); reason != nil {
				out = append(out, inbox.Outcome{Receipt: a.Receipt, Refusal: reason.Error()})
			}
			continue
		}
		s, err := search.find(ctx, a)
		if err != nil {
			return nil, err
		}
		out = append(out, s)
	}
	return out, nil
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

// decisionSearch finds the blocks that have decided batches. It reads the blocks back from a head once for
// all batches.
type decisionSearch struct {
	ledger    *branch.Ledger
	head      branch.Block
	maxBlocks int           // the most blocks to read for one batch
	at        *branch.Block // the block read last; nil before the first
	found     map[object.Hash]inbox.Outcome
}

// find returns the outcome of a batch that the head or a block before it has decided.
func (d *decisionSearch) find(ctx context.Context, a *branch.AcceptedBatch) (inbox.Outcome, error) {
	for range d.maxBlocks {
		if s, known := d.found[a.Batch.ID]; known {
			s.Receipt = a.Receipt
			if a.Receipt.Kept(s.Runs, s.Excluded) {
				s.Runs, s.Excluded = nil, nil
			}
			return s, nil
		}
		if err := d.next(ctx); err != nil {
			return inbox.Outcome{}, err
		}
		if d.at.Parent.IsZero() {
			break
		}
	}
	return FindDecision(ctx, d.ledger, d.head, a.Batch, &a.Receipt) // slower, for batches decided in parts or long ago
}

// next reads the next older block, beginning with the head, and records the outcomes of that block's batches
// in d.found.
func (d *decisionSearch) next(ctx context.Context) error {
	at := d.head
	if d.at != nil {
		var err error
		if at, err = d.ledger.Block(ctx, d.at.Parent); err != nil {
			return err
		}
	} else {
		d.found = map[object.Hash]inbox.Outcome{}
	}
	d.at = &at
	body, err := d.ledger.Body(ctx, at)
	if err != nil {
		return err
	}
	for _, e := range joinEntries(body.Entries) {
		if _, later := d.found[e.Batch]; !later {
			d.found[e.Batch] = inbox.Outcome{Block: at.ID, Height: at.Height, Runs: e.Runs, Excluded: e.Excluded}
		}
	}
	return nil
}
