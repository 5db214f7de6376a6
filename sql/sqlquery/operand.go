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
	typ     sqlite3.Datatype
	integer int64
	bytes   []byte // of a text or a blob; SQLite's are valid until it is called again
	isGiven bool   // it stands in the statement, and is compared as the column's values are with each other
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

// operand returns the value of a term that is no list, in a search with some arguments.
func (k term) operand(args []sqlite3.Value) operand {
	if k.isGiven() {
		return k.given
	}
	return operandOf(args[k.argument])
}

// endOfList is SQLITE_DONE, which the library has no name for.
const endOfList = sqlite3.ExtendedErrorCode(101)

// condition returns what a term asks of a column in a search, and false if there is no telling which rows
// satisfy it.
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

// isNative reports whether SQLite gets the values of the column as its own integers.
func (c *column) isNative() bool { return c.kind == dialect.Integer || c.kind == dialect.Bool }

// comparesBy reports whether package columnar compares the values of the column as SQLite does by a
// collation.
func (c *column) comparesBy(collation string, op columnar.Operator) bool {
	switch {
	case !c.isOrdered():
		return false
	case c.kind == dialect.Number || c.kind == dialect.Any:
		return collation == "exact"
	}
	return c.isNative() || c.findsBy(collation, op)
}

// isOrdered reports whether the values of the column are read in the order that SQLite has for them. Bools
// that it gets as texts are not.
func (c *column) isOrdered() bool { return c.read.Type != value.TypeBool || c.typ == value.TypeBool }

// floatDigits is how many digits a float has exactly.
const floatDigits = 15

// appendKey appends the key that a value has among those of the column. It returns false if SQLite might
// compare the two in another way, as it does when it takes texts for numbers.
func (c *column) appendKey(dst []byte, o operand) ([]byte, bool) {
	var buf [16]byte
	switch {
	case c.kind == dialect.Bytes:
		return c.read.AppendKey(dst, value.AppendBytes(nil, o.bytes)), o.typ == sqlite3.BLOB
	case o.typ == sqlite3.INTEGER && c.isNative():
		return c.read.AppendKey(dst, value.AppendInt(buf[:0], o.integer)), true
	case o.typ != sqlite3.TEXT:
		return dst, false
	case c.isNative() && !o.isGiven:
		if _, isNumber := decimal.Parse(o.bytes); !isNumber || len(o.bytes) > floatDigits {
			return dst, false
		}
	}
	return c.read.AppendTextKey(dst, o.bytes), true
}

// findsBy reports whether keys find the rows that a comparison by a collation does.
func (c *column) findsBy(collation string, op columnar.Operator) bool {
	if c.typ.IsDate() {
		return collation == dialect.DateCollation || collation == "BINARY" && op == columnar.Equal
	}
	return c.kind == dialect.Integer || collation == "BINARY"
}

// component returns the part of a key that equals a value, and false if there may be others.
func (c *column) component(o operand) (key.Component, bool) {
	switch o.typ {
	case sqlite3.INTEGER:
		if c.kind == dialect.Integer {
			return key.Int(o.integer), true
		}
		return key.Text(strconv.FormatInt(o.integer, 10)), c.kind == dialect.Text
	case sqlite3.TEXT:
		if c.typ.IsDate() {
			return c.dateComponent(o.bytes)
		}
		return c.literal(string(o.bytes))
	case sqlite3.BLOB:
		return key.Bytes(o.bytes), c.kind == dialect.Bytes
	}
	return key.Component{}, false
}
