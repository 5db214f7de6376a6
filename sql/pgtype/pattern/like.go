// Package pattern matches texts against Postgres' patterns: LIKE, SIMILAR TO and regular expressions.
//
// Regular expressions are translated for package regexp, so matching takes linear time, but back references
// and lookaround are unsupported. Functions fail by panicking with a *pgparse.Error.
package pattern

import (
	"strings"
	"unicode/utf8"

	"aergo/sql/pgparse"
)

const (
	codeEscape = "22025"
	// maxLikeSteps bounds the work of a match, which is the product of both lengths at worst.
	maxLikeSteps = 1 << 28
)

// Like reports whether a whole text matches a pattern with %, _ and backslashes.
func Like(text, pattern string) bool {
	// After a mismatch, the last % consumes one more character. Earlier % signs never need to backtrack.
	var retryText, retryPattern string
	canRetry := false
	for steps := 0; text != ""; steps++ {
		_, size := utf8.DecodeRuneInString(text)
		literal := strings.TrimPrefix(pattern, `\`)
		switch {
		case steps > maxLikeSteps:
			panic(pgparse.Errorf(pgparse.CodeLimit, "the LIKE pattern is too complex for this text"))
		case pattern == "%":
			return true
		case pattern == `\`:
			panic(pgparse.Errorf(codeEscape, "LIKE pattern must not end with escape character"))
		case strings.HasPrefix(pattern, "%"):
			pattern = pattern[1:]
			retryText, retryPattern, canRetry = text, pattern, true
		case strings.HasPrefix(pattern, "_"):
			text, pattern = text[size:], pattern[1:]
		case strings.HasPrefix(literal, text[:size]):
			text, pattern = text[size:], literal[size:]
		case !canRetry:
			return false
		default:
			_, size = utf8.DecodeRuneInString(retryText)
			retryText = retryText[size:]
			text, pattern = retryText, retryPattern
		}
	}
	return strings.Trim(pattern, "%") == ""
}

func checkEscape(escape string) {
	if utf8.RuneCountInString(escape) > 1 {
		panic(pgparse.Errorf(codeEscape, "invalid escape string").WithHint("give one character, or none"))
	}
}

// LikeEscape rewrites a LIKE pattern that has a custom escape character, or none, to use backslashes.
func LikeEscape(pattern, escape string) string {
	checkEscape(escape)
	var b strings.Builder
	isEscaped := false
	for _, r := range pattern {
		switch {
		case !isEscaped && string(r) == escape:
			b.WriteByte('\\')
			isEscaped = true
			continue
		case !isEscaped && r == '\\':
			b.WriteByte('\\')
		}
		b.WriteRune(r)
		isEscaped = false
	}
	return b.String()
}

// SimilarToRegexp rewrites a pattern of SIMILAR TO as a regular expression.
func SimilarToRegexp(pattern, escape string) string {
	checkEscape(escape)
	var b strings.Builder
	isEscaped, isInClass := false, false
	for _, r := range pattern {
		text := string(r)
		switch {
		case isEscaped && r == '"' && !isInClass:
			panic(pgparse.Unsupported("markers of a substring in SIMILAR TO"))
		case isEscaped:
			text, isEscaped = `\`+text, false
		case text == escape:
			text, isEscaped = "", true
		case r == '\\' || !isInClass && strings.ContainsRune(".^$", r):
			text = `\` + text
		case isInClass || r == '[':
			isInClass = r != ']'
		case r == '%':
			text = ".*"
		case r == '_':
			text = "."
		case r == '(':
			text = "(?:"
		}
		b.WriteString(text)
	}
	return "^(?:" + b.String() + ")$"
}
