package sqlquery

import (
	"strconv"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/columnar"
	"aergo/repo/state/key"
	"aergo/sql/dialect"
	"aergo/table/decimal"
	"aergo/table/value"
)

// isNative reports whether the column's values are passed to SQLite as native integers.
func (c *column) isNative() bool { return c.kind == dialect.Integer || c.kind == dialect.Bool }

// comparesBy reports whether package columnar compares the column's values in the same way as SQLite does
// with the given collation.
func (c *column) comparesBy(collation string, op columnar.Operator) bool {
	switch {
	case !c.isOrdered():
		return false
	case c.kind == dialect.Number || c.kind == dialect.Any:
		return collation == "exact"
	}
	return c.isNative() || c.findsBy(collation, op)
}

// isOrdered reports whether package columnar orders the column's values as SQLite does. That is not so for
// booleans that SQLite receives as text.
func (c *column) isOrdered() bool { return c.read.Type != value.TypeBool || c.Type == value.TypeBool }

// floatDigits is the number of decimal digits that a float64 holds exactly.
const floatDigits = 15

// appendKey appends the sort key of an SQLite value for comparison with the column's values. It returns false
// if SQLite might compare them differently, as it does when it converts text to numbers.
func (c *column) appendKey(dst []byte, o sqlite3.Value) ([]byte, bool) {
	var buf [16]byte
	switch {
	case c.kind == dialect.Bytes:
		if o.Type() != sqlite3.BLOB {
			return dst, false
		}
		return c.read.AppendKey(dst, value.AppendBytes(nil, o.RawBlob())), true
	case o.Type() == sqlite3.INTEGER && c.isNative():
		return c.read.AppendKey(dst, value.AppendInt(buf[:0], o.Int64())), true
	case o.Type() != sqlite3.TEXT:
		return dst, false
	case c.isNative():
		if _, isNumber := decimal.Parse(o.RawText()); !isNumber || len(o.RawText()) > floatDigits {
			return dst, false
		}
	}
	return c.read.AppendTextKey(dst, o.RawText()), true
}

// findsBy reports whether a search by key finds the same rows as a comparison with the given collation.
func (c *column) findsBy(collation string, op columnar.Operator) bool {
	if c.Type.IsDate() {
		return collation == dialect.DateCollation || collation == "BINARY" && op == columnar.Equal
	}
	return c.kind == dialect.Integer || collation == "BINARY"
}

// keyComponent converts the SQLite value o to the equal component of a row's key, for a search of column c.
// It returns false if other components might equal o too.
func (c *column) keyComponent(o sqlite3.Value) (key.Component, bool) {
	switch o.Type() {
	case sqlite3.INTEGER:
		if c.kind == dialect.Integer {
			return key.Int(o.Int64()), true
		}
		return key.Text(strconv.FormatInt(o.Int64(), 10)), c.kind == dialect.Text
	case sqlite3.TEXT:
		if c.Type.IsDate() {
			return c.dateComponent(o.RawText())
		}
		if c.kind != dialect.Integer {
			return key.Text(o.Text()), c.kind == dialect.Text
		}
		n, ok := decimal.Parse(o.RawText())
		small, fits := n.Int64()
		return key.Int(small), ok && fits
	case sqlite3.BLOB:
		return key.Bytes(o.RawBlob()), c.kind == dialect.Bytes
	}
	return key.Component{}, false
}
