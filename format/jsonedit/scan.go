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

// findObjects returns the objects that follow an offset, up to the end of their array or of the text.
func findObjects(text []byte, begin int) (all []object) {
	line := 1 + bytes.Count(text[:begin], []byte("\n"))
	for at := begin; at < len(text) && text[at] != ']'; {
		end := at + 1
		if text[at] == '{' {
			end = endOfValue(text, at)
			all = append(all, object{span{at, end}, line})
		}
		line, at = line+bytes.Count(text[at:end], []byte("\n")), end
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
	rest := text[from:]
	switch {
	case bytes.HasPrefix(rest, []byte(`"`)):
		return jsonscan.EndOfString(text, from)
	case bytes.HasPrefix(rest, []byte("{")), bytes.HasPrefix(rest, []byte("[")):
		if n, isClosed := new(jsonscan.Brackets).Scan(rest); isClosed {
			return from + n
		}
	default:
		if n := bytes.IndexAny(rest, ",}]"+space); n >= 0 {
			return from + n
		}
	}
	return len(text)
}
