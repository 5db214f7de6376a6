package pgparse

import (
	"cmp"
	"errors"
	"strconv"
	"strings"
	"unicode/utf8"

	"aergo/sql/lexer"
)

// Scan returns a cursor at the first token of a statement. If there are too many tokens, it panics with an
// *Error; see Catch.
func Scan(source string) lexer.Cursor {
	c, ok := lexer.Postgres.Cursor(source)
	if !ok {
		const hint = "write several statements, or pass a long list as one parameter: WHERE id = ANY($1)"
		panic(Errorf(CodeLimit, "the statement has more than %d tokens", lexer.MaxTokens).WithHint(hint))
	}
	return c
}

// lex scans a source, and refuses the tokens that Postgres would refuse.
func lex(source string) lexer.Cursor {
	c := Scan(source)
	for _, t := range c.Tokens {
		switch rest := source[t.After():]; {
		case t.Kind == lexer.OpenComment:
			panic(Errorf(CodeSyntax, "the comment is not closed"))
		case t.Kind == lexer.OpenQuote:
			panic(Errorf(CodeSyntax, "the closing quote is missing"))
		case t.Text == "$":
			panic(Errorf(CodeSyntax, "a parameter must be written like $1"))
		case t.Kind == lexer.Stray, t.Kind == lexer.Name && t.Text[0] != '"':
			panic(Errorf(CodeSyntax, "unexpected character %q", t.Text[0]))
		case t.Kind == lexer.Number && !isDecimal(t.Text):
			panic(Errorf(CodeSyntax, "%.40s is not a number", t.Text))
		case t.Kind == lexer.String && strings.EqualFold(t.Text[:1], "e") && CheckEncoding(t.Unquoted()) != nil:
			panic(Errorf(CodeEncoding, "the escapes of a string do not produce valid UTF-8"))
		case t.Word == "u" && (strings.HasPrefix(rest, "&'") || strings.HasPrefix(rest, `&"`)):
			panic(Unsupported("U& before quotes"))
		}
	}
	return c
}

func isDecimal(number string) bool {
	_, err := strconv.ParseFloat(number, 64)
	return !errors.Is(err, strconv.ErrSyntax) && !strings.ContainsAny(number, "xX_")
}

// CheckEncoding returns an *Error unless text is UTF-8 without a zero byte.
func CheckEncoding(text string) error {
	if utf8.ValidString(text) && !strings.Contains(text, "\x00") {
		return nil
	}
	return Errorf(CodeEncoding, `invalid byte sequence for encoding "UTF8"`).WithHint("convert the text to UTF-8, without zero bytes")
}

// tokenValue returns the value of a token: a word in lower case, or a name or a string without its quotes.
func tokenValue(t lexer.Token) string { return cmp.Or(t.Word, t.Unquoted()) }
