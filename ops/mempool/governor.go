package mempool

import (
	"context"

	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
)

// findCharter returns the charter that guards the next block of the tip's branch. It returns nil unless that
// is the default branch of a network in which a governor can have been proposed.
func (t tip) findCharter(ctx context.Context, r *plumbing.Repository) (*governance.Charter, error) {
	if !t.ledger.Directory.MayBeGoverned() {
		return nil, nil
	}
	if r.Lower != nil { // the sandbox of a turn may have the branch of a caller checked out
		r = r.Lower.Repository
	}
	checkedOut, err := r.Refs.Head(ctx)
	if err != nil || checkedOut.Branch != t.branch.Name {
		return nil, plumbing.Ignore(err, ref.ErrNotFound)
	}
	return governance.At(ctx, r, t.ledger.Directory.ID, t.head.ID)
}
