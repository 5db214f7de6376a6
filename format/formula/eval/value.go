package eval

import (
	"cmp"
	"math"
	"strconv"
	"strings"
	"unicode"
)

// Kind is the type of a value.
type Kind int

// The kinds of values. A number is less than any text.
const (
	Empty Kind = iota
	Number
	Text
	Truth
	Error
)

// Value is the content of a cell. A date is its Number of days, a Truth has the Number 0 or 1, and an Error
// has a Text such as #N/A.
type Value struct {
	Kind   Kind
	Number float64
	Text   string
}

func numberOf(n float64) Value { return Value{Kind: Number, Number: n} }
func textOf(s string) Value    { return Value{Kind: Text, Text: s} }

func truthOf(isTrue bool) Value {
	if isTrue {
		return Value{Kind: Truth, Number: 1}
	}
	return Value{Kind: Truth}
}

// shown rounds a number to the 15 digits that spreadsheets show and compare.
func shown(n float64) float64 {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(n, 'g', 15, 64), 64) // it is out of range at worst
	return rounded + 0                                                        // not -0
}

// String returns the value as a formula joins it to a text.
func (v Value) String() string {
	switch v.Kind {
	case Number:
		return strconv.FormatFloat(shown(v.Number), 'f', -1, 64)
	case Truth:
		return strings.ToUpper(strconv.FormatBool(v.Number != 0))
	}
	return v.Text
}

// toNumber converts an operand of arithmetic.
func (v Value) toNumber() (float64, error) {
	switch {
	case v.Kind != Text:
		return v.Number, nil
	case !strings.ContainsFunc(v.Text, unicode.IsDigit):
		return 0, errValue
	case len(v.Text) <= 15 && strings.Trim(v.Text, "0123456789") == "":
		return strconv.ParseFloat(v.Text, 64)
	}
	return 0, unsupported("with a number or date that is stored as text") // its meaning depends on the reader's language
}

func (v Value) toTruth() (bool, error) {
	if v.Kind == Text {
		return false, unsupported("a condition that is a text")
	}
	return v.Number != 0, nil
}

// maxTextBytes is about the length of the longest text that a cell holds.
const maxTextBytes = 32767

func operate(operator string, left, right Value) (Value, error) {
	switch operator {
	case "&":
		if len(left.Text)+len(right.Text) > maxTextBytes {
			return Value{}, unsupported("such a long text")
		}
		return textOf(left.String() + right.String()), nil
	case "+", "-", "*", "/", "^":
		a, err := left.toNumber()
		if err != nil {
			return Value{}, err
		}
		b, err := right.toNumber()
		if err != nil {
			return Value{}, err
		}
		return calculate(operator, a, b)
	}

	order, err := compare(left, right, operator == "=" || operator == "<>")
	return truthOf(order < 0 && strings.Contains(operator, "<") || order > 0 && strings.Contains(operator, ">") ||
		order == 0 && strings.Contains(operator, "=")), err
}

func calculate(operator string, a, b float64) (Value, error) {
	var n float64
	switch operator {
	case "-":
		b = -b
		fallthrough
	case "+":
		if !isClose(a, -b) { // otherwise only a rounding error remains
			n = a + b
		}
	case "*":
		n = a * b
	case "/":
		if b == 0 {
			return Value{}, errDivision
		}
		n = a / b
	case "^":
		n = math.Pow(a, b)
		if a == 0 && b <= 0 || a < 0 && b != math.Trunc(b) || n == 0 && a != 0 {
			return Value{}, unsupported("a power about which spreadsheets disagree")
		}
	}
	return finite(n)
}

func finite(n float64) (Value, error) {
	if math.IsInf(n, 0) || math.IsNaN(n) {
		return Value{}, errNumber
	}
	return numberOf(n), nil
}

// compare orders two values. An empty cell counts as 0, "" or FALSE, whichever the other value needs.
func compare(a, b Value, onlyEquality bool) (int, error) {
	a.Kind, b.Kind = cmp.Or(a.Kind, b.Kind), cmp.Or(b.Kind, a.Kind)
	switch {
	case a.Kind != b.Kind && max(a.Kind, b.Kind) == Truth:
		return 0, unsupported("a comparison of TRUE or FALSE with another value") // spreadsheets disagree
	case a.Kind != b.Kind:
		return cmp.Compare(a.Kind, b.Kind), nil
	case a.Kind != Text:
		return compareNumbers(a.Number, b.Number), nil
	case onlyEquality && strings.EqualFold(a.Text, b.Text):
		return 0, nil
	case onlyEquality:
		return 1, nil
	}

	x, y := strings.ToLower(a.Text), strings.ToLower(b.Text)
	isPlain := strings.Trim(x+y, "abcdefghijklmnopqrstuvwxyz0123456789") == ""
	if !isPlain && x != y && x != "" && y != "" {
		return 0, unsupported("the alphabetical order of these texts") // it depends on the reader's language
	}
	return strings.Compare(x, y), nil
}

// isClose reports whether two numbers differ only by the errors of binary fractions.
func isClose(a, b float64) bool { return a == b || math.Abs(a-b) < math.Abs(a)*0x1p-48 }

func compareNumbers(a, b float64) int {
	if isClose(a, b) {
		return 0
	}
	return cmp.Compare(a, b)
}
