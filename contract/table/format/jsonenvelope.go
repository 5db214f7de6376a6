package format

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/value"
)

// recognise finds out how objects stand in an input that begins with one: each on a line, one
// after the other over several lines, or in an array that is a member of the first.
func (s *jsonSplitter) recognise(opt Options) error {
	text, err := s.in.sample(layoutBytes)
	if err != nil {
		return err
	}
	var b brackets
	n, closed := b.scan(text)
	alone := len(opt.Key) == 0 && len(bytes.TrimSpace(text[min(n, len(text)):])) == 0 // it may hold the rows
	if closed && !alone && opt.Sheet == "" && hasKey(text[:n], opt) {
		s.stream = !isLine(text, n)
		return nil
	}
	arrays := findArrays(text, opt)
	if opt.Sheet != "" {
		arrays = slices.DeleteFunc(arrays, func(a memberArray) bool { return a.path != opt.Sheet })
		if len(arrays) == 0 {
			return s.at.Fault("", because(ErrSheet, "no member %q is an array of objects with the key", opt.Sheet))
		}
	}
	switch len(arrays) {
	case 0:
		// What is wrong with the objects will be said of the first.
		s.stream = closed && !isLine(text, n) || !closed && bytes.IndexByte(text, '\n') >= 0
		return nil
	case 1:
	default:
		return s.at.Fault("", because(ErrSheet, "the rows may be those of %q or of %q", arrays[0].path, arrays[1].path))
	}
	s.envelope, s.array = arrays[0].depth, true
	s.note = fmt.Sprintf("the rows are those of %q", arrays[0].path)
	s.consume(arrays[0].offset)
	return nil
}

// isLine says whether the first n bytes of a text stand on a line of their own, with a comma at most.
func isLine(text []byte, n int) bool {
	rest, _, _ := bytes.Cut(text[n:], newline)
	return bytes.IndexByte(text[:n], '\n') < 0 && len(bytes.Trim(rest, " \t\r,")) == 0
}

// hasKey says whether an object is a row: it has the members of the key, or is an exported row.
func hasKey(text []byte, opt Options) bool {
	text, _ = RoundTiny(text)
	blankCommas(text)
	j := newJSONReader(opt)
	if !opt.Plain && j.isExported(text) {
		return true
	}
	j.reader.Begin(text)
	fields, err := j.reader.Fields()
	return err == nil && !slices.ContainsFunc(opt.Key, func(name string) bool {
		return !slices.ContainsFunc(fields, func(f value.Field) bool { return f.Name == name })
	})
}

// memberArray is an array of rows somewhere in an object.
type memberArray struct {
	path   string // names of members with points between them
	offset int    // behind its bracket
	depth  int    // how many objects it stands in
}

// findArrays returns the arrays in the beginning of an object whose first element is a row.
func findArrays(text []byte, opt Options) (found []memberArray) {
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
				var b brackets
				if n, closed := b.scan(text[first:]); closed && hasKey(text[first:first+n], opt) {
					found = append(found, memberArray{strings.Join(path, "."), i + 1, len(path)})
				}
			}
			var b brackets
			n, closed := b.scan(text[i:])
			if !closed {
				return found
			}
			i += n - 1
		}
	}
	return found
}

// closeEnvelope reads what follows the rows' array in the objects that it stands in.
func (s *jsonSplitter) closeEnvelope() error {
	b := brackets{depth: s.envelope}
	for {
		w := s.in.window()
		n, closed := b.scan(w)
		if closed {
			s.consume(n)
			return nil
		}
		s.consume(len(w))
		if s.in.eof {
			return s.at.Fault("", because(ErrSyntax, "object around the rows has no end"))
		}
		if err := s.in.fill(); err != nil {
			return err
		}
	}
}

// blankCommas puts spaces in place of commas that a bracket follows, and says whether there
// were any. Places in the text stay what they are.
func blankCommas(text []byte) bool {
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
