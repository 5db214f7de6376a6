package mempool

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
)

// errPartlyApplied is returned to roll back a block in which not every transaction of the submitted batch was
// applied.
var errPartlyApplied = errors.New("not all of the batch applies")

// A WholeBatch is a signed batch that a block applies in full or does not hold at all. Unlike a submission it
// never waits in a mempool, may have any size, and may refer to long values.
type WholeBatch struct {
	Submission
	PutValues func(w store.Writer) error // stores the long values by PutSealed; nil if there are none
	// LastHeight, unless 0, is the last height at which the batch may enter its branch, and says that it was
	// made on the state of the block that it marks. The batch's own expiry cannot serve: it would also keep
	// the batch out of later merges.
	LastHeight uint64
}

// Verify returns the decoded record, if its author has signed it for the repository r. SealAtomically relies
// on that.
func (b WholeBatch) Verify(ctx context.Context, r *plumbing.Repository) (*object.Batch, error) {
	record, err := object.DecodeBatch(b.Batch)
	if err != nil {
		return nil, err
	}
	seal, err := key.SignatureFromBytes(b.Seal)
	if err != nil {
		return nil, err
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	a := &branch.AcceptedBatch{Batch: branch.Batch{ID: object.Sum(b.Batch), Batch: record}, Seal: seal}
	if err := checkRecord(l, a.Batch); err != nil {
		return nil, err
	}
	return record, checkSeal(l.Keys, a)
}

// storeValues puts the batch's long values into w, unless they would exceed the repository's quota.
func (b WholeBatch) storeValues(r *plumbing.Repository, w store.Writer) error {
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
// cause it to run on a later state. In a network, r must be a delegate's sandbox.
func SealAtomically(ctx context.Context, r *plumbing.Repository, batch WholeBatch) (SubmitResult, error) {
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
	ctx context.Context, r *plumbing.Repository, c *plumbing.Change, s WholeBatch, a *branch.AcceptedBatch,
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

	// Only verdicts that differ from the receipt are reported, so give the batch a receipt without any.
	a.Receipt = branch.PoolReceipt{PoolReceipt: &object.PoolReceipt{Branch: b.ID, Batch: a.Batch.ID}}
	made, settled, err := sealAllOf(ctx, c, s.Branch, []*branch.AcceptedBatch{a}, nil)
	isStale := a.Batch.Mark.Block != b.Head
	if err == nil && isStale && s.LastHeight != 0 && !made.Block.IsZero() {
		err = s.checkStale(ctx, edit.WithWriter(l, w), a, made.Block)
	}
	if isStale && (edit.IsViolation(err) || errors.Is(err, edit.ErrConflict)) {
		out.Refusal = err.Error()
		return out, nil
	}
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

// checkStale looks for the conflicts that preconditions miss, if the block sealed has applied the batch to a
// later state than its author saw. The error then wraps edit.ErrConflict.
func (b WholeBatch) checkStale(ctx context.Context, l *branch.Ledger, a *branch.AcceptedBatch, sealed object.Hash) error {
	after, err := l.Block(ctx, sealed)
	if err != nil {
		return err
	}
	if after.Height > b.LastHeight {
		return fmt.Errorf("%w: it was valid up to commit #%d", edit.ErrConflict, b.LastHeight)
	}
	before, err := l.Block(ctx, after.Parent)
	if err != nil {
		return err
	}
	seen, err := l.Block(ctx, a.Batch.Mark.Block)
	if err != nil {
		return err
	}
	return checkDisjoint(ctx, l.State(seen), l.State(before), l.State(after))
}

// checkDisjoint refuses a change from before to after whose author saw an earlier state, if others have since
// changed a schema, one of its rows, or any row of a table that it defines. Preconditions would let two
// increments pass, although each client has been shown the same sum.
func checkDisjoint(ctx context.Context, seen, before, after state.Tree) error {
	overlap := fmt.Errorf("%w: others have changed the same rows or a schema", edit.ErrConflict)
	checkSame := func(prefix []byte) error {
		span := state.Span{From: prefix, To: rowkey.PrefixEnd(prefix)}
		return state.DiffWithin(ctx, seen, before, span, func(_, _, _ []byte) error { return overlap })
	}
	if err := checkSame([]byte{byte(rowkey.KindSchema)}); err != nil {
		return err
	}

	var keys, found [][]byte
	err := state.Diff(ctx, before, after, func(k, old, _ []byte) error {
		if rowkey.Kind(k[0]) != rowkey.KindSchema {
			keys, found = append(keys, bytes.Clone(k)), append(found, bytes.Clone(old))
			return nil
		}
		_, table, _, err := rowkey.Split(k)
		if err != nil {
			return err
		}
		return checkSame(rowkey.TablePrefix(table))
	})
	if err != nil {
		return err
	}
	expected, err := seen.GetAll(ctx, keys, 1)
	if err != nil {
		return err
	}
	if !slices.EqualFunc(expected, found, bytes.Equal) {
		return overlap
	}
	return nil
}
