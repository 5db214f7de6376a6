package erase

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table/saved"
)

// An erasure that arrives from another repository affects the pending transactions in three ways. They may
// contain an erased value. Their preconditions may refer to one, and would then fail on the erased state. And
// their stored result is a state that contains the value, even if they only change other rows.

// rewritePools removes the erased values from the uncommitted transactions of all branches and stashes, and
// discards the stored results of executing them.
func (x *recommit) rewritePools(ctx context.Context) error {
	pools, err := readPools(x.change.Repo)
	if err != nil {
		return err
	}
	for _, pool := range pools {
		if hasPending(pool) {
			pool.Pending, pool.IsRewrite = plumbing.ClonePending(pool.From.Pending), true
			if err := x.rewritePending(ctx, pool.Pending); err != nil {
				return err
			}
		}
		x.change.Pools = append(x.change.Pools, pool)
	}
	return nil
}

func (x *recommit) rewritePending(ctx context.Context, p *branch.PendingBatch) error {
	base, err := x.ledger.Block(ctx, p.Base)
	if err != nil {
		return err
	}
	open := p.Open.Encode()
	if err := x.tryPending(ctx, p, base, open); err != nil {
		return err
	}
	if err := x.findPendingSaved(ctx, p, base, open); err != nil {
		return err
	}

	p.Done = branch.PendingResult{}
	if base, ok := x.finished[p.Base]; ok {
		p.Base = base.ID
	} else if base, ok := x.replaced[p.Base]; ok {
		p.Base = base.ID
	}
	if err := x.rewriteChunks(ctx, p.Closed); err != nil || p.Open.Count() == 0 {
		return err
	}

	chunk, err := x.rewriteChunk(object.Sum(open), open)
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

// findPendingSaved adds the saved versions of files among the pending transactions to the erasures. open is
// the chunk of p that is not stored.
func (x *recommit) findPendingSaved(ctx context.Context, p *branch.PendingBatch, base branch.Block, open []byte) error {
	find := func(data []byte) error {
		c, err := object.DecodeChunk(data)
		if err != nil || !slices.ContainsFunc(c.Names, saved.IsTable) {
			return err
		}
		for _, d := range x.redactions {
			if err := d.findPendingSaved(ctx, base, c); err != nil {
				return err
			}
		}
		return nil
	}

	for _, closed := range p.Closed {
		data, err := x.writer.Get(ctx, closed.Hash)
		if err != nil {
			return err
		}
		if err := find(data); err != nil {
			return err
		}
	}
	if p.Open.Count() == 0 {
		return nil
	}
	return find(open)
}

// tryPending decides about the arguments of pending calls. open is the chunk of p that is not stored.
func (x *recommit) tryPending(ctx context.Context, p *branch.PendingBatch, base branch.Block, open []byte) error {
	if p.Calls == nil {
		return nil
	}
	batch := &object.Batch{Chunks: p.Closed, Count: p.Count()}
	if n := uint64(p.Open.Count()); n > 0 {
		batch.Chunks = append(slices.Clone(p.Closed), object.ChunkRef{Hash: object.Sum(open), Count: n})
		if err := x.writer.Put(object.KindChunk, object.Sum(open), open); err != nil { // Finish removes it again
			return err
		}
	}

	span := &branch.Span{Batch: branch.Batch{Batch: batch}, Count: batch.Count}
	for _, d := range x.redactions {
		overlay := branch.NewOverlay(ctx, d.ledger.Runtime, d.ledger.State(base))
		overlay.WithBlock(branch.After(base, x.change.Repo.Now())).WithAuthor(p.Calls.Key, d.ledger.Directory)
		if err := d.trySpan(ctx, d.ledger.Runtime, trial{overlay: overlay, span: span}); err != nil {
			return err
		}
	}
	return nil
}
