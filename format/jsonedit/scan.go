package jsonedit

import (
	"bytes"
	"encoding/json"

	"aergo/format/jsonscan"
)

// span is a part of a text: from <= offset < to.
type span struct{ from, to int }

// object is a JSON object in the file, with the line on which it begins.
type object struct {
	span
	line int
}

// sequence is a series of objects, in an array or at the top level of the file.
type sequence struct {
	array   bool
	begin   int // offset after the opening bracket
	objects []object
}

// findSequences returns every series of JSON objects in text, in an array or at the top level, ordered by
// where the series starts.
func findSequences(text []byte) []*sequence {
	all := []*sequence{{}}
	open := []*sequence{all[0]} // stack by depth; nil for an object
	line := 1
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\n':
			line++
		case '"':
			i = jsonscan.EndOfString(text, i) - 1
		case '{':
			if s := open[len(open)-1]; s != nil {
				s.objects = append(s.objects, object{span{i, len(text)}, line})
			}
			open = append(open, nil)
		case '[':
			s := &sequence{array: true, begin: i + 1}
			all, open = append(all, s), append(open, s)
		case '}', ']':
			if len(open) == 1 {
				continue
			}
			open = open[:len(open)-1]
			if s := open[len(open)-1]; s != nil && text[i] == '}' {
				s.objects[len(s.objects)-1].to = i + 1
			}
		}
	}
	return all
}

// member is a name/value pair of an object.
type member struct {
	name     string
	at       int // offset of the name
	value    span
	isObject bool
}

// holdsColumns reports whether m, a member of the object in text, is an object whose members are other
// columns.
func (m member) holdsColumns(text []byte) bool {
	if !m.isObject {
		return false
	}
	inner := parseMembers(text[m.value.from:m.value.to])
	return len(inner) > 0 && inner[0].name != "$bytes"
}

// parseMembers returns the members of the JSON object in text.
func parseMembers(text []byte) (all []member) {
	for i := 1; i < len(text); i++ {
		if text[i] != '"' {
			continue
		}
		m := member{at: i}
		end := jsonscan.EndOfString(text, i)
		if json.Unmarshal(text[i:end], &m.name) != nil {
			return all
		}
		from := end + bytes.IndexByte(text[end:], ':') + 1
		from += len(text[from:]) - len(bytes.TrimLeft(text[from:], space))
		m.value = span{from, endOfValue(text, from)}
		m.isObject = from < len(text) && text[from] == '{'
		all = append(all, m)
		i = m.value.to - 1
	}
	return all
}

const space = " \t\r\n"

// endOfValue returns the offset after the value that begins at from.
func endOfValue(text []byte, from int) int {
	depth := 0
	for i := from; i < len(text); i++ {
		switch text[i] {
		case '"':
			i = jsonscan.EndOfString(text, i) - 1
		case '{', '[':
			depth++
			continue
		case '}', ']':
			if depth == 0 {
				return i
			}
			depth--
		case ',', ' ', '\t', '\r', '\n':
			if depth == 0 {
				return i
			}
			continue
		default:
			continue
		}
		if depth == 0 {
			return i + 1
		}
	}
	return len(text)
}
