package aergosql

import (
	"strings"
	"unicode/utf8"

	"aergo/contract/lang"
)

// chargeText counts the steps that it takes to go through texts.
func (m *machine) chargeText(values ...lang.Value) error {
	size := 0
	for _, v := range values {
		size += len(v.Text())
	}
	return m.charge(size / bytesForAStep)
}

// chargeValues counts the steps that it takes to read values from a row or to write them. The first edition
// counts none.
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

// chargeLongText counts the steps that a text takes, and refuses one that no row could hold.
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

// matchLike reports whether a text is of a pattern, in which % stands for any text and _ for one character.
// It may look at each character of the text as often as the pattern is long, so that each look counts.
func (m *machine) matchLike(text, pattern string) (bool, error) {
	behind, again := -1, 0 // of the last %, and where in text it ends at least
	i, j := 0, 0
	if err := m.charge(1); err != nil {
		return false, err
	}
	for looks := 1; i < len(text); looks++ {
		if looks%bytesForAStep == 0 {
			if err := m.charge(1); err != nil {
				return false, err
			}
		}
		_, size := utf8.DecodeRuneInString(text[i:])
		switch {
		case j < len(pattern) && pattern[j] == '%':
			behind, again = j+1, i
			j++
		case j < len(pattern) && pattern[j] == '_':
			i, j = i+size, j+1
		case j < len(pattern) && pattern[j] == text[i]:
			i, j = i+1, j+1
		case behind >= 0:
			_, size := utf8.DecodeRuneInString(text[again:])
			again += size
			i, j = again, behind
		default:
			return false, nil
		}
	}
	return strings.Trim(pattern[j:], "%") == "", nil
}

// lowerASCII makes the letters A to Z small: what others come to changes from one version of Unicode to the
// next.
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
