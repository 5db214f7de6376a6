package aergosql

import (
	"strings"
	"unicode/utf8"

	"aergo/contract/lang"
	"aergo/internal/lists"
)

// chargeText charges for scanning the texts of values.
func (m *machine) chargeText(values ...lang.Value) error {
	size := lists.Sum(values, func(v lang.Value) int { return len(v.Text()) })
	return m.charge(size / bytesPerStep)
}

// chargeValues charges for reading values from a row or writing them. Both are free in the first edition.
func (m *machine) chargeValues(values ...lang.Value) error {
	if !m.isSecondEdition() {
		return nil
	}
	return m.chargeText(values...)
}

func (m *machine) concatenate(a, b lang.Value) (lang.Value, error) {
	if a.Kind() == lang.Bytes && b.Kind() == lang.Bytes {
		return m.chargeLongText(lang.OfBytes(a.Text() + b.Text()))
	}
	if m.isSecondEdition() && a.HasElements() && b.HasElements() {
		return m.chargeList(lang.Join(a, b))
	}
	for _, v := range [...]lang.Value{a, b} {
		if v.Kind() > lang.Text {
			return v, lang.Refuse("|| joins texts, and %s is none", v.Kind())
		}
	}
	return m.chargeLongText(lang.OfText(a.Plain() + b.Plain()))
}

// chargeLongText charges for a text that the program has built, and refuses a text longer than maxTextBytes.
func (m *machine) chargeLongText(v lang.Value) (lang.Value, error) {
	if len(v.Text()) > maxTextBytes {
		return v, lang.Refuse("a text is longer than %d bytes", maxTextBytes)
	}
	return v, m.chargeText(v)
}

// maxTextBytes is the length of the longest text that a program may make.
const maxTextBytes = 256 << 10

func (m *machine) like(v, pattern lang.Value) (lang.Value, error) {
	switch {
	case v.Kind() == lang.Unknown || pattern.Kind() == lang.Unknown:
		return lang.OfUnknown(), nil
	case v.Kind() == lang.Null || pattern.Kind() == lang.Null:
		return lang.Value{}, nil
	case v.Kind() != lang.Text || pattern.Kind() != lang.Text:
		return v, lang.Refuse("LIKE compares texts, and not %s with %s", v.Kind(), pattern.Kind())
	}
	if err := m.chargeText(v, pattern); err != nil {
		return v, err
	}
	fits, err := m.matchLike(lowerASCII(v.Text()), lowerASCII(pattern.Text()))
	return lang.OfBool(fits), err
}

// matchLike reports whether text matches a LIKE pattern, in which % matches any text and _ one character.
// Backtracking may visit each character of text up to len(pattern) times, so the charge is by comparisons.
func (m *machine) matchLike(text, pattern string) (bool, error) {
	afterPercent, retryAt := -1, 0 // where pattern and text resume after the last %
	i, j := 0, 0
	if err := m.charge(1); err != nil {
		return false, err
	}
	for comparisons := 1; i < len(text); comparisons++ {
		if comparisons%bytesPerStep == 0 {
			if err := m.charge(1); err != nil {
				return false, err
			}
		}
		_, size := utf8.DecodeRuneInString(text[i:])
		switch {
		case j < len(pattern) && pattern[j] == '%':
			afterPercent, retryAt = j+1, i
			j++
		case j < len(pattern) && pattern[j] == '_':
			i, j = i+size, j+1
		case j < len(pattern) && pattern[j] == text[i]:
			i, j = i+1, j+1
		case afterPercent >= 0:
			_, size := utf8.DecodeRuneInString(text[retryAt:])
			retryAt += size
			i, j = retryAt, afterPercent
		default:
			return false, nil
		}
	}
	return strings.Trim(pattern[j:], "%") == "", nil
}

// lowerASCII converts only the letters A to Z to lower case, because the case mappings of other letters
// change between versions of Unicode.
func lowerASCII(s string) string { return shiftLetters(s, 'A', 'Z', 'a'-'A') }

func shiftLetters(s string, from, to byte, by int) string {
	b := []byte(s)
	for i, c := range b {
		if c >= from && c <= to {
			b[i] = byte(int(c) + by)
		}
	}
	return string(b)
}
