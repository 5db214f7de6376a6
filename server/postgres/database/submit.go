package database

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/edit"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/sql/sqledit"
)

// validBlocks is the number of blocks of its branch within which a network must apply a transaction.
const validBlocks = 1 << 12

// Sign writes a change on a state of its branch, and signs it as the repository's user. The result has no
// batch if nothing changes. The error is mempool.ErrEarly if the change builds on one that the state lacks.
func Sign(ctx context.Context, r *repo.Repo, base mempool.BaseState, c Change) (s mempool.WholeBatch, out repo.PendingSummary, err error) {
	in := r.Inside()
	s.Branch = c.Branch
	if len(c.Message) > object.MaxMessageBytes {
		return s, out, hint.With(fmt.Errorf("%w: a commit message can have at most %d bytes", repo.ErrTooLarge, object.MaxMessageBytes),
			"shorten the commit message, and commit again")
	}
	on, err := baseOf(ctx, in, base)
	if err != nil {
		return s, out, err
	}
	var written *edit.Draft
	var batch *branch.Batch
	if c.commit != nil {
		if err := c.commit.checkEarlier(ctx, on.Ledger, base); err != nil {
			return s, out, err
		}
		defer func() { c.commit.noteSigned(batch, written) }()
	}

	draft, err := edit.NewDraft(ctx, in, on)
	if err == nil {
		err = c.Write(draft.Script)
	}
	if err != nil {
		return s, out, err
	}
	p, chunks, out, err := draft.Close()
	if err != nil {
		return s, out, err
	}
	if p.Count() == 0 {
		written = draft
		return s, out, nil
	}
	if p.Values {
		s.PutValues = draft.PutValues
	}
	switch {
	case r.IsDelegated() && c.NeedsExactState():
		s.LastHeight = base.Head.Height + 1
	case r.IsDelegated():
		s.LastHeight = base.Head.Height + validBlocks
	}

	record := &object.Batch{
		Lineage: on.Ledger.Directory.Lineage, Message: c.Message, TimeMillis: in.Now(), Count: p.Count(), Chunks: p.Closed,
		Mark: object.Mark{Block: base.Mark.ID, Height: base.Mark.Height}, Extensions: base.AppendOrigin(p.Extensions()),
	}
	if s.Batch, s.Seal, err = signRecord(ctx, in, record, base.Series); err != nil {
		return s, out, err
	}
	s.Chunks, written, batch = chunks, draft, &branch.Batch{ID: object.Sum(s.Batch), Batch: record}
	out.Branch, out.Transactions = c.Branch, p.Count()
	return s, out, nil
}

// signRecord signs a batch. Two clients may make the same change in one millisecond, and a block would apply
// equal batches only once. So the batch gets a later time until its ID is none of those taken.
func signRecord(ctx context.Context, r *plumbing.Repository, b *object.Batch, taken []object.Hash) (record, seal []byte, err error) {
	signer, err := r.Signer(ctx, r.Opts.Identity)
	if err != nil {
		return nil, nil, err
	}
	for ; ; b.TimeMillis++ {
		_, record, seal, err := branch.SignBatch(b, signer)
		if err != nil {
			return nil, nil, err
		}
		if !slices.Contains(taken, object.Sum(record)) {
			return record, seal[:], nil
		}
	}
}

// baseOf returns the head block of base, with a state that also includes the batches that are accepted but in
// no block yet. That state exists only in memory.
func baseOf(ctx context.Context, r *plumbing.Repository, base mempool.BaseState) (edit.Base, error) {
	on, err := edit.ReadBlock(ctx, r, base.Head)
	if err != nil {
		return on, err
	}
	return on.WithEdits(ctx, base.Changes.Edits())
}

// errRejected means that a submission was refused without any effect, so it can be retried.
var errRejected = errors.New("the transaction was rejected")

// CheckApplied returns nil if a block has applied a whole batch, and otherwise an error with the reason.
func CheckApplied(s repo.SubmitResult) error {
	if !s.Settled() {
		advice := fmt.Sprintf("run SELECT aergo_outcome('%s') for its commit; NULL is definite once a later write has succeeded", s.Batch)
		return problem.WithHint(advice, fmt.Errorf("%w; its ID is %s", ErrUnknown, s.Batch))
	}
	if !s.Held() {
		return fmt.Errorf("%w: %w: %s", sqledit.ErrOvertaken, errRejected, s.Refusal)
	}
	return nil
}
