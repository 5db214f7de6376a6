package erase

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/internal/hint"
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
	found, err := recomputeErasure(ctx, r, l, w, e)
	if err != nil {
		return err
	}
	want, got := sortedRecord(e.Record), sortedRecord(&found.Record)
	isFullClone := r.Capabilities().WholeHistory
	if !isCoveredBy(want.Values, got.Values, isFullClone) || !isCoveredBy(want.States, got.States, isFullClone) ||
		!isCoveredBy(want.Chunks, got.Chunks, isFullClone) || !isCoveredBy(want.Blocks, got.Blocks, isFullClone) {
		return ErrOther
	}
	return nil
}

// recomputeErasure searches for the values that the erasure e removes, and rewrites the objects that hold
// them. It fails unless e covers exactly one row.
func recomputeErasure(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, w store.Writer, e erasure.SignedRecord, heads ...object.Hash,
) (Findings, error) {
	rows := rowTargets(e)
	if len(rows) != 1 {
		return Findings{}, fmt.Errorf("%w: it covers %d rows", ErrOther, len(rows))
	}
	rows[0].Heads = heads
	rows[0].isDeclared = false // erasures never cross in a network
	d := newRedaction(l, w, r.Erasures(), rows[0])
	err := d.rewriteHistory(ctx, r)
	return d.out, err
}

// rowTargets returns a Target for each row that an erasure covers.
func rowTargets(e erasure.SignedRecord) []Target { return rowsWith(e.Record.Values, e.Message) }

func rowsWith(erased []erasure.Value, reason string) []Target {
	type row struct{ table, key string }
	type cell struct {
		field string
		hash  object.Hash
	}
	values := map[row]map[cell]bool{}
	var all []Target
	for _, v := range erased {
		at := row{v.Table, v.Key}
		if values[at] == nil {
			values[at] = map[cell]bool{}
			all = append(all, Target{
				Table: v.Table, Tuple: []byte(v.Key), Reason: reason, Nulls: map[string]bool{}, isDeclared: true,
				Is: func(field string, enc []byte) bool { return values[at][cell{field, object.Sum(enc)}] },
			})
		}
		values[at][cell{v.Field, v.Hash}] = true
		all[slices.IndexFunc(all, func(w Target) bool { return w.Table == v.Table && string(w.Tuple) == v.Key })].Nulls[v.Field] = v.Empty
	}
	return all
}

func sortedRecord(r *erasure.Record) erasure.Record {
	byObject := func(a, b erasure.Replacement) int { return a.Object.Compare(b.Object) }
	return erasure.Record{
		Values: slices.SortedFunc(slices.Values(r.Values), func(a, b erasure.Value) int {
			return cmp.Or(cmp.Compare(a.Field, b.Field), a.Hash.Compare(b.Hash))
		}),
		States: slices.SortedFunc(slices.Values(r.States), byObject),
		Chunks: slices.SortedFunc(slices.Values(r.Chunks), byObject),
		Blocks: slices.SortedFunc(slices.Values(r.Blocks), object.Hash.Compare),
	}
}

// isCoveredBy compares record, a list that an erasure states, with found, the same list as this node has
// computed it. In a full clone it reports whether the two are equal, and in a partial clone whether found is
// a subset of record.
func isCoveredBy[T comparable](record, found []T, isFullClone bool) bool {
	if isFullClone {
		return slices.Equal(record, found)
	}
	return !slices.ContainsFunc(found, func(x T) bool { return !slices.Contains(record, x) })
}

// ApplyAgreed applies the erasures that the delegates have agreed on, as part of c. It also searches the
// history of the given heads. The caller must call Finish afterwards.
func ApplyAgreed(ctx context.Context, c *plumbing.Change, fresh []erasure.SignedRecord, heads []object.Hash) error {
	l, w, err := c.Begin(ctx)
	if err != nil {
		return err
	}
	for _, e := range erasure.Join(fresh) {
		found, err := recomputeErasure(ctx, c.Repo, l, w, e, heads...)
		if err != nil {
			return err
		}
		if err := eraseTypedValues(ctx, c.Repo, found); err != nil {
			return err
		}
	}
	if err := emptyPools(c); err != nil {
		return err
	}
	return markErasing(c.Repo)
}
