package hint

import (
	"runtime"
	"strings"
	"unicode"
)

// Quote returns an argument of a printed command as it has to be typed in this system's shell.
func Quote(word string) string { return QuoteFor(runtime.GOOS, word) }

// QuoteFor is Quote for the system with the given GOOS.
func QuoteFor(system, word string) string {
	switch {
	case isPlain(word, "_./:+=-"):
		return word
	case system == "windows":
		return quoteForCmd(word)
	case isPlain(word, "_./:+=-@%,"):
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// isPlain reports whether a word consists of letters, digits and the given marks.
func isPlain(word, marks string) bool {
	return word != "" && !strings.ContainsFunc(word, func(c rune) bool {
		return !unicode.IsLetter(c) && !unicode.IsNumber(c) && !strings.ContainsRune(marks, c)
	})
}

// quoteForCmd quotes a word for cmd.exe. PowerShell reads it alike, unless it contains " $ ` or two %.
//
// The line is read twice. The program takes \" for a quote in the word, and halves the backslashes before any
// quote. cmd.exe knows no backslash, so every quote ends or begins its quoting, and outside of that its
// operators need a caret: a"&b becomes "a\"^&b". It expands %NAME% even in quotes.
func quoteForCmd(word string) string {
	out, isQuoted := `"`, true
	addQuote := func(quote string) {
		out += out[len(strings.TrimRight(out, `\`)):] + quote
		isQuoted = !isQuoted
	}
	for _, c := range word {
		switch {
		case c == '"':
			addQuote(`\"`)
		case !isQuoted && strings.ContainsRune("&|<>^()%", c):
			out += "^" + string(c)
		case c == '%' && strings.Count(word, "%") > 1:
			addQuote(`"^%`)
			addQuote(`"`)
		default:
			out += string(c)
		}
	}
	addQuote(`"`)
	return out
}
