package formula

import (
	"fmt"
	"strings"
)

// Name is a word of a formula that is no reference to cells.
type Name struct {
	Text   string // a colon for a range whose ends are calculated
	Parts  string // what follows in brackets, with them: columns and rows of one of Excel's tables
	IsCall bool   // it names a function
	at     int
}

// Rewrite returns a formula of Excel with what fn makes of each reference; that is without its sheet.
// References to other workbooks and across several sheets stay.
func Rewrite(text string, fn func(Ref) string) string { return Scan(text, fn, func(Name) {}) }

// Scan is Rewrite, and shows the other words to name.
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
			if at = bracketsEnd(text, at); at < len(text) && (isWordByte(text[at]) || text[at] == '!') {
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
			if r.Sheet, at = sheet, end; !foreign {
				out.WriteString(text[written:from] + ref(r))
				written = at
			}
		default:
			if at++; c == ':' {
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

// quotedEnd returns the end of what stands in quotes, in which a quote is written twice.
func quotedEnd(text string, at int) int {
	quote := text[at]
	for at++; at < len(text); at++ {
		if text[at] == quote {
			if at++; at == len(text) || text[at] != quote {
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

// bracketsEnd returns the end of what stands in brackets, in which an apostrophe protects the next character.
func bracketsEnd(text string, at int) int {
	for depth := 0; at < len(text); at++ {
		switch text[at] {
		case '\'':
			at++
		case '[':
			depth++
		case ']':
			if depth--; depth == 0 {
				return at + 1
			}
		}
	}
	return len(text)
}

// sheetEnd returns where the exclamation mark stands behind the name of a sheet, or behind those of two.
func sheetEnd(text string, at int) (int, bool) {
	end := wordEnd(text, at)
	if text[at] == '\'' {
		end = quotedEnd(text, at)
	} else if _, isCell := Parse(text[at:end]); !isCell && strings.HasPrefix(text[end:], ":") {
		end = wordEnd(text, end+1)
	}
	return end, strings.HasPrefix(text[end:], "!")
}

// refAt returns the reference that begins at a place, and its end.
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

// nameAt shows the name that begins at a place, unless that is a number, and returns its end.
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

// Shape is that of a reference in a formula.
func (r Ref) Shape(row int) string {
	for _, l := range []*Line{&r.Top, &r.Bottom} {
		if !l.Fixed && l.N > 0 {
			l.N -= row
		}
	}
	return fmt.Sprint(r.Left, r.Top, r.Right, r.Bottom)
}

// Reads reports whether a formula is more than a calculation with numbers that somebody has typed.
func Reads(text string) (reads bool) {
	Scan(text, func(Ref) string {
		reads = true
		return ""
	}, func(Name) { reads = true })
	return reads
}

// RenameColumns renames columns of one of Excel's tables in a formula, all at once, so that they may trade
// names. names maps old names to new ones. inside says that the formula is in that table, where it may leave
// out the table's name.
func RenameColumns(text, table string, inside bool, names map[string]string) string {
	quote := strings.NewReplacer("'", "''", "[", "'[", "]", "']", "#", "'#").Replace
	var pairs []string
	for old, name := range names {
		pairs = append(pairs, "["+quote(old)+"]", "["+quote(name)+"]")
	}
	rename := strings.NewReplacer(pairs...).Replace

	out, at := "", 0
	Scan(text, func(Ref) string { return "" }, func(n Name) {
		if n.Parts != "" && (strings.EqualFold(n.Text, table) || n.Text == "" && inside) {
			parts := n.at + len(n.Text)
			out += text[at:parts] + rename(n.Parts)
			at = parts + len(n.Parts)
		}
	})
	return out + text[at:]
}

// Constant returns the value that a formula stands for which is TRUE(), FALSE() or an error: true, false or
// that error. LibreOffice saves such values as formulas. For every other formula it returns an empty text.
func Constant(text string) string {
	switch text {
	case "TRUE()", "FALSE()":
		return strings.ToLower(strings.TrimSuffix(text, "()"))
	case "#N/A", "#DIV/0!", "#VALUE!", "#NAME?", "#NUM!", "#NULL!":
		return text
	}
	return ""
}
