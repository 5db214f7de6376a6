package numfmt

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"strings"

	"aergo/format/locale"
)

// section is the part of a spreadsheet's number format that applies to the numbers of one sign, such as
// negative numbers.
type section struct {
	before, after string
	hasDigits     bool
	between       map[int]string // literals among the digits, by the number of places before them
	condition     string         // such as <=100
	denominator   string         // of a fraction, such as ?? or 16
	exponent      string         // its sign and digits, such as +00

	places                   int // number of digits that the code has before the point
	minWhole                 int // minimum number of digits before the point
	minDecimals, maxDecimals int
	groups                   bool // separate thousands
	shift                    int  // moves the point: 2 for a percentage, -3 for an amount in thousands
}

const (
	allDecimals         = math.MaxInt32 // the value of maxDecimals that disables rounding
	maxRequiredDecimals = 30            // with many more zeros, an exact text could not be stored as a number
)

func parseSection(tokens []token) (s section, ok bool) {
	commas, inDecimals := 0, false
	for _, t := range tokens {
		n := len(t.text)
		switch symbol := t.symbol(); symbol {
		case '0', '#', '?':
			if s.after != "" && inDecimals || s.maxDecimals == allDecimals || s.denominator+s.exponent != "" {
				return s, false
			}
			s.hasDigits, s.groups, commas = true, s.groups || commas > 0, 0
			s.addDigits(n, symbol == '0', inDecimals)
		case 'g':
			s.hasDigits, s.minWhole, s.maxDecimals = true, 1, allDecimals
		case '.', ',':
			switch {
			case s.after != "", symbol == ',' && !s.hasDigits:
				s.addLiteral(t.text)
			case symbol == '.':
				inDecimals = true
			default:
				commas += n
			}
		case '%':
			s.shift += 2 * n
			s.addLiteral(t.text)
		case '<', '>', '=':
			s.condition = t.text
		case '/', 'e':
			if n == 1 || s.places == 0 || n > 1+maxDenominatorDigits {
				return s, false
			}
			if symbol == 'e' {
				s.exponent = t.text[1:]
			} else {
				s.denominator = t.text[1:]
			}
		case 0:
			s.addLiteral(t.text)
		default:
			return s, false
		}
	}

	s.shift -= 3 * commas // each comma after the last digit divides by 1000
	s.before, s.after = strings.TrimLeft(s.before, " "), strings.TrimRight(s.after, " ")
	return s, s.minDecimals <= maxRequiredDecimals
}

func (s *section) addDigits(n int, areRequired, areDecimals bool) {
	if s.after != "" {
		if s.between == nil {
			s.between = map[int]string{}
		}
		s.between[s.places], s.after = s.after, ""
	}
	switch {
	case areDecimals && areRequired:
		s.maxDecimals += n
		s.minDecimals = s.maxDecimals
	case areDecimals:
		s.maxDecimals += n
	case areRequired:
		s.minWhole += n
		fallthrough
	default:
		s.places += n
	}
}

func (s *section) addLiteral(text string) {
	if s.hasDigits {
		s.after += text
	} else {
		s.before += text
	}
}

// hasSign reports whether the literal text in this section of a number format marks a number as negative,
// with a minus or a parenthesis.
func (s *section) hasSign() bool { return strings.ContainsAny(s.before+s.after, "-\u2212(") }

// AppendNumber appends a number as a spreadsheet shows it in the format f, which may round it. plain is the
// number as unformatted decimal text, such as -1234.5.
func (f *Format) AppendNumber(dst, plain []byte) []byte {
	if f.IsDate() {
		return append(dst, plain...)
	}
	digits, isNegative := bytes.CutPrefix(plain, []byte("-"))
	switch {
	case f.sections[0].condition != "":
		for _, s := range f.sections {
			if s.appliesTo(plain) {
				return s.append(dst, digits, isNegative && !s.hasSign())
			}
		}
		return append(dst, plain...)
	case len(f.sections) > 2 && isZero(digits):
		return f.sections[2].append(dst, digits, false)
	case len(f.sections) > 1 && isNegative:
		// A format may mark negative numbers by color alone. Colors are not shown here, so add a minus sign
		// if the format has no sign of its own.
		return f.sections[1].append(dst, digits, f.sections[1].hasDigits && !f.sections[1].hasSign())
	}
	return f.sections[0].append(dst, digits, isNegative)
}

// appliesTo reports whether a number meets the section's condition, if it has one.
func (s *section) appliesTo(plain []byte) bool {
	n, _ := strconv.ParseFloat(string(plain), 64)
	bound, _ := strconv.ParseFloat(strings.Trim(s.condition, "<>= "), 64)
	has := func(operator string) bool { return strings.Contains(s.condition, operator) }
	return s.condition == "" || n < bound && has("<") || n == bound && has("=") || n > bound && has(">")
}

// AppendExactNumber is like AppendNumber, but keeps all digits, so that StripNumber leads back to the number.
func (f *Format) AppendExactNumber(dst, plain []byte) []byte {
	if f.IsDate() || !f.sections[0].isReadable() {
		return append(dst, plain...)
	}
	s := f.sections[0]
	s.minWhole, s.maxDecimals = 1, allDecimals
	digits, isNegative := bytes.CutPrefix(plain, []byte("-"))
	return s.append(dst, digits, isNegative)
}

// isReadable reports whether the literal texts that this [section] puts before and after the digits can be
// stripped from a number that a user has typed. They cannot if they are a unit that scales the number, such
// as "M" for millions, or could be taken for a part of the number.
func (s *section) isReadable() bool {
	isPercent := s.shift == 2 && strings.Contains(s.after, "%")
	isDecimal := s.between == nil && s.condition+s.denominator+s.exponent == ""
	return isDecimal && (s.shift == 0 || isPercent) && !s.hasLiteralDigit() && !s.hasSign()
}

func (s *section) hasLiteralDigit() bool { return strings.ContainsAny(s.before+s.after, "0123456789") }

func isZero(digits []byte) bool { return len(bytes.Trim(digits, "0.")) == 0 }

func (s *section) append(dst, unsigned []byte, withMinus bool) []byte {
	if !s.hasDigits {
		return append(dst, strings.TrimRight(s.before, " ")...)
	}
	var buf [48]byte
	power := s.power(unsigned)
	digits, point := s.round(buf[:0], unsigned, s.shift-power)
	if withMinus && (!isZero(digits) || s.denominator != "") {
		dst = append(dst, '-')
	}
	dst = append(dst, s.before...)
	if s.denominator != "" {
		return append(s.appendFraction(dst, unsigned), s.after...)
	}

	whole, decimals := bytes.TrimLeft(digits[:point], "0"), bytes.TrimRight(digits[point:], "0")
	width := max(len(whole), s.minWhole)
	for left := max(width, s.places); left > 0; left-- {
		dst = append(dst, s.between[s.places-left]...)
		if s.groups && left%3 == 0 && left < width {
			dst = append(dst, ',')
		}
		if left <= len(whole) {
			dst = append(dst, whole[len(whole)-left])
		} else if left <= width {
			dst = append(dst, '0')
		}
	}

	if len(decimals) > 0 || s.minDecimals > 0 {
		dst = appendZeros(append(append(dst, '.'), decimals...), s.minDecimals-len(decimals))
	}
	if s.exponent != "" && (power < 0 || s.exponent[0] == '+') {
		dst = fmt.Appendf(dst, "E%+0*d", len(s.exponent), power)
	} else if s.exponent != "" {
		dst = fmt.Appendf(dst, "E%0*d", len(s.exponent)-1, power)
	}
	return append(dst, s.after...)
}

// power returns the exponent with which the section shows a number. It is a multiple of the places before the
// point, so that ##0.0E+0 counts in thousands.
func (s *section) power(unsigned []byte) int {
	if s.exponent == "" || isZero(unsigned) {
		return 0
	}
	_, decimals, _ := bytes.Cut(unsigned, []byte("."))
	power := len(bytes.TrimLeft(bytes.Replace(unsigned, []byte("."), nil, 1), "0")) - len(decimals) - 1
	power -= (power%s.places + s.places) % s.places
	if digits, point := s.round(nil, unsigned, -power); len(bytes.TrimLeft(digits[:point], "0")) > s.places { // 9.99 became 10.0
		power += s.places
	}
	return power
}

// round moves the point of a number by shift places, such as 2 for a percentage, and rounds it half up. It
// returns the digits and the position of the decimal point among them. The digits begin with a spare zero,
// which takes the carry when a number such as 9.99 is rounded.
func (s *section) round(buf, unsigned []byte, shift int) (digits []byte, point int) {
	whole, decimals, _ := bytes.Cut(unsigned, []byte("."))
	digits = append(appendZeros(buf, 1+max(0, -shift)), whole...)
	point = len(digits) + shift
	digits = appendZeros(append(digits, decimals...), shift-len(decimals))
	if len(digits)-point <= s.maxDecimals {
		return digits, point
	}

	end := point + s.maxDecimals
	if digits[end] >= '5' {
		i := end - 1
		for ; digits[i] == '9'; i-- {
			digits[i] = '0'
		}
		digits[i]++
	}
	return digits[:end], point
}

func appendZeros(dst []byte, n int) []byte {
	for range n {
		dst = append(dst, '0')
	}
	return dst
}

// StripNumber removes the format's literals from a typed number, and returns the style in which to read the
// rest. "(1,200.50 kg)" becomes "-1,200.50". A text without the literals stays as it is.
func (f *Format) StripNumber(text string) (string, locale.Style) {
	var style locale.Style
	if f.IsDate() {
		return text, style
	}
	first := &f.sections[0]
	style.Before = strings.ReplaceAll(first.before+first.after, "%", "")
	if first.groups {
		style.Group = ","
	}
	if first.denominator != "" {
		return readFraction(text), style
	}
	if !first.isReadable() { // but digits that it shows exactly as typed, like a phone number, are that number
		digits := strings.TrimLeft(strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r < '0' || r > '9' }), ""), "0")
		if digits != "" && !isDigits(strings.TrimPrefix(text, "-")) && string(f.AppendNumber(nil, []byte(digits))) == text {
			return digits, style
		}
		return text, style
	}
	if first.shift == 2 {
		style.After = "%"
	}

	// The exact form is tried first, since the literals of the other sections may look like a part of it.
	unsigned := strings.TrimPrefix(text, "-")
	digits, isFirst := first.strip(unsigned)
	if !isFirst || !isDigits(digits) {
		if number, ok := f.stripZeroOrNegative(text); ok {
			return number, style
		}
	}
	if isFirst {
		return text[:len(text)-len(unsigned)] + digits, style
	}
	return text, style
}

// isDigits reports whether text has digits, and nothing else but separators.
func isDigits(text string) bool {
	return strings.Trim(text, "0123456789.,") == "" && strings.Trim(text, ".,") != ""
}

// stripZeroOrNegative reads a text by the sections for zero and for negative numbers. It fails if their
// literals could be digits of the number.
func (f *Format) stripZeroOrNegative(text string) (number string, ok bool) {
	if len(f.sections) > 2 && text != "" && text == string(f.AppendNumber(nil, []byte("0"))) {
		return "0", !strings.ContainsAny(text, "123456789")
	}
	if len(f.sections) < 2 {
		return "", false
	}
	s := &f.sections[1]
	digits, ok := s.strip(text)
	return "-" + digits, ok && isDigits(digits) && s.hasSign() && !s.hasLiteralDigit() && s.shift == f.sections[0].shift
}

// strip removes from text the literal prefix and suffix that this section of a number format adds, and
// returns the remaining digits.
func (s *section) strip(text string) (digits string, ok bool) {
	digits, hasBefore := strings.CutPrefix(strings.TrimSpace(text), strings.TrimSpace(s.before))
	digits, hasAfter := strings.CutSuffix(digits, strings.TrimSpace(s.after))
	digits = strings.TrimSpace(digits)
	for s.minWhole > 1 && len(digits) > 1 && digits[0] == '0' && digits[1] != '.' {
		digits = digits[1:]
	}
	return digits, hasBefore && hasAfter && digits != ""
}
