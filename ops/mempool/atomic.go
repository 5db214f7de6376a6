package mempool

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
)

// errPartlyApplied is returned to roll back a block in which not every transaction of the submitted batch was
// applied.
var errPartlyApplied = errors.New("not all of the batch applies")

// A LocalBatch is a batch that this process has made and signed. Unlike a submission that has been sent, it
// may have any size, and refer to long values.
type LocalBatch struct {
	Submission
	PutValues func(w store.Writer) error // stores the long values by PutSealed; nil if there are none
}

// storeValues puts the batch's long values into w, unless they would exceed the repository's quota.
func (b LocalBatch) storeValues(r *plumbing.Repository, w store.Writer) error {
	if b.PutValues == nil {
		return nil
	}
	var size sizeCounter
	if err := b.PutValues(&size); err != nil {
		return err
	}
	if err := r.CheckQuota(size.sizeBytes); err != nil {
		return err
	}
	return b.PutValues(w)
}

// sizeCounter is a store.Writer that only adds up the sizes of the objects given to PutSealed.
type sizeCounter struct {
	store.Writer
	sizeBytes int64
}

func (c *sizeCounter) PutSealed(_ object.Kind, _ object.Hash, data, _ []byte) error {
	c.sizeBytes += int64(len(data))
	return nil
}

// SealAtomically first puts the already accepted batches into a block. It then makes a block of the new
// batch alone, provided that all of its transactions apply. Otherwise the status is SubmissionRefused, and
// nothing of the batch is kept. The batch gets no receipt and never waits in the inbox, so a crash cannot
// cause it to run on a later state. SealAtomically works only in a repository whose owner makes the blocks.
func SealAtomically(ctx context.Context, r *plumbing.Repository, batch LocalBatch) (SubmitResult, error) {
	s := batch.Submission
	a, err := branch.ReadAcceptedBatch(s.Batch, s.Seal, s.Chunks)
	if err == nil {
		err = checkFiles(ctx, r, a)
	}
	if err == nil {
		err = checkQuota(ctx, r, s, a)
	}
	if err == nil { // seal the accepted batches first, since the author has seen their effects
		_, err = SealSubmissions(ctx, r, s.Branch)
	}
	if err != nil {
		return SubmitResult{}, fmt.Errorf("submit: %w", err)
	}

	var out SubmitResult
	err = r.Update(ctx, "seal", func(c *plumbing.Change) (err error) {
		if out, err = sealAlone(ctx, r, c, batch, a); err == nil && !out.Held() {
			err = errPartlyApplied
		}
		return err
	})
	return out, plumbing.Ignore(err, errPartlyApplied)
}

// sealAlone adds a block of one batch to a change. The status is SubmissionRefused if the block excludes any
// transaction of the batch.
func sealAlone(
	ctx context.Context, r *plumbing.Repository, c *plumbing.Change, s LocalBatch, a *branch.AcceptedBatch,
) (SubmitResult, error) {
	out := SubmitResult{Branch: s.Branch, Batch: a.Batch.ID, State: SubmissionRefused}
	b, err := r.Refs.Branch(ctx, s.Branch)
	if err != nil {
		return out, err
	}

	l, w, err := c.Begin(ctx)
	if err != nil {
		return out, err
	}
	// Report a protected branch as an error and not as a refusal of the batch, since a refusal would invite a
	// retry that can never succeed.
	if err := plumbing.CheckUnprotected(l.Directory, b); err != nil {
		return out, err
	}

	if err := s.storeValues(r, w); err != nil {
		return out, err
	}

	// Seal reports only verdicts that differ from the receipt. Give the batch a receipt without verdicts, so
	// that all are reported.
	a.Receipt = branch.PoolReceipt{PoolReceipt: &object.PoolReceipt{Branch: b.ID, Batch: a.Batch.ID}}
	_, settled, err := Seal(ctx, c, s.Branch, []*branch.AcceptedBatch{a}, nil)
	if err != nil {
		return out, err
	}

	switch became := settled[0]; {
	case became.Refusal != "":
		out.Refusal = became.Refusal
	case len(became.Excluded) > 0:
		out.Refusal = "part of it cannot be applied: " + became.Excluded[0].Reason.String()
	default:
		out.State, out.Block, out.Height, out.Runs = SubmissionSealed, became.Block, became.Height, became.Runs
	}
	return out, nil
}
