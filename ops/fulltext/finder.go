package fulltext

import (
	"bytes"
	"unicode/utf8"
)

// A Finder looks for one text anywhere in others, ignoring case and accents. Unlike a Pattern it has no
// words and no syntax: every character is literal. It is not safe for concurrent use.
type Finder struct {
	wanted, folded []byte
}

// NewFinder returns a Finder of a text.
func NewFinder(text string) *Finder { return &Finder{wanted: AppendFolded(nil, []byte(text))} }

// In reports whether a text contains the one that is looked for.
func (f *Finder) In(text []byte) bool {
	f.folded = AppendFolded(f.folded[:0], text)
	return bytes.Contains(f.folded, f.wanted)
}

// AppendFolded appends a text as a Finder compares it: in lower case and without accents.
func AppendFolded(dst, text []byte) []byte {
	for rest := decompose(text); len(rest) > 0; {
		if c := rest[0]; c < utf8.RuneSelf { // most are, and tables are searched by the million
			if 'A' <= c && c <= 'Z' {
				c += 'a' - 'A'
			}
			dst, rest = append(dst, c), rest[1:]
			continue
		}

		r, size := utf8.DecodeRune(rest)
		rest = rest[size:]
		if !isAccent(r) {
			dst = appendFolded(dst, r)
		}
	}
	return dst
}
