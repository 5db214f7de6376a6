package locale

import (
	"bytes"
	"cmp"
	"strings"
)

// Style is how a column writes numbers, booleans or dates. The zero value stands for aergo's own default text
// of each value, such as 1234.5 or true.
type Style struct {
	Decimal string `json:"decimal,omitempty"` // decimal mark; a point if empty
	Group   string `json:"group,omitempty"`   // thousands separator
	Before  string `json:"before,omitempty"`  // prefix, such as a currency
	After   string `json:"after,omitempty"`   // suffix; if it contains %, numbers are written as percentages
	Plus    bool   `json:"plus,omitempty"`    // positive numbers have a plus sign
	// Minus is the pattern for negative numbers, with 0 in place of the digits, such as $(0) or 0-. If it is
	// empty, a minus precedes the whole cell.
	Minus string `json:"minus,omitempty"`
	Zero  string `json:"zero,omitempty"` // the text for zero, if it has no digits

	True  string `json:"true,omitempty"`
	False string `json:"false,omitempty"`

	Date Layout `json:"date,omitempty"`
}

// Append appends a number or boolean, written in this style. plain is the value in locale-independent
// notation, such as -1234.5 or true.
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

// WordsOf returns the words for true and false in the language that a column already uses. shown is the set
// of words that the column shows for booleans.
func WordsOf(shown map[string]bool) (yes, no string) {
	for i := 0; i < len(boolWords); i += 2 {
		if shown[boolWords[i]] || shown[boolWords[i+1]] {
			return boolWords[i], boolWords[i+1]
		}
	}
	return "true", "false"
}
