// Package formulaguard keeps a text in a CSV file from becoming a formula when a spreadsheet opens the file.
//
// The guard is an apostrophe in front: =A1 is written as '=A1. A text that has apostrophes there already gets
// one more, so [Remove] undoes [Add] for every text. Signed numbers, phone numbers and names such as @ada
// can neither call a function nor refer to a cell, and stay as they are.
package formulaguard

import (
	"bytes"
	"slices"
	"strconv"
	"unicode"
	"unicode/utf8"
)

// separators are the characters at which a spreadsheet may begin a new cell. A spreadsheet that splits at
// semicolons ignores the quotes around "a;=A1" in a comma-separated file.
const separators = ";,\t\r\n"

// beginsSign is 1 for the first byte of each character that may begin a formula. The full-width variants
// begin with 0xef.
var beginsSign = [256]byte{'=': 1, '+': 1, '-': 1, '@': 1, 0xef: 1}

// Add returns text with an apostrophe inserted wherever a spreadsheet could take it for the start of a
// formula. It returns text itself if no apostrophe is needed.
func Add(text []byte) []byte { return add(text, isFormulaAt) }

// AddToCalls is like Add for a text as its author wrote it into a file. It guards only formulas that could
// call a function or a program, or read another file, and that have no guard yet. So -ing and +3V3 stay.
func AddToCalls(text []byte) []byte {
	last := lastCall(text)
	return add(text, func(text []byte, at int) bool {
		return at < last && text[at] != '\'' && isFormulaAt(text, at) && mayCallAt(text, at)
	})
}

// mayCallAt reports whether the cell that a spreadsheet may begin at an offset could have a call. That cell
// ends where the line does, or at the next separator of the kind that began it, unless quotes hide that.
func mayCallAt(text []byte, at int) bool {
	if at == 0 {
		return true
	}
	part := text[at:]
	if end := bytes.IndexAny(part, string(text[at-1])+"\r\n"); end >= 0 {
		part = part[:end]
	}
	return bytes.IndexByte(part, '"') >= 0 || lastCall(part) >= 0
}

// lastCall returns the offset of the last sign in text that may belong to a call, or -1. Such signs are the
// parenthesis after a name, the bar before a program's arguments, and the end of another file's name.
//
// Only LibreOffice allows a space before the parenthesis, and only Excel between two names. So the words
// "used in Nepou (1994)" are a call in neither.
func lastCall(text []byte) int {
	last, names, previous := -1, 0, ' ' // names counts the names in a row that end here
	for at, r := range string(text) {
		isAfterName := names == 1 || names > 1 && !unicode.IsSpace(previous)
		switch {
		case (r == '(' || r == '（') && isAfterName, r == '|' || r == '｜', r == '#' && previous == '\'':
			last = at
		case previous == '!' && (r == '$' || unicode.IsLetter(r)):
			last = at
		}
		switch {
		case unicode.IsLetter(r) && (names == 0 || previous == ' '):
			names++
		case !unicode.IsLetter(r) && !unicode.IsDigit(r) && !unicode.IsSpace(r) && !unicode.IsMark(r) && r != '_' && r != '.':
			names = 0
		}
		previous = r
	}
	return last
}

func add(text []byte, needsGuard func(text []byte, at int) bool) []byte {
	var out []byte
	copied := 0
	for at := 0; at >= 0; at = nextPart(text, at) {
		if needsGuard(text, at) {
			out = append(append(out, text[copied:at]...), '\'')
			copied = at
		}
	}
	if out == nil {
		return text
	}
	return append(out, text[copied:]...)
}

// Remove removes from text the apostrophes that Add inserts to keep a spreadsheet from reading it as a
// formula. It returns text itself if there are no apostrophes.
func Remove(text []byte) []byte {
	if bytes.IndexByte(text, '\'') < 0 {
		return text
	}
	out := make([]byte, 0, len(text))
	copied := 0
	for at := 0; at >= 0; at = nextPart(text, at) {
		if at < len(text) && text[at] == '\'' && isFormulaAt(text, at) {
			out = append(out, text[copied:at]...)
			copied = at + 1
		}
	}
	return append(out, text[copied:]...)
}

// IsFormula reports whether a spreadsheet may run text, or a part of it, as a formula if it is written
// without a protective apostrophe.
func IsFormula(text []byte) bool {
	if BeginsFormula(text) {
		return true
	}
	if !MayHideFormula(text) {
		return false
	}
	for at := nextPart(text, 0); at >= 0; at = nextPart(text, at) {
		if isFormulaAt(text, at) && text[at] != '\'' {
			return true
		}
	}
	return false
}

// BeginsFormula is like IsFormula for the start of text alone.
func BeginsFormula(text []byte) bool {
	return len(text) > 0 && (beginsSign[text[0]] != 0 || text[0] == ' ' || text[0] == '"') && isFormulaAt(text, 0)
}

// MayHideFormula reports whether a text in data, such as an encoded row, may have a formula after a
// separator. Such a formula needs an equals sign or a call, which are quick to search for.
func MayHideFormula(data []byte) bool {
	return bytes.IndexByte(data, '=') >= 0 || bytes.IndexByte(data, '(') >= 0 || bytes.IndexByte(data, '|') >= 0 ||
		bytes.Contains(data, []byte("＝"))
}

// HasSign reports whether data may contain a character that starts a spreadsheet formula, such as "=". It is
// a quick test that rules out most texts, and it also works on encoded values.
func HasSign(data []byte) bool {
	return slices.ContainsFunc(data, func(c byte) bool { return beginsSign[c] != 0 })
}

// nextPart returns the offset in text after the next character at which a spreadsheet may begin a new cell,
// or -1 if there is none. The search starts at the offset at.
func nextPart(text []byte, at int) int {
	i := bytes.IndexAny(text[at:], separators)
	if i < 0 {
		return -1
	}
	return at + i + 1
}

// isFormulaAt reports whether a formula begins at an offset, after any apostrophes. The answer never depends
// on the number of apostrophes, so Remove finds the same places at which Add has inserted an apostrophe.
func isFormulaAt(text []byte, at int) bool {
	part := bytes.TrimLeft(bytes.TrimLeft(text[at:], "'"), ` "`)
	sign, size := utf8.DecodeRune(part)
	rest := part[size:]
	switch sign {
	case '=', '＝':
		return len(rest) > 0
	case '+', '-', '@', '＋', '－', '＠':
	default:
		return false
	}

	if at > 0 { // lists such as "red, -blue" are common, so only calls count here
		end := bytes.IndexAny(rest, separators+"(|")
		return end >= 0 && (rest[end] == '(' || rest[end] == '|')
	}
	if sign == '@' {
		return bytes.ContainsAny(rest, operators+"(")
	}
	if _, err := strconv.ParseFloat(string(part), 64); err == nil {
		return false
	}
	return bytes.ContainsAny(rest, operators) || bytes.ContainsFunc(rest, unicode.IsLetter)
}

// operators are the characters that occur in formulas but never in a phone number.
const operators = `+*=&^|!"<>`
