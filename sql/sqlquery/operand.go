package sqlquery

import (
	"bytes"
	"errors"
	"slices"
	"strconv"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/columnar"
	"aergo/repo/state/key"
	"aergo/sql/dialect"
	"aergo/table/decimal"
	"aergo/table/value"
)

// operand is a value that a column is compared with.
type operand struct {
	typ       sqlite3.Datatype
	integer   int64
	bytes     []byte // a text or blob; if from SQLite, valid until the next call into it
	isLiteral bool   // a literal in the statement, compared by the column's own ordering
}

func operandOf(v sqlite3.Value) operand {
	o := operand{typ: v.Type()}
	switch o.typ {
	case sqlite3.INTEGER:
		o.integer = v.Int64()
	case sqlite3.TEXT:
		o.bytes = v.RawText()
	case sqlite3.BLOB:
		o.bytes = v.RawBlob()
	}
	return o
}

// operand returns the value with which the search condition k compares its column: a literal, or one of args.
// k must not compare with a list.
func (k term) operand(args []sqlite3.Value) operand {
	if k.isLiteral() {
		return k.literal
	}
	return operandOf(args[k.argument])
}

// endOfList is SQLITE_DONE, for which the library has no constant.
const endOfList = sqlite3.ExtendedErrorCode(101)

// condition converts k to a [columnar.Condition], using the values that args supplies for one search. It
// returns false if the rows that satisfy k cannot be determined.
func (k term) condition(c *column, args []sqlite3.Value) (out columnar.Condition, ok bool, err error) {
	out.Operator = k.operator
	if !k.isList {
		only, ok := c.appendKey(nil, k.operand(args))
		out.Keys = [][]byte{only}
		return out, ok, nil
	}

	list := args[k.argument]
	v, err := list.InFirst()
	for ; err == nil; v, err = list.InNext() {
		if o := operandOf(v); o.typ != sqlite3.NULL {
			one, ok := c.appendKey(nil, o)
			if !ok {
				return out, false, nil
			}
			out.Keys = append(out.Keys, one)
		}
	}
	if !errors.Is(err, endOfList) {
		return out, false, err
	}
	slices.SortFunc(out.Keys, bytes.Compare)
	return out, true, nil
}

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

// appendKey appends the sort key of an operand for comparison with the column's values. It returns false if
// SQLite might compare them differently, as it does when it converts text to numbers.
func (c *column) appendKey(dst []byte, o operand) ([]byte, bool) {
	var buf [16]byte
	switch {
	case c.kind == dialect.Bytes:
		return c.read.AppendKey(dst, value.AppendBytes(nil, o.bytes)), o.typ == sqlite3.BLOB
	case o.typ == sqlite3.INTEGER && c.isNative():
		return c.read.AppendKey(dst, value.AppendInt(buf[:0], o.integer)), true
	case o.typ != sqlite3.TEXT:
		return dst, false
	case c.isNative() && !o.isLiteral:
		if _, isNumber := decimal.Parse(o.bytes); !isNumber || len(o.bytes) > floatDigits {
			return dst, false
		}
	}
	return c.read.AppendTextKey(dst, o.bytes), true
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
func (c *column) keyComponent(o operand) (key.Component, bool) {
	switch o.typ {
	case sqlite3.INTEGER:
		if c.kind == dialect.Integer {
			return key.Int(o.integer), true
		}
		return key.Text(strconv.FormatInt(o.integer, 10)), c.kind == dialect.Text
	case sqlite3.TEXT:
		if c.Type.IsDate() {
			return c.dateComponent(o.bytes)
		}
		return c.parseKeyComponent(string(o.bytes))
	case sqlite3.BLOB:
		return key.Bytes(o.bytes), c.kind == dialect.Bytes
	}
	return key.Component{}, false
}
