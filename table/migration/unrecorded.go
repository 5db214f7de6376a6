package migration

import (
	"slices"
	"strings"

	"aergo/table"
	"aergo/table/operation"
	"aergo/table/value"
)

// Release 0.5 wrote none of this package's notes, and tied no transactions. Its migrations are known by the
// traces that they have left, although these do not say how to repeat them.

const typePrefix = "type."

// IsDeclared reports whether a table has a column with a type of Postgres. Only those have migrations.
func IsDeclared(s table.StoredSchema) bool {
	return slices.ContainsFunc(s.ColumnIDs(), func(id string) bool { return s[table.NoteField(typePrefix+id)] != nil })
}

// Definition is an untied change of a table's schema.
type Definition struct {
	*operation.Op
	Before, Now table.StoredSchema // the schema before its commit, and at present
	// Rewrites is the column that the next transaction of its commit sets, if any.
	Rewrites string
}

// FindUnrecorded returns a column to which d has given values without noting how, or "". isFill is set if the
// column was new.
func (d Definition) FindUnrecorded() (id string, isFill bool) {
	conversions := NewConversions(d.Now, d.Before)
	for _, id := range d.Now.ColumnIDs() {
		column, _ := d.Now.Column(id)
		isNoted := slices.ContainsFunc(conversions, func(c Conversion) bool { return c.To.ID == id })
		if isNoted || column.Dropped || d.Now[table.NoteField(typePrefix+id)] == nil {
			continue
		}
		if d.Writes(table.ColumnField(id)) && d.Before[table.ColumnField(id)] == nil && d.losesFill(id) {
			return id, true
		}
		if d.Rewrites == id && d.loosens(id) || d.changesKind(id) {
			return id, false
		}
	}
	return "", false
}

// losesFill reports whether the rows have got another value in a new column than a merge would give them.
func (d Definition) losesFill(id string) bool {
	if d.Now[table.NoteField(fillPrefix+id)] != nil {
		return false
	}
	return slices.ContainsFunc(d.Fields, func(f operation.Arg) bool {
		if constant, ok := table.DefaultValue(f.Name, f.Value); ok && constant.Name == id {
			return !value.Equal(constant.Enc, Fill(d.Now, id))
		}
		return f.Name == table.NoteField("default."+id) || f.Name == table.NoteField("identity."+id)
	})
}

// loosens reports whether d lets a column take any value, as is done for the time of a conversion.
func (d Definition) loosens(id string) bool {
	enc := d.ValueOf(table.TypePart.Field(id))
	return !value.Absent(enc) && table.TypePart.Apply(table.Column{Type: value.TypeText}, enc).Type == value.TypeAny
}

// changesKind reports whether d gives a column a type whose values mean something else. If no row has had a
// value, that is the only trace of a conversion.
func (d Definition) changesKind(id string) bool {
	note := table.NoteField(typePrefix + id)
	return d.Before[note] != nil && !value.Absent(d.ValueOf(note)) && kindOf(d.Before[note]) != kindOf(d.ValueOf(note))
}

// kindOf returns a name that is equal for declared types which differ only in size.
func kindOf(note []byte) string {
	text, _ := value.AsText(note)
	name, rest, _ := strings.Cut(string(text), "(")
	_, rest, _ = strings.Cut(rest, ")")
	switch name += rest; name {
	case "smallint", "bigint":
		return "integer"
	case "character varying":
		return "text"
	}
	return name
}
