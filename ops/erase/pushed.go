package erase

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// CheckPushed returns ErrErased if a push would bring back an erased value, that is, if one of its blocks
// holds a value of an erasure that is not among the pusher's tags. A pull erases the value from such a block.
//
// Most such blocks fail validation, since they were built on a state that has been replaced. But a block that
// only enters the value again, as choosing a side in a conflict does, is valid. A pusher who has the erasure
// entered the value deliberately, and is not refused.
func CheckPushed(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, blocks []object.Hash, tags []ref.Tag) error {
	if r.Erasures() == nil {
		return nil
	}
	known, err := plumbing.ReadErasures(ctx, r)
	if err != nil {
		return err
	}
	return checkBlocks(ctx, r, l, blocks, notAmong(known, tags))
}

// CheckUnexecuted returns ErrNeedsSignature if blocks from the origin need [ExtendUnsent]: an erasure excuses
// them from execution, and they hold a value of an administrator's erasure that the origin has yet to get.
func (a *Arrival) CheckUnexecuted(ctx context.Context, l *branch.Ledger, blocks []object.Hash) error {
	blocks = slices.DeleteFunc(slices.Clone(blocks), func(id object.Hash) bool { return a.Set.Of(id) == nil })
	if len(blocks) == 0 || hasNetwork(l.Directory) {
		return nil
	}
	unsent := slices.DeleteFunc(slices.Clone(a.unsent), func(e erasure.SignedRecord) bool { return isByWriter(ctx, a.repo, l, e) })
	err := checkBlocks(ctx, a.repo, l, blocks, unsent)
	if errors.Is(err, ErrErased) {
		return hint.With(fmt.Errorf("%w%.0w", ErrNeedsSignature, ErrErased), hintExtend)
	}
	return err
}

// checkBlocks returns ErrErased if one of the blocks holds a value of one of the erasures.
func checkBlocks(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, blocks []object.Hash, all []erasure.SignedRecord) error {
	scratch, err := store.NewScratch(ctx, l.Objects)
	if err != nil {
		return err
	}

	for _, e := range erasure.Join(all) {
		d := newRedaction(l, scratch, r.Erasures(), targetOf(e))
		for _, id := range blocks {
			if err := d.checkBlock(ctx, id); err != nil {
				return fmt.Errorf("commit %s: %w", id.Short(), err)
			}
		}
	}
	return nil
}

// checkBlock returns ErrErased if the state or the transactions of a block hold an erased value.
func (d *redaction) checkBlock(ctx context.Context, id object.Hash) error {
	b, err := d.ledger.Block(ctx, id)
	if err != nil || b.Branch.IsZero() {
		return err
	}
	if err := d.rewriteState(ctx, b); err != nil {
		return err
	}
	if err := d.rewriteTransactions(ctx, b); err != nil {
		return err
	}
	if len(d.out.Record.Values) > 0 {
		return ErrErased
	}
	return nil
}

// ExtendUnsent erases the values of the local erasures that are not among a remote's tags from the blocks
// that it has just sent. These may have passed unexecuted, under an erasure of its own. A merge of them would
// rest on states that the remote replaces once the local erasures reach it, and would then no longer verify.
func ExtendUnsent(ctx context.Context, r *plumbing.Repository, tags []ref.Tag) error {
	known, err := plumbing.ReadErasures(ctx, r)
	if err != nil {
		return err
	}
	for _, e := range erasure.Join(notAmong(known, tags)) {
		resolve := func(context.Context, *plumbing.Repository) (Target, error) {
			return targetOf(e), nil
		}
		if _, err := eraseRow(ctx, r, e.Message, resolve); err != nil && !errors.Is(err, errNoValues) {
			return err
		}
	}
	return nil
}
