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

// Two erasures can replace one object. If the signer of the later one knew the earlier one, what is in the
// object's place lacks the values of both. If they did not, since both were made at the same time in two
// repositories, it has those of the earlier one still. A repository that gets both erases those values once
// more, in a further record.

// Combine returns the erasures of a repository and further ones, in the order in which they count.
func Combine(ctx context.Context, r *plumbing.Repository, fresh []erasure.SignedRecord) (*erasure.Set, error) {
	known, err := plumbing.ReadErasures(ctx, r)
	all := slices.Concat(known, fresh)
	erasure.Sort(all)
	var none *erasure.Set
	return none.With(all...), err
}

// ApplyToLocalBlocks applies the erasures of others to the blocks that only this repository has, and to its
// pending transactions. Blocks from which its owner may not erase wait for a person who may. Purge has to
// follow. It returns all erasures that count from then on.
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
	back, err := reintroducedErasures(ctx, l, w, final, known)
	if err != nil {
		return nil, err
	}
	pools, err := rewritePools(c)
	if err != nil {
		return nil, err
	}
	for _, e := range slices.Concat(erasure.Join(fresh), back) {
		for _, want := range rowTargets(e) {
			want.Done = final
			found, err := newRedaction(l, w, final, want).rewriteLocalWork(ctx, r, pools)
			if err != nil {
				return nil, err
			}
			if len(found.Record.Blocks) == 0 || r.Config().Network { // delegates agree on all blocks, and so on all tags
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

// rewriteLocalWork takes the values out of a repository's blocks, its pending transactions, and its records
// of typed input.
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

// reintroducedErasures returns those of the known erasures whose values are still in the final replacement of
// one of their objects.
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

// isInReplacements reports whether one of the values is in what others have put in the places of a record's
// objects.
func (d *redaction) isInReplacements(ctx context.Context, r *erasure.Record) (bool, error) {
	others := func(list []erasure.Replacement, has func(object.Hash) (bool, error)) (bool, error) {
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
	found, err := others(r.States, func(root object.Hash) (bool, error) {
		edits, err := d.stateEdits(ctx, d.writer, root)
		return len(edits) > 0, err
	})
	if err != nil || found {
		return found, err
	}
	return others(r.Chunks, func(h object.Hash) (bool, error) {
		data, err := d.loadRedactedChunk(ctx, d.writer, h)
		return data != nil, err
	})
}
