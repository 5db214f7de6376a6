package table

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"

	"aergo/repo/state/key"
	"aergo/table/value"
)

// From edition 3 on, the field "col." + ID is written once, when the column is added. Every later change is a
// separate field of the schema row, a part, which overrides one attribute of that definition:
//
//	col.qty      ["integer", 1]
//	name.qty     "count"
//	counter.qty  true
//
// Merges, choices, picks and reverts all work field by field, so they need no knowledge of columns to combine
// a new name from one branch with a new type from another. A part that would repeat the definition is absent,
// so a change that is taken back leaves no trace.
//
// A drop is such a field too, and removes nothing: the column's values, rules and indexes stay in the state,
// out of force. Deciding a conflict for the column therefore restores all of them with one write.

// Part is an attribute of a column that merges on its own. Its value is the prefix of its fields.
type Part string

// The parts of a column.
const (
	NamePart     Part = "name."     // a text
	WasPart      Part = "was."      // the list of former names
	TypePart     Part = "type."     // a text: the type, then "declared", "digits=N", "found" and "open" if they apply
	CounterPart  Part = "counter."  // a bool
	PositionPart Part = "position." // an integer
	DroppedPart  Part = "dropped."  // a bool
)

// The fields of a schema row that describe the table as a whole, from edition 3 on.
const (
	// DroppedField is true if the table is dropped. All other fields are then out of force.
	DroppedField = "dropped"
	// NameField is the name of a table that has been renamed. State keys keep its first name, its ID.
	NameField = "name"
)

// columnParts lists the parts in the order in which they apply.
var columnParts = [...]Part{NamePart, WasPart, TypePart, CounterPart, PositionPart, DroppedPart}

// ColumnField returns the field of a schema row that defines the column with the given ID.
func ColumnField(id string) string { return columnPrefix + id }

// Field returns the field of a schema row that holds this part of the column with the given ID.
func (p Part) Field(id string) string { return string(p) + id }

// HasRoomForParts reports whether the names of a column's parts are short enough for fields. A column with a
// longer ID is changed as a whole, as in edition 2.
func HasRoomForParts(id string) bool { return len(PositionPart.Field(id)) <= value.MaxNameBytes }

// SplitPartField returns the part and the column ID that a field of a schema row stands for, and reports
// whether the field is a part.
func SplitPartField(field string) (p Part, id string, ok bool) {
	for _, p := range columnParts {
		if id, ok := strings.CutPrefix(field, string(p)); ok {
			return p, id, true
		}
	}
	return "", "", false
}

// encode returns this part of c.
func (p Part) encode(c Column) []byte {
	switch p {
	case NamePart:
		return value.AppendText(nil, cmp.Or(c.Wants, c.Name))
	case WasPart:
		return c.encodeFormerNames()
	case CounterPart:
		return value.AppendBool(nil, c.Counter)
	case PositionPart:
		return value.AppendUint(nil, c.Position)
	case DroppedPart:
		return value.AppendBool(nil, c.Dropped)
	}

	words := []string{c.Type.String()}
	addWord := func(word string, applies bool) {
		if applies {
			words = append(words, word)
		}
	}
	addWord("declared", c.Declared)
	addWord("digits="+strconv.FormatUint(c.Digits, 10), c.Digits > 0)
	addWord("found", c.Found)
	addWord("open", c.Open)
	return value.AppendText(nil, strings.Join(words, " "))
}

// Differs reports whether two columns differ in this part.
func (p Part) Differs(a, b Column) bool { return !bytes.Equal(p.encode(a), p.encode(b)) }

// Value returns the value of the field that gives the column defined as base this part of c. It is nil if the
// definition says so already.
func (p Part) Value(base, c Column) []byte {
	if !p.Differs(base, c) {
		return nil
	}
	return p.encode(c)
}

// Apply returns c with this part set to enc, which must be nil or valid. For nil it returns c.
func (p Part) Apply(c Column, enc []byte) Column {
	if enc == nil {
		return c
	}
	switch p {
	case NamePart:
		name, _ := value.AsText(enc)
		id := c.Field()
		c.Name, c.ID = string(name), id
		if c.Name == id {
			c.ID = ""
		}
		c.addFormerNames()
	case WasPart:
		for e := range value.Elements(enc) {
			name, _ := value.AsText(e)
			c.addFormerNames(string(name))
		}
	case TypePart:
		c.applyType(enc)
	case CounterPart:
		c.Counter, _ = value.AsBool(enc)
	case PositionPart:
		c.Position, _ = value.AsUint(enc)
	case DroppedPart:
		c.Dropped, _ = value.AsBool(enc)
	}
	return c
}

func (c *Column) applyType(enc []byte) {
	text, _ := value.AsText(enc)
	words := strings.Split(string(text), " ")
	c.Type, _ = value.ParseType(words[0])
	c.Declared = slices.Contains(words, "declared")
	c.Found = slices.Contains(words, "found")
	c.Open = slices.Contains(words, "open")
	c.Digits = 0
	for _, word := range words {
		if digits, ok := strings.CutPrefix(word, "digits="); ok {
			c.Digits, _ = strconv.ParseUint(digits, 10, 64)
		}
	}
}

// isPartField reports whether a field of a schema row is one of those that edition 3 has added.
func isPartField(field string) bool {
	_, _, isPart := SplitPartField(field)
	return isPart || field == DroppedField || field == NameField
}

// isValidPart reports whether field is one of the fields that edition 3 has added, and enc a canonical value
// for it.
func isValidPart(field string, enc []byte) bool {
	isName := func(enc []byte) bool {
		name, ok := value.AsText(enc)
		return ok && value.CheckName(string(name)) == nil
	}

	p, id, isPart := SplitPartField(field)
	switch {
	case field == DroppedField:
		return bytes.Equal(enc, value.AppendBool(nil, true))
	case field == NameField:
		name, ok := value.AsText(enc)
		return ok && key.CheckTable(string(name)) == nil
	case !isPart || value.CheckName(id) != nil || p == NamePart && !isName(enc):
		return false
	case p == WasPart: // in any order, since merges join such lists by element
		isWrong := func(e []byte) bool { return !isName(e) }
		return value.KindOf(enc) == value.KindList && !slices.ContainsFunc(slices.Collect(value.Elements(enc)), isWrong)
	}
	c := p.Apply(Column{Name: id}, enc)
	return c.Digits <= value.MaxScale && bytes.Equal(p.encode(c), enc)
}

// IsDropField reports whether a field of a schema row says whether the table or a column is dropped.
func IsDropField(field string) bool {
	return field == DroppedField || strings.HasPrefix(field, string(DroppedPart))
}

// StoredSchema is a schema row as it is stored, by field. Unlike a Schema, it also has the definitions that a
// drop has put out of force.
type StoredSchema map[string][]byte

// ReadStoredSchema indexes the fields of a schema row, which may be nil.
func ReadStoredSchema(row []byte) StoredSchema {
	s := StoredSchema{}
	for name, enc := range Fields(row) {
		s[string(name)] = enc
	}
	return s
}

// IsDropped reports whether the table is dropped.
func (s StoredSchema) IsDropped() bool { return s[DroppedField] != nil }

// Name returns the name that the table was given in place of its ID, or "" if it has none or is dropped.
func (s StoredSchema) Name() string {
	if s.IsDropped() {
		return ""
	}
	name, _ := value.AsText(s[NameField])
	return string(name)
}

// Key returns the IDs of the key columns.
func (s StoredSchema) Key() []string {
	ids, _ := parseKeyColumns(s[schemaKeyField])
	return ids
}

// ColumnIDs returns the sorted IDs of all columns, including the dropped ones.
func (s StoredSchema) ColumnIDs() []string {
	var ids []string
	for field := range s {
		if id, ok := strings.CutPrefix(field, columnPrefix); ok {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// Definition returns a column without its parts, and reports whether the schema defines it. Otherwise the
// result describes an undeclared field, which may hold anything.
func (s StoredSchema) Definition(id string) (Column, bool) {
	c, ok := ParseColumn(ColumnField(id), s[ColumnField(id)])
	if !ok {
		return Column{Name: id, Open: true}, false
	}
	return c, true
}

// Column is like Definition, but applies the parts.
func (s StoredSchema) Column(id string) (Column, bool) {
	c, ok := s.Definition(id)
	for _, p := range columnParts {
		c = p.Apply(c, s[p.Field(id)])
	}
	return c, ok
}

// effectiveColumn is like Column, but settles the contradictions that parts from different branches can
// leave: only numbers count, and a column of the key cannot go, since the rows are found by it.
func (s StoredSchema) effectiveColumn(id string, keyIDs []string) (Column, bool) {
	c, ok := s.Column(id)
	if s[TypePart.Field(id)] != nil || s[CounterPart.Field(id)] != nil {
		c.Counter = c.Counter && c.CanCount()
	}
	if s[DroppedPart.Field(id)] != nil && slices.Contains(keyIDs, id) {
		c.Dropped = false
	}
	return c, ok
}

// HasParts reports whether a schema row has fields that edition 3 has added.
func HasParts(row []byte) bool {
	for name := range Fields(row) {
		if isPartField(string(name)) {
			return true
		}
	}
	return false
}

// effectiveFields returns the fields of a schema row that are in force, with each column's parts applied to
// its definition. suspended are the IDs of the columns that a part has dropped. Invalid fields are kept.
func effectiveFields(row []byte) (fields []value.Field, suspended []string) {
	fields = FieldList(row)
	if !HasParts(row) {
		return fields, nil
	}

	s := ReadStoredSchema(row)
	keyIDs := s.Key()
	for i := range fields {
		id, isColumn := strings.CutPrefix(fields[i].Name, columnPrefix)
		c, ok := s.effectiveColumn(id, keyIDs)
		if !isColumn || !ok {
			continue
		}
		if c.Dropped && s[DroppedPart.Field(id)] != nil {
			suspended = append(suspended, id)
		}
		c.Dropped = c.Dropped || s.IsDropped()
		fields[i] = c.Cell()
	}

	isSuspended := func(id string) bool { return slices.Contains(suspended, id) }
	return slices.DeleteFunc(fields, func(f value.Field) bool {
		if isValidPart(f.Name, f.Enc) {
			return f.Name != NameField || s.IsDropped()
		}
		index, _ := parseIndex(f.Name, f.Enc)
		return s.IsDropped() && !IsColumnField(f.Name) || slices.ContainsFunc(index.Columns, isSuspended)
	}), suspended
}

// ShowSchemaRow converts a schema row to the form that users see, in which each column is one field.
func ShowSchemaRow(row []byte) []byte {
	if !HasParts(row) {
		return row
	}
	fields, _ := effectiveFields(row)
	shown, err := AppendRow(nil, fields)
	if err != nil {
		return row
	}
	return shown
}

// Accepts reports whether the column's type allows v, at least as an exception.
func (c *Column) Accepts(v []byte) bool {
	return c.Open || c.Type.Fits(v) || c.Type == value.TypeText && isScalar(v) ||
		c.TakesExceptions(TypesEdition) && value.NatureOf(v) == value.KindText
}

// MergeSchemaField joins the values that two sides have given to a field of a schema row, and reports whether
// they are compatible. base, ours and theirs are the schema rows.
func MergeSchemaField(field string, base, ours, theirs []byte) ([]byte, bool) {
	b, o, t := ReadStoredSchema(base), ReadStoredSchema(ours), ReadStoredSchema(theirs)
	p, id, isPart := SplitPartField(field)
	if !isPart {
		return mergeColumnCells(field, b[field], o[field], t[field])
	}

	baseColumn, hasBase := b.Column(id)
	merged, _ := o.Column(id)
	other, _ := t.Column(id)
	switch p {
	case WasPart:
		merged.addFormerNames(other.Was)
	case PositionPart:
		merged.Position = min(merged.Position, other.Position)
	case TypePart:
		if !merged.mergeType(baseColumn, other, hasBase) {
			return nil, false
		}
	default:
		return nil, false
	}
	return p.encode(merged), true
}

// IsSchemaSet reports whether a field of a schema row holds a list whose elements are independent. Mixing the
// elements of any other list would give a column, key, index or rule that neither side wrote.
func IsSchemaSet(field string) bool {
	return strings.HasPrefix(field, string(WasPart)) || field == RuleField(HandedOverRule)
}
