package dialect

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

// Error is what is wrong with a statement, and where.
type Error struct {
	Line, Column int // from 1, the column in characters
	Detail       string
	Help         string // what to try
	Err          error  // what it is about, if that is not the statement itself
}

// ErrStatement is wrapped by errors about a statement that is no query, or none that can be answered.
var ErrStatement = errors.New("not a query")

func (e *Error) Error() string {
	return fmt.Sprintf("line %d, column %d: %s", e.Line, e.Column, e.Detail)
}

// Unwrap returns what the error is about.
func (e *Error) Unwrap() error {
	if e.Err != nil {
		return e.Err
	}
	return ErrStatement
}

// Hint returns what to try, if there is something better than for all such errors.
func (e *Error) Hint() string { return e.Help }

// ErrorAt returns an error about a byte of the source.
func ErrorAt(source string, offset int, help, format string, args ...any) *Error {
	before := source[:min(offset, len(source))]
	start := strings.LastIndexByte(before, '\n') + 1
	return &Error{
		Line: 1 + strings.Count(before, "\n"), Column: 1 + utf8.RuneCountInString(before[start:]), Detail: fmt.Sprintf(format, args...), Help: help,
	}
}

// tokenKind is what a token is.
type tokenKind uint8

const (
	tokenEnd       tokenKind = iota
	tokenWord                // a keyword or a plain name
	tokenName                // a name in "", `` or [], or in '' beside a point
	tokenText                // 'text'
	tokenBytes               // x'00'
	tokenNumber              // digits, with what follows them
	tokenSign                // an operator, a bracket, a comma, a dot, a semicolon
	tokenParameter           // :id, $1 or ?
)

// token is a piece of a source that means something: neither space nor comment.
type token struct {
	kind tokenKind
	at   int    // byte of the source
	text string // as it stands there
	word string // of a tokenWord or a tokenSign, in lower case
}

// name returns what a word or a quoted name, or a text, stands for.
func (t token) name() string {
	if t.kind != tokenName && t.kind != tokenText {
		return t.text
	}
	inner, mark := t.text[1:len(t.text)-1], t.text[:1]
	if mark == "[" {
		return inner
	}
	return strings.ReplaceAll(inner, mark+mark, mark)
}

func isWordStart(c byte) bool {
	return c == '_' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= utf8.RuneSelf
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func isWordPart(c byte) bool { return isWordStart(c) || isDigit(c) || c == '$' }

// lex cuts a source into tokens, the last of which is a tokenEnd.
func lex(source string) ([]token, error) {
	var tokens []token
	for at := 0; ; {
		at = skip(source, at)
		if at < 0 {
			return nil, ErrorAt(source, strings.LastIndex(source, "/*"), "write */ behind it", "the comment has no end")
		}
		t := token{at: at}
		rest := source[at:]
		if rest == "" {
			return nameParameters(namesAtPoints(append(tokens, t))), nil
		}
		n := 1
		switch c := rest[0]; {
		case (c == 'x' || c == 'X') && len(rest) > 1 && rest[1] == '\'':
			t.kind, n = tokenBytes, quoted(rest[1:], '\'')
			if n > 0 {
				n++
			}
		case isWordStart(c):
			for t.kind = tokenWord; n < len(rest) && isWordPart(rest[n]); n++ {
			}
		case isDigit(c), c == '.' && len(rest) > 1 && isDigit(rest[1]):
			t.kind, n = tokenNumber, numberLength(rest)
		case c == '\'':
			t.kind, n = tokenText, quoted(rest, c)
		case c == '"', c == '`':
			t.kind, n = tokenName, quoted(rest, c)
		case c == '[':
			t.kind, n = tokenName, 1+strings.IndexByte(rest, ']')
		case strings.HasPrefix(rest, "::"):
			return nil, ErrorAt(source, at, "write CAST(x AS TYPE)", ":: has no meaning here")
		case strings.IndexByte("?:@$", c) >= 0 && parameterLength(rest) > 0:
			t.kind, n = tokenParameter, parameterLength(rest)
		default:
			t.kind, n = tokenSign, signLength(rest)
		}
		if n == 0 && t.kind == tokenSign {
			r, _ := utf8.DecodeRuneInString(rest)
			return nil, ErrorAt(source, at, "", "%q has no meaning here", r)
		}
		if n == 0 {
			return nil, ErrorAt(source, at, "texts stand in 'single quotes', with '' for a quote inside", "the closing quote is missing")
		}
		t.text = rest[:n]
		if t.kind == tokenWord || t.kind == tokenSign {
			t.word = strings.ToLower(t.text)
		}
		tokens = append(tokens, t)
		at += n
	}
}

// namesAtPoints makes names of the texts beside a point, as SQLite does: 'accounts'.* and accounts.'id' can
// mean nothing else.
func namesAtPoints(tokens []token) []token {
	for i, t := range tokens {
		if t.kind == tokenText && (tokens[i+1].word == "." || i > 0 && tokens[i-1].word == ".") {
			tokens[i].kind = tokenName
		}
	}
	return tokens
}

// skip passes over space and comments. It returns -1 if a comment has no end.
func skip(source string, at int) int {
	for at < len(source) {
		rest := source[at:]
		switch {
		case strings.IndexByte(" \t\n\r\f", rest[0]) >= 0:
			at++
		case strings.HasPrefix(rest, "--"):
			line, _, _ := strings.Cut(rest, "\n")
			at += len(line)
		case strings.HasPrefix(rest, "/*"):
			n := strings.Index(rest[2:], "*/")
			if n < 0 {
				return -1
			}
			at += n + 4
		default:
			return at
		}
	}
	return at
}

// quoted returns the length of what stands between two marks, a doubled mark being part of it; 0 if the second is
// missing.
func quoted(s string, mark byte) int {
	for i := 1; i < len(s); i++ {
		if s[i] != mark {
			continue
		}
		if i+1 < len(s) && s[i+1] == mark {
			i++
			continue
		}
		return i + 1
	}
	return 0
}

// numberLength returns the length of the number that s begins with, and of what is stuck to it.
func numberLength(s string) int {
	n := 0
	for n < len(s) && (isWordPart(s[n]) || s[n] == '.' || (s[n] == '+' || s[n] == '-') && strings.IndexByte("eE", s[n-1]) >= 0 && !isHex(s)) {
		n++
	}
	return n
}

func isHex(s string) bool { return len(s) > 1 && s[0] == '0' && (s[1] == 'x' || s[1] == 'X') }

// signLength returns the length of the operator that s begins with, 0 if none.
func signLength(s string) int {
	for _, sign := range [...]string{"->>", "->", "||", "<<", ">>", "<=", ">=", "<>", "==", "!="} {
		if strings.HasPrefix(s, sign) {
			return len(sign)
		}
	}
	if strings.IndexByte("+-*/%|&<>=~(),.;", s[0]) >= 0 {
		return 1
	}
	return 0
}
