package dialect

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"aergo/repo/sqlquery/lexeme"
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

// lex cuts a source into tokens, the last of which is a tokenEnd.
func lex(source string) ([]token, error) {
	var tokens []token
	for at := 0; ; {
		at = lexeme.Skip(source, at)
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
			t.kind, n = tokenBytes, lexeme.QuotedLength(rest[1:], '\'')
			if n > 0 {
				n++
			}
		case lexeme.IsWordStart(c):
			for t.kind = tokenWord; n < len(rest) && lexeme.IsWordPart(rest[n]); n++ {
			}
		case lexeme.IsDigit(c), c == '.' && len(rest) > 1 && lexeme.IsDigit(rest[1]):
			t.kind, n = tokenNumber, lexeme.NumberLength(rest)
		case c == '\'':
			t.kind, n = tokenText, lexeme.QuotedLength(rest, c)
		case c == '"', c == '`':
			t.kind, n = tokenName, lexeme.QuotedLength(rest, c)
		case c == '[':
			t.kind, n = tokenName, 1+strings.IndexByte(rest, ']')
		case strings.HasPrefix(rest, "::"):
			return nil, ErrorAt(source, at, "write CAST(x AS TYPE)", ":: has no meaning here")
		case strings.IndexByte("?:@$", c) >= 0 && lexeme.ParameterLength(rest) > 0:
			t.kind, n = tokenParameter, lexeme.ParameterLength(rest)
		default:
			t.kind, n = tokenSign, lexeme.SignLength(rest)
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
