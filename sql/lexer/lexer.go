// Package lexer splits SQL into tokens, both in aergo's dialect, which has SQLite's syntax, and in that of
// Postgres. It also quotes and unquotes names and strings.
//
// It knows no keywords and never fails: invalid input becomes a token too, for the parser to reject.
// Contracts have a lexer of their own, because their syntax is frozen with the edition.
package lexer

import (
	"iter"
	"strings"
	"unicode/utf8"
)

// Syntax is a set of lexical rules.
type Syntax uint8

// The syntaxes. They differ in the ways listed here.
const (
	SQLite   Syntax = iota // [names], a fixed set of operators, and the parameters ?, :a, @a and $a
	Postgres               // E'strings', N'strings', $$strings$$, any operators, nested comments, and $1
)

// Kind is the class of a token.
type Kind uint8

// The kinds of tokens.
const (
	End       Kind = iota
	Word           // a keyword or an unquoted name
	Name           // a quoted name
	String         // 'text'
	Bytes          // x'00'
	Number         // digits, with any letters attached to them
	Parameter      // $1
	Sign           // an operator, a bracket or a punctuation mark

	Stray       // a character that has no meaning in the syntax
	OpenQuote   // the rest of the source, from a quote that is not closed
	OpenComment // the rest of the source, from a comment that is not closed
)

// Token is a piece of the source that is neither white space nor a comment.
type Token struct {
	Kind Kind
	At   int    // offset in the source, in bytes
	Text string // as written
	Word string // for a Word or a Sign: Text with ASCII letters in lower case; otherwise empty
}

// After returns the offset just past the token.
func (t Token) After() int { return t.At + len(t.Text) }

const operatorSigns = "+-*/<>=~!@#%^&|?"

// IsOperator reports whether the token is a sign other than a bracket or a punctuation mark.
func (t Token) IsOperator() bool { return t.Kind == Sign && isAmong(t.Text[0], operatorSigns) }

// Tokens returns the tokens of a source, without an End.
func (x Syntax) Tokens(source string) iter.Seq[Token] {
	return func(yield func(Token) bool) {
		for t := x.Scan(source, 0); t.Kind != End && yield(t); t = x.Scan(source, t.After()) {
		}
	}
}

// Scan returns the first token at or after an offset.
func (x Syntax) Scan(source string, at int) Token {
	at, isClosed := x.skipSpace(source, at)
	rest := source[at:]
	switch {
	case !isClosed:
		return Token{Kind: OpenComment, At: at, Text: rest}
	case rest == "":
		return Token{Kind: End, At: at}
	}

	kind, n := x.scanFirst(rest)
	if n < 0 {
		return Token{Kind: OpenQuote, At: at, Text: rest}
	}
	t := Token{Kind: kind, At: at, Text: rest[:n]}
	if kind == Word || kind == Sign {
		t.Word = strings.Map(LowerASCII, t.Text)
	}
	return t
}

// skipSpace skips white space and comments. If a comment is not closed, it returns the comment's start and
// false.
func (x Syntax) skipSpace(source string, at int) (next int, isClosed bool) {
	depth, opened := 0, at
	for at < len(source) {
		switch rest := source[at:]; {
		case depth == 0 && strings.HasPrefix(rest, "/*"):
			depth, opened, at = 1, at, at+2
		case x == Postgres && strings.HasPrefix(rest, "/*"):
			depth, at = depth+1, at+2
		case depth > 0 && strings.HasPrefix(rest, "*/"):
			depth, at = depth-1, at+2
		case depth > 0, isAmong(rest[0], " \t\n\r\f"):
			at++
		case strings.HasPrefix(rest, "--"):
			at += PrefixLength(rest, func(c byte) bool { return c != '\n' && (c != '\r' || x == SQLite) })
		default:
			return at, true
		}
	}
	if depth > 0 {
		return opened, false
	}
	return at, true
}

// scanFirst returns the kind and the length of the token that s begins with. The length is -1 for an open
// quote.
func (x Syntax) scanFirst(s string) (Kind, int) {
	switch c, isPrefix := s[0], strings.HasPrefix(s[1:], "'"); {
	case isPrefix && isAmong(c, "xX"):
		return Bytes, quoteEnd(s, 1, false)
	case isPrefix && isAmong(c, "eEnN") && x == Postgres:
		return String, quoteEnd(s, 1, isAmong(c, "eE"))
	case isWordStart(c):
		return Word, PrefixLength(s, isWordPart)
	case isDigit(c), c == '.' && len(s) > 1 && isDigit(s[1]):
		return Number, numberLength(s)
	case c == '\'':
		return String, quoteEnd(s, 0, false)
	case c == '"', c == '`':
		return Name, quoteEnd(s, 0, false)
	case isAmong(c, "(),.;"):
		return Sign, 1
	case x == Postgres:
		return scanPostgres(s)
	}
	return scanSQLite(s)
}

func scanSQLite(s string) (Kind, int) {
	for _, sign := range [...]string{"->>", "->", "||", "<<", ">>", "<=", ">=", "<>", "==", "!="} {
		if strings.HasPrefix(s, sign) {
			return Sign, len(sign)
		}
	}

	switch c := s[0]; {
	case isAmong(c, "+-*/%|&<>=~"):
		return Sign, 1
	case c == '[':
		return Name, offsetPast(s, 1, "]")
	case c == '?':
		return Parameter, 1 + PrefixLength(s[1:], isDigit)
	case isAmong(c, ":@$") && len(s) > 1 && isWordPart(s[1]):
		return Parameter, 1 + PrefixLength(s[1:], isWordPart)
	}
	return Stray, 1
}

func scanPostgres(s string) (Kind, int) {
	switch c := s[0]; {
	case c == '$' && len(s) > 1 && isDigit(s[1]):
		return Parameter, 1 + PrefixLength(s[1:], isDigit)
	case c == '$' && dollarTag(s) != "":
		return String, offsetPast(s, len(dollarTag(s)), dollarTag(s))
	case strings.HasPrefix(s, "::"):
		return Sign, 2
	case isAmong(c, "[]:"):
		return Sign, 1
	case isAmong(c, operatorSigns):
		return Sign, operatorLength(s)
	}
	return Stray, 1
}

// numberLength returns the length of the number that s begins with, including any letters attached to it.
func numberLength(s string) int {
	n := 1
	for ; n < len(s); n++ {
		isExponentSign := isAmong(s[n], "+-") && isAmong(s[n-1], "eE") && !IsHex(s)
		if !isWordPart(s[n]) && s[n] != '.' && !isExponentSign {
			break
		}
	}
	return n
}

// IsHex reports whether a number is written in hexadecimal.
func IsHex(number string) bool {
	return len(number) > 1 && number[0] == '0' && isAmong(number[1], "xX")
}

// maxOperatorBytes is Postgres' limit for names, which applies to operators too.
const maxOperatorBytes = 63

// operatorLength returns the length of the operator that s begins with. As in Postgres, a<-1 has two
// operators.
func operatorLength(s string) int {
	n := 1
	for n < min(len(s), maxOperatorBytes) && isAmong(s[n], operatorSigns) {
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

// PrefixLength returns the number of leading bytes of s for which the given predicate returns true.
func PrefixLength(s string, is func(byte) bool) int {
	n := 0
	for n < len(s) && is(s[n]) {
		n++
	}
	return n
}

func isAmong(c byte, set string) bool { return strings.IndexByte(set, c) >= 0 }

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func isWordStart(c byte) bool {
	return c == '_' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= utf8.RuneSelf
}

func isWordPart(c byte) bool { return isWordStart(c) || isDigit(c) || c == '$' }

// LowerASCII folds the case of a letter as SQL does, which is only within ASCII.
func LowerASCII(r rune) rune {
	if r >= 'A' && r <= 'Z' {
		return r + 'a' - 'A'
	}
	return r
}
