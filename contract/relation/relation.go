// Package relation presents the tables of a ledger to AERGOSQL: it converts their columns, keys and rows to
// values of the language, and back.
//
// A program refers to columns by their current names, while rows and rules use column IDs. A missing field
// reads as NULL. A key is looked up in the form that the schema's column types give it.
package relation

import (
	"bytes"
	"math/big"
	"slices"

	"aergo/contract/lang"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// Table is a table as a program sees it.
type Table struct {
	*lang.Table
	Schema *table.Schema
	fields []string // by column: the field name in stored rows
	types  []value.Type
	inKey  []int // by column: the position in the key, or -1
}

// Of returns the table with the given name and schema. It returns nil if the schema declares no key, because
// a program could not identify its rows.
func Of(name string, s *table.Schema) *Table {
	if s == nil || len(s.Key) == 0 {
		return nil
	}
	t := &Table{Table: &lang.Table{Name: name, Key: s.Key}, Schema: s}
	add := func(name, field string, typ value.Type) {
		known := typ
		if typ.IsDate() { // the language has no dates
			known = value.TypeText
		}
		t.Columns = append(t.Columns, lang.Column{Name: name, Type: known.String()})
		t.fields, t.types = append(t.fields, field), append(t.types, typ)
		t.inKey = append(t.inKey, slices.Index(s.Key, name))
	}
	for _, name := range s.Key {
		if _, stated := s.Column(name); !stated {
			add(name, name, value.TypeAny)
		}
	}
	for i := range s.Columns {
		c := &s.Columns[i]
		add(c.Name, c.Field(), c.Type)
	}
	return t
}

// IndexOfID returns the index of the column with the given ID, or -1 if there is none.
func (t *Table) IndexOfID(id string) int { return slices.Index(t.fields, id) }

// ID returns the ID of the named column, and whether the column exists.
func (t *Table) ID(name string) (string, bool) {
	i := t.ColumnIndex(name)
	if i < 0 {
		return "", false
	}
	return t.fields[i], true
}

// InKey reports whether a column, by its index, is part of the key.
func (t *Table) InKey(column int) bool { return t.inKey[column] >= 0 }

// Tuple encodes values as the leading components of a key. It returns false if no row can have these values.
func (t *Table) Tuple(values []lang.Value) ([]byte, bool, error) {
	var few [4]key.Component
	comps := few[:0]
	for i, v := range values {
		typ := value.TypeAny
		if at := slices.Index(t.inKey, i); at >= 0 {
			typ = t.types[at]
		}
		c, ok, err := keyComponent(typ, v)
		if err != nil || !ok {
			return nil, false, err
		}
		comps = append(comps, c)
	}
	tuple, err := key.Encode(comps...)
	if err != nil {
		return nil, false, &lang.Refusal{Words: err.Error()}
	}
	return tuple, true, nil
}

// Bounds returns a range [from, to) of encoded keys that contains all rows of the search. prefix is the
// encoding of the search's key. Conditions on the next column of the key narrow the range if that column
// holds integers or texts, whose encodings sort as their values do.
func (t *Table) Bounds(prefix []byte, s lang.Search) (from, to []byte) {
	from, to = prefix, append(slices.Clip(prefix), 0xff)
	for _, c := range s.Where {
		typ := t.types[c.Column]
		isOrdered := typ == value.TypeInteger && c.Value.Kind() == lang.Number || typ == value.TypeText && c.Value.Kind() == lang.Text
		if t.inKey[c.Column] != len(s.Key) || !isOrdered {
			continue
		}
		at, ok, err := t.Tuple(append(slices.Clip(s.Key), c.Value))
		if err != nil || !ok {
			continue
		}

		low, high, after := from, to, append(slices.Clip(at), 0xff)
		switch c.Relation {
		case lang.Equal:
			low, high = at, after
		case lang.Less:
			high = at
		case lang.AtMost:
			high = after
		case lang.Greater:
			low = after
		case lang.AtLeast:
			low = at
		}
		if bytes.Compare(low, from) > 0 {
			from = low
		}
		if bytes.Compare(high, to) < 0 {
			to = high
		}
	}
	return from, to
}

// OrderedKeyColumn returns the index of the column at the given position of the key if it holds integers or
// texts, and otherwise -1.
func (t *Table) OrderedKeyColumn(position int) int {
	column := slices.Index(t.inKey, position)
	if column < 0 || t.types[column] != value.TypeInteger && t.types[column] != value.TypeText {
		return -1
	}
	return column
}

// SortsByValue reports whether rest, the part of an encoded key from the given column on, begins with a value
// of that column's type. Keys for which this is true are sorted by their values in that column. column must
// be a result of OrderedKeyColumn.
func (t *Table) SortsByValue(column int, rest []byte) bool {
	comps, err := key.Decode(rest)
	if err != nil || len(comps) == 0 {
		return false
	}
	if t.types[column] == value.TypeText {
		return comps[0].Type() == key.TypeText
	}
	_, ok := comps[0].Int()
	return ok
}

// keyComponent converts v to a component of a key column of type typ. It returns false if such a column
// cannot hold v.
func keyComponent(typ value.Type, v lang.Value) (key.Component, bool, error) {
	text, isText := v.AsText()
	if isText && v.Kind() == lang.Bytes {
		return key.Bytes([]byte(text)), typ == value.TypeBytes || typ == value.TypeAny, nil
	}
	if isText {
		return key.Text(text), typ != value.TypeInteger && typ != value.TypeBytes, nil
	}
	if n, ok := v.AsSmallInt(); ok && (typ == value.TypeInteger || typ == value.TypeAny) {
		return key.Int(n), true, nil
	}
	enc, err := v.Append(nil)
	if err != nil || v.Kind() == lang.Null || !v.IsKnown() {
		return key.Component{}, false, err
	}
	if typ == value.TypeInteger || typ == value.TypeAny {
		if n, ok := value.AsNumber(enc); ok {
			whole, rest := new(big.Int).QuoRem(n.Coefficient, new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n.Scale)), nil), new(big.Int))
			if rest.Sign() == 0 {
				return key.BigInt(whole), true, nil
			}
		}
		if typ == value.TypeInteger {
			return key.Component{}, false, nil
		}
	}
	return key.Text(string(value.AppendPlain(nil, enc))), true, nil
}

// componentValue converts a component of a key column of type typ to a value.
func componentValue(typ value.Type, c key.Component) (lang.Value, error) {
	if s, ok := c.Text(); ok {
		if typ == value.TypeDecimal || typ == value.TypeBool || typ == value.TypeInteger {
			if enc, err := value.ParsePlain(nil, typ, []byte(s)); err == nil {
				return lang.Of(enc)
			}
		}
		return lang.OfText(s), nil
	}
	if b, ok := c.Bytes(); ok {
		return lang.Of(value.AppendBytes(nil, b))
	}
	if n, ok := c.Int(); ok && typ != value.TypeText {
		return lang.OfInt(n), nil
	}
	n, ok := c.BigInt()
	if !ok {
		return lang.Value{}, nil
	}
	enc, err := value.AppendBigInt(nil, n)
	if err != nil {
		return lang.Value{}, &lang.Refusal{Words: err.Error()}
	}
	if typ == value.TypeText {
		return lang.OfText(c.String()), nil
	}
	return lang.Of(enc)
}

// Row is a row of a table.
type Row struct {
	Table *Table
	Tuple []byte // the encoded key
	Data  []byte // the encoded fields
	// HasFiles is set if the reader supports file values. Otherwise reading a file is refused.
	HasFiles bool
	key      []key.Component
}

// Value implements lang.Row.
func (r *Row) Value(column int) (lang.Value, error) {
	if at := r.Table.inKey[column]; at >= 0 {
		if r.key == nil {
			comps, err := key.Decode(r.Tuple)
			if err != nil {
				return lang.Value{}, err
			}
			r.key = comps
		}
		if at >= len(r.key) {
			return lang.Value{}, nil
		}
		return componentValue(r.Table.types[column], r.key[at])
	}
	enc, ok := table.Lookup(r.Data, r.Table.fields[column])
	if !ok {
		return lang.Value{}, nil
	}
	if r.HasFiles && value.KindOf(enc) == value.KindFile {
		return lang.OfAny(enc)
	}
	return r.Table.displayValue(column, enc)
}

// displayValue decodes a field by the type of its column: a number or a bool in a text column becomes a text.
func (t *Table) displayValue(column int, enc []byte) (lang.Value, error) {
	if k := value.KindOf(enc); t.types[column] == value.TypeText && (k == value.KindInteger || k == value.KindDecimal || k == value.KindBool) {
		return lang.OfText(string(value.AppendPlain(nil, enc))), nil
	}
	return lang.Of(enc)
}

// Field returns the field that stores v in the given column. NULL is stored as absent. Field refuses a value
// of another type, except for any text in a column whose date type was inferred.
func (t *Table) Field(column int, v lang.Value) (value.Field, error) {
	f := value.Field{Name: t.fields[column]}
	if v.Kind() == lang.Null {
		f.Enc = value.AppendAbsent(nil)
		return f, nil
	}
	if _, isSmall := v.AsSmallInt(); !isSmall && v.Kind() == lang.Number && t.types[column] == value.TypeInteger {
		if c, ok, err := keyComponent(value.TypeInteger, v); err == nil && ok {
			n, _ := c.BigInt()
			f.Enc, err = value.AppendBigInt(nil, n)
			return f, err
		}
	}
	var err error
	if f.Enc, err = v.Append(nil); err != nil {
		return f, err
	}
	if text, ok := value.AsText(f.Enc); ok && t.types[column].IsDate() { // the language sees a date column as text
		if enc, err := value.ParsePlain(nil, t.types[column], text); err == nil {
			f.Enc = enc
		} else if c, _ := t.Schema.Column(t.Columns[column].Name); c.Found {
			return f, nil
		}
	}
	if !t.types[column].Fits(f.Enc) {
		return f, &lang.Refusal{
			Words: "column " + t.Columns[column].Name + " of " + t.Name + " holds values of type " +
				t.types[column].String() + ", and not " + v.String(),
		}
	}
	return f, nil
}

// KeyOf decodes an encoded key. It fails unless the key has one component for each key column.
func (t *Table) KeyOf(tuple []byte) ([]lang.Value, error) {
	comps, err := key.Decode(tuple)
	if err != nil || len(comps) != len(t.Key) {
		return nil, key.ErrMalformed
	}
	return t.valuesOf(comps)
}

// CommonPrefix returns the leading values that all encoded keys in [from, to) share.
func (t *Table) CommonPrefix(from, to []byte) []lang.Value {
	comps, err := key.Decode(from)
	if err != nil { // from is a key prefix followed by 0xff
		comps, _ = key.Decode(bytes.TrimSuffix(from, []byte{0xff}))
	}
	for n := min(len(comps), len(t.Key)); n > 0; n-- {
		if bytes.Compare(to, append(key.Append(nil, comps[:n]...), 0xff)) <= 0 {
			values, _ := t.valuesOf(comps[:n]) // on an error, the empty prefix is safe
			return values
		}
	}
	return nil
}

// valuesOf converts the leading components of a key to values.
func (t *Table) valuesOf(comps []key.Component) (_ []lang.Value, err error) {
	values := make([]lang.Value, len(comps))
	for i, at := range t.inKey {
		if at < 0 || at >= len(comps) {
			continue
		}
		if values[at], err = componentValue(t.types[i], comps[at]); err != nil {
			return nil, err
		}
	}
	return values, nil
}
