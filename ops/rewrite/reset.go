package rewrite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/ref"
)

var (

	// ErrShared means that a block or transaction also holds work that the caller did not ask to undo.
	ErrShared = problem.New("repo.shared", "other work would be affected")
	// ErrNotBehind means that a block is not on a branch's own chain.
	ErrNotBehind = problem.New("repo.not-behind", "the branch does not descend from that commit")
)

// ResetRequest holds the options of Reset.
type ResetRequest struct {
	To    string // revision on the branch's own chain
	Hard  bool   // discard the later commits and the pending transactions
	Force bool   // drop published blocks, too
}

// ResetResult describes the outcome of a Reset.
type ResetResult struct {
	Branch  ref.Name
	Block   object.Hash
	Height  uint64
	Dropped uint64 // number of dropped blocks
	Pending uint64 // number of transactions that are pending afterwards
}

// Reset moves the checked out branch back to an earlier block of its chain, or to the head of a remote's
// branch. The transactions of the dropped blocks become pending again, unless req.Hard is set.
func (v Service) Reset(ctx context.Context, req ResetRequest) (ResetResult, error) {
	var out ResetResult
	r := v.repo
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
		if errors.Is(err, ErrNotBehind) {
			blocks, err = blocksBeyondRemote(ctx, c, to, on.Head)
		} else if err == nil && !req.Hard && slices.ContainsFunc(blocks, isMerge) {
			if work, err := blocksBeyondRemote(ctx, c, to, on.Head); err == nil { // otherwise uncommit refuses the merge
				blocks = work
			}
		}
		if err == nil {
			err = walk.CheckWithin(ctx, r, to)
		}
		if err != nil {
			return fmt.Errorf("reset to %s: %w", req.To, err)
		}
		c.Force = req.Force
		c.Discards, c.DiscardsAcknowledged = req.Hard, req.Hard
		if to.ID != on.Head.ID {
			moved := on.Branch
			moved.Head = to.ID
			c.SetBranch(on.Branch, moved)
		}
		if err := c.CheckPublished(ctx); err != nil {
			return err
		}

		ofClients, err := r.PendingJournal(on.Branch.Name).AcknowledgedCommits()
		if err != nil {
			return err
		}
		p := on.Pending
		if req.Hard {
			p = nil
			if slices.ContainsFunc(blocks, func(b branch.Block) bool { return ofClients[b.ID] }) {
				c.Note("the removed commits have changes that Postgres clients had committed")
			}
		} else if p, err = uncommit(ctx, c, blocks, ofClients, p); err != nil {
			return err
		}
		out = ResetResult{Branch: on.Branch.Name, Block: to.ID, Height: to.Height, Dropped: uint64(len(blocks))}
		if p != nil {
			out.Pending = plumbing.CountPending(ctx, c.Ledger.Chain, p)
		}
		if to.ID == on.Head.ID && !req.Hard {
			return nil
		}
		return setPending(ctx, c, on, p, to)
	})
	return out, err
}

// Rewind adds to c the move of a branch back to an earlier block of its chain, whether or not the branch is
// checked out. The dropped transactions are discarded. It refuses to move a branch with pending transactions.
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
		return hint.With(fmt.Errorf("branch %s: %w: it has uncommitted changes", name, ErrShared),
			"commit them first, or set them aside with aergo stash")
	}

	l := c.Repo.Loaded()
	head, to, err := l.BlockPair(ctx, b.Head, id)
	if err != nil {
		return err
	}
	if _, err = blocksSince(ctx, l, to, head); err == nil {
		err = walk.CheckWithin(ctx, c.Repo, to)
	}
	if err != nil {
		return fmt.Errorf("reset to %s: %w", id.Short(), err)
	}

	moved := b
	moved.Head = id
	c.SetBranch(b, moved)
	c.Discards = true
	return nil
}

func isMerge(b branch.Block) bool { return !b.Absorbed.IsZero() }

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

// blocksBeyondRemote returns the blocks of head's own chain with work that to lacks, newest first. It fails
// with ErrNotBehind unless to is the head of a remote-tracking branch. The user has chosen that head, so its
// blocks need only be valid where they were made.
func blocksBeyondRemote(ctx context.Context, c *plumbing.Change, to, head branch.Block) (blocks []branch.Block, err error) {
	if is, err := isRemoteHead(ctx, c.Repo, to.ID); err != nil || !is {
		return nil, cmp.Or(err, ErrNotBehind)
	}
	validator, err := walk.NewValidator(ctx, c.Repo, c.Ledger)
	if err != nil {
		return nil, err
	}
	if err := validator.CheckAdded(ctx, to); err != nil {
		return nil, err
	}
	_, own, err := ancestry.Common(ctx, c.Ledger.Node, ancestry.Head{Block: to.Node()}, ancestry.Head{Block: head.Node()})
	for b := head; err == nil; b, err = c.Ledger.Block(ctx, b.Parent) {
		if _, isOwn := own[b.ID]; !isOwn {
			break
		}
		// A merge of what the remote has, without a choice of sides, is no work.
		if _, bringsWork := own[b.Absorbed]; bringsWork || b.Absorbed.IsZero() || b.MergeMode != object.ModeExclude {
			blocks = append(blocks, b)
		}
	}
	return blocks, err
}

func isRemoteHead(ctx context.Context, r *plumbing.Repository, id object.Hash) (bool, error) {
	for remote := range r.Config().Remotes {
		branches, err := r.Refs.RemoteBranches(ctx, remote)
		if err != nil || slices.ContainsFunc(branches, func(b ref.RemoteBranch) bool { return b.Head == id }) {
			return err == nil, err
		}
	}
	return false, nil
}

// uncommit returns a pending batch with the transactions of blocks, which are given newest first, followed by
// the transactions in pending. Those of the blocks in ofClients are acknowledged.
func uncommit(
	ctx context.Context, c *plumbing.Change, blocks []branch.Block, ofClients map[object.Hash]bool, pending *branch.PendingBatch,
) (*branch.PendingBatch, error) {
	for _, b := range blocks {
		old, err := readCommit(ctx, c.Ledger, b)
		if err != nil {
			return nil, err
		}
		if old.picked {
			return nil, hint.With(fmt.Errorf("commit %s: %w: its changes were cherry-picked from another commit", b.ID.Short(), ErrShared),
				hintKeepCommit)
		}
		committed := pendingFromBatch(c.Repo, old.batches[0])
		if ofClients[b.ID] {
			committed.Acknowledge(0, committed.Count())
		}
		if pending, err = concatPending(c.Writer, committed, pending); err != nil {
			return nil, err
		}
	}
	return pending, nil
}
