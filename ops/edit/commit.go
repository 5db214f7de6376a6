package edit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"aergo/branch"
	"aergo/branch/journal"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/ops/access"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// CommitRequest holds the options of a commit.
type CommitRequest struct {
	Message    string
	As         string    // identity that signs; empty for the default
	Author     string    // name of the real author, if that is not the signer; only the signer vouches for it
	Date       time.Time // author date; zero for now
	AllowEmpty bool
	Offer      object.Offer `json:",omitzero"` // fee offer, for a network that charges fees
	// Squashes leaves out the values that the pending transactions write and then replace. The commit may
	// then have fewer transactions, with other numbers.
	Squashes bool `json:",omitempty"`
	// Imported is the git commit that this one repeats, if any.
	Imported object.Imported `json:",omitzero"`
}

// TimeMillis returns Date in Unix milliseconds, or now if Date is zero.
func (req CommitRequest) TimeMillis(now uint64) uint64 {
	if req.Date.IsZero() {
		return now
	}
	return uint64(max(req.Date.UnixMilli(), 0))
}

// CommitResult describes the block and the batch of a commit.
type CommitResult struct {
	Branch       ref.Name
	Block        object.Hash
	Height       uint64
	Batch        object.Hash
	Transactions uint64
	// Excluded lists the transactions that were not applied. That happens only in a network, where the
	// delegates may have ordered other transactions first.
	Excluded []exchange.Exclusion
}

// CommittedAs returns the CommitResult for a block that holds one new batch.
func CommittedAs(name ref.Name, block branch.Block, batch branch.Batch) CommitResult {
	return CommitResult{Branch: name, Block: block.ID, Height: block.Height, Batch: batch.ID, Transactions: batch.Count}
}

// CheckMessage validates the message of a batch, merge or tag. It fails with plumbing.ErrTooLarge, or with
// value.ErrSyntax if the message is not UTF-8.
func CheckMessage(message string) error {
	if len(message) > object.MaxMessageBytes {
		return hint.With(
			fmt.Errorf("commit message of %d bytes: %w: the limit is %d", len(message), plumbing.ErrTooLarge, object.MaxMessageBytes),
			"shorten the message given with -m")
	}
	return branch.CheckText("message", message, object.MaxMessageBytes)
}

// Current is the checked-out branch and its pending transactions, as read at the start of a change.
type Current struct {
	Branch  ref.Branch
	Head    branch.Block
	Pool    journal.Contents     // the pool as stored
	Pending *branch.PendingBatch // nil if no transactions are pending
}

// ReadCurrent reads the checked-out branch, its head and its uncommitted transactions, at the start of a
// change c that will modify them.
func ReadCurrent(ctx context.Context, c *plumbing.Change) (on Current, err error) {
	on.Branch, on.Head, err = c.OnCurrentBranch(ctx)
	if err != nil {
		return on, err
	}
	on.Pool, err = c.Repo.LoadPending(ctx, on.Branch)
	on.Pending = plumbing.PendingIn(on.Pool)
	return on, err
}

// Commit signs the pending transactions of the checked-out branch as one batch, and adds a block with that
// batch.
func Commit(ctx context.Context, r *plumbing.Repository, req CommitRequest) (CommitResult, error) {
	var out CommitResult
	cancels := false
	err := r.Update(ctx, "commit", func(c *plumbing.Change) error {
		c.Repeatable = true
		on, err := ReadCurrent(ctx, c)
		if err != nil {
			return err
		}
		cancels = CancelsOut(ctx, c.Ledger, on, req)
		if cancels {
			c.Pools = append(c.Pools, plumbing.PoolEdit{Branch: on.Branch.Name, From: on.Pool, IsSettled: true})
			return nil
		}
		if on.Pending == nil {
			if !req.AllowEmpty {
				return cmp.Or(r.CheckVanishedLocked(ctx), fmt.Errorf("commit: %w: there are no uncommitted changes", plumbing.ErrNothing))
			}
			on.Pending = branch.NewPendingBatch(on.Head)
		}
		out, err = Seal(ctx, c, on, req)
		return err
	})
	if cancels {
		err = cmp.Or(err, fmt.Errorf("commit: %w: the uncommitted changes cancel each other out", plumbing.ErrNothing))
	}
	return out, err
}

// Seal signs on.Pending as one batch, and makes a block with it on top of on.Head. As part of c, it moves the
// branch to that block and empties the pool.
func Seal(ctx context.Context, c *plumbing.Change, on Current, req CommitRequest) (_ CommitResult, err error) {
	areRowsChecked := isChecked(c.Repo, on.Pending, on.Head)
	if req.Squashes && !isOneImport(ctx, c.Repo, on) {
		if on.Pending, err = Squash(ctx, c.Repo, c.Ledger, c.Writer, on.Head, on.Pending); err != nil {
			return CommitResult{}, err
		}
	}
	block, batch, err := CommitPending(ctx, c, on, req)
	if err != nil {
		return CommitResult{}, err
	}

	l := WithWriter(c.Ledger, c.Writer)
	t := plumbing.Transition{Ledger: l, Before: l.State(on.Head), After: l.State(block), RowsAreChecked: areRowsChecked}
	if err := checkTransition(ctx, c.Repo, t); err != nil {
		return CommitResult{}, err
	}
	if err := warnOfRefusal(ctx, c, on.Head, block, batch.Actor()); err != nil {
		return CommitResult{}, err
	}

	out := on.MoveTo(c, block, batch)
	out.Transactions = plumbing.CountChanges(ctx, branch.Chain{Objects: c.Writer}, batch)(0, batch.Count)
	return out, nil
}

// MoveTo moves the branch, as part of c, to a block whose last batch has the pool, and empties the pool.
func (on Current) MoveTo(c *plumbing.Change, block branch.Block, batch branch.Batch) CommitResult {
	moved := on.Branch
	moved.Head = block.ID
	c.SetBranch(on.Branch, moved)
	if on.Pool.Pending != nil {
		sealed := &journal.Commit{Batch: batch.ID, Block: block.ID}
		c.Pools = append(c.Pools, plumbing.PoolEdit{Branch: moved.Name, From: on.Pool, Sealed: sealed})
	}
	return CommittedAs(moved.Name, block, batch)
}

// CommitPending signs on.Pending as one batch, and makes a block with it on top of on.Head. It moves no ref.
func CommitPending(ctx context.Context, c *plumbing.Change, on Current, req CommitRequest) (branch.Block, branch.Batch, error) {
	if err := CheckMessage(req.Message); err != nil {
		return branch.Block{}, branch.Batch{}, err
	}
	sealer, author, err := Signers(ctx, c.Repo, c.Ledger, req.As)
	if err != nil {
		return branch.Block{}, branch.Batch{}, err
	}
	author.Identity.Name = cmp.Or(req.Author, author.Identity.Name)

	now := c.Repo.Now()
	left := on.Pending.Count()
	if on.Pending.Base == on.Head.ID { // the transactions that were executed while pending do not run again
		left -= on.Pending.Done.Count
	}
	l := c.Repo.WithProgress(c.Ledger, "committing", left)
	return l.Commit(ctx, c.Writer, on.Pending, branch.CommitRequest{
		Branch: on.Branch.ID, Head: on.Head, Author: author, Sealer: sealer, Message: req.Message, Authored: req.TimeMillis(now), Now: now,
		Offer: req.Offer, Imported: req.Imported,
	})
}

// Signers returns the identity that seals blocks in this repository, and the identity that signs batches. The
// parameter as names the second identity; if it is empty, the default identity is used.
func Signers(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, as string) (sealer, author branch.Signer, err error) {
	sealer, err = r.Sealer(ctx, l)
	if err != nil {
		return sealer, author, err
	}
	author, err = Author(ctx, r, l, sealer, as)
	return sealer, author, err
}

// Author is like Signers, for a caller that has the sealer.
func Author(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, sealer branch.Signer, as string) (_ branch.Signer, err error) {
	as = cmp.Or(as, r.Opts.Identity)
	author := sealer
	if as != sealer.Identity.Name {
		author, err = loadAuthor(ctx, r, l, as)
	}
	author.Identity.Name = plumbing.AuthorName(l.Directory, author.Identity)
	return author, err
}

// loadAuthor loads an identity other than the sealer, and checks that the Directory allows it to sign
// batches.
func loadAuthor(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, name string) (branch.Signer, error) {
	author, err := r.Signer(ctx, name)
	if err != nil {
		return author, err
	}

	if l.Directory.KeyState(author.Identity.Key) == directory.Revoked {
		return author, hint.With(fmt.Errorf("key of %s: %w: it has been revoked", name, plumbing.ErrNotPermitted),
			"ask an administrator to register a new key for you, or choose another identity with AERGO_IDENTITY")
	}
	return author, access.Authorize(l.Directory, access.Signer(author.Identity), access.Sign, access.AllBranches, r.Now)
}

// CheckIdentity fails if the Directory forbids the caller's identity to make any change. It skips the check
// for the owner, so that creating a branch need not read the Directory.
func CheckIdentity(ctx context.Context, r *plumbing.Repository) error {
	who := r.Opts.Identity
	if who == "" || who == r.Config().Owner {
		return nil
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	s, err := r.Signer(ctx, who)
	if errors.Is(err, key.ErrNoKey) {
		return nil // an identity without a key cannot sign anyway
	}
	if err != nil {
		return err
	}
	return access.Authorize(l.Directory, access.Signer(s.Identity), access.Sign, access.AllBranches, r.Now)
}
