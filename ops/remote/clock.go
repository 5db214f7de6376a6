package remote

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// CheckTimes fails with branch.ErrAhead if the time of a received head is ahead of the local clock. Every
// block is later than its ancestors, so checking the heads is enough. Blocks that the repository has accepted
// before always pass.
//
// The times of Directory blocks are checked only by the nodes of a network. Elsewhere they do no harm, since
// a new block on a branch need not be later than the Directory's blocks.
func (rc *Receiver) CheckTimes(ctx context.Context, r *plumbing.Repository, heads ...object.Hash) error {
	now := r.Now()
	for _, id := range heads {
		b, err := rc.Ledger.Block(ctx, id)
		if errors.Is(err, store.ErrNotFound) || plumbing.IsLacking(err) {
			continue // the block of a tag that was not fetched
		}
		if err != nil {
			return err
		}

		ahead := branch.CheckTime(b, now)
		if ahead == nil || b.Branch.IsZero() && r.Capabilities().DecidesAlone {
			continue
		}
		if taken, err := wasAccepted(ctx, r, rc.Ledger, b); err != nil || !taken {
			return cmp.Or(err, ahead)
		}
	}
	return nil
}

// wasAccepted reports whether this repository has accepted the block b before: b is already stored, and a ref
// points to a block whose time is not earlier than b's. Being stored is not enough, because receiving a batch
// also stores the block on which the batch was based.
func wasAccepted(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, b branch.Block) (bool, error) {
	if had, err := r.Store.Has(ctx, b.ID); err != nil || !had {
		return false, err
	}

	heads, err := walk.Heads(ctx, r)
	if err != nil {
		return false, err
	}
	for _, id := range heads {
		named, err := l.Block(ctx, id)
		if err != nil {
			return false, err
		}
		if named.Branch.IsZero() == b.Branch.IsZero() && named.TimeMillis >= b.TimeMillis {
			return true, nil
		}
	}
	return false, nil
}

// checkTimes is CheckTimes for a clone. It accepts blocks of editions 0 and 1 regardless of their times, as
// the releases that made them did. No contract call has seen these times, and no call will see them before
// the clock reaches them.
func (cl *cloneJob) checkTimes(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, start ref.Branch, tags []ref.Tag) error {
	now := r.Now()
	for _, id := range slices.Concat(blocksOf(tags), []object.Hash{start.Head}, headsOf(cl.refs.Branches)) {
		b, err := l.Block(ctx, id)
		if err != nil {
			return err
		}
		edition, err := branch.EditionOf(b)
		if err == nil && editions.Of(edition).BlockTime && !b.Branch.IsZero() {
			err = branch.CheckTime(b, now)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func blocksOf(tags []ref.Tag) []object.Hash {
	return lists.Map(tags, func(t ref.Tag) object.Hash { return t.Block })
}

func headsOf(branches []ref.Branch) []object.Hash {
	return lists.Map(branches, func(b ref.Branch) object.Hash { return b.Head })
}
