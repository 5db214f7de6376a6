package normalize

import (
	"math/big"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"aergo/repo/state/key"
	"aergo/table/value"
)

// maxOthers bounds the spellings of a key of several components.
const maxOthers = 64

// KeyVariants returns the other spellings of a row's key that a row may have been made with, none if there is
// one only. Of a key with many columns they are the first maxOthers.
func KeyVariants(comps []key.Component) [][]key.Component {
	all := [][]key.Component{nil}
	for _, c := range comps {
		var next [][]key.Component
		for _, spelled := range append([]key.Component{c}, componentVariants(c)...) {
			for _, before := range all {
				if len(next) <= maxOthers {
					next = append(next, append(slices.Clip(before), spelled))
				}
			}
		}
		all = next
	}
	return all[1:] // the first is the key itself
}

// componentVariants returns the other spellings of a component.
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

// distinctOthers returns the texts that differ from one, each once.
func distinctOthers(text string, all ...string) []key.Component {
	var out []key.Component
	for i, s := range all {
		if s != text && !slices.Contains(all[:i], s) {
			out = append(out, key.Text(s))
		}
	}
	return out
}

// parseInteger returns the component that the plain form of an integer stands for.
func parseInteger(text string) key.Component {
	n, _ := new(big.Int).SetString(text, 10)
	return key.BigInt(n)
}

// IntegerText returns the plain form of the integer that a text is, which may have zeros behind a point: 101
// for 101.0. It is false for all other texts, such as 0101.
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

// AsInteger returns the integer component that a text spells, and false if it spells none.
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

// CanonicalKey returns what all spellings of a key have in common: two keys name the same row if and only if
// it is equal.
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

// IsCanonicalKey reports whether an encoded key is written as CanonicalKey writes it, integers aside: then
// another key of the same types that is not written so is another spelling of it.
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
