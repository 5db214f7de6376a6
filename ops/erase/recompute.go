package erase

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/store"
)

// A recomputation erases the values that other repositories' erasures declare from the objects stored here.
// Erasing is deterministic, so an honest tag names the same replacements.
type recomputation struct {
	repo   *plumbing.Repository
	ledger *branch.Ledger
	writer store.Writer

	covered    *erasure.Set                  // the erasures that are being recomputed
	applied    *erasure.Set                  // the repository's erasures, and the replacements computed so far
	versions   map[object.Hash][]object.Hash // the replacements that were computed for each object
	redactions []*redaction
}

// targetOf returns the Target for the values of a tag, which are those of one row.
func targetOf(e erasure.SignedRecord) Target {
	want := Target{Reason: e.Message, Nulls: map[string]bool{}, declared: map[object.Hash]string{}, listed: erasure.SetOf(e)}
	has := map[erasure.Value]bool{}
	for _, v := range e.Record.Values {
		if isVersion(v) {
			want.versions = append(want.versions, v)
			continue
		}
		want.Table, want.Tuple, want.Nulls[v.Field], want.declared[v.Hash] = v.Table, []byte(v.Key), v.Empty, v.Field
		has[erasure.Value{Field: v.Field, Hash: v.Hash}] = true
	}
	want.Is = func(field string, enc []byte) bool { return has[erasure.Value{Field: field, Hash: object.Sum(enc)}] }
	return want
}

func isOfOneRow(r *erasure.Record) bool {
	cells := cellsOf(r)
	return !slices.ContainsFunc(cells, func(v erasure.Value) bool { return v.Table != cells[0].Table || v.Key != cells[0].Key })
}

// rewrite erases the values of e from the history, and from the other stored objects that e names.
func (x *recomputation) rewrite(ctx context.Context, e erasure.SignedRecord) (found erasure.Record, err error) {
	if !isOfOneRow(e.Record) {
		return found, madeUpError(e.ID)
	}
	if len(e.Record.Values) == 0 {
		return found, nil
	}

	l, w := View(x.repo, x.repo.WithoutIndexes(x.ledger), x.writer, x.applied)
	d := newRedaction(l, w, x.applied, targetOf(e))
	d.covered = x.covered
	// A stored block may have no ref, as after a fetch by address.
	if d.Heads, err = walk.SelectStored(ctx, x.ledger.Objects, e.Record.Blocks); err != nil {
		return found, err
	}
	if err := d.rewriteHistory(ctx, x.repo); err != nil {
		return found, err
	}
	if err := d.rewriteListed(ctx, e.Record); err != nil {
		return found, err
	}

	x.redactions = append(x.redactions, d)
	for _, p := range d.out.Record.Replacements() {
		x.versions[p.Object] = append(x.versions[p.Object], p.By)
	}
	return d.out.Record, nil
}

// rewriteListed rewrites the stored objects that a record replaces. A shallow clone has some of them without
// their blocks.
func (d *redaction) rewriteListed(ctx context.Context, listed *erasure.Record) error {
	for _, p := range listed.Replacements() {
		has, err := d.writer.Has(ctx, p.Object)
		if err != nil {
			return err
		}
		if !has {
			continue
		}
		data, err := d.writer.Get(ctx, p.Object)
		if err != nil {
			return err
		}
		kind, _ := object.KindOf(data)
		if none, _ := erasure.NoTree(); p.By == none { // a large tree is stored as a list of pieces
			kind = object.KindTree
		}
		switch kind {
		case object.KindTree:
			err = d.dropCuts(ctx, p.Object)
		case object.KindChunk:
			_, err = d.rewriteChunk(ctx, p.Object)
		case object.KindAccess:
			err = d.dropAccessLists(p.Object)
		default:
			err = d.rewriteRoot(ctx, p.Object)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// confirm checks claimed replacements of stored objects that differ from those computed first. known are the
// erasures in effect. An honest signer may have had another part of the history, which has two effects:
//   - An object may hold a value of an erasure that does not list it.
//   - A precondition may name a version of the row that only one side has. Such a chunk is taken from the
//     sender, if nothing but preconditions on the erased rows differ.
func (x recomputation) confirm(
	ctx context.Context, known *erasure.Set, fresh []erasure.SignedRecord, claims []erasure.Replacement, from object.Getter,
) error {
	x.applied, x.redactions = known, nil
	for _, e := range fresh {
		found, err := x.rewrite(ctx, e)
		if err != nil {
			return err
		}
		listed := erasure.SetOf(e)
		isUnlisted := func(p erasure.Replacement) bool { return listed.Resolve(p.Object) == p.Object }
		x.applied = withReplacements(x.applied, e, slices.DeleteFunc(found.Replacements(), isUnlisted))
	}

	for _, p := range claims {
		if slices.Contains(x.versions[p.Object], p.By) {
			continue
		}
		claimed, err := from.Get(ctx, p.By)
		if err != nil {
			return fmt.Errorf("the replacement of object %s: %w", p.Object.Short(), err)
		}
		ours, err := x.writer.Get(ctx, x.applied.Resolve(p.Object))
		if err != nil {
			return err
		}
		ours = withoutPreconditions(ours, fresh)
		if ours == nil || !bytes.Equal(ours, withoutPreconditions(claimed, fresh)) {
			return madeUpError(p.Object)
		}
		if err := x.writer.Put(object.KindChunk, p.By, claimed); err != nil {
			return err
		}
	}
	return nil
}

// withoutPreconditions returns a chunk in which the preconditions on erased rows are blank, or nil if data is
// not a chunk.
func withoutPreconditions(data []byte, erasures []erasure.SignedRecord) []byte {
	for _, e := range erasures {
		d := newRedaction(nil, nil, nil, targetOf(e))
		d.Is, d.blanksHashes = func(string, []byte) bool { return false }, true
		blank, err := d.redactChunk(object.Hash{}, data)
		if err != nil {
			return nil
		}
		if blank != nil {
			data = blank
		}
	}
	return data
}

func madeUpError(h object.Hash) error {
	return hint.With(fmt.Errorf("object %s: %w%.0w", h.Short(), ErrOther, branch.FaultTag),
		"nothing was changed; tell the repository's owner, who can list the sender's erasures with aergo tag")
}

// withReplacements returns s with further replacements, which no tag needs to list, on behalf of e.
func withReplacements(s *erasure.Set, e erasure.SignedRecord, more []erasure.Replacement) *erasure.Set {
	e.Record = &erasure.Record{Values: e.Record.Values, States: more}
	return s.With(e)
}
