package syntax

import (
	"encoding/hex"
	"fmt"
	"strings"
	"unicode/utf8"

	"aergo/contract/lang"
)

type tokenKind uint8

const (
	tokenEnd    tokenKind = iota
	tokenWord             // a keyword or a name
	tokenQuoted           // "a name"
	tokenNumber           // 12.50
	tokenText             // 'a text'
	tokenBytes            // x'00ff'
	tokenSymbol           // an operator, or punctuation
)

// token is a lexical token. text is its content, without quotes.
type token struct {
	kind     tokenKind
	text     string
	from, to int // offsets in the source
}

// is reports whether the token is the given keyword, ignoring case, or the given symbol.
func (t token) is(word string) bool {
	return t.kind == tokenWord && strings.EqualFold(t.text, word) || t.kind == tokenSymbol && t.text == word
}

// MaxSourceBytes is the maximum length of a source.
const MaxSourceBytes = 48 << 10

// lex splits source[at:] into tokens, skipping comments. The last token has the kind tokenEnd.
func lex(source string, at int, edition Edition) ([]token, error) {
	if len(source) > MaxSourceBytes {
		return nil, &lang.Error{Line: 1, Column: 1,
			Message: fmt.Sprintf("the source has %d bytes, but the limit is %d", len(source), MaxSourceBytes)}
	}
	if at := invalidAt(source); at >= 0 {
		return nil, lang.ErrorAt(source, at, "", "the source is not valid UTF-8")
	}
	var out []token
	for {
		at = skipSpace(source, at)
		if at < 0 {
			return nil, lang.ErrorAt(source, len(source), "close it with */", "unterminated comment")
		}
		t, err := scanToken(source, at, edition)
		if err != nil {
			return nil, err
		}
		out = append(out, t)
		if t.kind == tokenEnd {
			return out, nil
		}
		at = t.to
	}
}

func invalidAt(s string) int {
	for i, r := range s {
		if r == utf8.RuneError && !strings.HasPrefix(s[i:], "\ufffd") {
			return i
		}
	}
	return -1
}

// skipSpace returns the offset of the next token, or -1 if a comment is unterminated.
func skipSpace(s string, at int) int {
	for at < len(s) {
		switch {
		case strings.IndexByte(" \t\r\n\f", s[at]) >= 0:
			at++
		case strings.HasPrefix(s[at:], "--"):
			end := strings.IndexByte(s[at:], '\n')
			if end < 0 {
				return len(s)
			}
			at += end
		case strings.HasPrefix(s[at:], "/*"):
			end := strings.Index(s[at+2:], "*/")
			if end < 0 {
				return -1
			}
			at += end + 4
		default:
			return at
		}
	}
	return at
}

// symbols lists the two-character symbols, apart from the ".." of a range.
var symbols = [...]string{"<=", ">=", "<>", "!=", "==", "||"}

// scanToken reads the token that begins at an offset.
func scanToken(s string, at int, edition Edition) (token, error) {
	t := token{from: at, to: at}
	if at == len(s) {
		return t, nil
	}
	c := s[at]
	isRange := func(at int) bool { return edition >= Second && strings.HasPrefix(s[at:], "..") }
	switch {
	case isRange(at):
		t.kind, t.text, t.to = tokenSymbol, "..", at+2
	case edition >= Second && (c == '[' || c == ']'):
		t.kind, t.text, t.to = tokenSymbol, s[at:at+1], at+1
	case c == '\'' || c == '"':
		text, end, ok := scanQuoted(s, at)
		if !ok {
			return t, lang.ErrorAt(s, at, "close it with "+string(c), "unterminated string")
		}
		t.kind, t.text, t.to = tokenText, text, end
		if c == '"' {
			t.kind = tokenQuoted
		}
	case (c == 'x' || c == 'X') && at+1 < len(s) && s[at+1] == '\'':
		text, end, ok := scanQuoted(s, at+1)
		raw, err := hex.DecodeString(text)
		if !ok || err != nil {
			return t, lang.ErrorAt(s, at, "write them like x'00ff'", "invalid bytes literal")
		}
		t.kind, t.text, t.to = tokenBytes, string(raw), end
	case isLetter(c):
		for t.to < len(s) && (isLetter(s[t.to]) || isDigit(s[t.to])) {
			t.to++
		}
		t.kind, t.text = tokenWord, s[at:t.to]
	case isDigit(c), c == '.' && at+1 < len(s) && isDigit(s[at+1]):
		for t.to < len(s) && (isDigit(s[t.to]) || s[t.to] == '.') && !isRange(t.to) {
			t.to++
		}
		if t.to < len(s) && isLetter(s[t.to]) {
			return t, lang.ErrorAt(s, at, "a number can contain only digits and a decimal point", "%.20q is no number", s[at:t.to+1])
		}
		t.kind, t.text = tokenNumber, s[at:t.to]
	default:
		t.kind, t.to = tokenSymbol, at+1
		for _, two := range symbols {
			if strings.HasPrefix(s[at:], two) {
				t.to = at + 2
			}
		}
		t.text = s[at:t.to]
		switch t.text {
		case "!=":
			t.text = "<>"
		case "==":
			t.text = "="
		}
		if t.to == at+1 && !strings.Contains("()+-*/%=<>,;.", t.text) {
			return t, lang.ErrorAt(s, at, otherSigns[t.text], "unexpected %q", t.text)
		}
	}
	return t, nil
}

// scanQuoted reads a quoted string, in which a doubled quote character denotes one quote.
func scanQuoted(s string, at int) (text string, end int, ok bool) {
	quote := s[at]
	var b strings.Builder
	for i := at + 1; i < len(s); i++ {
		if s[i] != quote {
			b.WriteByte(s[i])
			continue
		}
		if i+1 == len(s) || s[i+1] != quote {
			return b.String(), i + 1, true
		}
		b.WriteByte(quote)
		i++
	}
	return "", len(s), false
}

func isLetter(c byte) bool {
	return c == '_' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= utf8.RuneSelf
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }
