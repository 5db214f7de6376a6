// Package jsonscan scans JSON text without decoding it. It finds the ends of objects and the offsets of
// members, and recognizes common deviations from valid JSON. It does not validate its input; package value
// parses the values.
package jsonscan

import (
	"bytes"
	"cmp"
	"io"
	"strings"

	"aergo/format/locale"
	"aergo/table/value"
)

// Brackets tracks the nesting of brackets and braces outside strings.
type Brackets struct {
	Depth            int // number of open brackets
	inString, escape bool
}

// Scan continues scanning with text. If the outermost bracket closes in text, it returns the length up to and
// including the closing bracket, and true.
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
			b.Depth--
			if b.Depth == 0 {
				return i + 1, true
			}
		}
	}
	return 0, false
}

// IsLine reports whether the first n bytes of text fill exactly one line, apart from white space and a
// trailing comma.
func IsLine(text []byte, n int) bool {
	rest, _, _ := bytes.Cut(text[n:], []byte("\n"))
	return bytes.IndexByte(text[:n], '\n') < 0 && len(bytes.Trim(rest, " \t\r,")) == 0
}

// Array is an array of rows somewhere in an object.
type Array struct {
	Path   string // member names, joined by dots
	Offset int    // offset after the opening bracket
	Depth  int    // number of enclosing objects
	Bytes  int    // its length, as far as the text has it
	First  []byte // the first row
}

// FindArrays searches a JSON object, at any depth, for arrays whose first element is a row according to
// isRow, and returns these arrays. text may be just a prefix of the object.
func FindArrays(text []byte, isRow func(object []byte) bool) (found []Array) {
	var path []string // the current member name of each open object
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '{':
			path = append(path, "")
		case '}':
			path = path[:max(0, len(path)-1)]
			if len(path) == 0 {
				return found
			}
		case '"':
			end := EndOfString(text, i)
			if end == len(text) || len(path) == 0 {
				return found
			}
			if rest := bytes.TrimLeft(text[end:], " \t\r\n"); len(rest) > 0 && rest[0] == ':' {
				path[len(path)-1] = string(text[i+1 : end-1])
			}
			i = end - 1
		case '[':
			n, closed := new(Brackets).Scan(text[i:])
			if first := bytes.TrimLeft(text[i+1:], " \t\r\n"); len(first) > 0 && first[0] == '{' {
				if end, ok := new(Brackets).Scan(first); ok && isRow(first[:end]) {
					found = append(found, Array{strings.Join(path, "."), i + 1, len(path), cmp.Or(n, len(text)-i), first[:end]})
				}
			}
			if !closed {
				return found
			}
			i += n - 1
		}
	}
	return found
}

// Locate follows a path of member names through the JSON object in text, and returns the offset of the value
// at the end of the path. If a member is missing, it returns the offset of the last value that it reached.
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
		return io.EOF // stop: no other member can match
	}
	_ = r.Members(step) // the caller has already parsed text
	return offset
}

// BlankCommas replaces trailing commas with spaces, in place, and reports whether there were any. Offsets in
// the text do not change.
func BlankCommas(text []byte) bool {
	comma, found := -1, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"':
			i, comma = EndOfString(text, i)-1, -1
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

// RoundTiny rounds the numbers in JSON text that have more decimals than a value can hold, such as 1e-313. It
// also returns the first such number as it was written, or "" if there is none.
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
			first = cmp.Or(first, string(word))
			word = number.AppendPlain(nil)
		}
		rounded, i = append(rounded, word...), i+n
	}
	return rounded, first
}

// Fence is Markdown's code fence, which users often copy along with a table. FenceCause is the error message
// for it.
const (
	Fence      = "```"
	FenceCause = Fence + " is a Markdown fence, not part of a table"
)

// DescribeInvalid returns an error message if text begins with a construct that is commonly mistaken for
// JSON, such as NaN or a comment. Otherwise it returns "".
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
