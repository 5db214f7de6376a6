// Package keytext converts between the key of a row and its text on a command line, in a URL or in JSON.
package keytext

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"aergo/repo/state/key"
	"aergo/table/inputerr"
	"aergo/table/value"
)

// Parse parses a row's key as it is written on a command line. types are the types of the table's key columns
// in order, or empty if the table declares no key.
//
// With one type, the whole text is the component, in plain form: 42, or 2024-01-01, or hex digits for bytes.
// With several types, the text is a JSON array with a string or number for each: '["eu","42"]'. Without
// types, the text is read as such an array if it is a non-empty JSON array whose numbers are integers, and
// otherwise as a single text component.
func Parse(text string, types []value.Type) ([]key.Component, error) {
	if !utf8.ValidString(text) {
		return nil, inputerr.New(inputerr.ErrSyntax, "key is not valid UTF-8")
	}
	if len(types) == 1 {
		c, ok := ParseComponent(types[0], []byte(text))
		if !ok {
			return nil, fmt.Errorf("key: %w", inputerr.Misfit(types[0], []byte(text)))
		}
		return []key.Component{c}, nil
	}
	isArray := strings.HasPrefix(strings.TrimLeft(text, " "), "[")
	if len(types) == 0 && !isArray {
		return []key.Component{key.Text(text)}, nil
	}
	enc, err := value.ParseJSON([]byte(text))
	if len(types) == 0 && (err != nil || !isKeyList(enc)) {
		return []key.Component{key.Text(text)}, nil
	}
	if !isArray || err != nil {
		return nil, inputerr.New(inputerr.ErrSyntax, "key %s: expected a JSON array of %d values, as in '%s'",
			inputerr.Abbreviate(text), len(types), sampleKey(len(types)))
	}
	return FromJSON(types, enc)
}

// isKeyList reports whether a value is a list that can be a key.
func isKeyList(list []byte) bool {
	n := 0
	for e := range value.Elements(list) {
		if _, ok := componentOf(e); !ok {
			return false
		}
		n++
	}
	return n > 0
}

func sampleKey(n int) string {
	parts := make([]string, n)
	for i := range parts {
		parts[i] = fmt.Sprintf("%q", string(rune('a'+i%26)))
	}
	return "[" + strings.Join(parts, ",") + "]"
}

// FromJSON reads a key from an encoded JSON value: a string or number, or a list of them for a composite key.
func FromJSON(types []value.Type, enc []byte) ([]key.Component, error) {
	elements := [][]byte{enc}
	if value.KindOf(enc) == value.KindList {
		elements = slices.Collect(value.Elements(enc))
	}
	if len(elements) == 0 {
		return nil, inputerr.New(inputerr.ErrSyntax, "key is empty")
	}
	if len(types) > 0 && len(elements) != len(types) {
		return nil, inputerr.New(inputerr.ErrType, "key has %d components, but the table's keys have %d", len(elements), len(types))
	}
	comps := make([]key.Component, len(elements))
	for i, e := range elements {
		t := value.TypeAny
		if len(types) > 0 {
			t = types[i]
		}
		var err error
		if comps[i], err = ComponentFromJSON(t, e); err != nil {
			return nil, err
		}
	}
	return comps, nil
}

// Format writes a row's key for people and command lines. A key with one column is written as its bare value,
// and a key with several columns as a JSON array. Parse reads the result back, given the columns' types.
func Format(comps []key.Component) string {
	if len(comps) == 1 {
		return comps[0].String()
	}
	return string(AppendJSON(nil, comps))
}

// NameRow returns the table and the key of a row, for a message. row is a well-formed state key.
func NameRow(row string) string {
	name, comps, _ := key.Parse([]byte(row))
	return name + "/" + Format(comps)
}

// AppendJSON appends a key as JSON: a string, or an array of strings if there are several components.
// Integers are written in digits, bytes as {"$bytes":"base64"}.
func AppendJSON(dst []byte, comps []key.Component) []byte {
	if len(comps) == 1 {
		return appendComponentJSON(dst, comps[0])
	}
	dst = append(dst, '[')
	for i, c := range comps {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendComponentJSON(dst, c)
	}
	return append(dst, ']')
}

func appendComponentJSON(dst []byte, c key.Component) []byte {
	if b, ok := c.Bytes(); ok {
		return value.AppendJSON(dst, value.AppendBytes(nil, b))
	}
	return value.AppendJSON(dst, value.AppendText(nil, c.String()))
}
