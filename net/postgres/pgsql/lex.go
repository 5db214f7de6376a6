package pgsql

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// tokenKind is what a token is.
type tokenKind uint8

const (
	tokenEnd      tokenKind = iota
	tokenWord               // a keyword or a plain name
	tokenName               // in double quotes
	tokenString             // 'text', E'text' or $$text$$
	tokenBits               // x'00'
	tokenNumber             // digits
	tokenParam              // $1
	tokenOperator           // made of operatorSigns
	tokenSign               // a bracket, a comma, a dot, a colon or two, a semicolon
)

const operatorSigns = "+-*/<>=~!@#%^&|?"

// token is a piece of a source that is neither space nor comment.
type token struct {
	kind    tokenKind
	at, end int    // bytes of the source
	text    string // what it stands for: a word in lower case, a name or a string without its quotes
}

// word returns the text of a token that may be a keyword or a sign, and nothing for one in quotes.
func (t token) word() string {
	if t.kind == tokenWord || t.kind == tokenOperator || t.kind == tokenSign {
		return t.text
	}
	return ""
}

func isWordStart(c byte) bool {
	return c == '_' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= utf8.RuneSelf
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func isWordPart(c byte) bool { return isWordStart(c) || isDigit(c) || c == '$' }

// span returns how many bytes at the beginning of s are of a class.
func span(s string, is func(byte) bool) int {
	n := 0
	for n < len(s) && is(s[n]) {
		n++
	}
	return n
}

// fold writes the letters of ASCII small, as Postgres does with names.
func fold(word string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'A' && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}, word)
}

// lex cuts a source into tokens, the last of which is a tokenEnd.
func lex(source string) []token {
	var tokens []token
	for at := skip(source, 0); at < len(source); {
		kind, text, n := first(source[at:])
		tokens = append(tokens, token{kind, at, at + n, text})
		at = skip(source, at+n)
	}
	return append(tokens, token{at: len(source), end: len(source)})
}

// first returns the token that s begins with, and its length.
func first(s string) (kind tokenKind, text string, n int) {
	switch c, quoteNext := s[0], strings.HasPrefix(s[1:], "'"); {
	case quoteNext && (c == 'e' || c == 'E'):
		text, n = escaped(s[1:])
		return tokenString, text, 1 + n
	case quoteNext && (c == 'n' || c == 'N'):
		text, n = quoted(s[1:])
		return tokenString, text, 1 + n
	case quoteNext && (c == 'x' || c == 'X'):
		_, n = quoted(s[1:])
		return tokenBits, s[:1+n], 1 + n
	case (c == 'u' || c == 'U') && (strings.HasPrefix(s[1:], "&'") || strings.HasPrefix(s[1:], `&"`)):
		panic(Unsupported("U& before quotes"))
	case isWordStart(c):
		n = span(s, isWordPart)
		return tokenWord, fold(s[:n]), n
	case isDigit(c), c == '.' && len(s) > 1 && isDigit(s[1]):
		n = numberLength(s)
		return tokenNumber, s[:n], n
	case c == '\'':
		text, n = quoted(s)
		return tokenString, text, n
	case c == '"':
		text, n = quoted(s)
		return tokenName, text, n
	case c == '$' && len(s) > 1 && isDigit(s[1]):
		n = 1 + span(s[1:], isDigit)
		return tokenParam, s[1:n], n
	case c == '$':
		text, n = dollarQuoted(s)
		return tokenString, text, n
	case strings.HasPrefix(s, "::"):
		return tokenSign, "::", 2
	case strings.IndexByte("()[],.:;", c) >= 0:
		return tokenSign, s[:1], 1
	case strings.IndexByte(operatorSigns, c) >= 0:
		n = operatorLength(s)
		return tokenOperator, s[:n], n
	}
	panic(Errorf(CodeSyntax, "%q has no meaning here", s[0]))
}

// skip passes over space and comments, which may lie in each other.
func skip(source string, at int) int {
	depth := 0
	for at < len(source) {
		switch rest := source[at:]; {
		case strings.HasPrefix(rest, "/*"):
			depth, at = depth+1, at+2
		case depth > 0 && strings.HasPrefix(rest, "*/"):
			depth, at = depth-1, at+2
		case depth > 0, strings.IndexByte(" \t\n\r\f", rest[0]) >= 0:
			at++
		case strings.HasPrefix(rest, "--"):
			at += span(rest, func(c byte) bool { return c != '\n' && c != '\r' })
		default:
			return at
		}
	}
	if depth > 0 {
		panic(Errorf(CodeSyntax, "the comment has no end"))
	}
	return at
}

func unclosed() *Error { return Errorf(CodeSyntax, "the closing quote is missing") }

// quoted returns what stands between the quotes that s begins with, and their length. A doubled quote is one.
func quoted(s string) (string, int) {
	mark := s[:1]
	for i := 1; i < len(s); i++ {
		if s[i] != s[0] {
			continue
		}
		if !strings.HasPrefix(s[i+1:], mark) {
			return strings.ReplaceAll(s[1:i], mark+mark, mark), i + 1
		}
		i++
	}
	panic(unclosed())
}

// escaped is quoted for a string in which backslashes have a meaning.
func escaped(s string) (string, int) {
	var text []byte
	for i := 1; i < len(s); {
		switch {
		case strings.HasPrefix(s[i:], "''"):
			text, i = append(text, '\''), i+2
		case s[i] == '\'':
			if !utf8.Valid(text) || strings.IndexByte(string(text), 0) >= 0 {
				panic(Errorf(CodeInvalidText, "the escapes of a string do not make a text in UTF-8"))
			}
			return string(text), i + 1
		case s[i] == '\\' && i+1 < len(s):
			var n int
			text, n = appendEscape(text, s[i+1:])
			i += 1 + n
		default:
			text, i = append(text, s[i]), i+1
		}
	}
	panic(unclosed())
}

// appendEscape appends what s means behind a backslash, and returns how many bytes that has taken.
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
			panic(Errorf(CodeInvalidText, `\%s is no character`, s[:end]))
		}
		return utf8.AppendRune(text, rune(value)), end
	}
	return append(text, s[0]), 1
}

// dollarQuoted is quoted for $tag$text$tag$.
func dollarQuoted(s string) (string, int) {
	n := 1 + span(s[1:], func(c byte) bool { return c != '$' && isWordPart(c) })
	if !strings.HasPrefix(s[n:], "$") {
		panic(Errorf(CodeSyntax, "a parameter is written as $1"))
	}
	tag := s[:n+1]
	text, _, closed := strings.Cut(s[len(tag):], tag)
	if !closed {
		panic(unclosed())
	}
	return text, len(text) + 2*len(tag)
}

func numberLength(s string) int {
	n := span(s, isDigit)
	if strings.HasPrefix(s[n:], ".") {
		n += 1 + span(s[n+1:], isDigit)
	}
	if n+1 < len(s) && (s[n] == 'e' || s[n] == 'E') {
		from := n + 1
		if s[from] == '+' || s[from] == '-' {
			from++
		}
		if digits := span(s[from:], isDigit); digits > 0 {
			n = from + digits
		}
	}
	if n < len(s) && isWordStart(s[n]) {
		panic(Errorf(CodeSyntax, "%.40s is no number", s[:n+span(s[n:], isWordPart)]))
	}
	return n
}

// maxOperatorBytes is the length of names in Postgres, those of operators too.
const maxOperatorBytes = 63

// operatorLength returns the length of the operator that s begins with. As in Postgres, a<-1 has two.
func operatorLength(s string) int {
	n := 1
	for n < min(len(s), maxOperatorBytes) && strings.IndexByte(operatorSigns, s[n]) >= 0 {
		if strings.HasPrefix(s[n:], "--") || strings.HasPrefix(s[n:], "/*") {
			break
		}
		n++
	}
	if strings.ContainsAny(s[:n], "~!@#%^&|?") {
		return n
	}
	return max(1, len(strings.TrimRight(s[:n], "+-")))
}
