package formula

import (
	"fmt"
	"slices"
	"strings"
)

// Name is a word of a formula that is not a cell reference.
type Name struct {
	Text   string // ":" for a range with computed ends
	Parts  string // the bracketed columns and rows that follow the name of an Excel table
	IsCall bool   // the name is a function that is called
	at     int
}

// Rewrite returns an Excel formula with each reference replaced by the result of fn. The reference's sheet
// prefix is kept, so fn must not include it. References to other workbooks and across several sheets are left
// unchanged.
func Rewrite(text string, fn func(Ref) string) string { return Scan(text, fn, func(Name) {}) }

// Refs returns the references that Rewrite finds in a formula.
func Refs(text string) (refs []Ref) {
	Rewrite(text, func(r Ref) string {
		refs = append(refs, r)
		return ""
	})
	return refs
}

// ReadsRows reports whether a formula reads several rows of its own sheet.
func ReadsRows(text string) bool {
	return slices.ContainsFunc(Refs(text), func(r Ref) bool { return r.Sheet == "" && (r.Top.N == 0 || r.Top.N < r.Bottom.N) })
}

// Scan is like Rewrite, but also calls name for each word that is not a reference.
func Scan(text string, ref func(Ref) string, name func(Name)) string {
	var out strings.Builder
	written, sheet, foreign := 0, "", false
	for at := 0; at < len(text); {
		from, c := at, text[at]
		switch {
		case c == '"':
			at = quotedEnd(text, at)
		case c == '#':
			for at++; at < len(text) && (isWordByte(text[at]) || text[at] == '!'); at++ {
			}
		case c == '[':
			at = bracketsEnd(text, at)
			if at < len(text) && (isWordByte(text[at]) || text[at] == '!') {
				foreign = true
				continue
			}
			name(Name{Parts: text[from:at], at: from})
		case c == '\'' || isWordByte(c):
			if end, ok := sheetEnd(text, at); ok {
				sheet, at = unquote(text[at:end]), end+1
				if strings.Contains(sheet, ":") {
					name(Name{Text: ":"})
				}
				foreign = foreign || strings.ContainsAny(sheet, "[:")
				continue
			}
			r, end, ok := refAt(text, at)
			if !ok {
				at = nameAt(text, at, name)
				break
			}
			r.Sheet, at = sheet, end
			if !foreign {
				out.WriteString(text[written:from] + ref(r))
				written = at
			}
		default:
			at++
			if c == ':' {
				name(Name{Text: ":"})
			}
		}
		sheet, foreign = "", false
	}
	if written == 0 {
		return text
	}
	return out.String() + text[written:]
}

func isWordByte(c byte) bool {
	return c == '_' || c == '.' || c == '$' || c == '\\' || c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z' || c >= 0x80
}

func wordEnd(text string, at int) int {
	for at < len(text) && isWordByte(text[at]) {
		at++
	}
	return at
}

// quotedEnd returns the offset after the quoted string that begins at the given offset. A quote inside the
// string is doubled.
func quotedEnd(text string, at int) int {
	quote := text[at]
	for at++; at < len(text); at++ {
		if text[at] == quote {
			at++
			if at == len(text) || text[at] != quote {
				break
			}
		}
	}
	return at
}

func unquote(sheet string) string {
	if len(sheet) < 2 || sheet[0] != '\'' {
		return sheet
	}
	return strings.ReplaceAll(sheet[1:len(sheet)-1], "''", "'")
}

// bracketsEnd returns the offset after the bracketed text that begins at the given offset. Inside it, an
// apostrophe escapes the next character.
func bracketsEnd(text string, at int) int {
	for depth := 0; at < len(text); at++ {
		switch text[at] {
		case '\'':
			at++
		case '[':
			depth++
		case ']':
			depth--
			if depth == 0 {
				return at + 1
			}
		}
	}
	return len(text)
}

// sheetEnd returns the offset of the exclamation mark after a sheet name or a range of sheets, and false if
// no exclamation mark follows.
func sheetEnd(text string, at int) (int, bool) {
	end := wordEnd(text, at)
	if text[at] == '\'' {
		end = quotedEnd(text, at)
	} else if _, isCell := Parse(text[at:end]); !isCell && strings.HasPrefix(text[end:], ":") {
		end = wordEnd(text, end+1)
	}
	return end, strings.HasPrefix(text[end:], "!")
}

// refAt returns the reference that begins at the given offset and its end, or false if there is none.
func refAt(text string, at int) (Ref, int, bool) {
	first := wordEnd(text, at)
	second := first
	if strings.HasPrefix(text[first:], ":") {
		second = wordEnd(text, first+1)
	}
	for _, end := range []int{second, first} {
		if r, ok := Parse(text[at:end]); ok && (end == len(text) || strings.IndexByte("([!", text[end]) < 0) {
			return r, end, true
		}
	}
	return Ref{}, at, false
}

// nameAt reads the word at the offset at, and passes it to the callback name unless it is a number. It
// returns the offset after the word and any bracketed part that follows the word.
func nameAt(text string, at int, name func(Name)) int {
	end := max(wordEnd(text, at), at+1)
	n := Name{Text: text[at:end], IsCall: strings.HasPrefix(text[end:], "("), at: at}
	if strings.HasPrefix(text[end:], "[") {
		n.Parts = text[end:bracketsEnd(text, end)]
	}
	if c := text[at]; c != '.' && (c < '0' || c > '9') {
		name(n)
	}
	return end + len(n.Parts)
}

// Copy returns a formula as it is after it has been copied some cells to the right and down.
func Copy(text string, right, down int) string {
	return Rewrite(text, func(r Ref) string { return r.Copied(right, down).String() })
}

// Shape returns a text that is the same for a formula in a row and for its copies in other rows of its
// column.
func Shape(text string, row int) string {
	return Rewrite(text, func(r Ref) string { return r.Shape(row) })
}

// Shape returns a text that describes r, with its relative rows counted from the given row. References that
// differ only by having been copied to another row have the same text. The function Shape does the same for a
// whole formula.
func (r Ref) Shape(row int) string {
	for _, l := range []*Line{&r.Top, &r.Bottom} {
		if !l.Fixed && l.N > 0 {
			l.N -= row
		}
	}
	return fmt.Sprint(r.Left, r.Top, r.Right, r.Bottom)
}

// Reads reports whether a formula contains a reference, a name or a function call, rather than only
// constants.
func Reads(text string) (reads bool) {
	Scan(text, func(Ref) string {
		reads = true
		return ""
	}, func(Name) { reads = true })
	return reads
}

// RenameColumns renames columns of an Excel table in a formula. The renames are simultaneous, so columns may
// swap names. names maps old names to new names. inside is set if the formula is in that table, where it may
// omit the table's name.
func RenameColumns(text, table string, inside bool, names map[string]string) string {
	quote := strings.NewReplacer("'", "''", "[", "'[", "]", "']", "#", "'#").Replace
	var pairs []string
	for old, name := range names {
		pairs = append(pairs, "["+quote(old)+"]", "["+quote(name)+"]")
	}
	rename := strings.NewReplacer(pairs...).Replace

	return ReplaceNames(text, func(n Name) string {
		if n.Parts != "" && (strings.EqualFold(n.Text, table) || n.Text == "" && inside) {
			return n.Text + rename(n.Parts)
		}
		return ""
	})
}

// Constant returns "true" for the formula TRUE(), "false" for FALSE(), and the error itself for a formula
// such as #N/A. LibreOffice saves these values as formulas. For any other formula it returns "".
func Constant(text string) string {
	switch text {
	case "TRUE()", "FALSE()":
		return strings.ToLower(strings.TrimSuffix(text, "()"))
	case "#N/A", "#DIV/0!", "#VALUE!", "#NAME?", "#NUM!", "#NULL!":
		return text
	}
	return ""
}
