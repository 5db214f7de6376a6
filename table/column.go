package table

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"

	"aergo/repo/editions"
	"aergo/table/value"
)

// Column is one column of a schema.
type Column struct {
	Name     string
	Type     value.Type
	Position uint64 // order in exports; equal positions are ordered by name
	// ID is the name under which rows store the column's values, or empty if that is Name. It never changes,
	// so renaming a column rewrites no row, and edits made under the old name still merge.
	ID string `json:",omitempty"`
	// Found is set if the type was inferred from the data and not declared. Such a type widens with the data.
	// From TypesEdition on, the column also accepts text that does not fit the type (see [Exception]).
	Found bool `json:",omitempty"`
	// Declared is set if SQL declared the column as a date. Found is then set too, so that dates in other
	// formats are accepted as text (see [Exception]). That is needed because scripts for aergo 0.2 expect
	// such a column to hold text.
	Declared bool `json:",omitempty"`
	// Digits is the number of digits after the decimal point, or 0 if that varies.
	Digits uint64 `json:",omitempty"`
	// Counter is set if an edit of a number is recorded as an addition of the difference, so that concurrent
	// edits add up.
	Counter bool `json:",omitempty"`
	// Open is set if the column definition only declares a name. Unlike an ordinary column definition, it
	// does not restrict rows to the declared fields.
	Open bool `json:",omitempty"`
	// Dropped is set if the column has been dropped. Rows may still hold its values.
	Dropped bool `json:",omitempty"`
	// Wants is set if a user named the column, but a merge gave that name to another column. It holds the
	// name that the user chose.
	Wants string `json:",omitempty"`
	// Was lists the column's former names other than its ID, sorted, each followed by a newline.
	Was string `json:",omitempty"`
}

// A schema row stores a column as the list [type name, position], optionally followed by a record. The record
// has only the members that apply: "counter", "declared", "digits", "dropped", "found", "name" (if it differs
// from the ID), "open" and "was". Edition 0 allows no record.
//
// From edition 1 on, a column can be renamed or dropped, and its type can widen. Rows that two branches wrote
// before they agreed on a column's type still fit: a text column accepts numbers and bools, and a key accepts
// an integer and its text alike.

// TypesEdition is the first edition in which columns may be dates or counters, or accept text that does not
// fit their type.
const TypesEdition = editions.Edition2

// Edition returns the first edition that supports all of c's attributes.
func (c *Column) Edition() uint64 {
	switch {
	case c.Counter || c.Declared || c.Type.IsDate():
		return TypesEdition
	case c.Type == value.TypeFile || *c != (Column{Name: c.Name, Type: c.Type, Position: c.Position}):
		return 1
	}
	return 0
}

// TakesExceptions reports whether blocks of an edition may write texts that do not fit the column's type.
// Readers should use value.Type.IsException instead, because a merge can leave an exception in a column whose
// type the other side has declared.
func (c *Column) TakesExceptions(edition uint64) bool {
	return editions.Of(edition).ExtendedTypes && c.Found && c.Type.HasExceptions()
}

// CanCount reports whether the column's type allows it to be a counter.
func (c *Column) CanCount() bool { return c.Type.IsNumber() || c.Type == value.TypeAny }

// Field returns the name under which rows store the column's values.
func (c *Column) Field() string {
	return cmp.Or(c.ID, c.Name)
}

// Cell returns the field of the schema row that defines the column.
func (c *Column) Cell() value.Field {
	elements := [][]byte{value.AppendText(nil, c.Type.String()), value.AppendUint(nil, c.Position)}
	var members []value.Field
	addMember := func(name string, applies bool, enc []byte) {
		if applies {
			members = append(members, value.Field{Name: name, Enc: enc})
		}
	}
	name, yes := c.Name, value.AppendBool(nil, true)
	name = cmp.Or(c.Wants, name)
	addMember("counter", c.Counter, yes)
	addMember("declared", c.Declared, yes)
	addMember("digits", c.Digits > 0, value.AppendUint(nil, c.Digits))
	addMember("dropped", c.Dropped, yes)
	addMember("found", c.Found, yes)
	addMember("name", name != c.Field(), value.AppendText(nil, name))
	addMember("open", c.Open, yes)
	addMember("was", c.Was != "", c.encodeFormerNames())
	if len(members) > 0 {
		elements = append(elements, value.AppendRecord(nil, members))
	}
	return value.Field{Name: columnPrefix + c.Field(), Enc: value.AppendList(nil, elements...)}
}

// Rename changes the column's name, keeps its ID, and records the old name in Was.
func (c *Column) Rename(to string) {
	id, oldName := c.Field(), c.Name
	c.ID, c.Name, c.Wants = id, to, ""
	c.addFormerNames(oldName)
	if id == to {
		c.ID = ""
	}
}

// addFormerNames adds names to c.Was, leaving out the column's ID and current name. Each argument may hold
// several names, separated by newlines.
func (c *Column) addFormerNames(names ...string) {
	all := strings.Split(c.Was+strings.Join(names, "\n"), "\n")
	slices.Sort(all)
	c.Was = ""
	for _, name := range slices.Compact(all) {
		if name != "" && name != c.Field() && name != cmp.Or(c.Wants, c.Name) {
			c.Was += name + "\n"
		}
	}
}

// encodeFormerNames returns c.Was as an encoded list.
func (c *Column) encodeFormerNames() []byte {
	var names [][]byte
	for name := range strings.Lines(c.Was) {
		names = append(names, value.AppendText(nil, name[:len(name)-1]))
	}
	return value.AppendList(nil, names...)
}

// parseCell decodes a field of a schema row that defines a column or the key, and reports whether it is
// valid. For the key it returns the zero Column.
func parseCell(field string, v []byte) (Column, bool) {
	if field == schemaKeyField {
		_, ok := parseKeyColumns(v)
		return Column{}, ok
	}
	id, ok := strings.CutPrefix(field, columnPrefix)
	if !ok || value.CheckName(id) != nil {
		return Column{}, false
	}
	cell := slices.Collect(value.Elements(v))
	if len(cell) != 2 && len(cell) != 3 {
		return Column{}, false
	}
	word, isText := value.AsText(cell[0])
	position, isUint := value.AsUint(cell[1])
	typ, err := value.ParseType(string(word))
	c := Column{Name: id, Type: typ, Position: position}
	if !isText || !isUint || err != nil {
		return Column{}, false
	}
	if len(cell) == 2 {
		return c, true
	}
	for name, v := range value.Members(cell[2]) {
		switch string(name) {
		case "counter":
			c.Counter, _ = value.AsBool(v)
		case "declared":
			c.Declared, _ = value.AsBool(v)
		case "digits":
			c.Digits, _ = value.AsUint(v)
		case "dropped":
			c.Dropped, _ = value.AsBool(v)
		case "found":
			c.Found, _ = value.AsBool(v)
		case "name":
			text, _ := value.AsText(v)
			c.Name, c.ID = string(text), id
		case "open":
			c.Open, _ = value.AsBool(v)
		case "was":
			for e := range value.Elements(v) {
				text, _ := value.AsText(e)
				c.addFormerNames(string(text))
			}
		}
	}
	// Accept only the canonical encoding of the column.
	return c, value.CheckName(c.Name) == nil && c.Digits <= value.MaxScale && bytes.Equal(c.Cell().Enc, v)
}

// disambiguateNames makes the names of the columns unique, in a way that does not depend on the direction of
// a merge. A column that was never renamed keeps its name; among renamed columns the smallest ID wins. The
// others fall back to their IDs, or get a number. It also converts s.Key from IDs to names.
func (s *Schema) disambiguateNames() {
	taken := map[string]bool{}
	for i := range s.Key {
		if !slices.ContainsFunc(s.Columns, func(c Column) bool { return c.Field() == s.Key[i] }) {
			taken[s.Key[i]] = true
		}
	}
	for i := range s.Columns {
		if c := &s.Columns[i]; c.ID == "" {
			taken[c.Name] = true
		}
	}
	for i := range s.Columns {
		c := &s.Columns[i]
		if c.ID == "" {
			continue
		}
		if taken[c.Name] {
			c.Wants, c.Name = c.Name, c.ID
			for n := 2; taken[c.Name]; n++ {
				c.Name = withSuffix(c.Wants, n)
			}
		}
		taken[c.Name] = true
	}
	for i, id := range s.Key {
		if at := slices.IndexFunc(s.Columns, func(c Column) bool { return c.Field() == id }); at >= 0 {
			s.Key[i] = s.Columns[at].Name
		}
	}
}

// withSuffix returns name followed by "~" and n, shortened if necessary to remain a valid column name.
func withSuffix(name string, n int) string {
	const maxBytes = value.MaxNameBytes - len(columnPrefix) - 8
	if len(name) > maxBytes {
		name = strings.ToValidUTF8(name[:maxBytes], "")
	}
	return strings.TrimRight(name, `\`) + "~" + strconv.Itoa(n)
}

// SubstituteName returns the name under which a column is shown while its intended name is taken by another
// column.
func SubstituteName(name string) string { return withSuffix(name, 2) }

// NewID returns the Column.ID for a new column. It is empty, which means the name itself, unless an existing
// or dropped column has that ID; then it is the name with a number.
func (s *Schema) NewID(name string) string {
	id := name
	for n := 2; s != nil; n++ {
		if _, used := s.byID[id]; !used {
			break
		}
		id = withSuffix(name, n)
	}
	if id == name {
		return ""
	}
	return id
}

// MergeColumn merges three versions of a column's definition, attribute by attribute. It returns false
// if the sides conflict: they changed the name or type differently, or one dropped a column that the other
// renamed or retyped.
func MergeColumn(field string, base, ours, theirs []byte) ([]byte, bool) {
	o, isOurs := parseCell(field, ours)
	t, isTheirs := parseCell(field, theirs)
	b, hasBase := parseCell(field, base)
	if !isOurs || !isTheirs || field == schemaKeyField {
		return nil, false
	}
	if !hasBase {
		b = Column{Name: strings.TrimPrefix(field, columnPrefix), Position: min(o.Position, t.Position)} // both sides added the column
	}
	var ok bool
	out := o
	if !out.mergeType(b, t, hasBase) {
		return nil, false
	}
	out.Name, ok = mergeValue(b.Name, o.Name, t.Name)
	if !ok {
		return nil, false
	}
	out.Dropped = o.Dropped || t.Dropped
	if out.Dropped && o.Dropped != t.Dropped {
		kept := o
		if o.Dropped {
			kept = t
		}
		if kept.Type != b.Type || kept.Name != b.Name {
			return nil, false // one side dropped the column, and the other changed it
		}
	}
	out.Position, ok = mergeValue(b.Position, o.Position, t.Position)
	if !ok {
		out.Position = min(o.Position, t.Position)
	}
	out.Counter, _ = mergeValue(b.Counter, o.Counter, t.Counter)
	out.Counter = out.Counter && out.CanCount()
	out.ID = strings.TrimPrefix(field, columnPrefix)
	if out.ID == out.Name {
		out.ID = ""
	}
	out.addFormerNames(t.Was, o.Name, t.Name)
	return out.Cell().Enc, true
}

// mergeType merges the type of t, another version of the column c, into c, together with the attributes that
// are related to the type. It reports whether the types of c and t are compatible. If hasBase is set, b is
// the version that both derive from.
func (c *Column) mergeType(b, t Column, hasBase bool) bool {
	typ, found, ok := mergeTypes(b, *c, t, hasBase)
	if !ok {
		return false
	}
	c.Type, c.Found = typ, found
	c.Digits, ok = mergeValue(b.Digits, c.Digits, t.Digits)
	if !ok {
		c.Digits = 0
	}
	c.Declared = c.Found && (c.Declared || t.Declared)
	c.Open = c.Open && t.Open
	return true
}

// mergeTypes merges the types of three versions of a column: the base, ours and theirs. A change by one side
// wins, and two inferred types widen to a type that holds both. It returns the type, whether it is inferred,
// and whether the merge succeeded.
func mergeTypes(b, o, t Column, hasBase bool) (value.Type, bool, bool) {
	switch {
	case o.Type == t.Type:
		return o.Type, o.Found && t.Found, true
	case hasBase && o.Type == b.Type && o.Found == b.Found:
		return t.Type, t.Found, true
	case hasBase && t.Type == b.Type && t.Found == b.Found:
		return o.Type, o.Found, true
	case o.Found && t.Found:
		return o.Type.Join(t.Type), true, true
	}
	return 0, false, false
}

// mergeValue is the three-way merge of a single value. It returns false if both sides changed it differently.
func mergeValue[T comparable](base, ours, theirs T) (T, bool) {
	if ours == base {
		return theirs, true
	}
	return ours, theirs == base || ours == theirs
}

// Restated adapts f, a column definition with only a name, type and position, to the schema s. If s already
// has a column of that name, the result keeps that column's ID. Any other kind of schema field is returned
// unchanged.
func (s *Schema) Restated(f value.Field) value.Field {
	c, ok := parseCell(f.Name, f.Enc)
	if !ok || c.ID != "" || f.Name == schemaKeyField || c != (Column{Name: c.Name, Type: c.Type, Position: c.Position}) {
		return f
	}
	existing, ok := s.Column(c.Name)
	if !ok {
		c.ID = s.NewID(c.Name)
		if c.ID == "" {
			return f
		}
		return c.Cell()
	}
	existing.Type, existing.Position, existing.Found, existing.Declared, existing.Open = c.Type, c.Position, false, false, false
	existing.Counter = existing.Counter && existing.CanCount()
	return existing.Cell()
}

// Without returns the schema field that marks a column as dropped. field is "col." followed by the column's
// name. It returns false if there is no such column.
func (s *Schema) Without(field string) (value.Field, bool) {
	name, _ := strings.CutPrefix(field, columnPrefix)
	c, ok := s.Column(name)
	if !ok || name == field {
		return value.Field{}, false
	}
	c.Dropped = true
	return c.Cell(), true
}
