package normalize

import (
	"math/big"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"aergo/repo/state/key"
	"aergo/table/value"
)

// maxVariants limits the alternative spellings of a composite key.
const maxVariants = 64

// KeyVariants returns the other spellings of a key under which its row may have been created. The result is
// empty if the key has only one spelling, and is limited to the first maxVariants.
func KeyVariants(comps []key.Component) [][]key.Component {
	if !slices.ContainsFunc(comps, func(c key.Component) bool { return componentVariants(c) != nil }) {
		return nil
	}
	all := [][]key.Component{nil}
	for _, c := range comps {
		var next [][]key.Component
		for _, spelled := range append([]key.Component{c}, componentVariants(c)...) {
			for _, before := range all {
				if len(next) <= maxVariants {
					next = append(next, append(slices.Clip(before), spelled))
				}
			}
		}
		all = next
	}
	return all[1:] // the first is the key itself
}

// componentVariants returns the equivalent spellings of one component of a row's key, such as other Unicode
// normal forms of a text, or 101.0 for 101.
func componentVariants(c key.Component) []key.Component {
	text := c.String()
	switch {
	case c.Type() == key.TypeBytes:
		return nil
	case c.Type() == key.TypeText && !isASCII(text):
		return distinctOthers(text, norm.NFC.String(text), norm.NFD.String(text))
	}
	whole, ok := IntegerText(text)
	if !ok {
		return nil
	}
	out := distinctOthers(text, whole, whole+".0", whole+".00")
	if c.Type() == key.TypeInt {
		return append(out, key.Text(text))
	}
	return append([]key.Component{parseInteger(whole)}, out...)
}

// distinctOthers returns, as key components, the strings in the list all that differ from the argument text,
// without duplicates.
func distinctOthers(text string, all ...string) []key.Component {
	var out []key.Component
	for i, s := range all {
		if s != text && !slices.Contains(all[:i], s) {
			out = append(out, key.Text(s))
		}
	}
	return out
}

// parseInteger converts an integer, written in decimal digits, to a key component.
func parseInteger(text string) key.Component {
	n, _ := new(big.Int).SetString(text, 10)
	return key.BigInt(n)
}

// IntegerText returns the integer that text spells, without any decimal point and the zeros after it: 101 for
// 101.0. It returns false unless text is an integer in standard notation, optionally followed by a point and
// zeros. For example, it rejects 0101.
func IntegerText(text string) (string, bool) {
	whole, fraction, _ := strings.Cut(text, ".")
	if strings.Trim(fraction, "0") != "" || len(whole) == len(text)-1 || !value.IsInteger([]byte(whole)) {
		return "", false
	}
	return whole, true
}

func isASCII(s string) bool {
	for i := range len(s) {
		if s[i] >= 0x80 {
			return false
		}
	}
	return true
}

// AsInteger converts c to an integer component, and reports whether c is an integer or a text that spells an
// integer.
func AsInteger(c key.Component) (key.Component, bool) {
	text, ok := c.Text()
	if !ok {
		return c, c.Type() == key.TypeInt
	}
	whole, ok := IntegerText(text)
	if !ok {
		return c, false
	}
	return parseInteger(whole), true
}

// CanonicalKey returns a form that all spellings of a key share: two keys name the same row if and only if
// their canonical forms are equal.
func CanonicalKey(comps []key.Component) string {
	plain := make([]key.Component, len(comps))
	for i, c := range comps {
		plain[i] = c
		if c.Type() == key.TypeBytes {
			continue
		}
		text := c.String()
		if whole, ok := IntegerText(text); ok {
			text = whole
		} else if !isASCII(text) {
			text = norm.NFC.String(text)
		}
		plain[i] = key.Text(text)
	}
	return string(key.Append(nil, plain...))
}

// IsCanonicalKey reports whether the text components of an encoded key are spelled as CanonicalKey spells
// them. Two different keys with the same component types can name the same row only if one of them is not
// canonical.
func IsCanonicalKey(tuple []byte) bool {
	if !slices.ContainsFunc(tuple, func(b byte) bool { return b >= 0x80 || b == '.' }) {
		return true
	}
	comps, err := key.Decode(tuple)
	if err != nil {
		return true
	}
	for _, c := range comps {
		text, ok := c.Text()
		if !ok {
			continue
		}
		if whole, ok := IntegerText(text); ok && whole != text || !norm.NFC.IsNormalString(text) {
			return false
		}
	}
	return true
}
