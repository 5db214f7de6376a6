package jsonscan

import (
	"bytes"
	"encoding/json"

	"aergo/table/value"
)

// A value may nest only value.MaxDepth lists and records. So at that depth, a container that holds further
// containers is stored as a record with its JSON text: {"$json":"[[1]]"}.
const foldedPrefix = `{"$json":`

// FoldDeep returns the JSON object of a row with its overly deep parts folded.
func FoldDeep(row []byte) (folded []byte) {
	done, depth := 0, 0 // objects outside lists do not count, since their members become columns
	for i := 0; i < len(row); i++ {
		switch c := row[i]; {
		case c == '"':
			i = EndOfString(row, i) - 1
		case c == ']' || c == '}':
			depth = max(depth-1, 0)
		case c != '[' && (c != '{' || depth == 0):
		case depth+1 < value.MaxDepth:
			depth++
		default:
			var b Brackets
			var compact bytes.Buffer
			n, _ := b.Scan(row[i:])
			if json.Compact(&compact, row[i:i+n]) != nil {
				return row
			}
			if hasContainer(row[i+1 : i+n]) {
				folded = append(append(folded, row[done:i]...), foldedPrefix...)
				folded, done = append(value.AppendJSON(folded, value.AppendText(nil, compact.String())), '}'), i+n
			}
			i += n - 1
		}
	}
	if done == 0 {
		return row
	}
	return append(folded, row[done:]...)
}

func hasContainer(text []byte) bool {
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			i = EndOfString(text, i) - 1
		case '[', '{':
			return true
		}
	}
	return false
}

// EndOfString returns the offset after the string that begins at the given offset.
func EndOfString(text []byte, at int) int {
	for at++; at < len(text) && text[at] != '"'; at++ {
		if text[at] == '\\' {
			at++
		}
	}
	return min(at+1, len(text))
}

// UnfoldDeep is the inverse of FoldDeep, for a row or a value as package value writes it.
func UnfoldDeep(text []byte) []byte {
	var out []byte
	rest := text
	for {
		before, after, found := bytes.Cut(rest, []byte(foldedPrefix))
		if !found {
			break
		}
		var inner string
		end := EndOfString(after, 0)
		if json.Unmarshal(after[:end], &inner) != nil || end == len(after) {
			return text
		}
		out, rest = append(append(out, before...), inner...), after[end+1:]
	}
	if out == nil {
		return text
	}
	out = append(out, rest...)
	if again := FoldDeep(out); !bytes.Equal(again, text) { // the user has a member of that name
		return text
	}
	return out
}
