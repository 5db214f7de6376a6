package table

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"

	"aergo/repo/state/key"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// From edition 3 on, the field "col." + ID is written once, when the column is added. Every later change is a
// separate field of the schema row, a part, which overrides one attribute of that definition:
//
//	col.qty      ["integer", 1]
//	name.qty     "count"
//	counter.qty  true
//
// Merges, conflict resolutions, cherry-picks and reverts all work field by field, so they need no knowledge
// of columns to combine a new name from one branch with a new type from another. A part that would repeat the
// definition is absent, so a change that is undone leaves no trace.
//
// A drop is such a field too, and removes nothing: the column's values, rules and indexes stay in the state,
// but have no effect. Resolving a conflict in favor of the column therefore restores all of them with one
// write.

// Part is an attribute of a column, such as its name or type, that is stored and merged separately from the
// other attributes. The string is the prefix of the schema fields that store this attribute, such as "name.".
type Part string

// The attributes of a column that are stored and merged separately.
const (
	NamePart     Part = "name."     // the column's name, a text
	WasPart      Part = "was."      // the list of former names
	TypePart     Part = "type."     // a text: the type, then "declared", "digits=N", "found" and "open" if they apply
	CounterPart  Part = "counter."  // whether the column is a counter, a bool
	PositionPart Part = "position." // the column's position, an integer
	DroppedPart  Part = "dropped."  // whether the column is dropped, a bool
)

// The fields of a schema row that describe the table as a whole, from edition 3 on.
const (
	// DroppedField is true if the table is dropped. All other fields then have no effect.
	DroppedField = "dropped"
	// NameField holds the current name of a table that has been renamed. State keys continue to use the
	// table's original name, which serves as its ID.
	NameField = "name"
)

// columnParts lists every [Part] of a column, in the order in which they are applied.
var columnParts = [...]Part{NamePart, WasPart, TypePart, CounterPart, PositionPart, DroppedPart}

// ColumnField returns the field of a schema row that defines the column with the given ID.
func ColumnField(id string) string { return columnPrefix + id }

// Field returns the name of the field of a schema row that stores the attribute p, such as the name or the
// type, of the column with the given ID.
func (p Part) Field(id string) string { return string(p) + id }

// HasRoomForParts reports whether a column's ID is short enough that every [Part] prefix plus the ID is a
// valid field name. A column with a longer ID is changed as a whole, as in edition 2.
func HasRoomForParts(id string) bool { return len(PositionPart.Field(id)) <= value.MaxNameBytes }

// SplitPartField splits the name of a schema field that stores one attribute of a column into the attribute
// (a [Part]) and the column's ID. ok is false for any other field.
func SplitPartField(field string) (p Part, id string, ok bool) {
	for _, p := range columnParts {
		if id, ok := strings.CutPrefix(field, string(p)); ok {
			return p, id, true
		}
	}
	return "", "", false
}

// encode returns the encoded value of the attribute p of column c.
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

// Differs reports whether two columns differ in the attribute p.
func (p Part) Differs(a, b Column) bool { return !bytes.Equal(p.encode(a), p.encode(b)) }

// Value returns the value to store in the schema field for the column attribute p, so that a column whose
// original definition is base gets the attribute that c has. It returns nil if base and c already agree.
func (p Part) Value(base, c Column) []byte {
	if !p.Differs(base, c) {
		return nil
	}
	return p.encode(c)
}

// Apply returns c with the attribute p set to enc, which must be nil or valid. If enc is nil, it returns c
// unchanged.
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

// isPartField reports whether a field of a schema row overrides an attribute of a column (see [Part]), or is
// DroppedField or NameField. Edition 3 introduced these fields.
func isPartField(field string) bool {
	_, _, isPart := SplitPartField(field)
	return isPart || field == DroppedField || field == NameField
}

// isValidPart reports whether the schema field named field is DroppedField, NameField or an attribute of a
// column (see [Part]), and enc is a canonical value for that field.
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
	case p == WasPart: // any order is valid, since merges join these lists by element
		isWrong := func(e []byte) bool { return !isName(e) }
		return value.KindOf(enc) == value.KindList && !slices.ContainsFunc(slices.Collect(value.Elements(enc)), isWrong)
	}
	c := p.Apply(Column{Name: id}, enc)
	return c.Digits <= value.MaxScale && bytes.Equal(p.encode(c), enc)
}

// IsDropField reports whether a field of a schema row is the drop marker of the table or of a column.
func IsDropField(field string) bool {
	return field == DroppedField || strings.HasPrefix(field, string(DroppedPart))
}

// StoredSchema maps the fields of a schema row to their stored values. Unlike a Schema, it includes the
// definitions that a drop has disabled.
type StoredSchema map[string][]byte

// ReadStoredSchema indexes the fields of a schema row, which may be nil.
func ReadStoredSchema(row []byte) StoredSchema { return rowcodec.ByName(row) }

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

// Definition returns a column as it was first defined, without the later changes in its [Part] fields. It
// reports whether the schema defines the column. If not, the result describes an undeclared field, which may
// hold anything.
func (s StoredSchema) Definition(id string) (Column, bool) {
	c, ok := ParseColumn(ColumnField(id), s[ColumnField(id)])
	if !ok {
		return Column{Name: id, Open: true}, false
	}
	return c, true
}

// Column returns the current definition of the column with the given ID. It is like Definition, but applies
// later changes, such as a new name or type, which are stored in separate schema fields (see [Part]).
func (s StoredSchema) Column(id string) (Column, bool) {
	c, ok := s.Definition(id)
	for _, p := range columnParts {
		c = p.Apply(c, s[p.Field(id)])
	}
	return c, ok
}

// effectiveColumn is like Column, but resolves the contradictions that can arise when a column's attributes
// ([Part]) are merged from different branches. Only a column that holds numbers can be a counter. A key
// column cannot be dropped, since it identifies the rows.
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

// HasParts reports whether a schema row has a field that overrides an attribute of a column (a [Part]), a
// DroppedField or a NameField. All of these require edition 3.
func HasParts(row []byte) bool {
	for name := range Fields(row) {
		if isPartField(string(name)) {
			return true
		}
	}
	return false
}

// effectiveFields returns the fields of a schema row that are in force. Later changes to a column are stored
// as separate fields (see [Part]), and it applies them to the column's definition. suspended holds the IDs of
// the columns that such a change has dropped. Invalid fields are kept.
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

// Accepts reports whether the column allows v, either as a value of its type or as text that does not fit the
// type (see [Exception]).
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
		return MergeColumn(field, b[field], o[field], t[field])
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

// IsSchemaSet reports whether a field of a schema row holds a list whose elements are independent, so that a
// merge may combine elements from both sides. Doing that with any other list would give a column, key, index
// or rule that neither side wrote.
func IsSchemaSet(field string) bool {
	return strings.HasPrefix(field, string(WasPart)) || field == RuleField(HandedOverRule)
}
