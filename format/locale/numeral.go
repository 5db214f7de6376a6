package locale

import (
	"bytes"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"aergo/table/value"
)

// Notation identifies how a column writes numbers or booleans that deviate from aergo's default text, as
// 1.234,50 and WAHR do.
type Notation uint8

// The notations of numbers.
const (
	Plain Notation = iota
	Point          // numbers with a decimal point: 1,234.50 or 2.4E+03 or $5
	Comma          // numbers with a decimal comma: 1.234,50
	Words          // booleans as spreadsheets write them: TRUE, WAHR

	zeros Notation = 0x80 // flag that is combined with a number of digits; see Zeros
)

// MaxZeros is the largest digit count that may be passed to [Zeros].
const MaxZeros = int(zeros) - 1

// Zeros returns the notation for codes with the given number of digits whose leading zeros were lost, as
// happens in spreadsheets.
func Zeros(digits int) Notation { return zeros | Notation(digits) }

// AppendPlain converts a cell from the notation w to aergo's standard text for its value, such as 1.5 for
// 1,5, and appends that text to dst. It reports whether the cell is valid in the notation.
func (w Notation) AppendPlain(dst, cell []byte) ([]byte, bool) {
	if missing := int(w&^zeros) - len(cell); w&zeros != 0 {
		if missing <= 0 || len(cell) == 0 || !onlyDigits(string(cell)) {
			return dst, false
		}
		return append(append(dst, bytes.Repeat([]byte("0"), missing)...), cell...), true
	}
	switch w {
	case Point, Comma:
		n, ok := ReadNumeral(cell, w.Mark())
		return n.AppendPlain(dst), ok
	case Words:
		yes, ok := ParseBool(cell)
		return strconv.AppendBool(dst, yes), ok
	}
	return append(dst, cell...), true
}

// Mark returns the notation's decimal mark.
func (w Notation) Mark() byte {
	if w == Comma {
		return ','
	}
	return '.'
}

// boolWords lists pairs of the words that spreadsheets write for true and false in various languages. Most
// match only in capitals, since they are ordinary words otherwise.
var boolWords = []string{
	"true", "false", "True", "False", "TRUE", "FALSE", "WAHR", "FALSCH", "VRAI", "FAUX", "VERDADERO", "FALSO", "VERDADEIRO", "FALSO",
	"VERO", "FALSO", "WAAR", "ONWAAR", "SANT", "FALSKT", "SAND", "FALSK", "SANN", "USANN", "PRAWDA", "FAŁSZ", "PRAVDA", "NEPRAVDA",
	"ИСТИНА", "ЛОЖЬ", "TOSI", "EPÄTOSI", "IGAZ", "HAMIS", "DOĞRU", "YANLIŞ",
}

// ParseBool parses a cell as a boolean. ok is false if the cell is not one.
func ParseBool(cell []byte) (yes, ok bool) {
	const longest = 20
	if len(cell) > longest {
		return false, false
	}
	i := slices.Index(boolWords, string(bytes.TrimSpace(cell)))
	return i&1 == 0, i >= 0
}

// Numeral is a parsed number, with the details of its formatting.
type Numeral struct {
	Digits   []byte // the whole part, followed by the decimals
	Scale    int    // number of decimals in Digits
	Negative bool
	Unit     string // a currency
	Group    rune   // thousands separator; 0 if there is none
	Rounded  bool   // the exponent implies more digits than were written
	Cut      bool   // the number was rounded to value.MaxScale decimals

	Brackets bool // brackets mark the number as negative
	Behind   bool // the minus follows the number
	Plus     bool
	Percent  bool // Digits and Scale hold the fraction: 0.15 for 15%
	Dash     bool // zero in accounting style: $ -
}

// currencies lists the signs and codes that may precede or follow an amount.
var currencies = []string{"$", "€", "£", "¥", "₩", "₹", "₽", "₺", "zł", "USD", "EUR", "GBP", "CHF", "JPY", "KRW", "CNY", "INR"}

// phoneDigits is the number of digits from which a whole number with a plus counts as a phone number.
const phoneDigits = 7

// ReadNumeral parses a number with the given decimal mark. It rejects codes with leading zeros, and phone
// numbers with a plus. Zero is never negative.
func ReadNumeral(cell []byte, mark byte) (n Numeral, ok bool) {
	if whole, decimals, between := cutSimple(cell); between == mark {
		return Numeral{Digits: slices.Concat(whole, decimals), Scale: len(decimals)}, true
	} else if between != 0 && len(decimals) != 3 {
		return n, false
	}
	text, ok := n.strip(halfWidth(string(cell)), mark)
	if !ok || n.Dash {
		return n, ok
	}
	exponent := 0
	i := strings.IndexAny(text, "eE")
	if i > 0 {
		if exponent, ok = readExponent(text[i+1:], strings.IndexByte(text[:i], mark) > 0); !ok {
			return n, false
		}
		text = text[:i]
	}
	whole, decimals, marked := strings.Cut(text, string(mark))
	if marked && decimals == "" || !onlyDigits(decimals) {
		return n, false
	}
	digits, ok := n.ungroup(whole)
	if !ok || len(digits) == 0 && !marked || len(digits) > 1 && digits[0] == '0' || i > 0 && n.Group != 0 { // 2.500E+01 has no thousands
		return n, false
	}
	if n.Plus && !marked && len(digits) >= phoneDigits && n.Group != ',' && n.Unit == "" && !n.Percent {
		return n, false
	}

	n.Digits, n.Scale = append(digits, decimals...), len(decimals)
	if n.Percent {
		exponent -= 2
	}
	n.shift(exponent)
	n.Negative = n.Negative && len(bytes.Trim(n.Digits, "0")) > 0
	return n, true
}

// cutSimple is the fast path for splitting a short number like 8,70 or 8.70 into its whole digits and its
// decimals. The result between is the comma or point that separates them. It is 0 if the cell has any other
// form.
func cutSimple(cell []byte) (whole, decimals []byte, between byte) {
	const longest = 20
	at := 0
	for i, c := range cell {
		if c-'0' > 9 {
			if at > 0 || i == 0 || c != '.' && c != ',' {
				return nil, nil, 0
			}
			at = i
		}
	}
	if at == 0 || at == len(cell)-1 || at > 1 && cell[0] == '0' || len(cell) > longest {
		return nil, nil, 0
	}
	return cell[:at], cell[at+1:], cell[at]
}

// halfWidth replaces the full-width digits and signs that East Asian keyboards produce with their ASCII
// forms.
func halfWidth(text string) string {
	if strings.IndexByte(text, 0xef) < 0 { // first byte of every full-width character
		return text
	}
	return strings.Map(func(r rune) rune {
		if r >= '！' && r <= '９' {
			return r - '！' + '!'
		}
		return r
	}, text)
}

const spaces = " \t\u00a0\u202f"

// strip removes and records the symbols around the digits: signs, brackets, a currency and a percent sign.
// Each may occur only once.
func (n *Numeral) strip(text string, mark byte) (string, bool) {
	signs, closed := 0, false
	for text = strings.Trim(text, spaces); text != "" && text[0]-'0' > 9 && text[0] != mark; text = strings.TrimLeft(text, spaces) {
		r, size := utf8.DecodeRuneInString(text)
		switch r {
		case '(':
			n.Negative, n.Brackets, signs = true, true, signs+1
		case '-', '\u2212':
			n.Negative, signs = true, signs+1
		case '+':
			n.Plus, signs = true, signs+1
		default:
			size = n.takeUnit(text, strings.HasPrefix)
			if size == 0 {
				return "", false
			}
		}
		text = text[size:]
	}
	if text == "" {
		n.Dash, n.Negative = n.Negative && !n.Brackets && n.Unit != "" && signs == 1, false
		return "", n.Dash
	}

	for ; text != "" && text[len(text)-1]-'0' > 9; text = strings.TrimRight(text, spaces) {
		size := 1
		switch last := text[len(text)-1]; {
		case last == ')' && !closed:
			closed = true
		case last == '%' && !n.Percent:
			n.Percent = true
		case last == '-' && len(text) > 2 && text[len(text)-2] == mark && strings.IndexByte(text, mark) == len(text)-2:
			size = 2 // 7,- has no cents
		case last == '-':
			n.Negative, n.Behind, signs = true, true, signs+1
		default:
			size = n.takeUnit(text, strings.HasSuffix)
			if size == 0 {
				return "", false
			}
		}
		text = text[:len(text)-size]
	}
	return text, signs <= 1 && closed == n.Brackets && !(n.Percent && n.Unit != "")
}

// takeUnit looks for a currency at the start or the end of text, stores it in n.Unit, and returns its length.
// The last parameter selects the end to look at: it is either a prefix test or a suffix test. takeUnit
// returns 0 if there is no currency, or if n already has a currency.
func (n *Numeral) takeUnit(text string, has func(text, part string) bool) int {
	i := slices.IndexFunc(currencies, func(unit string) bool { return has(text, unit) })
	if i < 0 || n.Unit != "" {
		return 0
	}
	n.Unit = currencies[i]
	return len(n.Unit)
}

// readExponent parses the text after an E. An unsigned exponent is accepted only after decimals, since 1E5
// may be a code.
func readExponent(text string, decimals bool) (int, bool) {
	digits := strings.TrimLeft(text, "+-")
	if len(text)-len(digits) > 1 || digits == text && !decimals || digits == "" || len(digits) > 3 || !onlyDigits(digits) {
		return 0, false
	}
	e, err := strconv.Atoi(text)
	return e, err == nil
}

func onlyDigits(text string) bool {
	for i := range len(text) {
		if text[i] < '0' || text[i] > '9' {
			return false
		}
	}
	return true
}

// ungroup returns the digits of the whole part without thousands separators, or false if they are grouped
// wrongly.
func (n *Numeral) ungroup(whole string) ([]byte, bool) {
	if onlyDigits(whole) {
		return []byte(whole), true
	}
	first := strings.IndexFunc(whole, func(r rune) bool { return r < '0' || r > '9' })
	n.Group, _ = utf8.DecodeRuneInString(whole[first:])
	if !strings.ContainsRune(".,'\u2019 \u00a0\u202f", n.Group) || first == 0 || first > 3 || whole[0] == '0' {
		return nil, false
	}
	parts := strings.Split(whole, string(n.Group))
	for _, p := range parts[1:] {
		if len(p) != 3 || !onlyDigits(p) {
			return nil, false
		}
	}
	return []byte(strings.Join(parts, "")), true
}

// shift moves the decimal mark by an exponent.
func (n *Numeral) shift(exponent int) {
	n.Scale -= exponent
	if n.Scale < 0 {
		n.Digits = append(n.Digits, bytes.Repeat([]byte("0"), -n.Scale)...)
		n.Scale, n.Rounded = 0, true
	}
	// Round a tiny number, but not one with many significant digits, which were presumably written on
	// purpose.
	const mostDigits = 40
	if n.Scale <= value.MaxScale || len(bytes.TrimLeft(n.Digits, "0")) > mostDigits {
		return
	}
	digits, _ := new(big.Int).SetString(string(n.Digits), 10)
	unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(min(n.Scale-value.MaxScale, mostDigits+1))), nil)
	digits.Quo(digits.Add(digits, new(big.Int).Rsh(unit, 1)), unit)
	n.Digits, n.Scale, n.Cut = digits.Append(nil, 10), value.MaxScale, true
	if digits.Sign() == 0 {
		n.Scale = 0
	}
}

// IsWhole reports whether all decimals are zeros.
func (n Numeral) IsWhole() bool {
	return !n.Cut && len(bytes.TrimLeft(n.Digits[max(0, len(n.Digits)-n.Scale):], "0")) == 0
}

// AppendPlain appends the number without grouping and with a decimal point, as in -1234.50.
func (n Numeral) AppendPlain(dst []byte) []byte {
	digits := n.Digits
	if short := n.Scale + 1 - len(digits); short > 0 {
		digits = append(bytes.Repeat([]byte("0"), short), digits...)
	}
	for len(digits) > n.Scale+1 && digits[0] == '0' {
		digits = digits[1:]
	}
	if n.Negative {
		dst = append(dst, '-')
	}
	point := len(digits) - n.Scale
	dst = append(dst, digits[:point]...)
	if n.Scale > 0 {
		dst = append(append(dst, '.'), digits[point:]...)
	}
	return dst
}

// IsCode reports whether a cell is digits with a leading zero, like a postal code, or a phone number with a
// plus.
func IsCode(cell []byte) bool {
	isPhone := len(cell) > phoneDigits && cell[0] == '+'
	return (isPhone || len(cell) > 1 && cell[0] == '0') && onlyDigits(string(cell[1:]))
}
