package catalogexec

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"aergo/table/decimal"
)

// Array is a value of an array type, with one dimension.
type Array struct {
	Lower    int64 // the subscript of its first element: 1, and 0 in a vector
	Elements []any
}

// Record is a row as a value.
type Record []any

// ArrayOf returns the array of some elements.
func ArrayOf[T any](elements ...T) Array {
	a := Array{Lower: 1, Elements: make([]any, len(elements))}
	for i, e := range elements {
		a.Elements[i] = e
	}
	return a
}

// compare orders two values of one type. NULL is the largest, and texts go by their bytes.
func compare(a, b any) int {
	if a == nil || b == nil {
		return compareBools(a == nil, b == nil)
	}
	switch a := a.(type) {
	case bool:
		return compareAs(a, b, compareBools)
	case int64:
		return compareAs(a, b, cmp.Compare[int64])
	case decimal.Number:
		return compareAs(a, b, decimal.Number.Cmp)
	case string:
		return compareAs(a, b, strings.Compare)
	case Array:
		return compareAs(a, b, func(a, b Array) int { return slices.CompareFunc(a.Elements, b.Elements, compare) })
	}
	return compareAs(a.(Record), b, func(a, b Record) int { return slices.CompareFunc(a, b, compare) })
}

// compareAs orders two values that are held alike, as those of one type are but for the fields of records.
func compareAs[T any](a T, b any, by func(a, b T) int) int {
	other, ok := b.(T)
	if !ok {
		panic(mismatch("the fields of two rows"))
	}
	return by(a, other)
}

func compareBools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// hashKey returns a text that lists of values have in common if they are equal.
func hashKey(values []any) string {
	var b []byte
	for _, v := range values {
		switch v := v.(type) {
		case bool:
			b = strconv.AppendBool(b, v)
		case int64:
			b = strconv.AppendInt(b, v, 10)
		case decimal.Number:
			if b = v.Append(b); v.Scale() > 0 {
				b = bytes.TrimSuffix(bytes.TrimRight(b, "0"), []byte("."))
			}
		case string:
			b = strconv.AppendQuote(b, v)
		case Array:
			b = append(b, "["+hashKey(v.Elements)+"]"...)
		case Record:
			b = append(b, "("+hashKey(v)+")"...)
		}
		b = append(b, ',')
	}
	return string(b)
}

// show returns a value that is not nil as Postgres writes it.
func (c *compiler) show(v any, t Type) string {
	switch v := v.(type) {
	case bool:
		return strconv.FormatBool(v)[:1]
	case int64:
		if t.IsObject() {
			return c.catalog.Name(t, v)
		}
		return strconv.FormatInt(v, 10)
	case decimal.Number:
		return string(v.Append(nil))
	case Array:
		if t == Int2Vector || t == OIDVector {
			return c.showAll(v.Elements, t.Element(), " ", "")
		}
		list := "{" + c.showAll(v.Elements, t.Element(), ",", "NULL") + "}"
		if v.Lower != 1 && len(v.Elements) > 0 {
			return "[" + c.show(v.Lower, Int8) + ":" + c.show(v.Lower+int64(len(v.Elements))-1, Int8) + "]=" + list
		}
		return list
	case Record:
		return "(" + c.showAll(v, 0, ",", "") + ")"
	}
	return v.(string)
}

// showAll shows the elements of an array or a record, in quotes where they could be misread.
func (c *compiler) showAll(values []any, t Type, separator, null string) string {
	quote, special := `\"`, "{}"
	if null == "" {
		quote, special = `""`, "()"
	}

	parts := make([]string, len(values))
	for i, v := range values {
		if parts[i] = null; v == nil {
			continue
		}
		parts[i] = c.show(v, t)
		c.spend(len(parts[i]))
		if parts[i] == "" || strings.EqualFold(parts[i], null) || strings.ContainsAny(parts[i], special+",\"\\ \t\n\r") {
			parts[i] = `"` + strings.NewReplacer(`\`, `\\`, `"`, quote).Replace(parts[i]) + `"`
		}
	}
	return strings.Join(parts, separator)
}

// showJSON returns a value as JSON.
func (c *compiler) showJSON(v any, of Column) string {
	var parts []string
	switch v := v.(type) {
	case nil:
		return "null"
	case bool:
		return strconv.FormatBool(v)
	case Array:
		for _, element := range v.Elements {
			parts = append(parts, c.showJSON(element, Column{Type: of.Type.Element(), Fields: of.Fields}))
		}
		return "[" + strings.Join(parts, ",") + "]"
	case Record:
		if len(v) != len(of.Fields) {
			panic(mismatch("the fields of two rows"))
		}
		for i, field := range of.Fields {
			parts = append(parts, quoteJSON(field.Name)+":"+c.showJSON(v[i], field))
		}
		return "{" + strings.Join(parts, ",") + "}"
	}

	if class := of.Type.class(); class == jsons || class == numbers || class == integers && of.Type != OID {
		return c.show(v, of.Type)
	}
	return quoteJSON(c.show(v, of.Type))
}

func quoteJSON(text string) string {
	var b strings.Builder
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(text) // a string and a Builder cannot fail
	return strings.TrimSuffix(b.String(), "\n")
}
