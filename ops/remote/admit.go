package remote

import (
	"context"

	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/object"
)

// Admit receives all objects that are reachable from heads, and validates each new block, oldest first. A
// shallow clone receives only the new blocks, and is not deepened.
func Admit(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, rc *Receiver, heads ...object.Hash) error {
	return admitDepth(ctx, r, c, rc, 0, heads...)
}

// admitDepth is like Admit, but also deepens a shallow clone to depth, if that is not 0.
func admitDepth(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, rc *Receiver, depth uint64, heads ...object.Hash) error {
	if _, err := r.FreshConfig(); err != nil { // another process may have deepened the clone
		return err
	}
	if r.Boundary() == nil && len(rc.Floor) == 0 {
		return admitAll(ctx, r, rc, heads)
	}
	before, err := walk.HistoryOf(ctx, r)
	if err != nil {
		return err
	}
	if depth == Unshallow {
		own, err := walk.Heads(ctx, r)
		if err != nil {
			return err
		}
		heads = append(own, heads...)
	}
	boundary, err := admitWithin(ctx, r, rc, before, depth, heads)
	if err != nil {
		return err
	}
	return c.SetBoundary(boundary)
}

// admitAll implements Admit for a clone with the whole history. States and verdict trees are rebuilt by
// executing the blocks instead of being transferred, except in a filtered clone, which cannot execute.
func admitAll(ctx context.Context, r *plumbing.Repository, rc *Receiver, heads []object.Hash) error {
	rc.rebuild = rc.rows == nil
	if err := rc.receiveAll(ctx, heads...); err != nil {
		return err
	}
	if rc.rebuild {
		return rebuildAll(ctx, r, rc)
	}
	return validateAll(ctx, r, rc, rc.blocks, nil)
}
