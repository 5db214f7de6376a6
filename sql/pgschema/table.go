// Package pgschema presents the schemas of a repository in Postgres' terms: columns with declared types and
// defaults, named constraints, indexes, sequences and comments.
//
// Everything that blocks can enforce is part of the schema itself: the key, the storage types, and the rules
// for NOT NULL, UNIQUE, references, constant defaults and simple checks. These therefore hold for every
// writer and after every merge. The rest is stored in the schema's notes (see notes.go), and is enforced by
// the Postgres port and by package pgcheck.
//
// The package only reads. Package pgdefine changes definitions.
package pgschema

import (
	"cmp"
	"slices"

	"aergo/format"
	"aergo/internal/lists"
	"aergo/ops/columnar"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgtype"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

// Table is the definition of a table.
type Table struct {
	Name   string
	ID     string        // the name with which the table was created; not set by Of
	Schema *table.Schema // nil if the table has no schema

	Columns     []Column // in the order of SELECT *
	Key         []int    // the columns of the stored key, which may be hidden
	Constraints []*Constraint
	Indexes     []*Index // excludes the indexes of unique constraints
	Comment     string

	// HasSoftKey is set if the table has replaced one with a primary key, and is still stored under that key.
	// Clients see no constraint. A row that does not fit the key makes the table take a hidden one.
	HasSoftKey bool

	IsReferenced     bool // other tables may have foreign keys to it
	MayShareSequence bool // a default may draw from a sequence that its column does not own; not set by Of
	hasEnums         bool
}

// Identity says whether a column is GENERATED ... AS IDENTITY.
type Identity string

// The ways in which a column can be declared GENERATED ... AS IDENTITY.
const (
	NoIdentity        Identity = ""
	IdentityAlways    Identity = "always"
	IdentityByDefault Identity = "by default"
)

// Column is a column of a table.
type Column struct {
	Name    string
	ID      string // the name of the column's field in stored rows
	Storage value.Type
	Type    pgtype.Type
	Mod     pgtype.Mod
	Enum    *pgtype.Enum // the enum of Type or of its elements; has no labels before LinkEnums

	IsDeclared bool // Type was declared, rather than derived from Storage
	IsHidden   bool // the generated key of a table without a primary key
	NotNull    bool

	Default   string // an expression; an identity column calls nextval
	Generated string // an expression over the row
	Identity  Identity
	Sequence  *Sequence // the sequence that the column owns, if any
	Comment   string
}

// ForQuery returns the column as package pgquery knows it.
func (c *Column) ForQuery() pgquery.Column {
	return pgquery.Column{
		Name: c.Name, Type: c.Type, Mod: c.Mod, IsHidden: c.IsHidden, IgnoresCase: !c.IsDeclared, IsGenerated: c.Generated != "",
	}
}

// Decode is like pgtype.Decode for a cell of the column, and also knows the labels of enums.
func (c *Column) Decode(enc []byte) (v pgtype.Value, fits bool) {
	if c.Enum == nil || enc == nil {
		return pgtype.Decode(c.Type, enc)
	}
	return c.Enum.Decode(enc, !c.Type.IsEnum())
}

// Field returns the field by which package columnar reads a column.
func (t *Table) Field(column int) columnar.Field {
	c := &t.Columns[column]
	if part := slices.Index(t.Key, column); part >= 0 {
		return columnar.Field{InKey: true, Part: part, Type: c.Storage}
	}
	return columnar.Field{Name: c.ID, Type: c.Storage, IsCell: t.Schema.IsCell(c.ID)}
}

// IndexNames yields the names that the table's indexes and unique constraints take in its schema.
func (t *Table) IndexNames(yield func(string) bool) {
	for _, c := range t.Constraints {
		if c.IsUnique() && !yield(c.Name) {
			return
		}
	}
	for _, x := range t.Indexes {
		if !yield(x.Name) {
			return
		}
	}
}

// QueryColumns returns the columns as package pgquery knows them.
func (t *Table) QueryColumns() (all []pgquery.Column) {
	for i := range t.Columns {
		all = append(all, t.Columns[i].ForQuery())
	}
	return all
}

// ColumnRules says how each column gets a value that a statement does not give.
func (t *Table) ColumnRules() (all []pgquery.ColumnRule) {
	for _, c := range t.Columns {
		all = append(all, pgquery.ColumnRule{
			Default: c.Default, Generated: c.Generated, IsIdentity: c.Identity != NoIdentity, IsAlways: c.Identity == IdentityAlways,
			NeverRounds: !c.IsDeclared, // no other way of writing to such a column rounds
		})
	}
	return all
}

// Of returns the definition of a table, or nil if its schema does not state its columns and key.
func Of(name string, s *table.Schema) *Table {
	if s.IsOpen() || len(s.Key) == 0 {
		return nil
	}
	return OfColumns(name, s, format.ShownColumns(s))
}

// OfColumns returns the definition of a table with the given columns. s may be nil.
func OfColumns(name string, s *table.Schema, columns []format.Column) *Table {
	t := &Table{Name: name, Schema: s, Comment: s.Note(CommentNote)}
	var key []string
	for _, c := range columns {
		if c.Key {
			key = append(key, c.Name)
		}
	}
	if s.Note(OrderNote) != "" {
		columns = slices.Clone(columns)
		slices.SortStableFunc(columns, func(a, b format.Column) int { return cmp.Compare(a.Position, b.Position) })
	}

	for _, c := range columns {
		column := Column{Name: c.Name, ID: c.Name, Storage: c.Type, Type: pgtype.Of(c.Type), Mod: pgtype.NoMod, NotNull: c.Key}
		column.IsHidden = c.Key && hiddenkey.Is(key)
		if stated, ok := s.Column(c.Name); ok {
			column.ID = stated.Field()
		}
		t.Columns = append(t.Columns, column)
	}
	for _, name := range key {
		t.Key = append(t.Key, t.Column(name))
	}
	if note := s.Note(SoftKeyNote); note != "" && note == t.SoftKeyText() {
		t.HasSoftKey = true
		for _, at := range t.Key {
			t.Columns[at].NotNull = false
		}
	}
	for i := range t.Columns {
		t.readColumnNotes(&t.Columns[i])
	}
	t.readConstraints()
	return t
}

// FillsCells reports whether a changed row, or a new row, may get values that its author has not written.
func FillsCells(s *table.Schema, isNew bool) bool {
	if s == nil || len(s.Notes) == 0 {
		return false
	}
	t := Of("", s)
	return t != nil && slices.ContainsFunc(t.Columns, func(c Column) bool { return c.Generated != "" || isNew && c.Default != "" })
}

// Column returns the position of a column, or -1 if there is none of that name.
func (t *Table) Column(name string) int {
	return slices.IndexFunc(t.Columns, func(c Column) bool { return c.Name == name })
}

// ColumnsByID returns the positions of columns, and reports whether all of them exist.
func (t *Table) ColumnsByID(ids []string) (columns []int, ok bool) {
	for _, id := range ids {
		columns = append(columns, slices.IndexFunc(t.Columns, func(c Column) bool { return c.ID == id }))
	}
	return columns, !slices.Contains(columns, -1)
}

// Names returns the names of some columns.
func (t *Table) Names(columns []int) (names []string) {
	for _, i := range columns {
		names = append(names, t.Columns[i].Name)
	}
	return names
}

// IDs returns the IDs of some columns.
func (t *Table) IDs(columns []int) (ids []string) {
	for _, i := range columns {
		ids = append(ids, t.Columns[i].ID)
	}
	return ids
}

// HasPrimaryKey reports whether the table's stored key is a constraint, rather than hidden or soft.
func (t *Table) HasPrimaryKey() bool {
	return len(t.Key) > 0 && !t.Columns[t.Key[0]].IsHidden && !t.HasSoftKey
}

// SoftKeyText returns the text of a [SoftKeyNote] for the table's key.
func (t *Table) SoftKeyText() string { return Encode(t.IDs(t.Key)) }

// Constraint returns the named constraint or unique index, or nil.
func (t *Table) Constraint(name string) *Constraint {
	return lists.First(t.Constraints, func(c *Constraint) bool { return c.Name == name })
}

// Arbiters returns the unique constraints that an ON CONFLICT clause selects: the constraints on exactly the
// given columns, the named constraint, or all unique constraints if neither is given. columns is nil if the
// clause lists an expression, which no constraint has.
func (t *Table) Arbiters(columns []int, on *pgparse.Conflict) ([]*Constraint, error) {
	var found []*Constraint
	for _, c := range t.Constraints {
		switch {
		case !c.IsUnique():
		case on.Constraint != "" && c.Name != on.Constraint:
		case on.Elements != nil && !SameColumns(c.Columns, columns):
		default:
			found = append(found, c)
		}
	}

	switch {
	case found != nil || on.Constraint == "" && on.Elements == nil:
		return found, nil
	case on.Constraint != "":
		return nil, pgparse.Errorf(pgparse.CodeUndefinedObject, "constraint %q for table %q does not exist", on.Constraint, t.Name)
	}
	return nil, pgparse.Errorf(CodeColumnReference, "there is no unique or exclusion constraint matching the ON CONFLICT specification")
}

// SameColumns reports whether two lists have the same columns, in any order.
func SameColumns(a, b []int) bool {
	return slices.Equal(slices.Compact(slices.Sorted(slices.Values(a))), slices.Compact(slices.Sorted(slices.Values(b))))
}
