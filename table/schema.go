package table

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"aergo/internal/lists"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/value"
)

// A table's schema is stored as a row, so that schemas merge field by field. Its fields are:
//
//	"key"           the list of the key columns' IDs
//	"col." + ID     a column, which may be a key column: see column.go
//	"rule." + ID    a rule, which package contract/rule interprets
//	"index." + NAME an index: see index.go
//
// Edition 3 adds the fields in parts.go and note.go.
const (
	schemaKeyField = "key"
	columnPrefix   = "col."
	rulePrefix     = "rule."
)

// KeyField is the field of a schema row that lists the columns of the key.
const KeyField = schemaKeyField

// Schema describes the rows of a table. A schema without columns, such as the zero Schema, allows any fields;
// so does a schema whose columns are all Open.
type Schema struct {
	// Key names the columns of the row key, in order. If it is empty, any key is allowed.
	Key []string
	// Columns is sorted by Position, and includes the key columns.
	Columns []Column
	// Dropped holds the dropped columns, whose values in rows are hidden.
	Dropped []Column `json:",omitempty"`
	// Rules holds the encoded rules, named by their IDs.
	Rules []value.Field `json:",omitempty"`
	// Indexes holds the declared indexes, sorted by name.
	Indexes []Index `json:",omitempty"`
	// Notes holds the metadata that higher layers store about the table, by name: see note.go.
	Notes map[string]string `json:",omitempty"`
	// Suspended holds the IDs of the dropped columns whose rules are still in Rules, but are not enforced.
	Suspended []string `json:",omitempty"`
	// Name is the table's name if it has been renamed.
	Name string `json:",omitempty"`
	// IsDropped is set if the table was dropped in edition 3 or later, and has not been defined again.
	IsDropped bool `json:",omitempty"`

	byID     map[string]columnInfo
	keyTypes []value.Type
	shown    []shownColumn     // sorted by ID
	altered  []shownColumn     // the subset of shown whose values Show may change
	retyped  map[string]Column // original definitions of the columns whose type has changed, by ID
	open     bool
	strict   bool   // text columns reject numbers and bools, as in edition 0
	edition  uint64 // edition of the block that reads the schema; 0 outside blocks

	ofFile    *atomic.Pointer[Schema] // the result of OfFile, once it is known
	cells     []shownColumn           // in that result, the subset of shown that holds a file's cells
	cellNames []string                // their names, sorted
}

// columnInfo holds the attributes of a column that execution checks.
type columnInfo struct {
	typ     value.Type
	inKey   bool
	dropped bool
	lenient bool // the column accepts exceptions, if the edition allows them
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
		fields = append(fields, value.Field{Name: rulePrefix + r.Name, Enc: r.Enc})
	}
	for _, x := range s.Indexes {
		fields = append(fields, x.Field())
	}
	for name, text := range s.Notes {
		fields = append(fields, value.Field{Name: NoteField(name), Enc: value.AppendText(nil, text)})
	}
	slices.SortFunc(fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	return fields
}

// HasRules reports whether the table has rules in force. Rules are ignored in a table without a declared key.
func (s *Schema) HasRules() bool { return len(s.Rules) > 0 && len(s.Key) > 0 }

// Column returns the column with the given current name. s may be nil.
func (s *Schema) Column(name string) (Column, bool) {
	if s == nil {
		return Column{}, false
	}
	return lists.Find(s.Columns, func(c Column) bool { return c.Name == name })
}

// Suspends reports whether a rule on the columns with the given IDs is not enforced, because one of the
// columns is dropped.
func (s *Schema) Suspends(ids []string) bool {
	return slices.ContainsFunc(ids, func(id string) bool { return slices.Contains(s.Suspended, id) })
}

// IsOpen reports whether rows may have fields of any name.
func (s *Schema) IsOpen() bool {
	return s == nil || !slices.ContainsFunc(s.Columns, func(c Column) bool { return !c.Open })
}

// ParseSchema reads a schema row. It fails with a *SchemaError if a field does not decode.
func ParseSchema(row []byte) (*Schema, error) {
	s := &Schema{}
	_, s.IsDropped = Lookup(row, DroppedField)
	var fields []value.Field
	fields, s.Suspended = effectiveFields(row)
	for _, f := range fields {
		field, v := f.Name, f.Enc
		if field == NameField && isValidPart(field, v) {
			name, _ := value.AsText(v)
			s.Name = string(name)
			continue
		}
		if field == schemaKeyField {
			s.Key, _ = parseKeyColumns(v)
		}
		if id, ok := strings.CutPrefix(field, rulePrefix); ok {
			s.Rules = append(s.Rules, value.Field{Name: id, Enc: v})
			continue
		}
		if x, ok := parseIndex(field, v); ok {
			s.Indexes = append(s.Indexes, x)
			continue
		}
		if name, text, ok := parseNote(field, v); ok {
			s.SetNote(name, text)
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
	s.disambiguateNames()
	s.sortColumns()
	s.buildLookups()
	s.retyped = retypedColumns(row)
	return s, nil
}

func (s *Schema) sortColumns() {
	slices.SortStableFunc(s.Columns, func(a, b Column) int {
		return cmp.Or(cmp.Compare(a.Position, b.Position), strings.Compare(a.Name, b.Name))
	})
}

// buildLookups computes the unexported fields from the exported fields.
func (s *Schema) buildLookups() {
	s.byID = make(map[string]columnInfo, len(s.Columns))
	s.open = s.IsOpen()
	s.shown, s.keyTypes = nil, nil
	s.ofFile, s.cells, s.cellNames = new(atomic.Pointer[Schema]), nil, nil
	for _, list := range [][]Column{s.Columns, s.Dropped} {
		for i := range list {
			c := &list[i]
			s.byID[c.Field()] = columnInfo{typ: c.Type, dropped: c.Dropped, lenient: c.TakesExceptions(TypesEdition)}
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
		info := s.byID[k]
		info.inKey = true
		s.byID[k] = info
		s.keyTypes = append(s.keyTypes, info.typ)
	}
	slices.SortFunc(s.shown, func(a, b shownColumn) int { return strings.Compare(a.id, b.id) })
	s.altered = slices.DeleteFunc(slices.Clone(s.shown), func(c shownColumn) bool { return !c.altersField(nil) && c.typ != value.TypeText })
}

// UnmarshalJSON implements json.Unmarshaler. It also rebuilds the lookup tables that JSON leaves out.
func (s *Schema) UnmarshalJSON(data []byte) error {
	type plain Schema
	var p plain
	if err := json.Unmarshal(data, &p); err != nil {
		return err
	}
	*s = Schema(p)
	s.buildLookups()
	return nil
}

// parseKeyColumns decodes the list of key columns, and reports whether it is valid: not empty, not too long,
// and without duplicates.
func parseKeyColumns(v []byte) ([]string, bool) {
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

// maxKeyColumns is the maximum number of columns in a key.
const maxKeyColumns = 64

// Fits returns the reason why a field cannot hold the value v, or object.ReasonNone if it can. Unlike FitsIn,
// it rejects any text that does not fit the column's type.
func (s *Schema) Fits(field string, v []byte) object.Reason { return s.checkValue(field, v) }

// FitsIn is like Fits, but accepts text that does not fit the column's type (see [Exception]) if the edition
// allows that.
func (s *Schema) FitsIn(edition uint64, field string, v []byte) object.Reason {
	if s == nil {
		return object.ReasonNone
	}
	inEdition := *s
	inEdition.edition = edition
	return inEdition.checkValue(field, v)
}

// checkValue returns the reason why a field cannot hold v, or ReasonNone. An absent v unsets the field and
// always fits. Unless s is strict, a text column also accepts numbers and bools, which are shown as texts.
func (s *Schema) checkValue(name string, v []byte) object.Reason {
	if s == nil {
		return object.ReasonNone
	}
	info, ok := s.byID[name]
	return s.checkColumnValue(info, ok, v)
}

// checkColumnValue is like checkValue, for a caller that has already looked up the column in s.byID.
func (s *Schema) checkColumnValue(info columnInfo, ok bool, v []byte) object.Reason {
	switch {
	case len(s.byID) == 0 || value.Absent(v):
		return object.ReasonNone
	case s.open && !info.dropped:
		return object.ReasonNone
	case !ok || info.inKey || info.dropped:
		return object.ReasonNoColumn
	case info.lenient && value.NatureOf(v) == value.KindText && editions.Of(s.edition).ExtendedTypes:
		return object.ReasonNone
	case !info.typ.Fits(v) && (s.strict || info.typ != value.TypeText || !isScalar(v)):
		return object.ReasonType
	}
	return object.ReasonNone
}

// columnCache caches the column lookups for the fields of recent operations, by field position. The
// operations of an import all have the same fields, so comparing a name with the cached name is cheaper than
// a map lookup.
type columnCache []cachedColumn

type cachedColumn struct {
	schema *Schema
	field  string
	info   columnInfo
	exists bool
}

// checkValue returns the reason why the field at position i of an operation cannot hold its value, as
// [Schema.checkValue] does. It caches the field's column in c.
func (c *columnCache) checkValue(s *Schema, i int, arg *Arg) object.Reason {
	if s == nil {
		return object.ReasonNone
	}
	for len(*c) <= i {
		*c = append(*c, cachedColumn{})
	}
	column := &(*c)[i]
	if column.schema != s || column.field != arg.Name {
		column.schema, column.field = s, arg.Name
		column.info, column.exists = s.byID[arg.Name]
	}
	return s.checkColumnValue(column.info, column.exists, arg.Value)
}

// checkIncrement is like checkValue for a number that is added to a field.
func (s *Schema) checkIncrement(name string, v []byte) object.Reason {
	reason := s.checkValue(name, v)
	if reason == object.ReasonNone && s != nil && !s.open && s.byID[name].typ == value.TypeText {
		return object.ReasonType
	}
	return reason
}

// isScalar reports whether v is a number or a bool.
func isScalar(v []byte) bool {
	k := value.KindOf(v)
	return k == value.KindInteger || k == value.KindDecimal || k == value.KindBool
}

// checkListOp is like checkValue for an append to or a removal from a field.
func (s *Schema) checkListOp(name string) object.Reason {
	if s == nil || len(s.byID) == 0 {
		return object.ReasonNone
	}
	info, ok := s.byID[name]
	switch {
	case s.open && !info.dropped:
		return object.ReasonNone
	case !ok || info.inKey || info.dropped:
		return object.ReasonNoColumn
	case info.typ != value.TypeList && info.typ != value.TypeAny:
		return object.ReasonType
	}
	return object.ReasonNone
}

// keyFits reports whether a row key has one component per key column, of the type that ComponentType gives.
// Unless s is strict, an integer and its text are interchangeable, because two branches may have created rows
// before they agreed on the column's type.
func (s *Schema) keyFits(tuple []byte) bool {
	if s == nil || len(s.Key) == 0 {
		return true
	}
	var few [4]key.Component
	comps, err := key.AppendDecoded(few[:0], tuple)
	if err != nil || len(comps) != len(s.Key) {
		return false
	}
	for i, c := range comps {
		want, stated := ComponentType(s.keyTypes[i])
		if stated && c.Type() != want &&
			(s.strict || want == key.TypeBytes || c.Type() == key.TypeBytes || !value.IsInteger([]byte(c.String()))) {
			return false
		}
	}
	return true
}

// ComponentType returns the type of key component for a key column of type t: an integer for integers, bytes
// for bytes, and otherwise the value's plain text. stated is false for TypeAny, which allows any component.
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

// schemaCache holds the most recently parsed schema of each table that a Runner has used.
type schemaCache struct {
	edition uint64 // the edition whose rules the schemas follow
	parser  func(row []byte) (*Schema, error)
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

// setEdition selects the edition for parsed schemas, and empties the cache if the edition changes.
func (c *schemaCache) setEdition(edition uint64) {
	if c.edition != edition {
		*c = schemaCache{edition: edition, parser: c.parser}
	}
}

// parse returns the schema that row encodes. It reuses the table's cached schema if the row is unchanged.
func (c *schemaCache) parse(table string, row []byte) (*Schema, error) {
	if c.last == table && bytes.Equal(c.lastHit.row, row) && c.lastHit.schema != nil {
		return c.lastHit.schema, nil
	}
	hit, ok := c.byTable[table]
	if !ok || !bytes.Equal(hit.row, row) {
		if c.parser == nil {
			c.parser = ParseSchema
		}
		shared, err := c.parser(row)
		if err != nil {
			return nil, fmt.Errorf("table %q: %w", table, err)
		}
		s := new(*shared)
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

// RuleID returns the ID of the rule that a field of a schema row holds, and reports whether the field holds a
// rule.
func RuleID(field string) (string, bool) { return strings.CutPrefix(field, rulePrefix) }

// RuleField returns the name of the schema field that holds the rule with the given ID.
func RuleField(id string) string { return rulePrefix + id }
