package catalog

import (
	"strings"

	"aergo/server/postgres/catalogexec"
	"aergo/server/postgres/wiretype"
	"aergo/sql/pgparse"
	"aergo/table/decimal"
	"aergo/table/value"
)

// wireType returns the type that is reported to clients. What wiretype has no forms for, such as regclass,
// travels as text.
func wireType(t catalogexec.Type) wiretype.OID {
	oid := wiretype.OID(t)
	switch {
	case oid.Element() != 0 || wiretype.OID(t.Info().Array).Element() != 0:
		return oid
	case oid == wiretype.Int2Vector: // the driver for ODBC reads the columns of an index by this type
		return oid
	case t.Element() != 0 && t != catalogexec.OIDVector:
		return wiretype.OID(catalogexec.TextArray)
	}
	return wiretype.Text
}

// isSentAsText reports whether wiretype gets the values of a type as the texts that show them.
func isSentAsText(t catalogexec.Type) bool {
	return t == catalogexec.Int2Vector || wireType(t) == wiretype.Text
}

// castWireType returns the type on the wire for one that a cast names, 0 if there is none.
func castWireType(named *pgparse.Type) wiretype.OID {
	if named == nil || catalogexec.TypeOf(named) == 0 {
		return 0
	}
	return wireType(catalogexec.TypeOf(named))
}

// decodeValue returns a value of aergo's as package catalogexec holds it.
func decodeValue(enc []byte) any {
	switch value.KindOf(enc) {
	case value.KindNull, value.KindAbsent:
		return nil
	case value.KindList:
		a := catalogexec.ArrayOf[any]()
		for element := range value.Elements(enc) {
			a.Elements = append(a.Elements, decodeValue(element))
		}
		return a
	}

	if truth, ok := value.AsBool(enc); ok {
		return truth
	}
	if n, ok := value.AsNumber(enc); ok {
		if n.Scale == 0 && n.Coefficient.IsInt64() {
			return n.Coefficient.Int64()
		}
		return decimal.NewFromBig(n.Coefficient, n.Scale)
	}
	return string(value.AppendPlain(nil, enc))
}

func encodeRows(q *catalogexec.Query, rows [][]any) (out [][][]byte, err error) {
	defer pgparse.Catch(&err)

	isText := make([]bool, len(q.Columns))
	for i, column := range q.Columns {
		isText[i] = isSentAsText(column.Type)
	}
	for _, row := range rows {
		values := make([][]byte, len(row))
		for i, v := range row {
			values[i] = encodeValue(q, v, q.Columns[i].Type, isText[i])
		}
		out = append(out, values)
	}
	return out, nil
}

// encodeValue returns a value for wiretype, which reads a number from its digits, too.
func encodeValue(q *catalogexec.Query, v any, t catalogexec.Type, isText bool) []byte {
	switch v := v.(type) {
	case nil:
		return value.AppendNull(nil)
	case bool:
		return value.AppendBool(nil, v)
	case int64:
		if !isText {
			return value.AppendInt(nil, v)
		}
	case string:
		// wiretype would put quotes around JSON that is neither an object nor an array.
		if isJSON := t == catalogexec.JSON || t == catalogexec.JSONB; isJSON && !strings.ContainsAny(v[:1], "{[") {
			if enc, err := value.ParseJSON([]byte(v)); err == nil {
				return enc
			}
		}
	case catalogexec.Array:
		if isText {
			break
		}
		elements := make([][]byte, len(v.Elements))
		for i, element := range v.Elements {
			elements[i] = encodeValue(q, element, t.Element(), isSentAsText(t.Element()))
		}
		return value.AppendList(nil, elements...)
	}
	return value.AppendText(nil, q.Show(v, t))
}
