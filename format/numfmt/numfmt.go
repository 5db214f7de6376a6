// Package numfmt shows numbers and dates in the number formats of spreadsheets, such as "$"#,##0.00, 0.0% or
// d mmm yyyy, and reads them back. It works on decimal digits; only fractions and conditions use floats.
//
// A workbook does not say which language its reader speaks, so the decimal mark is a point and months have
// English names. Colors are ignored.
package numfmt

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// Format is a parsed number format. It is safe for concurrent use.
type Format struct {
	code string
	// Either sections or date is set. The sections are for positive numbers, negative numbers and zero,
	// unless they have conditions.
	sections []section
	date     []token
}

// token is a literal text, or a run of one symbol such as "yyyy" or "00".
type token struct {
	text      string
	isLiteral bool
}

// Parse parses a format code. It returns nil for General and for unsupported codes.
func Parse(code string) *Format {
	parts, ok := tokenize(code)
	if !ok {
		return nil
	}
	f := &Format{code: code}
	if f.date, ok = parseDate(parts[0]); ok {
		return f
	}

	for _, tokens := range parts[:min(len(parts), 3)] {
		if hasSymbol(tokens, "@") { // the section for texts, which is the last
			break
		}
		s, ok := parseSection(tokens)
		if !ok {
			return nil
		}
		f.sections = append(f.sections, s)
	}
	if len(f.sections) == 0 {
		return nil
	}
	first := f.sections[0]
	if !first.hasDigits || len(f.sections) == 1 && first.maxDecimals == allDecimals && first.before+first.after == "" {
		return nil
	}
	return f
}

// String returns the code of the format.
func (f *Format) String() string { return f.code }

// IsDate reports whether the format is for dates or times.
func (f *Format) IsDate() bool { return f.date != nil }

const (
	general   = "general"
	halfOfDay = "am/pm"
	// maxCodeBytes is the maximum length of a number format's code, and is higher than the limit of
	// spreadsheets. It also bounds the length of a formatted value.
	maxCodeBytes = 1024
)

// tokenize splits a code into its sections. Symbols are in lower case.
func tokenize(code string) (sections [][]token, ok bool) {
	sections = [][]token{nil}
	for ok = len(code) <= maxCodeBytes; ok && code != ""; {
		if code[0] == ';' {
			sections, code = append(sections, nil), code[1:]
			continue
		}
		var t token
		if t, code, ok = nextToken(code); t.text != "" {
			sections[len(sections)-1] = append(sections[len(sections)-1], t)
		}
	}
	return sections, ok
}

// nextToken splits off the first token of a spreadsheet's number format code. The token's text is empty if
// the token displays nothing.
func nextToken(code string) (t token, rest string, ok bool) {
	for _, word := range []string{general, halfOfDay} {
		if len(code) >= len(word) && strings.EqualFold(code[:len(word)], word) {
			return token{text: word}, code[len(word):], true
		}
	}

	_, size := utf8.DecodeRuneInString(code)
	first, rest := code[:size], code[size:]
	_, next := utf8.DecodeRuneInString(rest)
	switch symbol := strings.ToLower(first); {
	case first == `"`:
		t.text, rest, ok = strings.Cut(rest, `"`)
		return token{t.text, true}, rest, ok
	case first == "[":
		inside, rest, closed := strings.Cut(rest, "]")
		return bracketToken(inside), rest, closed
	case first == `\`:
		return token{rest[:next], true}, rest[next:], true
	case first == "*": // repeats a character to fill the cell
		return token{" ", true}, rest[next:], true
	case first == "_": // adds a space as wide as the next character
		return token{}, rest[next:], true
	case first == "/", symbol == "e" && strings.ContainsAny(rest[:next], "+-"): // a denominator or an exponent
		if first != "/" {
			rest = rest[next:]
		}
		rest = strings.TrimLeft(rest, "0123456789#?")
		return token{text: strings.ToLower(code[:len(code)-len(rest)])}, rest, true
	case strings.Contains("0#?.,%@ymdhse", symbol):
		rest = strings.TrimLeft(code, symbol+strings.ToUpper(symbol))
		return token{text: strings.Repeat(symbol, len(code)-len(rest))}, rest, true
	}
	return token{first, true}, rest, true
}

// bracketToken reads a currency such as $€-407, a condition, the unit of a duration, or a color.
func bracketToken(inside string) token {
	if currency, ok := strings.CutPrefix(inside, "$"); ok {
		currency, _, _ = strings.Cut(currency, "-")
		return token{currency, true}
	}
	if unit := strings.ToLower(inside); unit != "" && strings.Trim(unit, "hms") == "" {
		return token{text: unit + elapsedMark}
	}
	if strings.IndexAny(inside, "<>=") == 0 {
		return token{text: inside}
	}
	return token{}
}

// symbol returns the first character of t if t is a format code such as "yyyy" or "00", and 0 if t is literal
// text.
func (t token) symbol() byte {
	if t.isLiteral {
		return 0
	}
	return t.text[0]
}

func hasSymbol(tokens []token, symbols string) bool {
	return slices.ContainsFunc(tokens, func(t token) bool { return strings.IndexByte(symbols, t.symbol()) >= 0 })
}
