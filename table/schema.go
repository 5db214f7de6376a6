package table

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/value"
)

// A table's schema is a row of its own, so that schemas merge field by field. Its field "key" is the list of
// the key columns, and for each column the field "col." + ID is a cell: see column.go. A column of the key
// may have such a field too.
//
// A field "rule." + ID is a rule of the table. What it means is not this package's business: see package
// rule. Fields that declare indexes are in index.go.
const (
	schemaKeyField   = "key"
	schemaColumnMark = "col."
	schemaRuleMark   = "rule."
)

// KeyField is the field of a schema row that lists the columns of the key.
const KeyField = schemaKeyField

// Schema is what a table's rows must look like. The zero Schema, like one without columns,
// lets rows have any fields; so does one whose columns are all Open.
type Schema struct {
	// Key names the columns of the row key, in order; none says nothing about it.
	Key []string
	// Columns are in the order of Position, those of the key included.
	Columns []Column
	// Dropped are columns that were there: what rows hold of them is not shown.
	Dropped []Column `json:",omitempty"`
	// Rules are the fields of the schema row that say them, by their IDs.
	Rules []value.Field `json:",omitempty"`
	// Indexes are those that are declared, by their names.
	Indexes []Index `json:",omitempty"`

	byID     map[string]columnUse
	keyTypes []value.Type
	shown    []shownColumn // by ID
	differ   []shownColumn // those whose fields may be shown differently than they are
	open     bool
	strict   bool   // by the rules of edition 0
	edition  uint64 // of the block that reads it; 0 outside blocks
}

// columnUse is what blocks know of a column.
type columnUse struct {
	typ     value.Type
	inKey   bool
	dropped bool
	lenient bool // it takes exceptions, in the editions that have them
}

// Fields returns the fields of the schema row that encodes s, ascending by name.
func (s *Schema) Fields() []value.Field {
	var names [][]byte
	for _, k := range s.Key {
		if c, ok := s.Column(k); ok {
			k = c.Field()
		}
		names = append(names, value.AppendText(nil, k))
	}
	var fields []value.Field
	if len(names) > 0 {
		fields = append(fields, value.Field{Name: schemaKeyField, Enc: value.AppendList(nil, names...)})
	}
	for _, list := range [][]Column{s.Columns, s.Dropped} {
		for i := range list {
			fields = append(fields, list[i].Cell())
		}
	}
	for _, r := range s.Rules {
		fields = append(fields, value.Field{Name: schemaRuleMark + r.Name, Enc: r.Enc})
	}
	for _, x := range s.Indexes {
		fields = append(fields, x.Field())
	}
	slices.SortFunc(fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	return fields
}

// HasRules says whether the table keeps to rules. Those of a table that states no key say nothing.
func (s *Schema) HasRules() bool { return len(s.Rules) > 0 && len(s.Key) > 0 }

// Column returns the column of a name.
func (s *Schema) Column(name string) (Column, bool) {
	if s == nil {
		return Column{}, false
	}
	i := slices.IndexFunc(s.Columns, func(c Column) bool { return c.Name == name })
	if i < 0 {
		return Column{}, false
	}
	return s.Columns[i], true
}

// IsOpen says whether rows may have fields of any name.
func (s *Schema) IsOpen() bool {
	return s == nil || !slices.ContainsFunc(s.Columns, func(c Column) bool { return !c.Open })
}

// ParseSchema reads a schema row. It fails with a *SchemaError if a field does not decode.
func ParseSchema(row []byte) (*Schema, error) {
	s := &Schema{}
	for name, v := range Fields(row) {
		field := string(name)
		if field == schemaKeyField {
			s.Key, _ = keyColumns(v)
		}
		if id, ok := strings.CutPrefix(field, schemaRuleMark); ok {
			s.Rules = append(s.Rules, value.Field{Name: id, Enc: v})
			continue
		}
		if x, ok := parseIndex(field, v); ok {
			s.Indexes = append(s.Indexes, x)
			continue
		}
		column, ok := parseCell(field, v)
		switch {
		case !ok:
			return nil, &SchemaError{field}
		case column.Dropped:
			s.Dropped = append(s.Dropped, column)
		case column.Name != "":
			s.Columns = append(s.Columns, column)
		}
	}
	s.nameColumns()
	s.sort()
	s.index()
	return s, nil
}

func (s *Schema) sort() {
	slices.SortStableFunc(s.Columns, func(a, b Column) int {
		return cmp.Or(cmp.Compare(a.Position, b.Position), strings.Compare(a.Name, b.Name))
	})
}

// index makes the columns findable.
func (s *Schema) index() {
	s.byID = make(map[string]columnUse, len(s.Columns))
	s.open, s.shown, s.keyTypes = s.IsOpen(), nil, nil
	for _, list := range [][]Column{s.Columns, s.Dropped} {
		for i := range list {
			c := &list[i]
			s.byID[c.Field()] = columnUse{typ: c.Type, dropped: c.Dropped, lenient: c.TakesExceptions(TypesEdition)}
			s.shown = append(s.shown, shownColumn{id: c.Field(), name: c.Name, typ: c.Type, dropped: c.Dropped})
		}
	}
	for _, k := range s.Key {
		if c, ok := s.Column(k); ok {
			k = c.Field()
		}
		if i := slices.IndexFunc(s.shown, func(c shownColumn) bool { return c.id == k }); i >= 0 {
			s.shown[i].inKey = true
		} else {
			s.shown = append(s.shown, shownColumn{id: k, name: k, inKey: true})
		}
		use := s.byID[k]
		use.inKey = true
		s.byID[k] = use
		s.keyTypes = append(s.keyTypes, use.typ)
	}
	slices.SortFunc(s.shown, func(a, b shownColumn) int { return strings.Compare(a.id, b.id) })
	s.differ = slices.DeleteFunc(slices.Clone(s.shown), func(c shownColumn) bool { return !c.shows(nil) && c.typ != value.TypeText })
}

// UnmarshalJSON implements json.Unmarshaler: what encoding/json makes of a Schema is read back as one that
// works.
func (s *Schema) UnmarshalJSON(data []byte) error {
	type plain Schema
	var p plain
	if err := json.Unmarshal(data, &p); err != nil {
		return err
	}
	*s = Schema(p)
	s.index()
	return nil
}

// keyColumns reads the list of the key's columns, at least one and none twice.
func keyColumns(v []byte) ([]string, bool) {
	var names []string
	for e := range value.Elements(v) {
		name, ok := value.AsText(e)
		if !ok || value.CheckName(string(name)) != nil || slices.Contains(names, string(name)) {
			return nil, false
		}
		names = append(names, string(name))
		if len(names) > maxKeyColumns {
			return nil, false
		}
	}
	return names, len(names) > 0
}

// maxKeyColumns bounds the columns of a key; each takes a byte of it at least.
const maxKeyColumns = 64

// Fits returns why a field cannot hold a value, or object.ReasonNone if it can. It allows no exceptions.
func (s *Schema) Fits(field string, v []byte) object.Reason { return s.reasonOf(field, v) }

// FitsIn is Fits for a block of an edition, which may write exceptions.
func (s *Schema) FitsIn(edition uint64, field string, v []byte) object.Reason {
	if s == nil {
		return object.ReasonNone
	}
	by := *s
	by.edition = edition
	return by.reasonOf(field, v)
}

// reasonOf says why a field of a put may not hold v, or ReasonNone. An absent v unsets it.
// A column of texts takes numbers and bools as well, which stand in it as texts.
func (s *Schema) reasonOf(name string, v []byte) object.Reason {
	if s == nil || len(s.byID) == 0 || value.Absent(v) {
		return object.ReasonNone
	}
	use, ok := s.byID[name]
	switch {
	case s.open && !use.dropped:
		return object.ReasonNone
	case !ok || use.inKey || use.dropped:
		return object.ReasonNoColumn
	case use.lenient && editions.Of(s.edition).ExtendedTypes && value.NatureOf(v) == value.KindText:
		return object.ReasonNone
	case !use.typ.Fits(v) && (s.strict || use.typ != value.TypeText || !isScalar(v)):
		return object.ReasonType
	}
	return object.ReasonNone
}

// reasonOfNumber is reasonOf for a number that is added to a field.
func (s *Schema) reasonOfNumber(name string, v []byte) object.Reason {
	reason := s.reasonOf(name, v)
	if reason == object.ReasonNone && s != nil && !s.open && s.byID[name].typ == value.TypeText {
		return object.ReasonType
	}
	return reason
}

// isScalar says whether a value is a number or a bool.
func isScalar(v []byte) bool {
	k := value.KindOf(v)
	return k == value.KindInteger || k == value.KindDecimal || k == value.KindBool
}

// reasonOfElement is reasonOf for an element that joins or leaves the list in a field.
func (s *Schema) reasonOfElement(name string) object.Reason {
	if s == nil || len(s.byID) == 0 {
		return object.ReasonNone
	}
	use, ok := s.byID[name]
	switch {
	case s.open && !use.dropped:
		return object.ReasonNone
	case !ok || use.inKey || use.dropped:
		return object.ReasonNoColumn
	case use.typ != value.TypeList && use.typ != value.TypeAny:
		return object.ReasonType
	}
	return object.ReasonNone
}

// keyFits says whether a row key has a component for each column of the key, of the type that ComponentType
// states. An integer may be written as a text, and stand in a column of texts: two branches may have made
// rows before they agreed on the column.
func (s *Schema) keyFits(tuple []byte) bool {
	if s == nil || len(s.Key) == 0 {
		return true
	}
	comps, err := key.Decode(tuple)
	if err != nil || len(comps) != len(s.Key) {
		return false
	}
	for i, c := range comps {
		want, stated := ComponentType(s.keyTypes[i])
		if stated && c.Type() != want && (s.strict || want == key.TypeBytes || c.Type() == key.TypeBytes || !value.IsInteger([]byte(c.String()))) {
			return false
		}
	}
	return true
}

// ComponentType returns the type of key component that a key column of type t has, and whether it is fixed:
// an integer for integer, bytes for bytes, and text, the value's plain form, for the others; of type any it
// may be each.
func ComponentType(t value.Type) (want key.Type, stated bool) {
	switch t {
	case value.TypeAny:
		return 0, false
	case value.TypeInteger:
		return key.TypeInt, true
	case value.TypeBytes:
		return key.TypeBytes, true
	}
	return key.TypeText, true
}

// schemaCache keeps the parsed schemas of the tables that a Runner meets.
type schemaCache struct {
	edition uint64 // by whose rules they are read
	byTable map[string]cachedSchema
	last    string
	lastHit cachedSchema
}

type cachedSchema struct {
	row    []byte
	schema *Schema
}

// maxCachedSchemas bounds the cache, which is emptied when it is full.
const maxCachedSchemas = 256

// follow makes the cache read schemas by the rules of an edition.
func (c *schemaCache) follow(edition uint64) {
	if c.edition != edition {
		*c = schemaCache{edition: edition}
	}
}

// parse returns the schema that a schema row says, parsing it only if it is another row than the table's
// last.
func (c *schemaCache) parse(table string, row []byte) (*Schema, error) {
	if c.last == table && bytes.Equal(c.lastHit.row, row) && c.lastHit.schema != nil {
		return c.lastHit.schema, nil
	}
	hit, ok := c.byTable[table]
	if !ok || !bytes.Equal(hit.row, row) {
		s, err := ParseSchema(row)
		if err != nil {
			return nil, fmt.Errorf("table %q: %w", table, err)
		}
		s.strict, s.edition = !editions.Of(c.edition).ScalarsInText, c.edition
		if c.byTable == nil || len(c.byTable) >= maxCachedSchemas {
			c.byTable = map[string]cachedSchema{}
		}
		hit = cachedSchema{row: bytes.Clone(row), schema: s}
		c.byTable[strings.Clone(table)] = hit
	}
	c.last, c.lastHit = table, hit
	return hit.schema, nil
}

// RuleID returns the ID of the rule that a field of a schema row says, and whether it says one.
func RuleID(field string) (string, bool) { return strings.CutPrefix(field, schemaRuleMark) }

// RuleField returns the field of a schema row that says the rule of an ID.
func RuleField(id string) string { return schemaRuleMark + id }
