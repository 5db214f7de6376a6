package pgtype

import (
	"bytes"
	"fmt"
	"strings"

	"aergo/sql/pgparse"
)

func manyDimensions() error { return pgparse.Unsupported("arrays with more than one dimension") }

// parseArray parses an array literal such as {a,"b c",NULL}, optionally preceded by bounds such as [0:2]=, or
// a vector such as 1 2 3.
func parseArray(env *Env, t Type, text string) Array {
	a, element := Array{Lower: 1}, t.Element()
	if t.isVector() {
		a = parseArray(env, element.Array(), "{"+strings.Join(strings.Fields(text), ",")+"}")
		a.Lower = 0
		return a
	}

	malformed := func() error { return pgparse.Errorf(pgparse.CodeInvalidText, "malformed array literal: %.80q", text) }
	rest, hasBounds := strings.Trim(text, spaces), false
	var lower, upper int32
	if bounds, after, _ := strings.Cut(rest, "="); strings.HasPrefix(rest, "[") {
		if _, err := fmt.Sscanf(bounds, "[%d:%d]", &lower, &upper); err != nil {
			panic(malformed())
		}
		a.Lower, rest, hasBounds = int64(lower), strings.TrimLeft(after, spaces), true
	}
	if !strings.HasPrefix(rest, "{") {
		panic(malformed())
	}

	isEmpty := strings.TrimLeft(rest[1:], spaces) == "}"
	for !isEmpty && rest != "}" {
		item, isNull, after := cutElement(strings.TrimLeft(rest[1:], spaces))
		rest = after
		if rest != "}" && !strings.HasPrefix(rest, ",") {
			panic(malformed())
		}
		checkElements(len(a.Elements) + 1)
		a.Elements = append(a.Elements, nil)
		if !isNull {
			a.Elements[len(a.Elements)-1] = parse(env, element, item)
		}
	}
	if hasBounds && a.upper() != int64(upper) {
		panic(malformed())
	}
	return a
}

// cutElement returns the array element at the start of text. rest is empty if there is no valid element.
func cutElement(text string) (element string, isNull bool, rest string) {
	if strings.HasPrefix(text, "{") {
		panic(manyDimensions())
	}
	text, isQuoted := strings.CutPrefix(text, `"`)

	var item []byte
	trimmedLen := 0 // the length of item without trailing spaces
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && i+1 < len(text):
			i++
			item = append(item, text[i])
			trimmedLen = len(item)
		case isQuoted && c == '"':
			return string(item), false, strings.TrimLeft(text[i+1:], spaces)
		case !isQuoted && strings.IndexByte(`,}{"`, c) >= 0:
			if trimmedLen == 0 {
				return "", false, ""
			}
			return string(item[:trimmedLen]), i == len(item) && bytes.EqualFold(item[:trimmedLen], []byte("null")), text[i:]
		default:
			item = append(item, c)
			if strings.IndexByte(spaces, c) < 0 {
				trimmedLen = len(item)
			}
		}
	}
	return "", false, ""
}

func appendArray(dst []byte, env *Env, t Type, a Array) []byte {
	element := t.Element()
	if t.isVector() {
		for i, v := range a.Elements {
			dst = AppendText(appendSeparator(dst, i, " "), env, element, v)
		}
		return dst
	}

	if a.Lower != 1 && len(a.Elements) > 0 {
		dst = fmt.Appendf(dst, "[%d:%d]=", a.Lower, a.upper())
	}
	dst = append(dst, '{')
	for i, v := range a.Elements {
		dst = appendSeparator(dst, i, ",")
		text := Show(env, element, v)
		switch {
		case v == nil:
			dst = append(dst, "NULL"...)
		case text == "" || strings.EqualFold(text, "null") || strings.ContainsAny(text, `{},"\`+spaces):
			dst = appendQuoted(dst, text, '\\')
		default:
			dst = append(dst, text...)
		}
	}
	return append(dst, '}')
}

// appendRecord appends the text format of a record. It panics with a *pgparse.Error if the text grows too
// long, which is possible because each level of nesting doubles the quotes.
func appendRecord(dst []byte, env *Env, r Record) []byte {
	dst = append(dst, '(')
	for i, v := range r.Values {
		dst = appendSeparator(dst, i, ",")
		text := Show(env, r.Fields[i].Type, v)
		checkTextBytes(len(text))
		if v != nil && (text == "" || strings.ContainsAny(text, `(),"\`+spaces)) {
			dst = appendQuoted(dst, text, '"')
		} else {
			dst = append(dst, text...)
		}
	}
	return append(dst, ')')
}

// appendQuoted appends a text in quotes, with backslashes doubled and with escape before each quote.
func appendQuoted(dst []byte, text string, escape byte) []byte {
	dst = append(dst, '"')
	for i := range len(text) {
		switch text[i] {
		case '"':
			dst = append(dst, escape)
		case '\\':
			dst = append(dst, '\\')
		}
		dst = append(dst, text[i])
	}
	return append(dst, '"')
}
