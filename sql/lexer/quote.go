package lexer

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// Quote returns a name in double quotes.
func Quote(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// Literal returns a text in single quotes.
func Literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// Unquoted returns the content of a Name or a String, and the text of any other token. The escapes of an
// E'string' can produce any bytes; a \u that names no character produces invalid UTF-8.
func (t Token) Unquoted() string {
	s := t.Text
	if t.Kind != Name && t.Kind != String {
		return s
	}

	switch s[0] {
	case '[':
		return s[1 : len(s)-1]
	case '$':
		n := len(dollarTag(s))
		return s[n : len(s)-n]
	case 'e', 'E':
		return unescape(s[2 : len(s)-1])
	case 'n', 'N':
		s = s[1:]
	}
	return strings.ReplaceAll(s[1:len(s)-1], s[:1]+s[:1], s[:1])
}

// quoteEnd returns the offset past the quote that closes the opening quote at s[from], or -1. A doubled quote
// does not close it.
func quoteEnd(s string, from int, hasEscapes bool) int {
	for i := from + 1; i < len(s); i++ {
		switch {
		case hasEscapes && s[i] == '\\', s[i] == s[from] && i+1 < len(s) && s[i+1] == s[from]:
			i++
		case s[i] == s[from]:
			return i + 1
		}
	}
	return -1
}

// offsetPast returns the offset past the first mark in s[from:], or -1.
func offsetPast(s string, from int, mark string) int {
	if n := strings.Index(s[from:], mark); n >= 0 {
		return from + n + len(mark)
	}
	return -1
}

// dollarTag returns the $tag$ that s begins with, or "" if the first $ does not start a tag.
func dollarTag(s string) string {
	n := 1 + PrefixLength(s[1:], func(c byte) bool { return c != '$' && isWordPart(c) })
	if !strings.HasPrefix(s[n:], "$") {
		return ""
	}
	return s[:n+1]
}

// unescape decodes the inside of an E'string'.
func unescape(s string) string {
	var text []byte
	for s != "" {
		n := 1
		switch s[0] {
		case '\\':
			text, n = appendEscape(text, s[1:])
			n++
		case '\'': // a doubled quote
			text, n = append(text, '\''), 2
		default:
			text = append(text, s[0])
		}
		s = s[n:]
	}
	return string(text)
}

// appendEscape decodes the escape at the start of s, which follows a backslash, and appends it to text. It
// also returns the number of bytes of s that it consumed.
func appendEscape(text []byte, s string) ([]byte, int) {
	digits := func(from, most, base int) (value uint64, end int) {
		for end = from; end < min(len(s), from+most); end++ {
			digit, err := strconv.ParseUint(s[end:end+1], base, 8)
			if err != nil {
				break
			}
			value = value*uint64(base) + digit
		}
		return value, end
	}

	if i := strings.IndexByte("bfnrt", s[0]); i >= 0 {
		return append(text, "\b\f\n\r\t"[i]), 1
	}
	if value, end := digits(0, 3, 8); end > 0 {
		return append(text, byte(value)), end
	}
	if value, end := digits(1, 2, 16); s[0] == 'x' && end > 1 {
		return append(text, byte(value)), end
	}
	if i := strings.IndexByte("uU", s[0]); i >= 0 {
		value, end := digits(1, 4<<i, 16)
		if end != 1+4<<i || !utf8.ValidRune(rune(value)) {
			return append(text, 0xff), end
		}
		return utf8.AppendRune(text, rune(value)), end
	}
	return append(text, s[0]), 1
}
