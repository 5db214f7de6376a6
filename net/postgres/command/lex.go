package command

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// tokenKind is what a token is.
type tokenKind uint8

const (
	tokenEnd    tokenKind = iota
	tokenWord             // a keyword, a plain name or a number
	tokenName             // in double quotes
	tokenString           // 'text', E'text' or $$text$$
	tokenSign             // one character
	tokenOpen             // a quote or a comment without an end
)

// token is a piece of a source that is neither space nor comment.
type token struct {
	kind    tokenKind
	at, end int // bytes of the source
}

func isWordPart(c byte) bool {
	return c == '_' || c == '$' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c >= utf8.RuneSelf
}

// scan returns the first token from a byte on. It takes every source, since statements may be in aergo's SQL as well.
func scan(source string, at int) token {
	at, closed := skip(source, at)
	if !closed {
		return token{tokenOpen, at, len(source)}
	}
	rest := source[at:]
	if rest == "" {
		return token{tokenEnd, at, at}
	}

	kind, n := tokenSign, 1
	switch c := rest[0]; {
	case c == '\'':
		kind, n = tokenString, quoted(rest, 0, false)
	case c == '"' || c == '`':
		kind, n = tokenName, quoted(rest, 0, false)
	case (c == 'e' || c == 'E') && strings.HasPrefix(rest[1:], "'"):
		kind, n = tokenString, quoted(rest, 1, true)
	case dollarTag(rest) != "":
		tag := dollarTag(rest)
		if kind, n = tokenString, strings.Index(rest[len(tag):], tag); n >= 0 {
			n += 2 * len(tag)
		}
	case isWordPart(c):
		for kind = tokenWord; n < len(rest) && isWordPart(rest[n]); n++ {
		}
	}
	if n < 0 {
		return token{tokenOpen, at, len(source)}
	}
	return token{kind, at, at + n}
}

// skip passes over space and comments, which may lie in each other. If one has no end, it returns where that begins.
func skip(source string, at int) (next int, closed bool) {
	depth, opened := 0, at
	for at < len(source) {
		switch rest := source[at:]; {
		case strings.HasPrefix(rest, "/*"):
			if depth == 0 {
				opened = at
			}
			depth, at = depth+1, at+2
		case depth > 0 && strings.HasPrefix(rest, "*/"):
			depth, at = depth-1, at+2
		case depth > 0 || strings.IndexByte(" \t\n\r\f", rest[0]) >= 0:
			at++
		case strings.HasPrefix(rest, "--"):
			line, _, _ := strings.Cut(rest, "\n")
			at += len(line)
		default:
			return at, true
		}
	}
	if depth > 0 {
		return opened, false
	}
	return at, true
}

// quoted returns where the quotes end that begin at a byte, -1 if they do not.
func quoted(s string, from int, escapes bool) int {
	for i := from + 1; i < len(s); i++ {
		switch {
		case escapes && s[i] == '\\', s[i] == s[from] && i+1 < len(s) && s[i+1] == s[from]:
			i++
		case s[i] == s[from]:
			return i + 1
		}
	}
	return -1
}

// dollarTag returns the $tag$ that s begins with, if any.
func dollarTag(s string) string {
	if s[0] != '$' || len(s) < 2 || s[1] >= '0' && s[1] <= '9' {
		return ""
	}
	for i := 1; i < len(s) && isWordPart(s[i]); i++ {
		if s[i] == '$' {
			return s[:i+1]
		}
	}
	return ""
}

// unquote returns what a name or a string stands for.
func unquote(s string) string {
	if tag := dollarTag(s); tag != "" {
		return s[len(tag) : len(s)-len(tag)]
	}
	if s[0] != 'e' && s[0] != 'E' {
		return strings.ReplaceAll(s[1:len(s)-1], s[:1]+s[:1], s[:1])
	}

	var text []byte
	for s = s[2 : len(s)-1]; s != ""; {
		switch r, _, rest, err := strconv.UnquoteChar(s, '\''); {
		case err == nil:
			text, s = utf8.AppendRune(text, r), rest
		default: // a doubled quote, or a character that needs no backslash
			text, s = append(text, s[1:min(2, len(s))]...), s[min(2, len(s)):]
		}
	}
	return string(text)
}

// Split cuts a script at its semicolons, and leaves out statements that are empty.
func Split(script string) []string {
	var all []string
	from, end := -1, 0
	for {
		t := scan(script, end)
		if t.kind == tokenEnd || script[t.at] == ';' {
			if from >= 0 {
				all, from = append(all, script[from:end]), -1
			}
		} else if from < 0 {
			from = t.at
		}
		if end = t.end; t.kind == tokenEnd {
			return all
		}
	}
}
