// Package jsonscan scans JSON text without decoding it. It finds the ends of objects and the offsets of
// members, and recognizes common deviations from valid JSON. It does not validate its input; package value
// parses the values.
package jsonscan

import (
	"bytes"
	"io"
	"strings"

	"aergo/format/locale"
	"aergo/table/value"
)

// Brackets counts those outside strings.
type Brackets struct {
	Depth            int // how many are open
	inString, escape bool
}

// Scan reads on, and returns the length up to the bracket that closes the first, and true, if it is in text.
func (b *Brackets) Scan(text []byte) (int, bool) {
	for i, c := range text {
		switch {
		case b.escape:
			b.escape = false
		case c == '"':
			b.inString = !b.inString
		case b.inString:
			b.escape = c == '\\'
		case c == '{' || c == '[':
			b.Depth++
		case c == '}' || c == ']':
			if b.Depth--; b.Depth == 0 {
				return i + 1, true
			}
		}
	}
	return 0, false
}

// IsLine reports whether the first n bytes of a text stand on a line of their own, with a comma at most.
func IsLine(text []byte, n int) bool {
	rest, _, _ := bytes.Cut(text[n:], []byte("\n"))
	return bytes.IndexByte(text[:n], '\n') < 0 && len(bytes.Trim(rest, " \t\r,")) == 0
}

// Array is an array of rows somewhere in an object.
type Array struct {
	Path   string // names of members with points between them
	Offset int    // behind its bracket
	Depth  int    // how many objects it stands in
}

// FindArrays returns the arrays in the beginning of an object whose first element is a row.
func FindArrays(text []byte, isRow func(object []byte) bool) (found []Array) {
	var path []string // of the objects that are open here, with the name of the present member last
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '{':
			path = append(path, "")
		case '}':
			if path = path[:max(0, len(path)-1)]; len(path) == 0 {
				return found
			}
		case '"':
			end := i + 1
			for end < len(text) && text[end] != '"' {
				if text[end] == '\\' {
					end++
				}
				end++
			}
			if end >= len(text) || len(path) == 0 {
				return found
			}
			if rest := bytes.TrimLeft(text[end+1:], " \t\r\n"); len(rest) > 0 && rest[0] == ':' {
				path[len(path)-1] = string(text[i+1 : end])
			}
			i = end
		case '[':
			first := len(text) - len(bytes.TrimLeft(text[i+1:], " \t\r\n"))
			if first < len(text) && text[first] == '{' {
				var b Brackets
				if n, closed := b.Scan(text[first:]); closed && isRow(text[first:first+n]) {
					found = append(found, Array{strings.Join(path, "."), i + 1, len(path)})
				}
			}
			var b Brackets
			n, closed := b.Scan(text[i:])
			if !closed {
				return found
			}
			i += n - 1
		}
	}
	return found
}

// Locate returns the offset of the value that a path of members leads to in an object, or of the
// innermost object on the way to it that is found.
func Locate(text []byte, path ...string) int {
	var r value.JSONReader
	r.Begin(text)
	offset := 0
	var step func(name []byte, _ int) error
	step = func(name []byte, _ int) error {
		if string(name) != path[0] {
			return r.Skip()
		}
		offset, path = r.At(), path[1:]
		if len(path) > 0 && r.Kind() == '{' {
			_ = r.Members(step)
		}
		return io.EOF // there is no other way
	}
	_ = r.Members(step) // which has been read before
	return offset
}

// BlankCommas puts spaces in place of commas that a bracket follows, and reports whether there were any.
// Places in the text stay what they are.
func BlankCommas(text []byte) bool {
	inString, comma, found := false, -1, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case inString:
			if c == '\\' {
				i++
			}
			inString = c != '"'
		case c == '"':
			inString, comma = true, -1
		case c == ',':
			comma = i
		case (c == '}' || c == ']') && comma >= 0:
			text[comma], comma, found = ' ', -1, true
		case c != ' ' && c != '\t' && c != '\r' && c != '\n':
			comma = -1
		}
	}
	return found
}

// RoundTiny returns JSON in which numbers with more decimals than a value has, such as 1e-313, are rounded to
// those, and the first of them as it was written; "" if there is none.
func RoundTiny(text []byte) (rounded []byte, first string) {
	var b Brackets
	for i := 0; i < len(text); {
		n := 0
		if !b.inString {
			n = len(text[i:]) - len(bytes.TrimLeft(text[i:], "0123456789+-.eE"))
		}
		if n == 0 {
			b.Scan(text[i : i+1])
			rounded, i = append(rounded, text[i]), i+1
			continue
		}
		word := text[i : i+n]
		if number, ok := locale.ReadNumeral(word, '.'); ok && number.Cut {
			if first == "" {
				first = string(word)
			}
			word = number.AppendPlain(nil)
		}
		rounded, i = append(rounded, word...), i+n
	}
	return rounded, first
}

// Fence is what Markdown has around a text, which is copied with it.
const (
	Fence      = "```"
	FenceCause = Fence + " is a Markdown fence, not part of a table"
)

// DescribeInvalid says what a text begins with that people and programs take for JSON; empty if it is nothing
// of the kind.
func DescribeInvalid(text []byte) string {
	for _, word := range []string{"NaN", "Infinity", "-Infinity"} {
		if bytes.HasPrefix(text, []byte(word)) {
			return word + " is not a JSON number: write null"
		}
	}
	switch {
	case bytes.HasPrefix(text, []byte("//")), bytes.HasPrefix(text, []byte("/*")):
		return "JSON does not allow comments"
	case bytes.HasPrefix(text, []byte(Fence)):
		return FenceCause
	}
	return ""
}
