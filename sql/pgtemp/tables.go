// Package pgtemp keeps the temporary tables of a connection. They live in memory, and never reach the
// repository.
//
// A set of Tables never changes: a statement makes a new one, which shares the untouched rows. So a
// savepoint, a cursor and a statement that runs again each just keep the set that they began with.
package pgtemp

import (
	"maps"
	"slices"

	"github.com/tidwall/btree"

	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// Limits on the temporary tables of a connection.
const (
	maxBytes  = 64 << 20
	maxTables = 256
)

// Tables is a set of temporary tables. The zero value is empty.
type Tables struct {
	byName map[string]*tempTable
	// sizeBytes includes the rows that the transaction has deleted or replaced, since earlier sets may hold
	// them.
	sizeBytes int
}

// tempTable is a temporary table. Only the statement that has cloned it may change it.
type tempTable struct {
	pgschema.Table
	onCommit string
	counters map[string]*int64 // the last values of serial columns, by column; a rollback leaves them

	rows   *rowMap                          // by ID, in the order of insertion
	unique map[*pgschema.Constraint]*rowMap // by the values of the constraint's columns
	lastID uint64

	rowBytes, definitionBytes int
}

// rowMap holds stored rows: the values of the columns, and then the row's ID.
type rowMap = btree.Map[string, []pgtype.Value]

func (t *tempTable) clone() *tempTable {
	out := *t
	out.Columns, out.Constraints, out.Indexes = slices.Clone(t.Columns), slices.Clone(t.Constraints), slices.Clone(t.Indexes)
	out.counters, out.rows, out.unique = maps.Clone(t.counters), t.rows.Copy(), maps.Clone(t.unique)
	for c, rows := range t.unique {
		out.unique[c] = rows.Copy()
	}
	return &out
}

func (t *tempTable) truncate() {
	t.rows, t.rowBytes, t.unique = new(rowMap), 0, map[*pgschema.Constraint]*rowMap{}
	for _, c := range t.Constraints {
		if c.IsUnique() {
			t.unique[c] = new(rowMap)
		}
	}
}

// SizeBytes estimates the memory of the tables.
func (all Tables) SizeBytes() int { return all.sizeBytes }

// Has reports whether a name in a statement means a temporary table, which hides any other of that name.
func (all Tables) Has(schema, name string) bool {
	return (schema == "" || schema == pgparse.TemporarySchema) && all.byName[name] != nil
}

// Bind marks the sources that name temporary tables, and reports whether there are any. The queries of stored
// views are never bound, so a temporary table does not change their meaning.
func (all Tables) Bind(sources []*pgparse.Source) (hasAny bool) {
	for _, s := range sources {
		s.IsTemporary = all.Has(s.Schema, s.Name)
		hasAny = hasAny || s.IsTemporary
	}
	return hasAny
}

// Discard returns the set without its tables.
func (all Tables) Discard() Tables { return Tables{sizeBytes: all.sizeBytes} }

// Commit returns the tables after the end of a transaction, as their ON COMMIT says.
func (all Tables) Commit() Tables {
	out := Tables{byName: maps.Clone(all.byName)}
	for name, t := range all.byName {
		switch t.onCommit {
		case "drop":
			delete(out.byName, name)
			continue
		case "delete":
			t = t.clone()
			t.truncate()
			out.byName[name] = t
		}
		out.sizeBytes += t.rowBytes + t.definitionBytes
	}
	return out
}
