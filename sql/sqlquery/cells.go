package sqlquery

import (
	"bytes"
	"math"
	"slices"
	"strconv"

	"github.com/ncruces/go-sqlite3"

	"aergo/sql/dialect"
	"aergo/table/decimal"
	"aergo/table/value"
)

// appendCell appends the encoded value of a result column. kind is the column's kind, if known.
func appendCell(dst []byte, st *sqlite3.Stmt, column int, kind dialect.Kind) []byte {
	switch st.ColumnType(column) {
	case sqlite3.INTEGER:
		n := st.ColumnInt64(column)
		if kind == dialect.Bool {
			return value.AppendBool(dst, n != 0)
		}
		return value.AppendInt(dst, n)
	case sqlite3.FLOAT:
		return appendFloat(dst, st.ColumnFloat(column))
	case sqlite3.TEXT:
		return appendText(dst, st.ColumnRawText(column), kind)
	case sqlite3.BLOB:
		return value.AppendBytes(dst, st.ColumnRawBlob(column))
	}
	return value.AppendNull(dst)
}

// appendFloat appends the shortest decimal that rounds to f, because aergo's values have no floating-point
// type.
func appendFloat(dst []byte, f float64) []byte {
	if digits := strconv.AppendFloat(nil, f, 'f', -1, 64); !math.IsInf(f, 0) {
		if out, ok := appendNumber(dst, digits); ok {
			return out
		}
	}
	return value.AppendText(dst, strconv.FormatFloat(f, 'g', -1, 64))
}

func appendText(dst, text []byte, kind dialect.Kind) []byte {
	if exception, _, ok := parseException(text); ok {
		text, kind = exception, dialect.Text
	}
	switch kind {
	case dialect.Number:
		if out, ok := appendNumber(dst, text); ok {
			return out
		}
	case dialect.Any: // in such a column, 02134 is text and not a number
		if out, err := value.ParsePlain(dst, value.TypeAny, text); err == nil {
			return out
		}
	case dialect.JSON:
		// An object is a valid value only inside a list, so wrap the text in one.
		if list, err := value.ParseJSON(slices.Concat([]byte("["), text, []byte("]"))); err == nil {
			for enc := range value.Elements(list) {
				return append(dst, enc...)
			}
		}
	}
	if out, err := value.ParsePlain(dst, value.TypeText, text); err == nil {
		return out
	}
	return value.AppendText(dst, string(bytes.ToValidUTF8(text, []byte("\ufffd"))))
}

// appendNumber parses digits and appends the encoded number. It returns false if digits is not a number, or
// if the number cannot be encoded.
func appendNumber(dst, digits []byte) ([]byte, bool) {
	if out, err := value.ParsePlain(dst, value.TypeDecimal, digits); err == nil {
		return out, true
	}
	n, ok := decimal.ParseLenient(digits)
	if !ok {
		return dst, false
	}
	out, err := value.AppendDecimal(dst, n.Coefficient(), n.Scale())
	return out, err == nil
}
