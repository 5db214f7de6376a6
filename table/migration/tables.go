package migration

import (
	"bytes"
	"cmp"
	"context"
	"errors"

	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
)

// Schemas holds the schemas of the tables of Postgres by ID, except for those that list versions.
type Schemas map[string]table.StoredSchema

// SchemaSpan returns the keys of all schemas.
func SchemaSpan() state.Span {
	return state.Span{From: []byte{byte(key.KindSchema)}, To: []byte{byte(key.KindSchema) + 1}}
}

// RowSpan returns the keys of a table's rows.
func RowSpan(tableID string) state.Span {
	prefix := key.TablePrefix(tableID)
	return state.Span{From: prefix, To: key.PrefixEnd(prefix)}
}

// EachSchema calls fn with the ID of each table that has a schema in a state, and with the key and the row of
// that schema. They are valid only during the call.
func EachSchema(ctx context.Context, tree state.Tree, fn func(id string, k, row []byte) error) error {
	return tree.Range(ctx, SchemaSpan().From, SchemaSpan().To, func(k, row []byte) error {
		_, id, _, err := key.Split(k)
		if err != nil {
			return err
		}
		return fn(id, k, row)
	})
}

// ReadSchemas returns the Schemas of a state.
func ReadSchemas(ctx context.Context, tree state.Tree) (Schemas, error) {
	schemas := Schemas{}
	err := EachSchema(ctx, tree, func(id string, _, row []byte) error {
		if schema := table.ReadStoredSchema(bytes.Clone(row)); IsDeclared(schema) && !RecordsVersions(id) {
			schemas[id] = schema
		}
		return nil
	})
	return schemas, err
}

// Find returns the IDs of the tables that some names stand for. A name that no table has may be a view's,
// which can read any.
func (s Schemas) Find(names []string) map[string]bool {
	found := map[string]bool{}
	for _, name := range names {
		isFound := false
		for id, schema := range s {
			if name == id || name == schema.Name() {
				found[id], isFound = true, true
			}
		}
		for id := range s {
			if !isFound {
				found[id] = true
			}
		}
	}
	return found
}

var errDiffers = errors.New("the states differ")

// RowsDiffer reports whether a table has other rows in two states.
func RowsDiffer(ctx context.Context, tableID string, a, b state.Tree) (bool, error) {
	return state.Differs(ctx, a, b, RowSpan(tableID), nil)
}

// ListChangedTables returns the IDs of the tables that have other rows in two states.
func ListChangedTables(ctx context.Context, a, b state.Tree) (ids []string, _ error) {
	rest := state.Span{From: []byte{byte(key.KindRow)}, To: []byte{byte(key.KindRow) + 1}}
	for {
		err := state.DiffWithin(ctx, a, b, rest, func(k, _, _ []byte) error {
			_, id, _, err := key.Split(k)
			ids = append(ids, id)
			return cmp.Or(err, errDiffers)
		})
		if !errors.Is(err, errDiffers) {
			return ids, err
		}
		rest.From = RowSpan(ids[len(ids)-1]).To
	}
}

// MayLieBetween is a quick test for a migration between two states: a table of Postgres has another schema,
// or a table of versions other rows.
func MayLieBetween(ctx context.Context, a, b state.Tree) (bool, error) {
	err := state.DiffWithin(ctx, a, b, SchemaSpan(), func(_, was, is []byte) error {
		if IsDeclared(table.ReadStoredSchema(was)) || IsDeclared(table.ReadStoredSchema(is)) {
			return errDiffers
		}
		return nil
	})
	if err == nil {
		err = EachSchema(ctx, b, func(id string, _, _ []byte) error {
			if !RecordsVersions(id) {
				return nil
			}
			return state.DiffWithin(ctx, a, b, RowSpan(id), func(_, _, _ []byte) error { return errDiffers })
		})
	}
	if errors.Is(err, errDiffers) {
		return true, nil
	}
	return false, err
}
