package mempool

import (
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/inbox"
	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// An author can run out of funds after a batch was accepted. Delegates silently skip such a batch, so it
// would wait forever. But it cannot be refused immediately: other delegates hold copies, and would include it
// when funds arrive. An author who has signed the change again would then pay twice, and have it applied
// twice.
//
// So the node first withdraws the batch from the other nodes, and refuses it only if it is still undecided
// and unpaid when the withdrawal has had time to arrive. If funds arrive meanwhile, the batch is sent again.

// feePatienceMillis is how long an accepted batch waits for a block before its fee is checked again. If the
// fee cannot be paid, the batch is withdrawn from the other nodes, and is refused after the same time again.
const feePatienceMillis = 1000

// withdrawalOf returns the message that makes other nodes drop a batch: the batch's record without its
// signature.
func withdrawalOf(to ref.Name, a *branch.AcceptedBatch) Submission {
	return Submission{Branch: to, Batch: a.Record}
}

// reviewUnpaid handles the oldest batches that are in no block yet and whose authors can no longer pay. Such
// a batch is first withdrawn from the other nodes, and is refused if it is still unpaid feePatienceMillis
// later. reviewUnpaid returns the withdrawn batches with the times of their withdrawal, and reports whether
// it has refused any.
func (p *Pool) reviewUnpaid(
	ctx context.Context, open map[ref.Name][]*branch.AcceptedBatch,
) (withdrawn map[object.Hash]uint64, hasRefused bool, err error) {
	tariff, err := p.tariff(ctx)
	if err != nil || tariff == nil {
		return nil, false, err
	}
	p.mu.Lock()
	earlier := p.withdrawn
	p.mu.Unlock()

	withdrawn = map[object.Hash]uint64{}
	for _, name := range slices.Sorted(maps.Keys(open)) {
		unpaid, err := findUnpaid(ctx, p.home, tariff, name, open[name])
		if err != nil {
			return nil, false, err
		}

		var refused []inbox.Outcome
		for _, u := range unpaid {
			since, now := earlier[u.Batch.ID], p.home.Now()
			switch {
			case since == 0:
				withdrawn[u.Batch.ID] = now
				p.relay(withdrawalOf(name, u.AcceptedBatch))
			case now < since+feePatienceMillis:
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
		p.notifyOutcomes()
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
	p.unrelayed = append(p.unrelayed, s)
	select {
	case p.unrelayedIn <- struct{}{}:
	default: // the previous token has not been consumed
	}
}

// unpaidBatch is a batch that delegates currently skip because of its fee.
type unpaidBatch struct {
	*branch.AcceptedBatch
	why error
}

// findUnpaid returns the oldest batches in open whose authors cannot pay. open lists a branch's accepted
// batches that are not final yet. The search stops at the first batch that is younger than feePatienceMillis
// or can be paid for.
func findUnpaid(
	ctx context.Context, r *plumbing.Repository, tariff *governance.Tariff, name ref.Name, open []*branch.AcceptedBatch,
) (unpaid []unpaidBatch, err error) {
	now := r.Now()
	young := slices.IndexFunc(open, func(a *branch.AcceptedBatch) bool { return a.Receipt.TimeMillis+feePatienceMillis > now })
	if young >= 0 {
		open = open[:young]
	}
	b, exists := tariff.Tree.Branch(name)
	if len(open) == 0 || !exists {
		return nil, nil
	}

	on := tip{ledger: r.NewLedger(r.Store, tariff.Charter.Directory), branch: b}
	if on.head, err = on.ledger.Block(ctx, b.Head); err != nil {
		return nil, err
	}
	if open, err = Undecided(ctx, on.ledger, on.head, open); err != nil {
		return nil, err
	}
	for _, a := range open {
		err := checkUnknown(ctx, tariff, b.ID, a.Batch)
		if err == nil {
			err = checkAlone(ctx, tariff, on, a, now)
		}
		if !governance.IsFeeRefusal(err) {
			return unpaid, err
		}
		unpaid = append(unpaid, unpaidBatch{a, err})
	}
	return unpaid, nil
}
