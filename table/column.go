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
	Position uint64 // where it stands in exports; ties by name
	// ID is the name of the column's fields in rows, empty if it is Name. It never changes, so that
	// a new name costs nothing and edits under the old one arrive.
	ID string `json:",omitempty"`
	// Found says that the type was found in the data and not stated: it grows with them, and from
	// TypesEdition on the column takes exceptions.
	Found bool `json:",omitempty"`
	// Declared says that SQL has declared the column one of dates. It is Found, and takes also dates in other
	// layouts as exceptions, since scripts for aergo 0.2 count on text there.
	Declared bool `json:",omitempty"`
	// Digits is how many digits numbers of the column have after the decimal point, 0 if that varies.
	Digits uint64 `json:",omitempty"`
	// Counter says that an edit of a number adds the difference to what its author saw.
	Counter bool `json:",omitempty"`
	// Open says that the column states its name alone, and that rows may have other fields.
	Open bool `json:",omitempty"`
	// Dropped says that the column is gone.
	Dropped bool `json:",omitempty"`
	// Wants is the name that the column was given, if another branch gave the same name to another column.
	Wants string `json:",omitempty"`
	// Was are the names between its first one and the present one, ascending, each with a line end behind it.
	Was string `json:",omitempty"`
}

// In blocks of edition 1 a column keeps its identity under a new name, may be dropped, and may have
// a type that grows. What two branches have made before they agreed on a column still fits: numbers
// and bools fit a column of texts, integers and their texts fit each other's keys.
//
// The cell of a column is the list [type's name, position], followed by a record if there is more
// to say, whose members are, as far as they apply: "counter", "declared", "digits", "dropped", "found",
// "name" if it is not the ID, "open", and "was". Edition 0 knows the first two elements alone.

// TypesEdition is the first edition whose columns may be dates or counters, or take exceptions.
const TypesEdition = editions.Edition2

// Edition returns the first edition that knows all that the column says.
func (c *Column) Edition() uint64 {
	switch {
	case c.Counter || c.Declared || c.Type.IsDate():
		return TypesEdition
	case c.Type == value.TypeFile || *c != (Column{Name: c.Name, Type: c.Type, Position: c.Position}):
		return 1
	}
	return 0
}

// TakesExceptions says whether blocks of an edition may write texts into the column that do not fit its type.
// Readers use value.Type.IsException instead, since a merge can leave an exception in a column whose type the
// other side has declared.
func (c *Column) TakesExceptions(edition uint64) bool {
	return editions.Of(edition).ExtendedTypes && c.Found && c.Type.HasExceptions()
}

// CanCount says whether the column's type lets it be a counter.
func (c *Column) CanCount() bool { return c.Type.IsNumber() || c.Type == value.TypeAny }

// Field returns the name of the column's fields in rows.
func (c *Column) Field() string {
	if c.ID != "" {
		return c.ID
	}
	return c.Name
}

// Cell returns the field of the schema row that states the column.
func (c *Column) Cell() value.Field {
	elements := [][]byte{value.AppendText(nil, c.Type.String()), value.AppendUint(nil, c.Position)}
	var more []value.Field
	say := func(name string, applies bool, enc []byte) {
		if applies {
			more = append(more, value.Field{Name: name, Enc: enc})
		}
	}
	name, yes := c.Name, value.AppendBool(nil, true)
	if c.Wants != "" {
		name = c.Wants
	}
	say("counter", c.Counter, yes)
	say("declared", c.Declared, yes)
	say("digits", c.Digits > 0, value.AppendUint(nil, c.Digits))
	say("dropped", c.Dropped, yes)
	say("found", c.Found, yes)
	say("name", name != c.Field(), value.AppendText(nil, name))
	say("open", c.Open, yes)
	say("was", c.Was != "", c.formerNames())
	if len(more) > 0 {
		elements = append(elements, value.AppendRecord(nil, more))
	}
	return value.Field{Name: schemaColumnMark + c.Field(), Enc: value.AppendList(nil, elements...)}
}

// Rename gives the column another name. It remembers the one that it had.
func (c *Column) Rename(to string) {
	id, had := c.Field(), c.Name
	c.ID, c.Name, c.Wants = id, to, ""
	c.remember(had)
	if id == to {
		c.ID = ""
	}
}

// remember adds to the names that the column had, each of which may be several, and drops those that it has
// anyway.
func (c *Column) remember(names ...string) {
	all := strings.Split(c.Was+strings.Join(names, "\n"), "\n")
	slices.Sort(all)
	c.Was = ""
	for _, name := range slices.Compact(all) {
		if name != "" && name != c.Field() && name != cmp.Or(c.Wants, c.Name) {
			c.Was += name + "\n"
		}
	}
}

// formerNames returns the list of the names that the column had.
func (c *Column) formerNames() []byte {
	var names [][]byte
	for name := range strings.Lines(c.Was) {
		names = append(names, value.AppendText(nil, name[:len(name)-1]))
	}
	return value.AppendList(nil, names...)
}

// parseCell reads a field of a schema row: a column, or the key, which has no column name.
func parseCell(field string, v []byte) (Column, bool) {
	if field == schemaKeyField {
		_, ok := keyColumns(v)
		return Column{}, ok
	}
	id, ok := strings.CutPrefix(field, schemaColumnMark)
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
				c.remember(string(text))
			}
		}
	}
	// What is not written as Cell writes it is nothing.
	return c, value.CheckName(c.Name) == nil && c.Digits <= value.MaxScale && bytes.Equal(c.Cell().Enc, v)
}

// nameColumns makes the names of columns differ, in an order that does not depend on who merged whom: a
// column that has kept its name has it, then the one whose ID is first. The others fall back to their IDs, or
// get a number.
func (s *Schema) nameColumns() {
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
				c.Name = numbered(c.Wants, n)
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

// numbered returns a name with a number behind it.
func numbered(name string, n int) string {
	const room = value.MaxNameBytes - len(schemaColumnMark) - 8
	if len(name) > room {
		name = strings.ToValidUTF8(name[:room], "")
	}
	return strings.TrimRight(name, `\`) + "~" + strconv.Itoa(n)
}

// NewID returns the ID for a new column of a name: the name, unless a column has or had it.
func (s *Schema) NewID(name string) string {
	id := name
	for n := 2; s != nil; n++ {
		if _, used := s.byID[id]; !used {
			break
		}
		id = numbered(name, n)
	}
	if id == name {
		return ""
	}
	return id
}

// mergeCells returns what both sides of a merge make of a column: each part of it as one of them has
// changed it. It is false if both have changed a part differently.
func mergeCells(field string, base, ours, theirs []byte) ([]byte, bool) {
	o, isOurs := parseCell(field, ours)
	t, isTheirs := parseCell(field, theirs)
	b, isBase := parseCell(field, base)
	if !isOurs || !isTheirs || field == schemaKeyField {
		return nil, false
	}
	if !isBase {
		b = Column{Name: strings.TrimPrefix(field, schemaColumnMark), Position: min(o.Position, t.Position)} // both have added it
	}
	var ok bool
	out := o
	if out.Type, out.Found, ok = mergeTypes(b, o, t, isBase); !ok {
		return nil, false
	}
	if out.Name, ok = either(b.Name, o.Name, t.Name); !ok {
		return nil, false
	}
	if out.Dropped = o.Dropped || t.Dropped; out.Dropped && o.Dropped != t.Dropped {
		kept := o
		if o.Dropped {
			kept = t
		}
		if kept.Type != b.Type || kept.Name != b.Name {
			return nil, false // one has dropped what the other has worked on
		}
	}
	if out.Position, ok = either(b.Position, o.Position, t.Position); !ok {
		out.Position = min(o.Position, t.Position)
	}
	if out.Digits, ok = either(b.Digits, o.Digits, t.Digits); !ok {
		out.Digits = 0
	}
	out.Counter, _ = either(b.Counter, o.Counter, t.Counter)
	out.Counter = out.Counter && out.CanCount()
	out.Declared = out.Found && (o.Declared || t.Declared)
	out.Open = o.Open && t.Open
	out.ID = strings.TrimPrefix(field, schemaColumnMark)
	if out.ID == out.Name {
		out.ID = ""
	}
	out.remember(t.Was, o.Name, t.Name)
	return out.Cell().Enc, true
}

// mergeTypes merges the types of a column: what was found in the data grows on both sides, and what one side
// has stated stays.
func mergeTypes(b, o, t Column, isBase bool) (value.Type, bool, bool) {
	switch {
	case o.Type == t.Type:
		return o.Type, o.Found && t.Found, true
	case isBase && o.Type == b.Type && o.Found == b.Found:
		return t.Type, t.Found, true
	case isBase && t.Type == b.Type && t.Found == b.Found:
		return o.Type, o.Found, true
	case o.Found && t.Found:
		return o.Type.Join(t.Type), true, true
	}
	return 0, false, false
}

// either returns what two sides make of a value that they began with, and false if both changed it
// differently.
func either[T comparable](base, ours, theirs T) (T, bool) {
	if ours == base {
		return theirs, true
	}
	return ours, theirs == base || ours == theirs
}

// Restated adapts a schema field that declares only a column's name, type and position to this schema, so
// that an existing column keeps its ID. Other fields are returned unchanged.
func (s *Schema) Restated(f value.Field) value.Field {
	c, ok := parseCell(f.Name, f.Enc)
	if !ok || c.ID != "" || f.Name == schemaKeyField || c != (Column{Name: c.Name, Type: c.Type, Position: c.Position}) {
		return f
	}
	was, ok := s.Column(c.Name)
	if !ok {
		if c.ID = s.NewID(c.Name); c.ID == "" {
			return f
		}
		return c.Cell()
	}
	was.Type, was.Position, was.Found, was.Declared, was.Open = c.Type, c.Position, false, false, false
	was.Counter = was.Counter && was.CanCount()
	return was.Cell()
}

// Without returns the field of a schema row that drops the column which a field states, and false if it
// states none.
func (s *Schema) Without(field string) (value.Field, bool) {
	name, _ := strings.CutPrefix(field, schemaColumnMark)
	c, ok := s.Column(name)
	if !ok || name == field {
		return value.Field{}, false
	}
	c.Dropped = true
	return c.Cell(), true
}
