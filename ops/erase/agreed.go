package erase

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
)

// Delegates agree on the tag of an erasure as on any other tag. They all still have the values, so each
// delegate recomputes the erasure independently, and refuses a proposal that differs.

// ErrOther is returned if the record of an erasure does not match the record that results from erasing the
// listed values again locally.
var ErrOther = errors.New("the erasure changes more than the values that it lists")

// Check validates an erasure that another delegate proposes. It fails if the signer may not erase the values.
// It also recomputes the erasure of these values, and fails if the result differs from the record in e. r is
// the repository without the erasure.
func Check(ctx context.Context, r *plumbing.Repository, w store.Writer, e erasure.SignedRecord, nowMillis uint64) error {
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	if e.Block != l.Directory.ID {
		return hint.With(fmt.Errorf("%w: it cites an outdated block of the Directory", ErrNotYours),
			"the repository's list of users and permissions (the Directory) changed in the meantime, and nothing was erased; run "+
				"aergo erase again")
	}
	dated := *e.Tag
	dated.TimeMillis = max(dated.TimeMillis, nowMillis) // an expired key cannot backdate the tag
	if err := Authorize(ctx, r, l, erasure.SignedRecord{ID: e.ID, Tag: &dated, Record: e.Record}); err != nil {
		return err
	}
	if r.Erasures().Contains(e.ID) {
		return nil // already applied, so it cannot be recomputed
	}
	d, err := search(ctx, r, l, w, e)
	if err != nil {
		return err
	}
	want, got, isWhole := e.Record, &d.out.Record, r.Capabilities().WholeHistory
	if !covers(want, got) || isWhole && !covers(got, want) { // a partial clone finds only a part
		return ErrOther
	}
	return nil
}

// search finds the values that e erases in the history of the refs and of heads, and rewrites the objects
// that hold them.
func search(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, w store.Writer, e erasure.SignedRecord, heads ...object.Hash,
) (*redaction, error) {
	if !isOfOneRow(e.Record) || len(e.Record.Values) == 0 {
		return nil, fmt.Errorf("%w: it must cover one row", ErrOther)
	}
	d := newRedaction(r.WithoutIndexes(l), w, r.Erasures(), targetOf(e))
	d.Heads = heads
	return d, d.rewriteHistory(ctx, r)
}

// covers reports whether a record has all entries of another.
func covers(all, part *erasure.Record) bool {
	return containsAll(all.Values, part.Values) && containsAll(all.States, part.States) &&
		containsAll(all.Chunks, part.Chunks) && containsAll(all.Blocks, part.Blocks)
}

func containsAll[T comparable](all, part []T) bool {
	has := lists.SetOf(all)
	return len(part) <= len(all) && !slices.ContainsFunc(part, func(x T) bool { return !has[x] })
}

// ApplyAgreed applies the erasures that the delegates have agreed on, as part of c. It also searches the
// history of the given heads. The caller must call Finish afterwards.
func ApplyAgreed(ctx context.Context, c *plumbing.Change, fresh []erasure.SignedRecord, heads []object.Hash) error {
	l, w, err := c.Begin(ctx)
	if err != nil {
		return err
	}
	for _, e := range erasure.Join(fresh) {
		d, err := search(ctx, c.Repo, l, w, e, heads...)
		if err != nil {
			return err
		}
		if err := d.eraseTypedValues(ctx, c.Repo); err != nil {
			return err
		}
	}
	if err := emptyPools(c); err != nil {
		return err
	}
	return markErasing(c.Repo)
}
