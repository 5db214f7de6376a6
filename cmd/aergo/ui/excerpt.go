package ui

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"aergo/repo/words"
)

const (
	excerptFrom  = 4 << 10 // texts of this length or more are excerpted
	excerptBytes = 200
	beforeBytes  = 60
)

// Excerpts returns two texts for display in a diff. If either is long, it returns excerpts from near their
// first difference.
func Excerpts(a, b string) (string, string) {
	if max(len(a), len(b)) < excerptFrom {
		return a, b
	}
	at := 0
	for at < min(len(a), len(b)) && a[at] == b[at] {
		at++
	}
	at = max(0, at-beforeBytes)
	return excerpt(a, at), excerpt(b, at)
}

// excerpt returns up to excerptBytes of text from the offset from, followed by the text's full length.
func excerpt(text string, from int) string {
	for from < len(text) && !utf8.RuneStart(text[from]) {
		from--
	}
	part := strings.ToValidUTF8(text[min(from, len(text)):min(from+excerptBytes, len(text))], "")
	if from > 0 {
		part = "..." + part
	}
	if from+excerptBytes < len(text) {
		part += "..."
	}
	return fmt.Sprintf("%s (%s bytes)", part, words.Number(int64(len(text))))
}
