// Package words formats numbers and names for display in terminals, diagrams and web pages. Untrusted text
// becomes a single harmless line. HTML escaping is left to the caller.
package words

import (
	"cmp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Clean escapes, in Go syntax, everything in text that is not a printable character or a space: control
// characters, invalid UTF-8, and characters that change the direction of text. The result is one line.
func Clean(text string) string {
	if isClean(text) {
		return text
	}
	var b strings.Builder
	for len(text) > 0 {
		r, size := utf8.DecodeRuneInString(text)
		if (r == utf8.RuneError && size == 1) || !isVisible(r) {
			quoted := strconv.Quote(text[:size])
			b.WriteString(quoted[1 : len(quoted)-1])
		} else {
			b.WriteString(text[:size])
		}
		text = text[size:]
	}
	return b.String()
}

func isClean(text string) bool {
	for i := range len(text) {
		if text[i] < ' ' || text[i] >= 0x7f {
			return utf8.ValidString(text) && strings.IndexFunc(text, func(r rune) bool { return !isVisible(r) }) < 0
		}
	}
	return true
}

// isVisible reports whether r may be shown unescaped. Besides printable characters it allows the zero-width
// joiner and non-joiner, which occur inside words and emoji.
func isVisible(r rune) bool { return unicode.IsPrint(r) || r == '\u200c' || r == '\u200d' }

// Number formats n with thousands separators: "1,000,000".
func Number(n int64) string {
	digits := strconv.FormatInt(n, 10)
	sign := ""
	if digits[0] == '-' {
		sign, digits = "-", digits[1:]
	}
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return sign + digits
}

// Count returns n followed by a noun in the singular or plural: Count(2, "batch", "batches") is "2 batches".
// If plural is empty, it is formed by adding an s to singular.
func Count(n int64, singular, plural string) string {
	plural = cmp.Or(plural, singular+"s")
	if n == 1 || n == -1 {
		plural = singular
	}
	return Number(n) + " " + plural
}

// FirstLine returns the first non-empty line of a message, which is its subject.
func FirstLine(message string) string {
	line, _, _ := strings.Cut(strings.TrimLeft(message, "\n"), "\n")
	return line
}

// Join lists names as in "a, b and c", with a conjunction such as "and" before the last.
func Join(names []string, conjunction string) string {
	last := len(names) - 1
	if last < 1 {
		return strings.Join(names, "")
	}
	return strings.Join(names[:last], ", ") + " " + conjunction + " " + names[last]
}

// Some lists the first few names, and counts the rest: "a, b and 3 more".
func Some(names []string, most int) string {
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return strings.Join(names[:most], ", ") + " and " + strconv.Itoa(len(names)-most) + " more"
}

// Cut shortens a text that has more than maxBytes, and marks the cut with "...".
func Cut(text string, maxBytes int) string {
	if len(text) <= maxBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxBytes], "") + "..."
}

// Distinct returns the name of each item, such as a column of a result. It appends a number to a name that is
// taken, as in "a:2", since programs look values up by name.
func Distinct[T any](items []T, nameOf func(T) string) []string {
	names := make([]string, len(items))
	lastNumber := map[string]int{} // by name; 0 while it is free
	for i, item := range items {
		name := nameOf(item)
		names[i] = name
		for lastNumber[names[i]] > 0 {
			lastNumber[name]++
			names[i] = name + ":" + strconv.Itoa(lastNumber[name])
		}
		lastNumber[names[i]] = 1
	}
	return names
}
