package fulltext

import (
	"bytes"
	"unicode/utf8"
)

// A Finder searches texts for a substring, ignoring case and accents. Unlike a Pattern it has no words and no
// syntax: every character is literal. It is not safe for concurrent use.
type Finder struct {
	wanted, folded []byte
}

// NewFinder returns a Finder that searches for text.
func NewFinder(text string) *Finder { return &Finder{wanted: AppendFolded(nil, []byte(text))} }

// In reports whether text contains the Finder's substring.
func (f *Finder) In(text []byte) bool {
	f.folded = AppendFolded(f.folded[:0], text)
	return bytes.Contains(f.folded, f.wanted)
}

// AppendFolded appends a text as a Finder compares it: in lower case and without accents.
func AppendFolded(dst, text []byte) []byte {
	dst, text = appendFoldedASCII(dst, text) // fast path: most texts are ASCII
	if len(text) == 0 {
		return dst
	}

	for rest := decompose(text); len(rest) > 0; dst, rest = appendFoldedASCII(dst, rest) {
		r, size := utf8.DecodeRune(rest)
		rest = rest[size:]
		if !isAccent(r) {
			dst = appendFolded(dst, r)
		}
	}
	return dst
}

// appendFoldedASCII appends a text in lower case up to its first character outside ASCII, and returns the
// rest.
func appendFoldedASCII(dst, text []byte) (out, rest []byte) {
	for i, c := range text {
		if c >= utf8.RuneSelf {
			return dst, text[i:]
		}
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		dst = append(dst, c)
	}
	return dst, nil
}
