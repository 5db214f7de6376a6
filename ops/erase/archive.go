package erase

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// ComputeLacking returns the replacements that a source lacks, because it is older than some of r's erasures:
// an archive cannot fetch them. They are computed in memory from the source's originals. tags are its tags.
// The result is nil if the source has all erasures.
func ComputeLacking(ctx context.Context, r *plumbing.Repository, from object.Getter, tags []ref.Tag) (object.Getter, error) {
	all, err := plumbing.ReadErasures(ctx, r)
	lacking := notAmong(all, tags)
	if err != nil || len(lacking) == 0 {
		return nil, err
	}
	applied := erasure.SetOf(slices.DeleteFunc(all, func(e erasure.SignedRecord) bool { return slices.Contains(lacking, e) })...)
	scratch, err := store.NewScratch(ctx, source{from, applied})
	if err != nil {
		return nil, err
	}

	newHashes := map[string][]byte{} // a tag that extends another replaces preconditions on the other's states
	for _, e := range erasure.Join(lacking) {
		w := erasedWriter{scratch, applied}
		d := newRedaction(&branch.Ledger{Chain: branch.Chain{Objects: w}}, w, applied, targetOf(e))
		d.newHashes = newHashes
		if err := d.rewriteListed(ctx, e.Record); plumbing.IgnoreLacking(err) != nil {
			return nil, err
		}
		applied = withReplacements(applied, e, d.out.Record.Replacements())
	}
	return scratch, nil
}

// source is a store.Reader for another repository, which has the given erasures.
type source struct {
	object.Getter
	erased *erasure.Set
}

// Has implements store.Reader.
func (s source) Has(ctx context.Context, h object.Hash) (bool, error) {
	_, err := s.Get(ctx, s.erased.Resolve(h))
	return err == nil, ctx.Err()
}

// Seal implements store.Reader. No replaced object has a seal.
func (source) Seal(context.Context, object.Hash) ([]byte, error) { return nil, nil }
