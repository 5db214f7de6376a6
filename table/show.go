package table

import (
	"maps"
	"slices"
	"strings"

	"aergo/table/rowcodec"
	"aergo/table/value"
)

// shownColumn holds the attributes of a column that Show needs.
type shownColumn struct {
	id, name string
	typ      value.Type
	dropped  bool
	inKey    bool // a key column; only rows written under an earlier key store its field
}

// altersField reports whether Show changes a field of this column that holds enc.
func (c *shownColumn) altersField(enc []byte) bool {
	return c.dropped || c.inKey || c.id != c.name || c.typ == value.TypeText && isScalar(enc)
}

// Show converts a stored row to the form that users see: fields have their columns' current names, dropped
// columns are left out, and numbers and bools in text columns become texts. Fields without a column are kept.
// The empty cells of a file are null. Show returns row itself if nothing changes.
func (s *Schema) Show(row []byte) []byte { return s.showEmptyCells(s.showColumns(row), true) }

// ShowWritten is like Show, but leaves out the cells that nobody has written.
func (s *Schema) ShowWritten(row []byte) []byte { return s.showEmptyCells(s.showColumns(row), false) }

func (s *Schema) showColumns(row []byte) []byte {
	if s == nil || !s.altersRow(row) {
		return row
	}
	fields := make([]value.Field, 0, FieldCount(row))
	for name, enc := range Fields(row) {
		f := value.Field{Name: string(name), Enc: enc}
		i, ok := slices.BinarySearchFunc(s.shown, f.Name, func(c shownColumn, id string) int { return strings.Compare(c.id, id) })
		if !ok {
			f.Name = s.undeclaredName(f.Name)
			fields = append(fields, f)
			continue
		}
		c := &s.shown[i]
		if c.dropped {
			continue
		}
		f.Name = c.name
		if c.inKey {
			f.Name = withSuffix(c.name, 2)
		}
		if c.typ == value.TypeText && isScalar(enc) {
			f.Enc = value.AppendText(nil, string(value.AppendPlain(nil, enc)))
		}
		fields = append(fields, f)
	}
	slices.SortFunc(fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	shown, err := AppendRow(nil, slices.CompactFunc(fields, func(a, b value.Field) bool { return a.Name == b.Name }))
	if err != nil {
		return row
	}
	return shown
}

// altersRow reports whether showColumns would change row.
func (s *Schema) altersRow(row []byte) bool {
	c := rowcodec.CursorOf(row)
	more := len(s.altered) > 0 && c.Next()
	for i := 0; more && i < len(s.altered); i++ {
		column := &s.altered[i]
		for more && isBefore(c.Name, column.id) {
			more = c.Next()
		}
		if more && string(c.Name) == column.id && column.altersField(c.Value) {
			return true
		}
	}
	return false
}

// isBefore reports whether name sorts before other. It compares the first bytes inline, which usually avoids
// a function call.
func isBefore(name []byte, other string) bool {
	if len(name) > 0 && len(other) > 0 && name[0] != other[0] {
		return name[0] < other[0]
	}
	return string(name) != other && string(name) < other
}

// For returns the column that a write to the field name goes to, and false if there is none. If name is the
// ID of a renamed or dropped column, that column is returned.
func (s *Schema) For(name string) (Column, bool) {
	if c, ok := s.Column(name); ok || s == nil {
		return c, ok
	}
	for _, list := range [][]Column{s.Columns, s.Dropped} {
		if i := slices.IndexFunc(list, func(c Column) bool { return c.Field() == name }); i >= 0 {
			return list[i], true
		}
	}
	return Column{}, false
}

// Called returns the column with the given name, like [Schema.For], but also finds a column by a former name.
func (s *Schema) Called(name string) (Column, bool) {
	if c, ok := s.For(name); ok || s == nil {
		return c, ok
	}
	for _, list := range [][]Column{s.Columns, s.Dropped} {
		if i := slices.IndexFunc(list, func(c Column) bool { return strings.Contains("\n"+c.Was, "\n"+name+"\n") }); i >= 0 {
			return list[i], true
		}
	}
	return Column{}, false
}

// NameOf returns the name under which a stored field is shown. s may be nil.
func (s *Schema) NameOf(field string) string {
	name, _ := s.findName(field)
	return name
}

func (s *Schema) findName(field string) (name string, isDeclared bool) {
	if s == nil {
		return field, false
	}
	i, ok := slices.BinarySearchFunc(s.shown, field, func(c shownColumn, id string) int { return strings.Compare(c.id, id) })
	if !ok {
		return s.undeclaredName(field), false
	}
	return s.shown[i].name, true
}

// Names returns the names that refer to a stored field: its column's current name, and then the former names
// that no other column has taken. Unlike NameOf, it searches all columns.
func (s *Schema) Names(field string) []string {
	current, isDeclared := s.findName(field)
	names := []string{current}
	if !isDeclared {
		return names
	}
	c, _ := s.Called(current)
	for _, name := range append([]string{field}, strings.Split(c.Was, "\n")...) {
		if other, ok := s.Called(name); ok && other.Field() == field && name != current {
			names = append(names, name)
		}
	}
	return names
}

// undeclaredName returns the name under which a field without a column is shown. It gets a suffix if a column
// has been renamed to the field's name.
func (s *Schema) undeclaredName(field string) string {
	if _, named := s.Column(field); named {
		return withSuffix(field, 2)
	}
	return field
}

// With returns a copy of the schema that has the column c, in place of any column with the same ID.
func (s *Schema) With(c Column) *Schema {
	out := &Schema{}
	if s != nil {
		out.Key = slices.Clone(s.Key)
		same := func(o Column) bool { return o.Field() == c.Field() }
		out.Columns = slices.DeleteFunc(slices.Clone(s.Columns), same)
		out.Dropped = slices.DeleteFunc(slices.Clone(s.Dropped), same)
		out.Rules, out.Indexes = slices.Clone(s.Rules), slices.Clone(s.Indexes)
		out.Notes = maps.Clone(s.Notes)
		out.Suspended, out.Name = s.Suspended, s.Name
	}
	if c.Dropped {
		out.Dropped = append(out.Dropped, c)
	} else {
		out.Columns = append(out.Columns, c)
		out.sortColumns()
	}
	out.buildLookups()
	return out
}

// Next returns the position for a new last column.
func (s *Schema) Next() uint64 {
	next := uint64(0)
	if s != nil {
		for _, c := range slices.Concat(s.Columns, s.Dropped) {
			next = max(next, c.Position+1)
		}
	}
	return next
}

// Copy returns a copy of the schema, or an empty schema if s is nil.
func (s *Schema) Copy() *Schema {
	out := &Schema{}
	if s != nil {
		out.Key = slices.Clone(s.Key)
		out.Columns = slices.Clone(s.Columns)
		out.Dropped = slices.Clone(s.Dropped)
		out.Rules = slices.Clone(s.Rules)
		out.Indexes = slices.Clone(s.Indexes)
		out.Notes = maps.Clone(s.Notes)
		out.Suspended, out.Name, out.IsDropped = s.Suspended, s.Name, s.IsDropped
	}
	out.buildLookups()
	return out
}

// KeyFields returns the fields of the key's columns, which stay the same when a column is renamed. A part of
// the key without a column has the empty field. A nil schema has none.
func (s *Schema) KeyFields() (fields []string) {
	if s == nil {
		return nil
	}
	for _, name := range s.Key {
		c, _ := s.Column(name)
		fields = append(fields, c.Field())
	}
	return fields
}
