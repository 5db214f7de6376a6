package mempool

import (
	"context"
	"errors"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/inbox"
	"aergo/consensus/directorytree"
	"aergo/internal/wake"
	"aergo/ops/edit"
	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// After a batch was accepted, its author can run out of funds or lose the right to write, or another batch
// can take its unique value. Delegates silently skip such a batch, so it would wait until the obstacle is
// gone. But it cannot be refused immediately: other delegates hold copies, and would include it then. An
// author who has signed the change again would have it applied twice.
//
// So the node first withdraws the batch from the other nodes, and refuses it only if it is still undecided
// and skipped when the withdrawal has had time to arrive. If it fits again meanwhile, it is sent again.

// patienceMillis is how long an accepted batch waits for a block before it is checked again. If no block can
// hold it, it is withdrawn from the other nodes, and is refused after the same time again.
const patienceMillis = 1000

// withdrawalOf returns the message that makes other nodes drop a batch: the batch's record without its
// signature.
func withdrawalOf(to ref.Name, a *branch.AcceptedBatch) Submission {
	return Submission{Branch: to, Batch: a.Record}
}

// reviewSkipped withdraws or refuses the oldest batches that delegates skip. It returns the withdrawn batches
// with the times of their withdrawal, and reports whether it has refused any.
func (p *Pool) reviewSkipped(
	ctx context.Context, open map[ref.Name][]*branch.AcceptedBatch,
) (withdrawn map[object.Hash]uint64, hasRefused bool, err error) {
	tree := p.tree.Load()
	if tree == nil {
		return nil, false, nil
	}
	p.mu.Lock()
	earlier := p.withdrawn
	p.mu.Unlock()

	withdrawn = map[object.Hash]uint64{}
	for _, name := range slices.Sorted(maps.Keys(open)) {
		skipped, err := findSkipped(ctx, p.home, tree, name, open[name])
		if err != nil {
			return nil, false, err
		}

		var refused []inbox.Outcome
		for _, u := range skipped {
			since, now := earlier[u.Batch.ID], p.home.Now()
			switch {
			case since == 0:
				withdrawn[u.Batch.ID] = now
				p.relay(withdrawalOf(name, u.AcceptedBatch))
			case now < since+patienceMillis:
				withdrawn[u.Batch.ID] = since
			default:
				refused = append(refused, inbox.Outcome{Receipt: u.Receipt, Refusal: u.why.Error()})
			}
		}
		if len(refused) == 0 {
			continue
		}
		if err := p.recordOutcomes(ctx, p.lookupQueue(name), refused); err != nil {
			return nil, false, err
		}
		p.settled.Raise()
		hasRefused = true
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.withdrawn = withdrawn
	return withdrawn, hasRefused, nil
}

// relay queues the submission s, so that AwaitSubmissions returns it for sending to other nodes.
func (p *Pool) relay(s Submission) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.relaying {
		return
	}
	RelayedTo(p.home).Add([]Submission{s})
	p.unrelayed = append(p.unrelayed, s)
	wake.Ring(p.unrelayedIn)
}

// skippedBatch is a batch that delegates currently leave out of their blocks.
type skippedBatch struct {
	*branch.AcceptedBatch
	why error
}

// findSkipped returns the oldest batches in open that no block on top of tree can hold. open lists a branch's
// accepted batches that are not final yet. The search stops at the first batch that is younger than
// patienceMillis or fits, since later ones may depend on it.
func findSkipped(
	ctx context.Context, r *plumbing.Repository, tree *directorytree.Tree, name ref.Name, open []*branch.AcceptedBatch,
) (skipped []skippedBatch, err error) {
	now := r.Now()
	young := slices.IndexFunc(open, func(a *branch.AcceptedBatch) bool { return a.Receipt.TimeMillis+patienceMillis > now })
	if young >= 0 {
		open = open[:young]
	}
	b, exists := tree.Branch(name)
	if len(open) == 0 || !exists {
		return nil, nil
	}

	d, err := r.Directories.At(ctx, r.Store, tree.Service)
	if err != nil {
		return nil, err
	}
	tariff, err := governance.TariffAt(ctx, r, tree)
	if err != nil {
		return nil, err
	}
	on := tip{ledger: r.NewLedger(r.Store, d), branch: b}
	if on.head, err = on.ledger.Block(ctx, b.Head); err != nil {
		return nil, err
	}
	if open, err = Undecided(ctx, on.ledger, on.head, open); err != nil {
		return nil, err
	}
	for _, a := range open {
		err := on.checkFits(ctx, r, tariff, a)
		if !isObstacle(err) {
			return skipped, err
		}
		skipped = append(skipped, skippedBatch{a, err})
	}
	return skipped, nil
}

// checkFits returns an error if the next block could not hold a batch, even without any other. tariff is nil
// without fees.
func (t tip) checkFits(ctx context.Context, r *plumbing.Repository, tariff *governance.Tariff, a *branch.AcceptedBatch) error {
	l, now := t.ledger, r.Now()
	re := l.Rehearse(ctx, t.branch.ID, t.head)
	if _, err := checkAuthor(ctx, l, re, t.branch, a.Batch, now); err != nil {
		return err
	}
	undecided, err := re.Admit(ctx, a.Batch)
	if err != nil {
		return err
	}
	runs, _, err := re.Run(a.Batch, a.Chunks, undecided, max(now, SignedAt(l, a)))
	if err != nil {
		return err
	}
	if err := re.CheckSteps(); err != nil {
		return err
	}
	if err := t.checkConstraints(ctx, r, re.Changes()); err != nil {
		return err
	}

	if tariff == nil {
		return nil
	}
	if err := checkUnknown(ctx, tariff, t.branch.ID, a.Batch); err != nil {
		return err
	}
	return checkFee(ctx, tariff, re, a, runs)
}

// isObstacle reports whether an error of checkFits is about the batch, and not a failure of the check.
func isObstacle(err error) bool {
	return isInadmissible(err) || errors.Is(err, branch.ErrSteps) || edit.IsViolation(err) || governance.IsFeeRefusal(err)
}
