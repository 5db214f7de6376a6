package sqlquery

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/ncruces/go-sqlite3"

	"aergo/format"
	"aergo/ops/columnar"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/sql/dialect"
	"aergo/table"
	"aergo/table/value"
)

// column is a column of a table as statements see it.
type column struct {
	name  string // the name in statements
	field string // the field's name in displayed rows
	id    string // the field's name in stored rows; empty if the schema does not give it
	typ   value.Type
	kind  dialect.Kind
	key   int // the position in the key; -1 for other columns

	declared   value.Type       // the type in the schema, which determines the exceptions
	exceptions *exceptionColumn // nil until an exception is found
	read       columnar.Field
}

// asField returns the columnar field for reading the column. The reader flags a value as irregular if it does
// not fit the column's type in the schema, even if the column is declared to SQLite with another type.
func (c *column) asField(shown bool) columnar.Field {
	f := columnar.Field{Name: c.id, Type: c.typ}
	switch {
	case c.key >= 0:
		return columnar.Field{InKey: true, Part: c.key, Type: c.typ}
	case c.declared == value.TypeInteger && c.typ != c.declared: // the integers may have any length
		f.Type = value.TypeDecimal
	case c.declared.HasExceptions():
		f.Type = c.declared
	}
	if shown {
		f.Name = c.field
	}
	return f
}

// kindsOfTypes maps each column type to the kind of its values.
var kindsOfTypes = map[value.Type]dialect.Kind{
	value.TypeAny: dialect.Any, value.TypeBool: dialect.Bool, value.TypeInteger: dialect.Integer, value.TypeDecimal: dialect.Number,
	value.TypeText: dialect.Text, value.TypeBytes: dialect.Bytes, value.TypeList: dialect.JSON,
	value.TypeFile: dialect.Text,
	value.TypeDate: dialect.Date, value.TypeTime: dialect.Time,
	value.TypeTimestamp: dialect.Timestamp, value.TypeTimestampZ: dialect.TimestampZ,
}

// KindOf returns the kind of the values in a column of a type.
func KindOf(typ value.Type) dialect.Kind { return kindsOfTypes[typ] }

// TypeOf returns the type that values of a kind have in results. Floats become decimals.
func TypeOf(kind dialect.Kind) value.Type {
	if kind == dialect.Float {
		return value.TypeDecimal
	}
	return typeOf(kind)
}

// typeOf returns the value type that corresponds to the expression kind k.
func typeOf(k dialect.Kind) value.Type {
	if k == dialect.Dated {
		return value.TypeText
	}
	for typ, kind := range kindsOfTypes {
		if kind == k && typ != value.TypeFile {
			return typ
		}
	}
	return value.TypeAny
}

// declarations maps each type of expression ([dialect.Kind]) to the column declaration that makes SQLite
// compare values of that type correctly.
var declarations = map[dialect.Kind]string{
	dialect.Integer: "INTEGER COLLATE exact", dialect.Bool: "INTEGER", dialect.Number: "TEXT COLLATE exact", dialect.Any: "TEXT COLLATE exact",
	dialect.Text: "TEXT", dialect.JSON: "TEXT", dialect.Bytes: "BLOB",
	dialect.Date: "TEXT", dialect.Time: "TEXT", dialect.Timestamp: "TEXT", dialect.TimestampZ: "TEXT COLLATE " + dialect.DateCollation,
}

// columnsOf returns the columns of a table. They come from its schema if that declares them, and
// are otherwise inferred from its rows.
func (s *Session) columnsOf(name string, t *query.TableReader) ([]column, error) {
	var stated []format.Column
	if schema := t.Schema; !schema.IsOpen() && len(schema.Key) > 0 {
		stated = format.ShownColumns(schema)
	} else {
		found, err := s.InferColumns(t)
		if err != nil {
			return nil, err
		}
		stated = found
	}
	var columns []column
	taken := map[string]bool{}
	keys := 0
	for _, c := range stated {
		col := column{name: c.Name, field: c.Name, typ: c.Type, key: -1}
		for n := 2; taken[strings.ToLower(col.name)]; n++ { // SQLite ignores case in names
			col.name = fmt.Sprintf("%s~%d", c.Name, n)
		}
		taken[strings.ToLower(col.name)] = true
		if stated, ok := t.Schema.Column(c.Name); ok && !t.Schema.IsOpen() {
			col.id, col.declared = stated.Field(), stated.Type
		}
		if !c.Key && col.declared.HasExceptions() { // inference would read dates and exceptions as text
			col.typ, col.exceptions = col.declared, s.exceptionColumnOf(name, c.Name)
		}
		misfit := s.misfits[name]
		if c.Key {
			col.key = keys
			keys++
			misfit = s.misfits[keyMisfitName(name)]
		}
		if misfit && (c.Key || col.typ == value.TypeInteger || col.typ == value.TypeBool) {
			col.typ = value.TypeAny
		}
		col.kind = kindsOfTypes[col.typ]
		if col.exceptions != nil && col.kind == dialect.Integer {
			col.kind = dialect.Number // SQLite applies no collation when comparing integers with text
		}
		columns = append(columns, col)
	}
	return columns, nil
}

// keyMisfitName returns the entry of Session.misfits which records that a table's key has values that do not
// fit their column's type.
func keyMisfitName(name string) string { return name + "/key" }

// InferColumns infers the columns of a table by reading all its rows. The key columns come first in the
// result.
func (s *Session) InferColumns(t *query.TableReader) ([]format.Column, error) {
	var keys []value.KindSet
	fields := map[string]*value.KindSet{}
	rows := t.Rows(s.ctx)
	for ok := rows.Seek(nil, nil); ok; ok = rows.Next() {
		comps, err := key.Decode(rows.Tuple())
		if err != nil {
			return nil, err
		}
		for i, c := range comps {
			if i == len(keys) {
				keys = append(keys, 0)
			}
			keys[i].Add(format.KindOfComponent(c))
		}
		for name, enc := range table.Fields(rows.Data()) {
			f := fields[string(name)]
			if f == nil {
				f = new(value.KindSet)
				fields[string(name)] = f
			}
			f.Add(value.NatureOf(enc))
		}
	}
	if err := rows.Err(); err != nil {
		return nil, err
	}
	var stated []string
	if t.Schema != nil {
		stated = t.Schema.Key
	}
	var columns []format.Column
	for i := range max(len(keys), len(stated), 1) {
		c := format.Column{Name: "key", Key: true}
		if i < len(keys) {
			c.Type = keys[i].Type()
		}
		if i < len(stated) {
			c.Name = stated[i]
		} else if len(keys) > 1 {
			c.Name = fmt.Sprintf("key%d", i+1)
		}
		columns = append(columns, c)
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		columns = append(columns, format.Column{Name: name, Type: fields[name].Type()})
	}
	return columns, nil
}

// loadLongValue returns enc, or the content of the long value that enc refers to. Rows hold only references
// to long values.
func (s *Session) loadLongValue(enc []byte) ([]byte, error) {
	if !value.IsLong(enc) {
		return enc, nil
	}
	enc, err := s.reader.ReadValue(s.ctx, enc)
	if err != nil {
		return nil, s.fail(err)
	}
	return enc, nil
}

// setResult passes a value to SQLite. It returns false if the value does not fit the column.
func (c *column) setResult(to sqlite3.Context, enc []byte, scratch *[]byte) bool {
	switch c.kind {
	case dialect.Integer:
		if n, ok := value.AsUint(enc); ok && n < 1<<63 {
			to.ResultInt64(int64(n))
			return true
		}
		if n, ok := value.AsNumber(enc); ok && n.Scale == 0 && n.Coefficient.IsInt64() {
			to.ResultInt64(n.Coefficient.Int64())
			return true
		}
	case dialect.Bool:
		if v, ok := value.AsBool(enc); ok {
			to.ResultBool(v)
			return true
		}
	case dialect.Bytes:
		if b, ok := value.AsBytes(enc); ok {
			to.ResultBlob(b)
			return true
		}
	case dialect.Timestamp:
		if text, ok := value.AsText(enc); ok {
			c.setDateResult(to, text, scratch)
			return true
		}
	case dialect.Text:
		if text, ok := value.AsText(enc); ok {
			to.ResultRawText(text)
			return true
		}
	}
	if k := value.KindOf(enc); k == value.KindNull || k == value.KindAbsent || k == value.KindInvalid {
		return true // a result is NULL unless it is set
	}
	if c.kind == dialect.Integer || c.kind == dialect.Bool {
		return false
	}
	*scratch = value.AppendPlain((*scratch)[:0], enc)
	to.ResultRawText(*scratch)
	return true
}

// setKeyResult is like setResult, for a part of the key.
func (c *column) setKeyResult(to sqlite3.Context, k key.Component) bool {
	n, isInt := k.Int()
	b, isBytes := k.Bytes()
	switch {
	case c.kind == dialect.Integer:
		to.ResultInt64(n)
		return isInt
	case c.kind == dialect.Bool:
		to.ResultBool(k.String() == "true")
		return value.IsBool([]byte(k.String()))
	case c.typ.IsDate():
		to.ResultText(k.String())
		return c.isCanonical(k.String())
	case c.kind == dialect.Bytes && isBytes:
		to.ResultBlob(b)
	default:
		to.ResultText(k.String())
		return c.kind != dialect.Text || !isInt
	}
	return true
}
