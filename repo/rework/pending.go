package rework

import (
	"cmp"
	"context"
	"fmt"

	"aergo/branch"
	"aergo/branch/journal"
	"aergo/repo/object"
	"aergo/repo/plumbing"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// joined returns the pending transactions of first, and behind them those of second. Either may be nil. None counts as
// executed.
func joined(w store.Writer, first, second *branch.Pending) (*branch.Pending, error) {
	if first == nil || second == nil {
		if first == nil {
			first = second
		}
		out := plumbing.ClonePending(first)
		out.Done = branch.Done{}
		return out, nil
	}
	out := plumbing.ClonePending(first)
	if err := out.CloseChunk(w, true); err != nil {
		return nil, err
	}
	out.Closed = append(out.Closed, second.Closed...)
	out.Open, out.Values, out.Done = second.Open.Clone(), first.Values || second.Values, branch.Done{}
	out.Calls, out.TimeMillis = cmp.Or(first.Calls, second.Calls), max(first.TimeMillis, second.TimeMillis)
	return out, nil
}

// ofBatch returns the transactions of a batch as pending ones.
func ofBatch(b branch.Batch) *branch.Pending {
	p := &branch.Pending{Closed: append([]object.ChunkRef(nil), b.Chunks...), Open: object.NewChunkBuilder()}
	for _, e := range b.Extensions {
		p.Values = p.Values || e.ID == object.ExtensionValues
	}
	return p
}

// keep has a change store the pending transactions of a branch on a head. The error wraps branch.ErrStale if they do not
// apply there.
func keep(ctx context.Context, c *plumbing.Change, name ref.Name, from journal.Contents, p *branch.Pending, head branch.Block) error {
	if p == nil || p.Count() == 0 {
		if from.Pending != nil {
			c.Pools = append(c.Pools, plumbing.PoolEdit{Branch: name, From: from})
		}
		return nil
	}
	l, w, err := c.Begin(ctx)
	if err != nil {
		return err
	}
	p.Base, p.Done = head.ID, branch.Done{}
	l.SetTime(p, c.Repo.Now())
	if err := l.Materialise(ctx, w, p, head); err != nil {
		return fmt.Errorf("branch %s: %w", name, err)
	}
	c.Pools = append(c.Pools, plumbing.PoolEdit{Branch: name, From: from, Pending: p})
	return nil
}
