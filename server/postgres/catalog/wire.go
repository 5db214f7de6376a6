package catalog

import (
	"strings"

	"aergo/server/postgres/catalogexec"
	"aergo/server/postgres/pgparse"
	"aergo/server/postgres/wiretype"
	"aergo/table/decimal"
	"aergo/table/value"
)

// onWire returns the type that clients are told. What wiretype has no forms for, such as regclass, travels as
// text.
func onWire(t catalogexec.Type) wiretype.OID {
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

// isSpelled says whether wiretype gets the values of a type as the texts that show them.
func isSpelled(t catalogexec.Type) bool {
	return t == catalogexec.Int2Vector || onWire(t) == wiretype.Text
}

// stated returns the type on the wire for one that a cast names, 0 if there is none.
func stated(named *pgparse.Type) wiretype.OID {
	if named == nil || catalogexec.TypeOf(named) == 0 {
		return 0
	}
	return onWire(catalogexec.TypeOf(named))
}

// decoded returns a value of aergo's as package catalogexec holds it.
func decoded(enc []byte) any {
	switch value.KindOf(enc) {
	case value.KindNull, value.KindAbsent:
		return nil
	case value.KindList:
		a := catalogexec.ArrayOf[any]()
		for element := range value.Elements(enc) {
			a.Elements = append(a.Elements, decoded(element))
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
		return decimal.OfBig(n.Coefficient, n.Scale)
	}
	return string(value.AppendPlain(nil, enc))
}

func encodedRows(q *catalogexec.Query, rows [][]any) (out [][][]byte, err error) {
	defer pgparse.Catch(&err)

	isText := make([]bool, len(q.Columns))
	for i, column := range q.Columns {
		isText[i] = isSpelled(column.Type)
	}
	for _, row := range rows {
		values := make([][]byte, len(row))
		for i, v := range row {
			values[i] = encoded(q, v, q.Columns[i].Type, isText[i])
		}
		out = append(out, values)
	}
	return out, nil
}

// encoded returns a value for wiretype, which reads a number from its digits, too.
func encoded(q *catalogexec.Query, v any, t catalogexec.Type, isText bool) []byte {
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
			elements[i] = encoded(q, element, t.Element(), isSpelled(t.Element()))
		}
		return value.AppendList(nil, elements...)
	}
	return value.AppendText(nil, q.Show(v, t))
}
