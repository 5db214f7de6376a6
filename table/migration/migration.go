// Package migration reads and writes the notes in which a schema records what its changes have done to rows.
// With them, a merge can do the same to the rows of a branch that has not seen these changes.
//
// A column's fill is the value that the existing rows got when it was added. That is its default, unless a
// note says otherwise. A [Conversion] has computed a column's values from each row.
package migration

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/table"
	"aergo/table/operation"
	"aergo/table/value"
)

const fillPrefix, conversionPrefix = "fill.", "conversion."

// KeysNote marks a table to which a merge has added rows by running a migration again. No sequence has
// counted their keys, so it skips them.
const KeysNote = "merged-keys"

// Describe puts a field of a schema into words. It returns "" unless that is one of these notes.
func Describe(field string, enc []byte) string {
	if field == table.NoteField(KeysNote) {
		return "generated keys skip those that a merge has added"
	}
	s := table.StoredSchema{field: enc}
	if id, ok := strings.CutPrefix(field, table.NoteField(fillPrefix)); ok {
		if fill := Fill(s, id); fill != nil {
			return fmt.Sprintf("%s: older rows get %s", id, value.AppendJSON(nil, fill))
		}
		return id + ": older rows get no value"
	}
	c, ok := ReadConversion(field, enc)
	if !ok {
		return ""
	}
	return c.To.Name + ": older rows get " + cmp.Or(c.Using, "a value whose expression is not recorded")
}

// ChangesRows reports whether a field of a definition may give existing rows a value.
func ChangesRows(f operation.Arg) bool {
	_, isDefault := table.DefaultValue(f.Name, f.Value)
	return isDefault || strings.HasPrefix(f.Name, table.NoteField(fillPrefix)) || strings.HasPrefix(f.Name, table.NoteField(conversionPrefix))
}

// FillNote returns the note that records a column's fill, which may be nil.
func FillNote(field string, enc []byte) (name, text string) {
	if enc == nil {
		enc = value.AppendNull(nil)
	}
	return fillPrefix + field, hex.EncodeToString(enc)
}

// Fill returns the fill of a column, or nil. Edition 4 depends on the result.
func Fill(s table.StoredSchema, field string) []byte {
	text, isNoted := value.AsText(s[table.NoteField(fillPrefix+field)])
	if !isNoted {
		for _, name := range slices.Sorted(maps.Keys(s)) {
			if d, ok := table.DefaultValue(name, s[name]); ok && d.Name == field {
				return d.Enc
			}
		}
		return nil
	}
	enc, err := hex.AppendDecode(nil, text)
	unfit := []value.Kind{value.KindNull, value.KindLong, value.KindFile}
	if err != nil || value.Check(enc) != nil || slices.Contains(unfit, value.KindOf(enc)) {
		return nil
	}
	return enc
}

// NewFills returns the fills of the columns that own has, and other has never had.
func NewFills(own, other table.StoredSchema) (fills []value.Field) {
	for _, id := range own.ColumnIDs() {
		if c, ok := own.Column(id); !ok || c.Dropped || own.IsDropped() || other[table.ColumnField(id)] != nil {
			continue
		}
		if enc := Fill(own, id); !value.Absent(enc) {
			fills = append(fills, value.Field{Name: id, Enc: enc})
		}
	}
	return fills
}

// Conversion is a change of a type, or the first values of a column that has no constant fill.
type Conversion struct {
	Order  int      `json:"order"` // among those of its table
	To     Column   `json:"to"`
	Using  string   `json:"using"` // an expression of Postgres; empty if it may hold a secret
	Inputs []Column `json:"inputs,omitempty"`
	Zone   string   `json:"zone,omitempty"` // the session's time zone
	IsFill bool     `json:"fill,omitempty"` // the column was new

	Field string `json:"-"` // the field of the schema that has the note
}

// Column is a column as it was at a Conversion.
type Column struct {
	Name    string     `json:"name"`
	ID      string     `json:"id"`
	Storage value.Type `json:"storage"`
	Type    string     `json:"type,omitempty"` // as declared
	KeyPart int        `json:"key,omitempty"`  // its place in the key, from 1
}

// Note returns the note that adds c to a schema. Two conversions of a column that start from one schema get
// one name, and so conflict unless they are equal.
func (c Conversion) Note(s *table.Schema) (name, text string) {
	for n := 1; name == "" || s.Note(name) != ""; n++ {
		name = fmt.Sprintf("%s%s.%d", conversionPrefix, c.To.ID, n)
	}
	for other := range s.Notes {
		if strings.HasPrefix(other, conversionPrefix) {
			c.Order++
		}
	}
	data, _ := json.Marshal(c) //nolint:errchkjson // it holds only texts and numbers
	return name, string(data)
}

// IsDrawn reports whether c gives a new column values that do not follow from the row, such as random IDs.
func (c *Conversion) IsDrawn() bool { return c.IsFill && len(c.Inputs) == 0 }

// IsCast reports whether c only changes its column's type, as ALTER does without USING.
func (c *Conversion) IsCast() bool {
	return strings.HasPrefix(c.Using, `("`+strings.ReplaceAll(c.To.Name, `"`, `""`)+`")::`)
}

// Fields returns the fields that c writes and reads.
func (c *Conversion) Fields() []string {
	fields := []string{c.To.ID}
	for _, in := range c.Inputs {
		fields = append(fields, in.ID)
	}
	return fields
}

// ReadConversion returns the conversion that a field of a schema notes, if it notes one.
func ReadConversion(field string, enc []byte) (c Conversion, ok bool) {
	if !strings.HasPrefix(field, table.NoteField(conversionPrefix)) {
		return c, false
	}
	text, _ := value.AsText(enc)
	c.Field = field
	err := json.Unmarshal(text, &c)
	return c, err == nil
}

// ConvertedColumn returns the ID of the column whose conversion a field of a schema would note.
func ConvertedColumn(field string) (id string, ok bool) {
	rest, isNote := strings.CutPrefix(field, table.NoteField(conversionPrefix))
	end := strings.LastIndexByte(rest, '.')
	if !isNote || end < 0 {
		return "", false
	}
	return rest[:end], true
}

// NewConversions returns, in order, the conversions that own has and other lacks.
func NewConversions(own, other table.StoredSchema) (all []Conversion) {
	for field, enc := range own {
		if other[field] != nil || own.IsDropped() || other.IsDropped() {
			continue
		}
		if c, ok := ReadConversion(field, enc); ok && own[table.ColumnField(c.To.ID)] != nil {
			all = append(all, c)
		}
	}
	slices.SortFunc(all, func(a, b Conversion) int { return cmp.Or(cmp.Compare(a.Order, b.Order), cmp.Compare(a.Field, b.Field)) })
	return all
}

// RecordsVersions reports whether a table has the name of one in which a tool lists the migrations that have
// run.
func RecordsVersions(name string) bool {
	name = strings.ToLower(name[strings.LastIndexByte(name, '.')+1:])
	switch name {
	case "alembic_version", "databasechangelog", "goose_db_version", "schema_version", "sequelizemeta", "version", "aerich",
		"__efmigrationshistory", "doctrine_migration_versions", "atlas_schema_revisions", "migratehistory", "phinxlog", "schema_info",
		"schemaversions", "versioninfo", "kysely_migration", "_yoyo_migration":
		return true
	}
	return strings.HasSuffix(name, "migrations") || strings.HasSuffix(name, "_schema_history")
}

// LocksVersions reports whether a table has the name of one in which a tool notes that it is migrating.
func LocksVersions(name string) bool {
	name, isLock := strings.CutSuffix(strings.ToLower(name), "lock")
	return isLock && RecordsVersions(strings.TrimSuffix(name, "_"))
}
