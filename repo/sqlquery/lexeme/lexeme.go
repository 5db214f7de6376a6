// Package lexeme says where the pieces of a text in SQLite's syntax end: words, numbers, quotes, signs and comments. Lengths are in
// bytes. It does not know what they mean.
package lexeme

import (
	"strings"
	"unicode/utf8"
)

// IsWordStart says whether a word can begin with a byte.
func IsWordStart(c byte) bool {
	return c == '_' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= utf8.RuneSelf
}

// IsDigit says whether a byte is a decimal digit.
func IsDigit(c byte) bool { return c >= '0' && c <= '9' }

// IsWordPart says whether a word can go on with a byte.
func IsWordPart(c byte) bool { return IsWordStart(c) || IsDigit(c) || c == '$' }

// Skip passes over space and comments. It returns -1 if a comment has no end.
func Skip(source string, at int) int {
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

// QuotedLength returns the length of what stands between two marks, a doubled mark being part of it; 0 if the second is
// missing.
func QuotedLength(s string, mark byte) int {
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

// NumberLength returns the length of the number that s begins with, and of what is stuck to it.
func NumberLength(s string) int {
	n := 0
	for n < len(s) && (IsWordPart(s[n]) || s[n] == '.' || (s[n] == '+' || s[n] == '-') && strings.IndexByte("eE", s[n-1]) >= 0 && !IsHex(s)) {
		n++
	}
	return n
}

// IsHex says whether a number is written in hexadecimal digits.
func IsHex(s string) bool { return len(s) > 1 && s[0] == '0' && (s[1] == 'x' || s[1] == 'X') }

// SignLength returns the length of the operator that s begins with, 0 if none.
func SignLength(s string) int {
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

// ParameterLength returns the length of the parameter that s begins with, 0 if a name is missing.
func ParameterLength(s string) int {
	isPart := IsWordPart
	if s[0] == '?' {
		isPart = IsDigit
	}
	n := 1
	for n < len(s) && isPart(s[n]) {
		n++
	}
	if n == 1 && s[0] != '?' {
		return 0
	}
	return n
}
