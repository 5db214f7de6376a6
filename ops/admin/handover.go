package admin

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/ops/edit"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// HandOver signs the pending transactions of the checked-out branch, as Commit does, and submits them to the
// repository's delegates. It returns the receipt and the number of transactions, and leaves nothing pending.
// If an earlier call was interrupted after its submission, that submission is reused. HandOver returns the
// same errors as Commit and Submit.
func (v Service) HandOver(ctx context.Context, req edit.CommitRequest) (mempool.SubmitResult, uint64, error) {
	r := v.repo
	b, err := r.CurrentBranch(ctx)
	if err != nil {
		return mempool.SubmitResult{}, 0, err
	}
	contents, err := r.LoadPending(ctx, b)
	if err != nil {
		return mempool.SubmitResult{}, 0, err
	}
	p := plumbing.PendingIn(contents)
	if p == nil {
		return mempool.SubmitResult{}, 0, fmt.Errorf("commit: %w: there are no uncommitted changes", plumbing.ErrNothing)
	}
	s, count, err := signPending(ctx, r, b, p, req)
	if err != nil {
		return mempool.SubmitResult{}, 0, err
	}
	out, err := mempool.Submit(ctx, r, s)
	if err != nil {
		return out, 0, err
	}
	return out, count, r.Update(ctx, "commit", func(c *plumbing.Change) error {
		return removeSubmitted(ctx, c, b, p)
	})
}

// removeSubmitted removes the submitted transactions from the pool of b. Those that a client has added
// meanwhile stay.
func removeSubmitted(ctx context.Context, c *plumbing.Change, b ref.Branch, submitted *branch.PendingBatch) error {
	contents, err := c.Repo.LoadPending(ctx, b)
	if err != nil {
		return err
	}
	pool := plumbing.PoolEdit{Branch: b.Name, From: contents, IsSettled: true}
	if p := plumbing.PendingIn(contents); p.CountAcknowledged() > submitted.CountAcknowledged() {
		l, w, err := c.Begin(ctx)
		if err != nil {
			return err
		}
		isLater := func(n uint64, _ *object.Transaction, _ *object.Chunk) (bool, error) {
			return n >= submitted.Count(), nil
		}
		if pool.Pending, err = edit.FilterPending(ctx, l, w, p, isLater); err != nil {
			return err
		}
		pool.IsRewrite = true
	}
	c.Pools = append(c.Pools, pool)
	return nil
}

// signPending signs the pending transactions of a branch. If the mempool already has the author's submission
// of the same transactions, it returns that submission instead.
func signPending(
	ctx context.Context, r *plumbing.Repository, b ref.Branch, p *branch.PendingBatch, req edit.CommitRequest,
) (_ mempool.Submission, transactions uint64, _ error) {
	l, err := RefreshedLedger(ctx, r)
	if err != nil {
		return mempool.Submission{}, 0, err
	}
	head, err := l.Block(ctx, b.Head)
	if err != nil {
		return mempool.Submission{}, 0, err
	}
	author, err := r.Signer(ctx, cmp.Or(req.As, r.Opts.Identity))
	if err != nil {
		return mempool.Submission{}, 0, err
	}
	scratch, err := store.NewScratch(ctx, l.Objects)
	if err != nil {
		return mempool.Submission{}, 0, err
	}
	if req.Squashes {
		// The branch may move between two attempts, but the base does not, so both sign the same chunks.
		base, err := l.Block(ctx, p.Base)
		if err != nil {
			return mempool.Submission{}, 0, err
		}
		if p, err = edit.Squash(ctx, r, l, scratch, base, p); err != nil {
			return mempool.Submission{}, 0, err
		}
	}
	now := r.Now()
	batch, err := l.SignPending(scratch, p, branch.CommitRequest{
		Head: head, Author: author, Message: req.Message, Authored: req.TimeMillis(now), Now: now, Offer: req.Offer,
	}, object.Hash{}) // no branch, as merges may carry the batch elsewhere
	if err != nil {
		return mempool.Submission{}, 0, err
	}
	open, err := mempool.Of(r).OpenOn(ctx, b.Name)
	if err != nil {
		return mempool.Submission{}, 0, err
	}
	for _, a := range open {
		if a.Batch.Author.Key == author.Identity.Key && slices.Equal(a.Batch.Chunks, batch.Chunks) {
			return mempool.Submission{Branch: b.Name, Batch: a.Record, Seal: a.Seal[:], Chunks: a.Data}, p.Count(), nil
		}
	}
	s, err := loadSubmission(ctx, scratch, batch)
	s.Branch = b.Name
	return s, p.Count(), err
}
