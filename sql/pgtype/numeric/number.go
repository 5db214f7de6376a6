// Package numeric implements Postgres' type numeric: decimal numbers that remember their scale, NaN and the
// infinities. It chooses the scale of a quotient, root or power as PostgreSQL 15 does.
//
// Functions panic with a *pgparse.Error when a result is undefined or too large; see pgparse.Catch.
package numeric

import (
	"cmp"
	"math/big"
	"strconv"
	"strings"

	"aergo/sql/pgparse"
	"aergo/table/decimal"
)

// Number is a value of type numeric. The zero Number is 0.
type Number struct {
	digits decimal.Number
	form   form
}

// form distinguishes finite numbers, infinities and NaN. Its values are in sort order, with NaN last.
type form int8

const (
	negativeInfinity form = iota - 1
	finite
	infinity
	notANumber
)

const (
	maxWholeDigits = 131072
	maxScale       = 16383
	// maxChosenScale bounds the scale that is chosen for an inexact result.
	maxChosenScale = 1000
	// significantDigits is the minimum number of significant digits in an inexact result.
	significantDigits = 16
)

// NaN returns the value that is not a number.
func NaN() Number { return Number{form: notANumber} }

// Inf returns the infinity with the given sign.
func Inf(sign int) Number { return Number{form: form(cmp.Compare(sign, 0))} }

// Int returns n as a Number.
func Int(n int64) Number { return Number{digits: decimal.Int(n)} }

// New returns coefficient / 10^scale.
func New(coefficient int64, scale int) Number { return Number{digits: decimal.New(coefficient, scale)} }

// NewFromBig returns coefficient / 10^scale. It takes ownership of coefficient. The scale may be negative.
func NewFromBig(coefficient *big.Int, scale int) Number {
	if scale < 0 {
		coefficient, scale = new(big.Int).Mul(coefficient, decimal.PowerOfTen(-scale)), 0
	}
	return checkSize(decimal.NewFromBig(coefficient, scale))
}

func overflow() error {
	return pgparse.Errorf(pgparse.CodeOutOfRange, "value overflows numeric format")
}

func checkSize(d decimal.Number) Number {
	n := Number{digits: d}
	if d.IsTooLong() && (d.Scale() > maxScale || n.wholeDigits() > maxWholeDigits) {
		panic(overflow())
	}
	return n
}

// Parse reads a number, and reports whether the text is one.
func Parse(text string) (Number, bool) {
	if d, ok := decimal.Parse([]byte(text)); ok {
		return Number{digits: d}, true
	}

	text = strings.ToLower(strings.Trim(text, " \t\n\r\v\f"))
	switch text {
	case "nan":
		return NaN(), true
	case "infinity", "+infinity", "inf", "+inf":
		return Inf(1), true
	case "-infinity", "-inf":
		return Inf(-1), true
	}

	mantissa, exponentText, hasExponent := strings.Cut(text, "e")
	sign := ""
	if mantissa != "" && (mantissa[0] == '-' || mantissa[0] == '+') {
		sign, mantissa = mantissa[:1], mantissa[1:]
	}
	whole, fraction, _ := strings.Cut(mantissa, ".")
	if whole+fraction == "" || strings.Trim(whole+fraction, "0123456789") != "" {
		return Number{}, false
	}

	var exponent int64
	if hasExponent {
		var err error
		if exponent, err = strconv.ParseInt(exponentText, 10, 32); err != nil && exponent == 0 {
			return Number{}, false
		}
	}
	scale, digits := int64(len(fraction))-exponent, strings.TrimLeft(whole+fraction, "0")
	if scale > maxScale || int64(len(digits))-scale > maxWholeDigits {
		panic(overflow())
	}
	coefficient, _ := new(big.Int).SetString(sign+"0"+digits, 10)
	return NewFromBig(coefficient, int(scale)), true
}

// FromFloat returns f rounded to the given number of significant digits, or in its shortest form if digits is
// -1.
func FromFloat(f float64, digits, bits int) Number {
	n, _ := Parse(strconv.FormatFloat(f, 'g', digits, bits))
	return n
}

// Append appends the text of a number.
func (a Number) Append(dst []byte) []byte {
	switch a.form {
	case notANumber:
		return append(dst, "NaN"...)
	case infinity:
		return append(dst, "Infinity"...)
	case negativeInfinity:
		return append(dst, "-Infinity"...)
	}
	return a.digits.Append(dst)
}

func (a Number) String() string { return string(a.Append(nil)) }

// IsFinite reports whether a is neither NaN nor an infinity.
func (a Number) IsFinite() bool { return a.form == finite }

// IsNaN reports whether a is NaN.
func (a Number) IsNaN() bool { return a.form == notANumber }

// Scale returns the number of digits after the point.
func (a Number) Scale() int { return a.digits.Scale() }

// Coefficient returns a * 10^scale. The caller must not change it.
func (a Number) Coefficient() *big.Int { return a.digits.Coefficient() }

// Size returns the approximate memory size of a number, in bytes.
func (a Number) Size() int {
	if a.digits.IsTooLong() {
		return 64 + a.Coefficient().BitLen()/8
	}
	return 64
}

// Sign returns -1, 0 or 1. The sign of NaN is 1.
func (a Number) Sign() int { return a.Cmp(Number{}) }

// Cmp orders two numbers.
func (a Number) Cmp(b Number) int {
	if a.form != finite || b.form != finite {
		return cmp.Compare(a.form, b.form)
	}
	return a.digits.Cmp(b.digits)
}

// Int64 rounds the number to an integer, and reports whether the result fits in an int64.
func (a Number) Int64() (int64, bool) {
	c := a.Round(0).Coefficient()
	return c.Int64(), a.form == finite && c.IsInt64()
}

// Float returns the nearest float64, which is infinite if a is too large.
func (a Number) Float() float64 {
	f, _ := strconv.ParseFloat(a.String(), 64)
	return f
}

// wholeDigits returns the position of the first non-zero digit relative to the decimal point: 3 for 123.4, 0
// for 0.5, and -1 for 0.05.
func (a Number) wholeDigits() int { return len(a.magnitude()) - a.Scale() }

// magnitude returns the digits of the coefficient.
func (a Number) magnitude() string { return strings.TrimPrefix(a.Coefficient().String(), "-") }

// groups returns the digits in base 10,000, without leading or trailing zeros, and the weight of the first
// digit as a power of 10,000. Postgres stores numbers this way, and its choice of scales depends on this
// representation.
func (a Number) groups() (groups []int, weight int) {
	text := a.magnitude()
	if text == "0" {
		return nil, 0
	}
	whole := len(text) - a.Scale()
	weight = (whole - 1) >> 2
	text = "000"[:4*(weight+1)-whole] + strings.TrimRight(text, "0") + "000"
	for ; len(text) >= 4; text = text[4:] {
		group, _ := strconv.Atoi(text[:4])
		groups = append(groups, group)
	}
	return groups, weight
}

// Fit rounds a number for a column of type numeric(precision, scale).
func (a Number) Fit(precision, scale int) Number {
	a = a.Round(scale)
	if a.form != notANumber && (a.form != finite || a.Sign() != 0 && a.wholeDigits() > precision-scale) {
		panic(pgparse.Errorf(pgparse.CodeOutOfRange, "numeric field overflow").
			WithHint("a value of this type must round to less than 10^" + strconv.Itoa(precision-scale)))
	}
	return a
}
