// Package fulltext matches whole words, prefixes and phrases in text, ignoring case and accents.
//
// There is no stemming and there are no stop words. The rank of a text depends on that text alone, so it is
// the same at every revision.
package fulltext

import (
	"bytes"
	"iter"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// Version changes whenever texts are split into words differently. Indexes of another version are unusable.
const Version = "1 " + unicode.Version + " " + norm.Version

// Words returns an iterator over the words of a text, in lower case and without accents. A word is a run of
// letters and digits, or a single character of a script that is written without spaces. Each word is valid
// only until the next iteration.
func Words(text []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		word := make([]byte, 0, 64)
		end := func() bool {
			finished := word
			word = word[:0]
			return len(finished) == 0 || yield(finished)
		}

		for rest := decompose(text); len(rest) > 0; {
			r, size := utf8.DecodeRune(rest)
			rest = rest[size:]
			switch {
			case r >= 'a' && r <= 'z', r >= '0' && r <= '9':
				word = append(word, byte(r))
			case isAccent(r):
			case standsAlone(r):
				if !end() {
					return
				}
				word = utf8.AppendRune(word, r)
				if !isVoiced(rest) && !end() {
					return
				}
			case unicode.IsLetter(r) || unicode.IsNumber(r) || unicode.IsMark(r):
				word = appendFolded(word, r)
				if isVoicing(r) && !end() {
					return
				}
			case !end():
				return
			}
		}
		end()
	}
}

// decompose returns text in normal form NFKD, in which accents follow their letters and ligatures are split.
func decompose(text []byte) []byte {
	if !utf8.Valid(text) { // norm would skip a letter that follows a stray byte near the end
		text = bytes.ToValidUTF8(text, []byte(string(utf8.RuneError)))
	}
	if norm.NFKD.QuickSpan(text) == len(text) {
		return text
	}
	return norm.NFKD.Bytes(text)
}

// isAccent reports whether r is a combining mark of Latin, Greek or Cyrillic letters, or a soft hyphen. The
// marks of other scripts are significant for spelling, and are kept.
func isAccent(r rune) bool { return r >= 0x300 && r <= 0x36f || r == 0xad }

func standsAlone(r rune) bool {
	return r >= 0x2e80 && unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana)
}

// isVoicing reports whether a character is one of the two marks that belong to the kana before it.
func isVoicing(r rune) bool { return r == 0x3099 || r == 0x309a }

func isVoiced(rest []byte) bool {
	r, _ := utf8.DecodeRune(rest)
	return isVoicing(r)
}

// plainLetters maps lower-case letters that Unicode does not decompose to their ASCII spelling.
var plainLetters = map[rune]string{'ß': "ss", 'æ': "ae", 'œ': "oe", 'ø': "o", 'ł': "l", 'đ': "d"}

func appendFolded(word []byte, r rune) []byte {
	r = unicode.ToLower(unicode.ToUpper(r))
	if r >= utf8.RuneSelf && plainLetters[r] != "" {
		return append(word, plainLetters[r]...)
	}
	return utf8.AppendRune(word, r)
}
