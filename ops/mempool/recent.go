package mempool

import (
	"context"

	"aergo/branch/inbox"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Every final block wakes all callers that wait for one. So that they need not read the branch and the inbox
// each time, a node keeps the status of its newest submissions in [Pool.recent]: accepted, or final. The
// entry is nil in any other case, and callers then look the status up.

// maxRecent is the number of statuses that a node keeps.
const maxRecent = 1 << 12

type submitted struct {
	to    ref.Name
	batch object.Hash
}

// noteFinal updates the statuses of batches whose outcomes are final.
func (p *Pool) noteFinal(name ref.Name, outcomes []inbox.Outcome) {
	for _, s := range outcomes {
		id := submitted{name, s.Receipt.Batch}
		if s.Block.IsZero() || len(s.Excluded)+len(s.Receipt.Excluded) > 0 { // these may quote values that are erased later
			p.recent.Add(id, nil)
			continue
		}
		status := &SubmitResult{Branch: name, Batch: id.batch, Receipt: new(s.Receipt)}
		status.setDecision(SubmissionFinal, s)
		p.recent.Add(id, status)
	}
}

// recallStatus is like currentStatus. If isEnough is set, it may call a batch accepted until it is final.
func (p *Pool) recallStatus(ctx context.Context, r *plumbing.Repository, id submitted, isEnough bool) (SubmitResult, error) {
	if status, _ := p.recent.Get(id); status != nil && isEnough {
		return *status, nil
	}
	return currentStatus(ctx, r, id.to, id.batch)
}
