package query

import (
	"context"
	"slices"

	"aergo/ops/plumbing"
	"aergo/repo/state"
	"aergo/table"
)

// Change is what a block has done to a field of a row.
type Change struct {
	FieldBlame        // Value is what the field has since then, nil if it is gone
	Before     []byte // encoded, nil if it was not there
}

// History calls fn for every change to the fields of a row, from a revision back to where the row was made.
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
			return nil // a shallow clone ends here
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
			if schema != nil { // which may have given the column another name since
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
