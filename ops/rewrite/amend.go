package rewrite

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/merge"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// hintKeepCommit is the advice for a commit that cannot be amended or uncommitted.
const hintKeepCommit = "this commit cannot be amended or turned back into uncommitted changes; " +
	"make a new commit instead, or discard it with aergo reset --hard REV"

// commit describes a block whose batches are all included in full, and were all signed by the identity that
// signed the block.
type commit struct {
	batches []branch.Batch
	message string
	picked  bool // the batches were signed for another block
}

// readCommit reads a block that was made by Commit or Amend. For any other block the error wraps ErrShared.
func readCommit(ctx context.Context, l *branch.Ledger, b branch.Block) (commit, error) {
	body, err := l.Body(ctx, b)
	if err != nil {
		return commit{}, err
	}
	if !b.Absorbed.IsZero() {
		return commit{}, hint.With(fmt.Errorf("commit %s: %w: it is a merge, made by aergo merge, pull or push", b.ID.Short(), ErrShared),
			hintKeepCommit)
	}
	notCommit := hint.With(fmt.Errorf("commit %s: %w: it was not made by aergo commit", b.ID.Short(), ErrShared),
		hintKeepCommit)
	if len(body.Entries) == 0 || len(body.Orders) > 1 || len(body.Orders) == 0 && len(body.Entries) > 1 {
		return commit{}, notCommit
	}

	var out commit
	var count uint64
	for i := range body.Entries {
		entry := &body.Entries[i]
		batch, err := l.Batch(ctx, entry.Batch)
		if err != nil {
			return commit{}, err
		}
		if batch.Author.Key != b.Producer.Key {
			return commit{}, hint.With(
				fmt.Errorf("commit %s: %w: its changes were signed by %s", b.ID.Short(), ErrShared, batch.Author.Name),
				hintKeepCommit)
		}
		if len(body.Orders) > 0 && len(entry.Excluded) > 0 {
			return commit{}, notCommit
		}
		out.batches = append(out.batches, batch)
		count += batch.Count
	}
	if body.Transactions() != count {
		return commit{}, notCommit
	}

	out.message = out.batches[0].Message
	if len(body.Orders) > 0 {
		order, err := l.Order(ctx, body.Orders[0])
		if err != nil {
			return commit{}, err
		}
		if order.Kind != object.OrderPick {
			return commit{}, notCommit
		}
		out.picked = true
		out.message = cmp.Or(order.Message, out.message)
	}
	return out, nil
}

// Amend replaces the newest block of the checked-out branch, which must be a commit, by a block that also has
// the pending transactions. The message, the author's name and the stated time are kept unless req overrides
// them. With force it replaces a published block, too.
//
// Normally the old and the new transactions are signed as one new batch. If another branch, a tag or a remote
// has the old batch, a merge would then count its transactions twice. In that case the new block keeps the
// old batch as it is, so that every merge recognizes it.
func (v Service) Amend(ctx context.Context, req edit.CommitRequest, force bool) (edit.CommitResult, error) {
	var out edit.CommitResult
	err := v.repo.Update(ctx, "commit", func(c *plumbing.Change) error {
		c.Force = force
		on, err := edit.ReadCurrent(ctx, c)
		if err != nil {
			return err
		}
		out, err = amend(ctx, c, on, req)
		return err
	})
	return out, err
}

func amend(ctx context.Context, c *plumbing.Change, on edit.Current, req edit.CommitRequest) (edit.CommitResult, error) {
	old, err := readCommit(ctx, c.Ledger, on.Head)
	if err != nil {
		return edit.CommitResult{}, err
	}
	if on.Head, err = c.Ledger.Block(ctx, on.Head.Parent); err != nil {
		return edit.CommitResult{}, err
	}

	req.Message = cmp.Or(req.Message, old.message)
	if req.Author == "" && req.As == "" {
		req.Author = old.batches[0].Author.Name
	}
	keep := old.picked
	if !keep {
		if keep, err = c.IsCommitShared(ctx, on.Branch, old.batches[0]); err != nil {
			return edit.CommitResult{}, err
		}
	}
	if keep {
		return amendKeepingBatches(ctx, c, on, old, req)
	}

	if on.Pending, err = concatPending(c.Writer, pendingFromBatch(c.Repo, old.batches[0]), on.Pending); err != nil {
		return edit.CommitResult{}, err
	}
	on.Pending.Base = on.Head.ID
	if req.Date.IsZero() {
		req.Date = time.UnixMilli(int64(old.batches[0].TimeMillis))
	}
	return edit.Seal(ctx, c, on, req)
}

// amendKeepingBatches makes a block on on.Head that cherry-picks the batches of the old commit, and a new
// batch with the pending transactions if there are any. The new commit message is stored in the
// [object.Order] that authorizes the cherry-pick.
func amendKeepingBatches(
	ctx context.Context, c *plumbing.Change, on edit.Current, old commit, req edit.CommitRequest,
) (edit.CommitResult, error) {
	if err := edit.CheckMessage(req.Message); err != nil {
		return edit.CommitResult{}, err
	}
	sealer, author, err := edit.Signers(ctx, c.Repo, c.Ledger, req.As)
	if err != nil {
		return edit.CommitResult{}, err
	}
	author.Identity.Name = cmp.Or(req.Author, author.Identity.Name)

	now := c.Repo.Now()
	batches := old.batches
	if on.Pending != nil {
		signed := branch.CommitRequest{Head: on.Head, Author: author, Message: req.Message, Authored: req.TimeMillis(now), Offer: req.Offer}
		added, err := c.Ledger.SignPending(c.Writer, on.Pending, signed, object.Hash{})
		if err != nil {
			return edit.CommitResult{}, err
		}
		batches = append(batches, added)
	}

	pick := merge.Selection{Target: on.Head, Kind: object.OrderPick}
	for _, batch := range batches {
		pick.Items = append(pick.Items, object.Selection{Batch: batch.ID, Count: batch.Count})
	}
	res, err := merge.Select(ctx, c.Ledger, c.Writer, pick,
		merge.Request{Branch: on.Branch.ID, Message: req.Message, Signer: sealer, Now: now})
	if err != nil {
		return edit.CommitResult{}, err
	}
	if len(res.Excluded) > 0 {
		return edit.CommitResult{}, &branch.ExcludedError{Exclusions: []object.Exclusion{res.Excluded[0].Exclusion}}
	}
	if err := edit.CheckBlock(ctx, c.Repo, edit.WithWriter(c.Ledger, c.Writer), on.Head, res.Block); err != nil {
		return edit.CommitResult{}, err
	}

	out := on.MoveTo(c, res.Block, batches[len(batches)-1])
	out.Transactions = res.Applied
	return out, nil
}
