package rework

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"aergo/branch"
	"aergo/repo/edit"
	"aergo/repo/object"
	"aergo/repo/plumbing"
	"aergo/repo/ref"
)

var (
	// ErrPublished says that a remote has a block that would be taken back.
	ErrPublished = errors.New("a remote has it already")
	// ErrShared says that a block or transaction also holds work that is not meant to be taken back.
	ErrShared = errors.New("it holds other work as well")
	// ErrNotBehind says that a block is not on a branch's own chain.
	ErrNotBehind = errors.New("the branch does not descend from that block")
)

// ResetRequest moves the checked out branch back.
type ResetRequest struct {
	To    string // revision on the branch's own chain
	Hard  bool   // also drop the transactions that were committed since, and those that are pending
	Force bool   // even if a remote has blocks that go
}

// ResetDone describes the outcome of a Reset.
type ResetDone struct {
	Branch  ref.Name
	Block   object.Hash
	Height  uint64
	Dropped uint64 // blocks
	Pending uint64 // transactions
}

// Reset moves the checked out branch back to an earlier block of its chain. What was committed since becomes
// pending again, unless the request is hard.
func (v Verbs) Reset(ctx context.Context, req ResetRequest) (ResetDone, error) {
	var out ResetDone
	r := v.in
	err := r.Update(ctx, "reset", func(c *plumbing.Change) error {
		on, err := edit.ReadCurrent(ctx, c)
		if err != nil {
			return err
		}
		to, err := r.Resolve(ctx, req.To)
		if err != nil {
			return err
		}
		blocks, err := blocksSince(ctx, c.Ledger, to, on.Head)
		if err != nil {
			return fmt.Errorf("reset to %s: %w", req.To, err)
		}
		if !req.Force {
			if err := checkUnpublished(ctx, r, blocks); err != nil {
				return err
			}
		}
		p := on.Pending
		if req.Hard {
			p = nil
		} else if p, err = takenBack(ctx, c, blocks, p); err != nil {
			return err
		}
		out = ResetDone{Branch: on.Branch.Name, Block: to.ID, Height: to.Height, Dropped: uint64(len(blocks))}
		if p != nil {
			out.Pending = p.Count()
		}
		if len(blocks) == 0 && !req.Hard {
			return nil
		}
		if to.ID != on.Head.ID {
			moved := on.Branch
			moved.Head = to.ID
			c.SetBranch(on.Branch, moved)
		}
		return keep(ctx, c, on, p, to)
	})
	return out, err
}

// Rewind adds to a change the move of a branch back to an earlier block of its chain, whether or not it is
// checked out. It refuses to drop blocks that a remote has, and to move a branch with pending transactions.
func Rewind(ctx context.Context, c *plumbing.Change, name ref.Name, id object.Hash) error {
	b, err := c.Repo.Refs.Branch(ctx, name)
	if err != nil || b.Head == id {
		return err
	}
	contents, err := c.Repo.LoadPending(ctx, b)
	if err != nil {
		return err
	}
	if plumbing.PendingIn(contents) != nil {
		return fmt.Errorf("branch %s: %w: transactions are pending on it", name, ErrShared)
	}

	l := c.Repo.Loaded()
	head, err := l.Block(ctx, b.Head)
	if err != nil {
		return err
	}
	to, err := l.Block(ctx, id)
	if err != nil {
		return err
	}
	blocks, err := blocksSince(ctx, l, to, head)
	if err == nil {
		err = checkUnpublished(ctx, c.Repo, blocks)
	}
	if err != nil {
		return fmt.Errorf("reset to %s: %w", id.Short(), err)
	}

	moved := b
	moved.Head = id
	c.SetBranch(b, moved)
	return nil
}

// blocksSince returns the blocks of a branch's own chain after to, up to head, newest first.
func blocksSince(ctx context.Context, l *branch.Ledger, to, head branch.Block) ([]branch.Block, error) {
	var blocks []branch.Block
	for b := head; b.ID != to.ID; {
		if b.Height <= to.Height || b.Parent.IsZero() {
			return nil, ErrNotBehind
		}
		blocks = append(blocks, b)
		var err error
		if b, err = l.Block(ctx, b.Parent); err != nil {
			return nil, err
		}
	}
	return blocks, nil
}

// checkUnpublished fails with ErrPublished if a remote has one of these blocks, as far as is known here.
func checkUnpublished(ctx context.Context, r *plumbing.Repository, blocks []branch.Block) error {
	if len(blocks) == 0 {
		return nil
	}
	oldest := blocks[len(blocks)-1]
	remotes, err := r.Refs.Remotes(ctx)
	if err != nil {
		return err
	}
	for _, remote := range remotes {
		branches, err := r.Refs.RemoteBranches(ctx, remote)
		if err != nil {
			return err
		}
		for _, b := range branches {
			has, err := r.IsAncestor(ctx, oldest.ID, b.Head)
			if err != nil {
				return err
			}
			if has {
				return fmt.Errorf("block %s: %w: %s/%s", oldest.ID.Short(), ErrPublished, b.Remote, b.Name)
			}
		}
	}
	return nil
}

// takenBack returns as pending what blocks, given newest first, have committed, followed by what is pending
// already.
func takenBack(ctx context.Context, c *plumbing.Change, blocks []branch.Block, pending *branch.Pending) (*branch.Pending, error) {
	for _, b := range blocks {
		batch, err := committedBatch(ctx, c.Ledger, b)
		if err != nil {
			return nil, err
		}
		if pending, err = joined(c.Writer, ofBatch(batch), pending); err != nil {
			return nil, err
		}
	}
	return pending, nil
}

// committedBatch returns the batch that a commit has signed and sealed in a block of its own. Other blocks
// are ErrShared.
func committedBatch(ctx context.Context, l *branch.Ledger, b branch.Block) (branch.Batch, error) {
	body, err := l.Body(ctx, b)
	if err != nil {
		return branch.Batch{}, err
	}
	if !b.Absorbed.IsZero() || len(body.Entries) != 1 || len(body.Orders) > 0 {
		return branch.Batch{}, fmt.Errorf("block %s: %w: it is not a commit", b.ID.Short(), ErrShared)
	}
	batch, err := l.Batch(ctx, body.Entries[0].Batch)
	if err != nil {
		return branch.Batch{}, err
	}
	if batch.Author.Key != b.Producer.Key || body.Transactions() != batch.Count {
		return branch.Batch{}, fmt.Errorf("block %s: %w: %s has signed its transactions", b.ID.Short(), ErrShared, batch.Author.Name)
	}
	return batch, nil
}

// Amend replaces the newest block of the checked out branch, a commit, by one that also has what is pending.
// The message, the author's name and the stated time stay unless the request has others.
func (v Verbs) Amend(ctx context.Context, req edit.CommitRequest, force bool) (edit.Committed, error) {
	var out edit.Committed
	r := v.in
	err := r.Update(ctx, "commit", func(c *plumbing.Change) error {
		on, err := edit.ReadCurrent(ctx, c)
		if err != nil {
			return err
		}
		old, err := committedBatch(ctx, c.Ledger, on.Head)
		if err != nil {
			return err
		}
		if !force {
			if err := checkUnpublished(ctx, r, []branch.Block{on.Head}); err != nil {
				return err
			}
		}

		if on.Pending, err = joined(c.Writer, ofBatch(old), on.Pending); err != nil {
			return err
		}
		if on.Head, err = c.Ledger.Block(ctx, on.Head.Parent); err != nil {
			return err
		}
		on.Pending.Base = on.Head.ID

		req.Message = cmp.Or(req.Message, old.Message)
		if req.Author == "" && req.As == "" {
			req.Author = old.Author.Name
		}
		if req.Date.IsZero() {
			req.Date = time.UnixMilli(int64(old.TimeMillis))
		}
		out, err = edit.Seal(ctx, c, on, req)
		return err
	})
	return out, err
}
