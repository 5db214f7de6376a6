package mempool

import (
	"context"

	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
)

// findCharter returns the governance rules against which the next block of t.branch is checked. It returns
// nil unless that branch is the default branch of a network in which a governor may have been proposed.
func (t tip) findCharter(ctx context.Context, r *plumbing.Repository) (*governance.Charter, error) {
	if !t.ledger.Directory.MayBeGoverned() {
		return nil, nil
	}
	r = r.Base() // in a turn's sandbox a caller's branch may be checked out instead
	checkedOut, err := r.Refs.Head(ctx)
	if err != nil || checkedOut.Branch != t.branch.Name {
		return nil, plumbing.Ignore(err, ref.ErrNotFound)
	}
	return governance.CharterAt(ctx, r, t.ledger.Directory.ID, t.head.ID)
}
