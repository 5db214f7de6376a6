package datetime

import (
	"strconv"
	"strings"
	"time"

	"aergo/sql/lexer"
)

// maxInputBytes bounds the text of a date or an interval.
const maxInputBytes = 256

func isDigit(c byte) bool  { return c >= '0' && c <= '9' }
func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }
func isSpace(c byte) bool  { return c == ' ' || c >= '\t' && c <= '\r' }

func isNumber(text string) bool { return text != "" && lexer.PrefixLength(text, isDigit) == len(text) }

// monthNamed returns the number of the month with the given full or abbreviated name in lower case, or 0.
func monthNamed(word string) int {
	for m := time.January; m <= time.December; m++ {
		if strings.EqualFold(word, m.String()) || strings.EqualFold(word, m.String()[:3]) || word == "sept" && m == time.September {
			return int(m)
		}
	}
	return 0
}

func isWeekday(word string) bool {
	for d := time.Sunday; d <= time.Saturday; d++ {
		if strings.EqualFold(word, d.String()) || strings.EqualFold(word, d.String()[:3]) {
			return true
		}
	}
	return word == "tues" || word == "weds" || word == "thur" || word == "thurs"
}

// tokenKind classifies a token by its shape.
type tokenKind uint8

const (
	numberToken tokenKind = iota // 20260131, 12.5
	clockToken                   // 14:30:00
	dateToken                    // 2026-01-31, jan-31-2026, and europe/berlin too
	signedToken                  // +01:30, -3
	wordToken
)

type token struct {
	kind tokenKind
	text string // in lower case
}

// spanOf returns the length of the longest prefix of text that consists of digits and bytes in others.
func spanOf(text, others string) int {
	return lexer.PrefixLength(text, func(c byte) bool { return isDigit(c) || strings.IndexByte(others, c) >= 0 })
}

const letters = "abcdefghijklmnopqrstuvwxyz"

// tokenize splits the text of a date or an interval into tokens, and reports whether it succeeded.
func tokenize(text string) (tokens []token, ok bool) {
	if len(text) > maxInputBytes {
		return nil, false
	}
	for rest := strings.ToLower(text); rest != ""; {
		var n int
		kind, sign := numberToken, ""
		switch c := rest[0]; {
		case isDigit(c):
			kind, n = measureDigits(rest)
		case c == '.':
			n = 1 + lexer.PrefixLength(rest[1:], isDigit)
		case isLetter(c):
			kind, n = measureWord(rest)
		case c == '+' || c == '-':
			sign, rest = rest[:1], rest[1+lexer.PrefixLength(rest[1:], isSpace):]
			kind, n = wordToken, lexer.PrefixLength(rest, isLetter)
			if lexer.PrefixLength(rest, isDigit) > 0 {
				kind, n = signedToken, spanOf(rest, ":.-")
			} else if n == 0 {
				return nil, false
			}
		case isSpace(c) || isSeparator(c):
			rest = rest[1:]
			continue
		default:
			return nil, false
		}
		tokens, rest = append(tokens, token{kind, sign + rest[:n]}), rest[n:]
	}
	return tokens, true
}

func measureDigits(text string) (tokenKind, int) {
	n := lexer.PrefixLength(text, isDigit)
	if strings.HasPrefix(text[n:], ":") {
		return clockToken, spanOf(text, ":.")
	} else if n == len(text) || strings.IndexByte("-/.", text[n]) < 0 {
		return numberToken, n
	}

	separator := text[n : n+1]
	second := lexer.PrefixLength(text[n+1:], isDigit)
	switch end := n + 1 + second; {
	case second == 0:
		return dateToken, spanOf(text, separator+letters)
	case separator == "." && !strings.HasPrefix(text[end:], "."):
		return numberToken, end
	}
	return dateToken, spanOf(text, separator)
}

// measureWord returns the kind and length of a token that starts with a letter. Punctuation continues the
// token, as in a zone's name. So do digits, unless the word is a keyword.
func measureWord(text string) (tokenKind, int) {
	const keywords = " ad allballs am at bc d dow doy epoch h infinity isodow isoyear j jd julian m mm now on pm s t today " +
		"tomorrow y yesterday "
	n := lexer.PrefixLength(text, isLetter)
	word, next := text[:n], (text + " ")[n]
	isKeyword := monthNamed(word) != 0 || isWeekday(word) || strings.Contains(keywords, " "+word+" ")
	if strings.IndexByte("-/.", next) >= 0 || (next == '+' || isDigit(next)) && !isKeyword {
		return dateToken, spanOf(text, "+-/_.:"+letters)
	}
	return wordToken, n
}

// cutNumber splits off the number at the start of text. The number is 0 if there are no digits, and is
// clamped to math.MaxInt32.
func cutNumber(text string) (n int, rest string) {
	digits := lexer.PrefixLength(text, isDigit)
	number, _ := strconv.ParseInt("0"+text[:digits], 10, 32)
	return int(number), text[digits:]
}

// parseFraction parses a decimal point followed by any number of digits, and reports whether text has that
// form or is empty.
func parseFraction(text string) (float64, bool) {
	digits, hasPoint := strings.CutPrefix(text, ".")
	fraction, _ := strconv.ParseFloat("0."+digits, 64)
	return fraction, text == "" || hasPoint && lexer.PrefixLength(digits, isDigit) == len(digits)
}
