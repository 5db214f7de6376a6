package erase

import (
	"context"

	"aergo/branch"
	"aergo/ops/plumbing"
)

// An erasure that arrives from another repository affects the pending transactions in three ways. They may
// contain an erased value. Their preconditions may refer to one, and would then fail on the erased state. And
// their stored result is a state that contains the value, even if they only change other rows.

// rewritePools removes the erased values from the uncommitted transactions of all branches and stashes, and
// discards the stored results of executing them.
func (x *recommit) rewritePools(ctx context.Context) error {
	c := x.change
	names, err := c.Repo.PendingBranches()
	if err != nil {
		return err
	}
	for _, name := range names {
		contents, err := c.Repo.PendingJournal(name).Load()
		if err != nil {
			return err
		}
		pool := plumbing.PoolEdit{Branch: name, From: contents}
		if plumbing.PendingIn(contents) != nil {
			pool.Pending, pool.IsRewrite = plumbing.ClonePending(contents.Pending), true
			if err := x.rewritePending(ctx, pool.Pending); err != nil {
				return err
			}
		}
		c.Pools = append(c.Pools, pool)
	}
	return nil
}

func (x *recommit) rewritePending(ctx context.Context, p *branch.PendingBatch) error {
	p.Done = branch.PendingResult{}
	if base, ok := x.replaced[p.Base]; ok {
		p.Base = base.ID
	}
	if err := x.rewriteChunks(ctx, p.Closed); err != nil || p.Open.Count() == 0 {
		return err
	}

	chunk, err := x.rewriteChunk(p.Open.Encode())
	if err != nil {
		return err
	}
	p.Open.Reset()
	for _, name := range chunk.Names {
		p.Open.Name(name)
	}
	for i := range chunk.Transactions {
		p.Open.Add(&chunk.Transactions[i])
	}
	return nil
}
