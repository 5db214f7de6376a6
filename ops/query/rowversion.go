package query

import (
	"bytes"
	"context"
	"slices"

	"aergo/branch"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// RowVersion is a row as one state stores it, with its table's schema in that state.
type RowVersion struct {
	Schema *table.Schema // nil if there is none
	Stored []byte        // nil if the row does not exist
}

// Field returns the encoded value of the column with the given ID, or nil if the row has none. If that column
// is in the declared key, it returns the column's place in the key instead. Otherwise that place is -1.
func (v RowVersion) Field(id string) (enc []byte, keyPart int) {
	if s := v.Schema; s != nil {
		hasID := func(c table.Column) bool { return c.Field() == id }
		if slices.ContainsFunc(s.Dropped, hasID) {
			return nil, -1
		}
		name := id
		if at := slices.IndexFunc(s.Columns, hasID); at >= 0 {
			name = s.Columns[at].Name
		}
		if part := slices.Index(s.Key, name); part >= 0 {
			return nil, part
		}
	}
	enc, _ = table.Lookup(v.Stored, id)
	return v.Schema.ShowCell(id, enc), -1
}

// DiffTable calls fn for every row of the table with the given ID that differs between two revisions, in key
// order. Unlike Diff it gives whole rows, each with its own schema. They are valid until fn returns.
func (q *Reader) DiffTable(ctx context.Context, id, from, to string, fn func(key []rowkey.Component, old, new RowVersion) error) error {
	var trees [2]state.Tree
	var schemas [2]*table.Schema
	for i, rev := range [...]string{from, to} {
		s, err := q.State(ctx, rev)
		if err != nil {
			return err
		}
		if schemas[i], err = pastSchemas(ctx, s.Ledger, s.Tree).Shown(id); err != nil {
			return err
		}
		trees[i] = s.Tree
	}

	prefix := rowkey.TablePrefix(id)
	return state.DiffOnce(ctx, trees[0], trees[1], state.Span{From: prefix, To: rowkey.PrefixEnd(prefix)}, func(k, old, new []byte) error {
		if old != nil && new != nil && bytes.Equal(schemas[1].Show(old), schemas[1].Show(new)) {
			return nil
		}
		key, err := rowkey.Decode(k[len(prefix):])
		if err != nil {
			return err
		}
		return fn(key, RowVersion{schemas[0], old}, RowVersion{schemas[1], new})
	})
}

// pastSchemas returns the schemas of a state. A damaged schema stays in the history after its repair, so it
// is no error here.
func pastSchemas(ctx context.Context, l *branch.Ledger, tree state.Tree) *Schemas {
	schemas := NewSchemas(ctx, branch.NewOverlay(ctx, l.Runtime, tree))
	schemas.parse = table.ParseRepairedSchema
	return schemas
}
