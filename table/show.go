package table

import (
	"slices"
	"strings"

	"aergo/table/rowcodec"
	"aergo/table/value"
)

// shownColumn is how a column's fields are shown.
type shownColumn struct {
	id, name string
	typ      value.Type
	dropped  bool
	inKey    bool // rows have such fields only if they were made when the table had another key
}

// shows says whether a field of the column is not shown as it is.
func (c *shownColumn) shows(enc []byte) bool {
	return c.dropped || c.inKey || c.id != c.name || c.typ == value.TypeText && isScalar(enc)
}

// Show returns an encoded row as the table's columns have it: fields under the names of their columns,
// without those of dropped ones, and in a column of texts all values as texts. It is row itself if nothing
// differs. Fields that no column states are shown as they are.
func (s *Schema) Show(row []byte) []byte {
	if s == nil || !s.differs(row) {
		return row
	}
	fields := make([]value.Field, 0, FieldCount(row))
	for name, enc := range Fields(row) {
		f := value.Field{Name: string(name), Enc: enc}
		i, ok := slices.BinarySearchFunc(s.shown, f.Name, func(c shownColumn, id string) int { return strings.Compare(c.id, id) })
		if !ok {
			f.Name = s.unstated(f.Name)
			fields = append(fields, f)
			continue
		}
		c := &s.shown[i]
		if c.dropped {
			continue
		}
		if f.Name = c.name; c.inKey {
			f.Name = numbered(c.name, 2)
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

// differs says whether a row is shown differently than it is.
func (s *Schema) differs(row []byte) bool {
	for c, columns := rowcodec.CursorOf(row), s.differ; len(columns) > 0 && c.Next(); {
		for len(columns) > 0 && columns[0].id < string(c.Name) {
			columns = columns[1:]
		}
		if len(columns) > 0 && columns[0].id == string(c.Name) && columns[0].shows(c.Value) {
			return true
		}
	}
	return false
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

// Called returns the column that has a name or, if none has it, one that had it before.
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

// Names returns the names of a field: its column's present one, and then the former ones that no other column
// has taken.
func (s *Schema) Names(field string) []string {
	if s == nil {
		return []string{field}
	}
	i, ok := slices.BinarySearchFunc(s.shown, field, func(c shownColumn, id string) int { return strings.Compare(c.id, id) })
	if !ok {
		return []string{s.unstated(field)}
	}
	names := []string{s.shown[i].name}
	c, _ := s.Called(names[0])
	for _, name := range append([]string{field}, strings.Split(c.Was, "\n")...) {
		if other, ok := s.Called(name); ok && other.Field() == field && name != names[0] {
			names = append(names, name)
		}
	}
	return names
}

// unstated returns how a field that no column states is called: another column may have its name by now.
func (s *Schema) unstated(field string) string {
	if _, named := s.Column(field); named {
		return numbered(field, 2)
	}
	return field
}

// With returns the schema with a column in it, in place of the one of the same ID.
func (s *Schema) With(c Column) *Schema {
	out := &Schema{}
	if s != nil {
		out.Key = slices.Clone(s.Key)
		same := func(o Column) bool { return o.Field() == c.Field() }
		out.Columns = slices.DeleteFunc(slices.Clone(s.Columns), same)
		out.Dropped = slices.DeleteFunc(slices.Clone(s.Dropped), same)
		out.Rules, out.Indexes = slices.Clone(s.Rules), slices.Clone(s.Indexes)
	}
	if c.Dropped {
		out.Dropped = append(out.Dropped, c)
	} else {
		out.Columns = append(out.Columns, c)
		out.sort()
	}
	out.index()
	return out
}

// Next returns the position behind all columns.
func (s *Schema) Next() uint64 {
	next := uint64(0)
	if s != nil {
		for _, c := range slices.Concat(s.Columns, s.Dropped) {
			next = max(next, c.Position+1)
		}
	}
	return next
}

// Copy returns a copy of the schema, an empty one for nil.
func (s *Schema) Copy() *Schema {
	out := &Schema{}
	if s != nil {
		out.Key, out.Columns, out.Dropped, out.Rules = slices.Clone(s.Key), slices.Clone(s.Columns), slices.Clone(s.Dropped), slices.Clone(s.Rules)
		out.Indexes = slices.Clone(s.Indexes)
	}
	out.index()
	return out
}
