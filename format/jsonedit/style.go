package jsonedit

import (
	"bytes"
	"fmt"
	"slices"
	"unicode/utf16"

	"aergo/format"
	"aergo/format/jsonscan"
	"aergo/format/spelling"
	"aergo/table/value"
)

// columnStyle is how most values of a column are written.
type columnStyle struct {
	format.Notation
	ASCII bool      `json:"ascii,omitempty"` // non-ASCII characters are escaped
	Slash bool      `json:"slash,omitempty"` // slashes are escaped
	List  listStyle `json:"list,omitzero"`
}

// listStyle is the white space in lists, and in the objects within them.
type listStyle struct {
	Inside string `json:"inside,omitempty"` // inside brackets
	Comma  string `json:"comma,omitempty"`  // after commas
	Colon  string `json:"colon,omitempty"`  // after colons
	Indent string `json:"indent,omitempty"` // added to Inside and Comma for each level
}

// encode returns a value of a column of type t.
func (c *columnStyle) encode(t value.Type, enc []byte) []byte {
	switch {
	case format.IsEmpty(enc):
		return null
	case value.IsNumber(enc):
		return c.Append(nil, t, enc)
	case t.IsDate() && value.KindOf(enc) == value.KindText:
		enc = value.AppendText(nil, string(c.Append(nil, t, enc)))
	}
	text := jsonscan.UnfoldDeep(value.AppendJSON(nil, enc))
	if text[0] == '[' && c.List != (listStyle{}) {
		text = c.List.spread(text)
	}
	if c.Slash {
		text = bytes.ReplaceAll(text, []byte("/"), []byte(`\/`))
	}
	if c.ASCII {
		text = escapeUnicode(text)
	}
	return text
}

func escapeUnicode(text []byte) []byte {
	out := make([]byte, 0, len(text))
	for _, r := range string(text) {
		if r < 0x80 {
			out = append(out, byte(r))
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			out = fmt.Appendf(out, `\u%04x`, unit)
		}
	}
	return out
}

// spread reformats compact JSON with the indentation and spacing that l describes.
func (l *listStyle) spread(text []byte) (out []byte) {
	depth := 0
	pad := func(with string) {
		out = append(out, with...)
		for range depth {
			out = append(out, l.Indent...)
		}
	}
	for i := 0; i < len(text); i++ {
		switch c := text[i]; c {
		case '"':
			end := jsonscan.EndOfString(text, i)
			out, i = append(out, text[i:end]...), end-1
		case '[', '{':
			out = append(out, c)
			if text[i+1] == ']' || text[i+1] == '}' {
				out, i = append(out, text[i+1]), i+1
				continue
			}
			depth++
			pad(l.Inside)
		case ']', '}':
			depth--
			pad(l.Inside)
			out = append(out, c)
		case ',':
			out = append(out, c)
			pad(l.Comma)
		case ':':
			out = append(append(out, c), l.Colon...)
		default:
			out = append(out, c)
		}
	}
	return out
}

// listStylesOf returns the styles that a list may be written in.
func listStylesOf(list []byte) []listStyle {
	all := []listStyle{{}, {Comma: " ", Colon: " "}, {Inside: " ", Comma: " ", Colon: " "}}
	inner := list[1 : len(list)-1]
	first, last := inner[:len(inner)-len(bytes.TrimLeft(inner, space))], inner[len(bytes.TrimRight(inner, space)):]
	if indent, isDeeper := bytes.CutPrefix(first, last); isDeeper && bytes.Contains(last, []byte("\n")) {
		all = append(all, listStyle{Inside: string(last), Comma: string(last), Colon: " ", Indent: string(indent)})
	}
	return all
}

// learnColumn records the style of column i. cells holds the original text of each value in the sample rows.
func (d *document) learnColumn(s *spelling.Spelling, i int, cells [][][]byte) {
	c, lists := d.columns[i], []listStyle{{}}
	if row := slices.IndexFunc(cells, func(row [][]byte) bool { return len(row[i]) > len("[ ]") && row[i][0] == '[' }); row >= 0 {
		lists = listStylesOf(cells[row][i])
	}
	var candidates []columnStyle
	for _, n := range d.rows.Notations(c) {
		for _, l := range lists {
			for escapes := range 4 {
				candidates = append(candidates, columnStyle{n, escapes&1 != 0, escapes&2 != 0, l})
			}
		}
	}
	spelling.Choose(s, columnNote+d.names.Fields[c.Name], candidates, func(style columnStyle) (misses int) {
		if style.Kind != format.KindOf(c.Type) {
			return format.NeverFits
		}
		for row, values := range d.sample {
			if cell := cells[row][i]; !format.IsEmpty(values[i]) && !bytes.Equal(cell, style.encode(c.Type, values[i])) {
				misses++
			}
		}
		return misses
	})
}
