package database

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/edit"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
	"aergo/sql/sqledit"
)

// Sign calls fn with an [edit.Script] for editing a branch, and signs fn's changes as the repository's user.
// The script's state includes the submissions that the branch has accepted but not yet put in a block. The
// returned submission has no batch if nothing changes.
func Sign(
	ctx context.Context, r *repo.Repo, name ref.Name, message string, fn func(s *edit.Script) error,
) (mempool.LocalBatch, repo.PendingSummary, error) {
	in, s := r.Inside(), mempool.LocalBatch{Submission: repo.Submission{Branch: name}}
	if len(message) > object.MaxMessageBytes {
		return s, repo.PendingSummary{},
			hint.With(fmt.Errorf("%w: a commit message can have at most %d bytes", repo.ErrTooLarge, object.MaxMessageBytes),
				"shorten the commit message, and commit again")
	}
	base, err := mempool.BaseStateOf(ctx, in, name)
	if err != nil {
		return s, repo.PendingSummary{}, err
	}
	on, err := baseOf(ctx, in, base)
	if err != nil {
		return s, repo.PendingSummary{}, err
	}

	draft, err := edit.NewDraft(ctx, in, on)
	if err == nil {
		err = fn(draft.Script)
	}
	if err != nil {
		return s, repo.PendingSummary{}, err
	}
	p, chunks, out, err := draft.Close()
	if err != nil || p.Count() == 0 {
		return s, out, err
	}
	if p.Values {
		s.PutValues = draft.PutValues
	}
	if p.Values && r.IsDelegated() {
		err := fmt.Errorf("%w: a row contains a file or a long value, which a network takes only by a push", repo.ErrTooLarge)
		return s, out, problem.WithHint("make the change in a clone, then run aergo commit and aergo push", err)
	}

	signer, err := in.Signer(ctx, in.Opts.Identity)
	if err != nil {
		return s, out, err
	}
	_, record, seal, err := branch.SignBatch(&object.Batch{
		Lineage: on.Ledger.Directory.Lineage, Message: message, TimeMillis: in.Now(), Count: p.Count(), Chunks: p.Closed,
		Mark: object.Mark{Block: base.Mark.ID, Height: base.Mark.Height}, Extensions: base.AppendOrigin(p.Extensions()),
	}, signer)
	s.Batch, s.Seal, s.Chunks = record, seal[:], chunks
	out.Branch, out.Transactions = name, p.Count()
	return s, out, err
}

// baseOf returns the head block of base, with a state that also includes the batches that are accepted but in
// no block yet. That state exists only in memory.
func baseOf(ctx context.Context, r *plumbing.Repository, base mempool.BaseState) (edit.Base, error) {
	on, err := edit.ReadBlock(ctx, r, base.Head)
	if err != nil {
		return on, err
	}
	var edits []state.Edit
	for _, e := range base.Changes.Below(nil, nil) {
		edits = append(edits, state.Edit{Key: e.Key, Value: e.Data, Delete: !e.Exists})
	}
	return on.WithEdits(ctx, edits)
}

// NotAtomicError is the error for changes that need several transactions where only a single one is applied
// atomically.
func NotAtomicError(transactions uint64) error {
	const hint = "commit each schema change separately, and up to 512 KiB of rows at a time; or make the changes in a clone, and push them"
	return problem.WithHint(hint,
		fmt.Errorf("%w: a network cannot commit these changes all at once: they would need %d separate transactions",
			repo.ErrTooLarge, transactions))
}

// errRejected means that a submission was refused without any effect, so it can be retried.
var errRejected = errors.New("the transaction was rejected")

// CheckApplied returns nil if a block has applied a submission, and otherwise an error with the reason. The
// submission must be a single transaction, or have been sealed as a whole.
func CheckApplied(s repo.SubmitResult) error {
	if !s.Held() {
		return fmt.Errorf("%w: %w: %s", sqledit.ErrOvertaken, errRejected, s.Refusal)
	}
	excluded := s.Exclusions()
	if len(excluded) == 0 {
		return nil
	}

	const hint = "its changes were not applied; run aergo excluded to see it, and aergo excluded drop TX to discard it"
	return problem.WithHint(hint, fmt.Errorf("%w: commit %s excluded the transaction: %s",
		sqledit.ErrOvertaken, s.Block.Short(), excluded[0].Reason))
}
