package mempool

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table/roweffect"
)

// errNotWhole is wrapped by the reasons for which SealAtomically refuses a batch.
var errNotWhole = errors.New("it does not apply as a whole")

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

// SealAtomically makes a block of some batches alone, provided that all of their transactions apply.
// Otherwise the status is SubmissionRefused, and nothing of them is kept. They get no receipt and never wait
// in the inbox, so a crash cannot cause them to run on a later state. In a network, r must be a delegate's
// sandbox.
//
// The batches in more continue the first, as a [Series] makes them, and so apply only on the block they mark.
func SealAtomically(ctx context.Context, r *plumbing.Repository, first WholeBatch, more ...WholeBatch) (SubmitResult, error) {
	return sealBatches(ctx, r, append([]WholeBatch{first}, more...), r.Update)
}

// sealBatches makes the block of SealAtomically through update, which is r.Update or r.UpdateLocked.
func sealBatches(
	ctx context.Context, r *plumbing.Repository, batches []WholeBatch,
	update func(context.Context, string, func(*plumbing.Change) error) error,
) (SubmitResult, error) {
	decoded, err := lists.TryMap(batches, func(b WholeBatch) (*branch.AcceptedBatch, error) { return b.read(ctx, r) })
	if err != nil {
		return SubmitResult{}, fmt.Errorf("submit: %w", err)
	}

	out := SubmitResult{Branch: batches[0].Branch, Batch: decoded[0].Batch.ID, State: SubmissionSealed}
	err = update(ctx, "seal", func(c *plumbing.Change) error {
		made, err := sealWhole(ctx, c, batches, decoded)
		out.Block, out.Height = made.Block, made.Height
		return err
	})
	if errors.Is(err, errNotWhole) {
		return SubmitResult{Branch: out.Branch, Batch: out.Batch, State: SubmissionRefused, Refusal: err.Error()}, nil
	}
	if err != nil {
		return SubmitResult{}, err
	}
	return out, nil
}

// read decodes the batch, and checks that r has its files and room for it.
func (b WholeBatch) read(ctx context.Context, r *plumbing.Repository) (*branch.AcceptedBatch, error) {
	a, err := branch.ReadAcceptedBatch(b.Batch, b.Seal, b.Chunks)
	if err != nil {
		return nil, err
	}
	if err := checkFiles(ctx, r, a); err != nil {
		return nil, err
	}
	return a, checkQuota(ctx, r, b.Submission, a)
}

// sealWhole adds a block of batches to a change, which must be rolled back after an error.
func sealWhole(
	ctx context.Context, c *plumbing.Change, batches []WholeBatch, decoded []*branch.AcceptedBatch,
) (none SealedSubmissions, _ error) {
	b, err := c.Repo.Refs.Branch(ctx, batches[0].Branch)
	if err != nil {
		return none, err
	}
	l, w, err := c.Begin(ctx)
	if err != nil {
		return none, err
	}
	// Report a protected branch as an error and not as a refusal of the batch, since a refusal would invite a
	// retry that can never succeed.
	if err := plumbing.CheckUnprotected(l.Directory, b); err != nil {
		return none, err
	}
	isStale := decoded[0].Batch.Mark.Block != b.Head
	if isStale && len(batches) > 1 {
		return none, fmt.Errorf("%w: the branch has moved", errNotWhole)
	}

	for i, a := range decoded {
		if err := batches[i].storeValues(c.Repo, w); err != nil {
			return none, err
		}
		// Only verdicts that differ from the receipt are reported, so give the batch a receipt without any.
		a.Receipt = branch.PoolReceipt{PoolReceipt: &object.PoolReceipt{Branch: b.ID, Batch: a.Batch.ID}}
	}
	made, settled, err := sealAllOf(ctx, c, b.Name, decoded, nil)
	if isStale && edit.IsViolation(err) {
		return none, fmt.Errorf("%w: %w", errNotWhole, err)
	}
	if err != nil {
		return none, err
	}

	for _, became := range settled {
		switch {
		case became.Refusal != "":
			return none, fmt.Errorf("%w: %s", errNotWhole, became.Refusal)
		case became.Block != made.Block: // two clients of one user have signed the same change in one millisecond
			return none, fmt.Errorf("%w: the branch has an equal batch", errNotWhole)
		case len(became.Excluded) > 0:
			return none, fmt.Errorf("%w: %s", errNotWhole, became.Excluded[0].Reason)
		}
	}
	if isStale && batches[0].LastHeight != 0 {
		return made, batches[0].checkStale(ctx, edit.WithWriter(l, w), decoded[0], made.Block)
	}
	return made, nil
}

// checkStale looks for the conflicts that preconditions miss, if the block sealed has applied the batch to a
// later state than its author saw. The error then wraps errNotWhole.
func (b WholeBatch) checkStale(ctx context.Context, l *branch.Ledger, a *branch.AcceptedBatch, sealed object.Hash) error {
	after, err := l.Block(ctx, sealed)
	if err != nil {
		return err
	}
	if after.Height > b.LastHeight {
		return fmt.Errorf("%w: it was valid up to commit #%d", errNotWhole, b.LastHeight)
	}
	before, seen, err := l.BlockPair(ctx, after.Parent, a.Batch.Mark.Block)
	if err != nil {
		return err
	}
	if err := checkDisjoint(ctx, l.State(seen), l.State(before), l.State(after)); err != nil {
		return err
	}

	// Where somebody else has made the same change, the batch has changed nothing. Yet its author has been
	// told that it has taken a free seat, for example.
	meant := l.Rehearse(ctx, a.Receipt.Branch, seen)
	if _, _, err := meant.Run(a.Batch, a.Chunks, []object.Run{{Count: a.Batch.Count}}, a.Batch.TimeMillis); err != nil {
		return err
	}
	keys := lists.Map(meant.Changes().Edits(), func(e state.Edit) []byte { return e.Key })
	return checkSameRows(ctx, l.State(seen), l.State(before), keys)
}

var errOverlap = fmt.Errorf("%w: others have changed the same rows or a schema", errNotWhole)

// checkSameRows returns errOverlap unless two states agree on the rows with some sorted keys.
func checkSameRows(ctx context.Context, a, b state.Tree, keys [][]byte) error {
	inA, inB, err := state.GetBoth(ctx, a, b, keys, 1)
	if err != nil {
		return err
	}
	if !slices.EqualFunc(inA, inB, roweffect.Equal) {
		return errOverlap
	}
	return nil
}

// checkDisjoint refuses a change from before to after whose author saw an earlier state, if others have since
// changed a schema, one of its rows, or any row of a table that it defines. Preconditions would let two
// increments pass, although each client has been shown the same sum.
func checkDisjoint(ctx context.Context, seen, before, after state.Tree) error {
	checkSame := func(prefix []byte) error {
		span := state.Span{From: prefix, To: rowkey.PrefixEnd(prefix)}
		return state.DiffWithin(ctx, seen, before, span, func(_, _, _ []byte) error { return errOverlap })
	}
	if err := checkSame([]byte{byte(rowkey.KindSchema)}); err != nil {
		return err
	}

	var keys [][]byte
	err := state.Diff(ctx, before, after, func(k, _, _ []byte) error {
		if rowkey.Kind(k[0]) != rowkey.KindSchema {
			keys = append(keys, bytes.Clone(k))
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
	return checkSameRows(ctx, seen, before, keys)
}
