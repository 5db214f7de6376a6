package jsonedit

import (
	"bytes"
	"encoding/json"
)

// span is a part of a text: from <= offset < to.
type span struct{ from, to int }

// object is one of the file's, with the line that it begins on.
type object struct {
	span
	line int
}

// sequence is objects that stand one after the other: in an array, or in the file itself.
type sequence struct {
	array   bool
	begin   int // behind the bracket
	objects []object
}

// findSequences returns all that a text has, in the order in which they begin.
func findSequences(text []byte) []*sequence {
	all := []*sequence{{}}
	open := []*sequence{all[0]} // by depth; nil within an object
	line := 1
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\n':
			line++
		case '"':
			i = endOfString(text, i) - 1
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

// endOfString returns the offset behind the string that begins at one.
func endOfString(text []byte, at int) int {
	for at++; at < len(text); at++ {
		switch text[at] {
		case '\\':
			at++
		case '"':
			return at + 1
		}
	}
	return len(text)
}

// member is one of an object's.
type member struct {
	name     string
	at       int // where the name begins
	value    span
	isObject bool
}

// parseMembers returns those of the object that a text is.
func parseMembers(text []byte) (all []member) {
	for i := 1; i < len(text); i++ {
		if text[i] != '"' {
			continue
		}
		m := member{at: i}
		end := endOfString(text, i)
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

// endOfValue returns the offset behind the value that begins at one.
func endOfValue(text []byte, from int) int {
	depth := 0
	for i := from; i < len(text); i++ {
		switch text[i] {
		case '"':
			i = endOfString(text, i) - 1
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
