package edit

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"aergo/branch"
	"aergo/branch/journal"
	"aergo/consensus/directory"
	"aergo/repo/exchange"
	"aergo/repo/object"
	"aergo/repo/plumbing"
	"aergo/repo/ref"
)

// CommitRequest has the settings of a commit.
type CommitRequest struct {
	Message    string
	As         string    // identity that signs; empty for the repository's usual one
	Author     string    // name of who did the work, if it is not who signs; nobody vouches for it but the signer
	Date       time.Time // time that the author states; zero for now
	AllowEmpty bool
}

// Committed describes the block and the batch of a commit.
type Committed struct {
	Branch       ref.Name
	Block        object.Hash
	Height       uint64
	Batch        object.Hash
	Transactions uint64
	// Excluded are the excluded transactions. Only delegates exclude some, since they may have taken others first.
	Excluded []exchange.Exclusion
}

// Commit signs all pending transactions of the checked out branch as one batch, and makes a block of it.
func Commit(ctx context.Context, r *plumbing.Repository, req CommitRequest) (Committed, error) {
	var out Committed
	err := r.Update(ctx, "commit", func(c *plumbing.Change) error {
		b, head, err := c.OnCurrentBranch(ctx)
		if err != nil {
			return err
		}
		contents, err := r.LoadPending(ctx, b)
		if err != nil {
			return err
		}
		p := plumbing.PendingIn(contents)
		if p == nil {
			if !req.AllowEmpty {
				return cmp.Or(r.VanishedLately(ctx), fmt.Errorf("commit: %w: no transactions are pending", plumbing.ErrNothing))
			}
			p = branch.NewPending(head)
		}
		out, err = Seal(ctx, r, c, b, head, contents, p, req)
		return err
	})
	return out, err
}

// Seal signs pending transactions as one batch, and makes a block of it on a parent, to which the branch moves. They come
// from the branch's pool, as it was read.
func Seal(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, b ref.Branch, parent branch.Block, from journal.Contents, p *branch.Pending, req CommitRequest) (Committed, error) {
	if len(req.Message) > object.MaxMessageBytes {
		return Committed{}, fmt.Errorf("message of %d bytes: %w: at most %d", len(req.Message), plumbing.ErrTooLarge, object.MaxMessageBytes)
	}
	sealer, author, err := Signers(ctx, r, c.Ledger, req.As)
	if err != nil {
		return Committed{}, err
	}
	if req.Author != "" {
		author.Identity.Name = req.Author
	}
	at := r.Now()
	authored := at
	if !req.Date.IsZero() {
		authored = uint64(max(req.Date.UnixMilli(), 0))
	}
	block, batch, err := c.Ledger.Commit(ctx, c.Writer, p, branch.Commitment{
		Branch: b.ID, Head: parent, Author: author, Sealer: sealer, Message: req.Message, Authored: authored, Now: at,
	})
	if err != nil {
		return Committed{}, err
	}
	moved := b
	moved.Head = block.ID
	c.SetBranch(b, moved)
	if from.Pending != nil {
		c.Pools = append(c.Pools, plumbing.PoolEdit{Branch: b.Name, From: from, Sealed: &journal.Sealed{Batch: batch.ID, Block: block.ID}})
	}
	return Committed{Branch: b.Name, Block: block.ID, Height: block.Height, Batch: batch.ID, Transactions: batch.Count}, nil
}

// Signers returns the identity that seals blocks here, and the one that signs batches: as, or the repository's usual one.
func Signers(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, as string) (sealer, author branch.Signer, err error) {
	if sealer, err = r.Sealer(ctx, l); err != nil {
		return
	}
	if as == "" {
		as = r.Opts.Identity
	}

	if author = sealer; as != sealer.Identity.Name {
		author, err = otherAuthor(ctx, r, l, as)
	}
	author.Identity.Name = plumbing.AuthorName(l.Directory, author.Identity)
	return sealer, author, err
}

// otherAuthor returns an identity that does not seal here, if the Directory lets it sign batches.
func otherAuthor(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, name string) (branch.Signer, error) {
	author, err := r.Signer(ctx, name)
	if err != nil {
		return author, err
	}

	if l.Directory.KeyState(author.Identity.Key) == directory.Revoked {
		err = fmt.Errorf("key of %s: %w: it is revoked", name, plumbing.ErrNotPermitted)
	} else if bad := l.Directory.MayAct(author.Identity.Key, name, r.Now); bad != nil {
		err = fmt.Errorf("%w: %w", plumbing.ErrNotPermitted, bad)
	}
	return author, err
}
