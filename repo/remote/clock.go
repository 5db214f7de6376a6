package remote

import (
	"context"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/repo/plumbing"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// CheckTimes fails with branch.ErrAhead if one of the heads that have just come lies ahead of the repository's
// clock. Every block is later than all that it follows or absorbs, so heads tell for the rest. What the
// repository had before passes, whatever its time.
//
// Blocks of a Directory count for the nodes of its network alone: no block of a branch has to be later than they.
func (rc *Receiver) CheckTimes(ctx context.Context, r *plumbing.Repository, heads ...object.Hash) error {
	for _, id := range heads {
		had, err := r.Store.Has(ctx, id)
		if err != nil {
			return err
		}
		if had {
			continue
		}

		b, err := rc.Ledger.Block(ctx, id)
		if err == nil && (!b.Branch.IsZero() || r.Config().Network) {
			err = branch.CheckTime(b, r.Now())
		}
		if err = plumbing.Ignore(err, store.ErrNotFound); err != nil { // a clone of a part leaves out old tags
			return err
		}
	}
	return nil
}

// checkTimes is CheckTimes for a clone. It takes a history of edition 0 or 1 whatever its times are, as the
// releases did that have made it: no call has seen them, and none will before they have come.
func (cl *cloning) checkTimes(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, start ref.Branch, tags []ref.Tag) error {
	heads := []object.Hash{start.Head}
	for _, b := range cl.refs.Branches {
		heads = append(heads, b.Head)
	}
	for _, t := range tags {
		heads = append(heads, t.Block)
	}

	now := r.Now()
	for _, id := range heads {
		b, err := l.Block(ctx, id)
		if err != nil {
			return err
		}
		edition, err := branch.EditionOf(b)
		if err == nil && edition >= branch.TimeEdition && !b.Branch.IsZero() {
			err = branch.CheckTime(b, now)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
