package sqlquery

import (
	"github.com/ncruces/go-sqlite3"

	"aergo/ops/columnar"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/sql/builtin"
	"aergo/sql/dialect"
	"aergo/table/value"
)

// column is a column of a table as statements see it.
type column struct {
	builtin.StoredColumn
	kind       dialect.Kind
	exceptions *exceptionColumn // nil until an exception is found
	read       columnar.Field
}

// asField returns the columnar field for reading the column. The reader flags a value as irregular if it does
// not fit the column's type in the schema, even if the column is declared to SQLite with another type.
func (c *column) asField(shown bool) columnar.Field {
	f := columnar.Field{Name: c.ID, Type: c.Type}
	switch {
	case c.Key >= 0:
		return columnar.Field{InKey: true, Part: c.Key, Type: c.Type}
	case c.Declared == value.TypeInteger && c.Type != c.Declared: // the integers may have any length
		f.Type = value.TypeDecimal
	case c.Declared.HasExceptions():
		f.Type = c.Declared
	}
	if shown {
		f.Name = c.Field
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

// columnsOf returns the columns of a table, as far as the attempts so far have found them out.
func (s *Session) columnsOf(t *query.TableReader) (columns []column, err error) {
	stored, err := s.catalog.Columns(t)
	for _, c := range stored {
		col := column{StoredColumn: c, kind: kindsOfTypes[c.Type]}
		if c.Key < 0 && c.Declared.HasExceptions() {
			col.exceptions = s.exceptionColumnOf(t.Name, c.Field)
		}
		if col.exceptions != nil && col.kind == dialect.Integer {
			col.kind = dialect.Number // SQLite applies no collation when comparing integers with text
		}
		columns = append(columns, col)
	}
	return columns, err
}

// loadLongValue returns enc, or the content of the long value that enc refers to. Rows hold only references
// to long values.
func (s *Session) loadLongValue(enc []byte) ([]byte, error) {
	if !value.IsLong(enc) {
		return enc, nil
	}
	enc, err := s.reader.ReadValue(s.ctx, enc)
	return enc, s.fail(err)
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
	if columnar.IsNull(enc) {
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
	case c.Type.IsDate():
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
