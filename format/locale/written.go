package locale

import (
	"bytes"
	"cmp"
	"strings"
)

// Style is how a column writes numbers, booleans or dates. The zero value is the plain form.
type Style struct {
	Decimal string `json:"decimal,omitempty"` // mark before decimals; a point if empty
	Group   string `json:"group,omitempty"`   // between thousands
	Before  string `json:"before,omitempty"`  // such as a currency
	After   string `json:"after,omitempty"`   // with a percent sign in it, numbers are written in hundredths
	Plus    bool   `json:"plus,omitempty"`    // numbers above zero have a sign
	// Minus is a number below zero with a 0 for its digits, such as $(0) or 0-; empty for a minus in front of
	// all.
	Minus string `json:"minus,omitempty"`
	Zero  string `json:"zero,omitempty"` // the cell for zero, if it has no digit

	True  string `json:"true,omitempty"`
	False string `json:"false,omitempty"`

	Date Layout `json:"date,omitempty"`
}

// Append appends a number or boolean, which is given in plain form.
func (n Style) Append(dst, plain []byte) []byte {
	switch string(plain) {
	case "true":
		return append(dst, cmp.Or(n.True, "true")...)
	case "false":
		return append(dst, cmp.Or(n.False, "false")...)
	}
	plain, negative := bytes.CutPrefix(plain, []byte("-"))
	isZero := len(bytes.Trim(plain, "0.")) == 0
	before, after := n.Before, n.After
	switch {
	case isZero && n.Zero != "":
		return append(dst, n.Zero...)
	case negative && n.Minus != "":
		before, after, _ = strings.Cut(n.Minus, "0")
	case negative:
		dst = append(dst, '-')
	case n.Plus && !isZero && (len(plain) < phoneDigits || bytes.IndexByte(plain, '.') > 0):
		dst = append(dst, '+')
	}

	whole, decimals, _ := bytes.Cut(plain, []byte("."))
	if strings.Contains(after, "%") {
		moved := min(2, len(decimals))
		whole = append(append(bytes.Clone(whole), decimals[:moved]...), "00"[moved:]...)
		for decimals = decimals[moved:]; len(whole) > 1 && whole[0] == '0'; {
			whole = whole[1:]
		}
	}
	dst = append(dst, before...)
	for i, digit := range whole {
		if i > 0 && (len(whole)-i)%3 == 0 {
			dst = append(dst, n.Group...)
		}
		dst = append(dst, digit)
	}
	if len(decimals) > 0 {
		dst = append(append(dst, cmp.Or(n.Decimal, ".")...), decimals...)
	}
	return append(dst, after...)
}

// WordsOf returns the two words of the language in which a column says the booleans that it has shown.
func WordsOf(shown map[string]bool) (yes, no string) {
	for i := 0; i < len(pairs); i += 2 {
		if shown[pairs[i]] || shown[pairs[i+1]] {
			return pairs[i], pairs[i+1]
		}
	}
	return "true", "false"
}
