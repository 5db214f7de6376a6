package erase

import (
	"context"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/store"
)

// Reproduce computes the replacements that the erasures in fresh make for the objects of r, and writes them
// to w.
//
// The repository that passes an erasure on may lack some of its replacements, because it has deleted a
// branch or pruned its history. Erasing is deterministic, so the receiver can make them from the originals.
// The caller must check that the objects which the erasures name are now stored.
func Reproduce(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, w store.Writer, fresh []erasure.SignedRecord) error {
	roots, err := walk.RootsOf(ctx, r)
	if err != nil {
		return err
	}
	heads, applied := roots.Blocks, r.Erasures()
	for _, e := range erasure.Join(fresh) {
		for _, id := range e.Record.Blocks { // a stored block may have no ref, as after a fetch by address
			has, err := l.Objects.Has(ctx, id)
			if err != nil {
				return err
			}
			if has {
				heads = append(heads, id)
			}
		}
		for _, want := range rowTargets(e) {
			want.Heads = heads
			erased, to := View(r, l, w, applied)
			found, err := RewriteRow(ctx, r, erased, to, applied, want)
			if err != nil {
				return err
			}
			applied = applied.With(erasure.SignedRecord{ID: e.ID, Tag: e.Tag, Record: &found.Record})
		}
	}
	return nil
}
