package erase

import (
	"context"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// An erasure that arrives from another repository affects the pending transactions in three ways. They may
// contain an erased value. Their preconditions may refer to one, and would then fail on the erased state. And
// their stored result is a state that contains the value, even if they only change other rows.

// rewritePools adds to c a rewrite of each branch's uncommitted transactions that discards the stored result
// of executing them. It returns the new contents, for redactPending to erase values from.
func rewritePools(c *plumbing.Change) ([]*branch.PendingBatch, error) {
	names, err := c.Repo.PendingBranches()
	if err != nil {
		return nil, err
	}
	var pools []*branch.PendingBatch
	for _, name := range names {
		contents, err := c.Repo.PendingJournal(name).Load()
		if err != nil {
			return nil, err
		}
		if plumbing.PendingIn(contents) == nil {
			continue
		}
		pending := plumbing.ClonePending(contents.Pending)
		pending.Done = branch.PendingResult{}
		pools = append(pools, pending)
		c.Pools = append(c.Pools, plumbing.PoolEdit{Branch: name, From: contents, Pending: pending, IsRewrite: true})
	}
	return pools, nil
}

// redactPending removes the values from pending transactions. It must be called after rewriteHistory, which
// collects the hashes by which preconditions refer to the values.
func (d *redaction) redactPending(ctx context.Context, p *branch.PendingBatch) error {
	for i, chunk := range p.Closed {
		data, err := d.loadRedactedChunk(ctx, d.writer, chunk.Hash)
		if err != nil {
			return err
		}
		if data == nil {
			continue
		}
		p.Closed[i].Hash = object.Sum(data)
		if err := d.writer.Put(object.KindChunk, p.Closed[i].Hash, data); err != nil {
			return err
		}
	}
	if p.Open.Count() == 0 {
		return nil
	}

	data, err := d.redactChunk(p.Open.Encode())
	if err != nil || data == nil {
		return err
	}
	chunk, err := object.DecodeChunk(data)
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
