package erase

import (
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
)

// Two erasures can each replace the same object by a copy without some values. If the signer of the later
// erasure knew of the earlier erasure, the final copy lacks the values that either has erased. If the
// erasures were made concurrently in two repositories, the final copy still has the values that the earlier
// erasure removed. So a repository that receives both erasures erases these values again, in an additional
// record.

// Combine returns a set of the erasures that r already has and the new erasures in fresh, in the order in
// which they apply.
func Combine(ctx context.Context, r *plumbing.Repository, fresh []erasure.SignedRecord) (*erasure.Set, error) {
	known, err := plumbing.ReadErasures(ctx, r)
	all := slices.Concat(known, fresh)
	erasure.Sort(all)
	var none *erasure.Set
	return none.With(all...), err
}

// ApplyToLocalBlocks applies erasures from other repositories to the blocks that only this repository has,
// and to its pending transactions. Blocks from which the repository's owner may not erase are left for an
// authorized user. It returns all erasures that are in effect afterwards. The caller must then call Purge.
func ApplyToLocalBlocks(ctx context.Context, c *plumbing.Change, fresh []erasure.SignedRecord) (*erasure.Set, error) {
	r := c.Repo
	l, w, err := c.Begin(ctx)
	if err != nil {
		return nil, err
	}
	final, err := Combine(ctx, r, fresh)
	if err != nil {
		return nil, err
	}
	known, err := plumbing.ReadErasures(ctx, r)
	if err != nil {
		return nil, err
	}
	reintroduced, err := reintroducedErasures(ctx, l, w, final, known)
	if err != nil {
		return nil, err
	}
	pools, err := rewritePools(c)
	if err != nil {
		return nil, err
	}
	for _, e := range slices.Concat(erasure.Join(fresh), reintroduced) {
		for _, want := range rowTargets(e) {
			want.Done = final
			found, err := newRedaction(l, w, final, want).rewriteLocalWork(ctx, r, pools)
			if err != nil {
				return nil, err
			}
			if len(found.Record.Blocks) == 0 || !r.Capabilities().DecidesAlone { // delegates agree on all blocks, and so on all tags
				continue
			}
			signer, err := r.Sealer(ctx, l)
			if err != nil {
				return nil, err
			}
			signed, err := Sign(ctx, c, final, signer, e.Message, found.Record)
			if err != nil && !errors.Is(err, ErrNotYours) {
				return nil, err
			}
			final = final.With(signed...)
		}
	}
	return final, markErasing(r)
}

// rewriteLocalWork removes the values from a repository's blocks, its pending transactions, and its records
// of user input.
func (d *redaction) rewriteLocalWork(ctx context.Context, r *plumbing.Repository, pools []*branch.PendingBatch) (Findings, error) {
	if err := d.rewriteHistory(ctx, r); err != nil {
		return d.out, err
	}
	for _, pending := range pools {
		if err := d.redactPending(ctx, pending); err != nil {
			return d.out, err
		}
	}
	return d.out, eraseTypedValues(ctx, r, d.out)
}

// reintroducedErasures returns the erasures in known whose values have come back: another erasure has also
// replaced one of their objects, and the final replacement still contains the values.
func reintroducedErasures(
	ctx context.Context, l *branch.Ledger, w store.Writer, final *erasure.Set, known []erasure.SignedRecord,
) ([]erasure.SignedRecord, error) {
	var out []erasure.SignedRecord
	for _, e := range erasure.Join(known) {
		for _, want := range rowTargets(e) {
			d := newRedaction(l, w, final, want)
			found, err := d.isInReplacements(ctx, e.Record)
			if err != nil {
				return nil, err
			}
			if found {
				out = append(out, e)
				break
			}
		}
	}
	return out, nil
}

// isInReplacements handles objects that were replaced both by the erasure r and by another erasure. It
// reports whether the final replacement of any such object still contains one of the values to be erased.
func (d *redaction) isInReplacements(ctx context.Context, r *erasure.Record) (bool, error) {
	anyReplacementHas := func(list []erasure.Replacement, has func(object.Hash) (bool, error)) (bool, error) {
		for _, p := range list {
			by := d.erased.Resolve(p.Object)
			if by == p.By {
				continue
			}
			if here, err := d.writer.Has(ctx, by); err != nil || !here {
				if err != nil {
					return false, err
				}
				continue
			}
			if found, err := has(by); err != nil || found {
				return found, err
			}
		}
		return false, nil
	}
	found, err := anyReplacementHas(r.States, func(root object.Hash) (bool, error) {
		edits, err := d.stateEdits(ctx, d.writer, root)
		return len(edits) > 0, err
	})
	if err != nil || found {
		return found, err
	}
	return anyReplacementHas(r.Chunks, func(h object.Hash) (bool, error) {
		data, err := d.loadRedactedChunk(ctx, d.writer, h)
		return data != nil, err
	})
}
