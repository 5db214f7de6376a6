package query

import (
	"bytes"
	"context"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table"
)

// Change is a commit's change to one field of a row.
type Change struct {
	FieldBlame        // Value is the new value; nil if the field was removed
	Before     []byte // the old value, encoded; nil if the field did not exist
}

// History calls fn for every change to the fields of a row in the history of revision at, newest first. The
// row need not exist any more.
//
// Each commit is listed with the values that its author saw, unless a merge has left its change out. If a
// merge computes a new value, such as the sum of two additions, the last commit that it applied is listed
// with the values of the merge instead. The same holds if a shallow clone lacks the merged commits' states.
func History(ctx context.Context, r *plumbing.Repository, tableName, key, at string, fn func(Change) error) error {
	if err := CheckCanRead(ctx, r, tableName, at); err != nil {
		return err
	}
	head, err := r.Resolve(ctx, at)
	if err != nil {
		return err
	}
	s, err := StateAt(ctx, r, head.ID.String())
	if err != nil {
		return err
	}
	k, _, err := ParseKeyAt(ctx, r, s, tableName, key)
	if err != nil {
		return err
	}
	schema, err := SchemaIn(ctx, s, tableName)
	if err != nil {
		return err
	}

	h := rowHistory{tracer: newTracer(ctx, r, head, rowScope(k)), key: k, merged: map[mergedWrite]bool{}}
	for a := h.next(); a != nil; a = h.next() {
		changes, err := h.changesOf(ctx, a)
		if err != nil {
			return ignoreLacking(err) // the history of a filtered clone ends here
		}
		for _, c := range changes {
			if schema != nil { // the column may have been renamed since this change
				if i := slices.IndexFunc(schema.Columns, func(named table.Column) bool { return named.Field() == c.Field }); i >= 0 {
					c.Field = schema.Columns[i].Name
				}
			}
			if err := fn(c); err != nil {
				return err
			}
		}
	}
	return nil
}

// rowHistory is the state of History.
type rowHistory struct {
	*tracer
	key    []byte
	merged map[mergedWrite]bool // the changes that were listed with the values of a merge
}

type mergedWrite struct {
	batch object.Hash
	field string
}

// changesOf queues the parents of a, and returns the changes to list for it.
func (h rowHistory) changesOf(ctx context.Context, a *ancestor) ([]Change, error) {
	parents, err := h.addParents(ctx, a)
	if err != nil || len(parents) == 0 {
		return nil, err
	}
	differences, err := h.compare(ctx, parents[0], a.Block)
	if err != nil || len(differences) == 0 {
		return nil, err
	}
	if len(parents) == 2 { // a value that the merge has taken over is listed with its own commit
		others, err := h.compare(ctx, parents[1], a.Block)
		if err != nil {
			return nil, err
		}
		differences = slices.DeleteFunc(differences, func(d FieldDifference) bool {
			return !slices.ContainsFunc(others, func(other FieldDifference) bool { return other.Name == d.Name })
		})
	}

	changes, cells := make([]Change, len(differences)), suspects{}
	for i, d := range differences {
		changes[i] = Change{FieldBlame{Field: d.Name, Value: d.New}, d.Old}
		cells[string(h.key)] = append(cells[string(h.key)], suspect{d.Name, &changes[i].FieldBlame})
	}
	if err := h.attribute(ctx, a, cells); err != nil {
		return nil, err
	}

	var listed []Change
	for _, c := range changes {
		isLeftOut, err := h.isLeftOut(ctx, a, c)
		if err != nil {
			return nil, err
		}
		if w := (mergedWrite{c.Batch, c.Field}); !isLeftOut && !h.merged[w] {
			listed, h.merged[w] = append(listed, c), !a.Absorbed.IsZero() && !c.Batch.IsZero()
		}
	}
	return listed, nil
}

// compare returns the fields of the row that differ between two blocks.
func (h rowHistory) compare(ctx context.Context, before, after branch.Block) (differences []FieldDifference, err error) {
	err = h.scope.diff(ctx, h.ledger.State(before), h.ledger.State(after), func(_, old, new []byte) error {
		differences = rowDifferences(old, new)
		return nil
	})
	return differences, err
}

// isLeftOut reports whether c, a change of a, did not apply when it was merged into the chain.
func (h rowHistory) isLeftOut(ctx context.Context, a *ancestor, c Change) (bool, error) {
	if a.isOnChain() || c.Batch.IsZero() {
		return false, nil
	}
	batch, err := h.ledger.Batch(ctx, c.Batch)
	if err != nil {
		return false, err
	}
	verdicts, err := h.ledger.Verdicts(a.via).Runs(ctx, batch.Mark.Height, batch.ID)
	isWhole := func(v object.Verdict) bool { return v.Applied() && v != object.VerdictPartial }
	if err != nil || !slices.ContainsFunc(verdicts, func(run object.Run) bool { return !isWhole(run.Verdict) }) {
		return false, err
	}

	body, err := h.ledger.Body(ctx, a.Block)
	if err != nil {
		return false, err
	}
	writes, err := fieldWrites(ctx, h.ledger, a.Block, body, []string{string(h.key)})
	if err != nil {
		return false, err
	}
	w, _ := lastWrite(writes[string(h.key)], c.Field)
	if verdict, _ := runset.VerdictOf(verdicts, w.index); isWhole(verdict) {
		return false, nil
	}
	row, _, err := h.ledger.State(a.via).Get(ctx, h.key)
	shown, _ := table.Lookup(row, c.Field)
	return !bytes.Equal(shown, c.Value), err
}
