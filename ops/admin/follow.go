package admin

import (
	"context"
	"errors"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Contracts in a clone know people by the names of the repository that it came from. To let them learn of
// people who are added later, a fetch from there makes the clone's Directory absorb the newest block of the
// source's.

// CanFollow reports whether the Directory of a ledger might follow the block that a remote shows as the
// newest of its own. Follow can tell once the block is here.
func CanFollow(l *branch.Ledger, shown object.Hash) bool {
	d := l.Directory
	return editions.Of(l.Edition).FollowsUpstream && d.Network() == nil && d.Upstream != nil && d.Source().ID != shown
}

// Follow brings the Directory up to a block that a change has received and checked. It does nothing if that
// block is of another repository than the clone's source, if it gives contracts nothing new, or if the caller
// cannot make blocks here.
func Follow(ctx context.Context, c *plumbing.Change, shown object.Hash) error {
	r, l := c.Repo, c.Ledger
	source, err := r.Directories.At(ctx, c.Writer, shown)
	if err != nil || !CanFollow(l, shown) || r.IsFiltered() || !l.Directory.MayFollow(source) ||
		source.IsSameToContracts(l.Directory.Source()) {
		return err
	}

	chain := branch.Chain{Objects: c.Writer}
	var blocks [3]branch.Block
	for i, id := range [...]object.Hash{l.Directory.ID, l.Directory.Source().ID, shown} {
		if blocks[i], err = chain.Block(ctx, id); err != nil {
			return err
		}
	}
	head, known, newest := blocks[0], blocks[1], blocks[2]
	if newest.TimeMillis <= known.TimeMillis { // a backup, or a node that is behind
		return nil
	}

	owner, err := r.Delegate(ctx, l)
	if errors.Is(err, key.ErrNoKey) || errors.Is(err, plumbing.ErrNotPermitted) {
		return nil
	}
	if err != nil {
		return err
	}
	block, err := l.FollowDirectory(ctx, c.Writer, head, newest, r.Now(), owner)
	if err != nil {
		return err
	}

	if c.Config == nil {
		next, err := r.FreshConfig()
		if err != nil {
			return err
		}
		c.Config = &next
	}
	c.Config.Head = block.ID
	return nil
}
