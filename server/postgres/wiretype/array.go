package wiretype

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"strings"

	"aergo/sql/pgparse"
	"aergo/table/value"
)

// Arrays have one dimension here. Their binary form is a list of 32-bit numbers: how many dimensions there
// are, whether an element is NULL, the type of the elements, their count and the index of the first. Then
// each has its length and its bytes.

const nullLength = math.MaxUint32

// appendArray appends a list, or a text that spells an array.
func appendArray(dst []byte, element OID, isBinary bool, enc []byte) ([]byte, bool) {
	if text, ok := value.AsText(enc); ok {
		if enc, ok = parseArrayText(element, string(text)); !ok {
			return dst, false
		}
	}
	if value.KindOf(enc) != value.KindList {
		return dst, false
	}

	var forms [][]byte // nil for NULL
	for e := range value.Elements(enc) {
		var form []byte
		if value.KindOf(e) != value.KindNull {
			var ok bool
			if form, ok = appendAs([]byte{}, element, isBinary, e); !ok {
				return dst, false
			}
		}
		forms = append(forms, form)
	}
	if isBinary {
		return appendArrayBinary(dst, element, forms), true
	}
	return appendArrayText(dst, forms), true
}

func appendArrayBinary(dst []byte, element OID, forms [][]byte) []byte {
	head := []uint32{1, 0, uint32(element), uint32(len(forms)), 1}
	if len(forms) == 0 {
		head = []uint32{0, 0, uint32(element)}
	} else if slices.ContainsFunc(forms, func(form []byte) bool { return form == nil }) {
		head[1] = 1
	}
	for _, n := range head {
		dst = binary.BigEndian.AppendUint32(dst, n)
	}

	for _, form := range forms {
		length := uint32(len(form))
		if form == nil {
			length = nullLength
		}
		dst = append(binary.BigEndian.AppendUint32(dst, length), form...)
	}
	return dst
}

// appendVector appends the binary form of a text such as "1 2": that of an array whose first index is 0.
func appendVector(dst, enc []byte) ([]byte, bool) {
	text := "{" + strings.ReplaceAll(string(value.AppendPlain(nil, enc)), " ", ",") + "}"
	out, ok := appendArray(dst, Int2, true, value.AppendText(nil, text))
	if head := out[len(dst):]; len(head) >= 20 {
		clear(head[16:20])
	}
	return out, ok
}

func appendArrayText(dst []byte, forms [][]byte) []byte {
	dst = append(dst, '{')
	for i, form := range forms {
		if i > 0 {
			dst = append(dst, ',')
		}
		switch {
		case form == nil:
			dst = append(dst, "NULL"...)
		case len(form) > 0 && !bytes.ContainsAny(form, "{}\",\\ \t\n\r\v\f") && !bytes.EqualFold(form, []byte("NULL")):
			dst = append(dst, form...)
		default:
			dst = append(dst, '"')
			for _, c := range form {
				if c == '"' || c == '\\' {
					dst = append(dst, '\\')
				}
				dst = append(dst, c)
			}
			dst = append(dst, '"')
		}
	}
	return append(dst, '}')
}

// countElements returns how many elements an array says that it has.
func countElements(isBinary bool, data []byte) int {
	if !isBinary {
		return pgparse.CountElements(string(data))
	}
	if len(data) < 20 {
		return 0
	}
	return int(min(binary.BigEndian.Uint32(data[12:]), math.MaxInt32))
}

func parseArrayText(element OID, text string) ([]byte, bool) {
	forms, ok := pgparse.ParseArray(text)
	elements := make([][]byte, len(forms))
	for i := 0; ok && i < len(forms); i++ {
		if form, isText := forms[i].(string); isText {
			elements[i], ok = parseText(element, []byte(form))
		} else {
			elements[i] = value.AppendNull(nil)
		}
	}
	if !ok {
		return nil, false
	}
	return value.AppendList(nil, elements...), true
}

func parseArrayBinary(element OID, data []byte) ([]byte, bool) {
	order := binary.BigEndian
	if len(data) == 12 && order.Uint32(data) == 0 {
		return value.AppendList(nil), true
	}
	if len(data) < 20 || order.Uint32(data) != 1 || OID(order.Uint32(data[8:])) != element {
		return nil, false
	}

	count := order.Uint32(data[12:])
	var elements [][]byte
	for data = data[20:]; len(data) >= 4 && uint64(len(elements)) < uint64(count); {
		length := order.Uint32(data)
		if data = data[4:]; length == nullLength {
			elements = append(elements, value.AppendNull(nil))
			continue
		}
		if uint64(length) > uint64(len(data)) {
			return nil, false
		}
		enc, ok := parseBinary(element, data[:length])
		if !ok {
			return nil, false
		}
		elements, data = append(elements, enc), data[length:]
	}
	return value.AppendList(nil, elements...), len(data) == 0 && uint64(len(elements)) == uint64(count)
}
