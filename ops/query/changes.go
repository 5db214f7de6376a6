package query

import (
	"context"
	"slices"

	"aergo/ops/plumbing"
	"aergo/repo/state"
	"aergo/table"
)

// Change is a block's change to one field of a row.
type Change struct {
	FieldBlame        // Value is the new value; nil if the field was removed
	Before     []byte // the old value, encoded; nil if the field did not exist
}

// History calls fn for every change to the fields of a row, from revision at back to the root of its chain.
// The row need not exist any more.
func History(ctx context.Context, r *plumbing.Repository, tableName, key, at string, fn func(Change) error) error {
	if err := CheckCanRead(ctx, r, tableName, at); err != nil {
		return err
	}
	s, err := StateAt(ctx, r, plumbing.RevisionOrHead(at))
	if err != nil {
		return err
	}
	k, _, err := ParseKeyAt(ctx, r, s, tableName, key)
	if err != nil {
		return err
	}
	tracker := state.NewTracker(k)
	row, _, _, err := tracker.Get(ctx, s.Tree)
	if err != nil {
		return err
	}
	schema, err := SchemaIn(ctx, s, tableName)
	if err != nil {
		return err
	}
	b, err := r.Resolve(ctx, plumbing.RevisionOrHead(at))
	if err != nil {
		return err
	}
	for {
		before, parent, same, err := rowBefore(ctx, r, b, tracker)
		if plumbing.IsLacking(err) {
			return nil // the history of a shallow clone ends here
		}
		if err != nil {
			return err
		}
		if same {
			b = *parent
			continue
		}
		differences := FieldDifferences(table.FieldList(before), table.FieldList(row))
		changed, fields := make([]FieldBlame, len(differences)), make([]int, len(differences))
		for i, d := range differences {
			changed[i], fields[i] = FieldBlame{Field: d.Name, Value: d.New}, i
		}
		if len(fields) > 0 {
			err := setBlame(ctx, r, b, k, changed, fields)
			if plumbing.IsLacking(err) {
				return nil
			}
			if err != nil {
				return err
			}
		}
		for i, c := range changed {
			if schema != nil { // the column may have been renamed since this change
				if at := slices.IndexFunc(schema.Columns, func(named table.Column) bool { return named.Field() == c.Field }); at >= 0 {
					c.Field = schema.Columns[at].Name
				}
			}
			if err := fn(Change{FieldBlame: c, Before: differences[i].Old}); err != nil {
				return err
			}
		}
		if parent == nil {
			return nil
		}
		b, row = *parent, before
	}
}
