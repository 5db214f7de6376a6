// Package numeric implements Postgres' type numeric: decimal numbers that remember their scale, NaN and the
// infinities. Its rules for the scale of a quotient, root or power are those of PostgreSQL 15.
//
// Functions panic with a *pgparse.Error when a result is undefined or too large; see pgparse.Catch.
package numeric

import (
	"cmp"
	"math"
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

// form is ordered as numbers sort: NaN is the largest.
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
	// significantDigits is how many digits an inexact result has at least.
	significantDigits = 16
)

// NaN returns the value that is not a number.
func NaN() Number { return Number{form: notANumber} }

// Inf returns the infinity with the given sign.
func Inf(sign int) Number { return Number{form: form(cmp.Compare(sign, 0))} }

// Int returns an integer.
func Int(n int64) Number { return Number{digits: decimal.Int(n)} }

// New returns coefficient / 10^scale.
func New(coefficient int64, scale int) Number { return Number{digits: decimal.New(coefficient, scale)} }

// NewFromBig returns coefficient / 10^scale. It keeps the coefficient. The scale may be negative.
func NewFromBig(coefficient *big.Int, scale int) Number {
	if scale < 0 {
		coefficient, scale = new(big.Int).Mul(coefficient, powerOfTen(-scale)), 0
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

func powerOfTen(n int) *big.Int {
	if n <= 18 {
		return big.NewInt(int64(math.Pow10(n)))
	}
	return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil)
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

// FromFloat returns a float rounded to so many significant digits, or with -1 its shortest form.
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

// Size returns about how many bytes a holds.
func (a Number) Size() int {
	if a.digits.IsTooLong() {
		return 64 + a.Coefficient().BitLen()/8
	}
	return 64
}

// Sign returns -1, 0 or 1. That of NaN is 1.
func (a Number) Sign() int { return a.Cmp(Number{}) }

// Cmp orders two numbers.
func (a Number) Cmp(b Number) int {
	if a.form != finite || b.form != finite {
		return cmp.Compare(a.form, b.form)
	}
	return a.digits.Cmp(b.digits)
}

// Int64 returns a rounded to an integer, and reports whether that fits.
func (a Number) Int64() (int64, bool) {
	c := a.Round(0).Coefficient()
	return c.Int64(), a.form == finite && c.IsInt64()
}

// Float returns the nearest float64, which is infinite if a is too large.
func (a Number) Float() float64 {
	f, _ := strconv.ParseFloat(a.String(), 64)
	return f
}

// wholeDigits returns the place of the first digit that is not zero: 3 for 123.4, and -1 for 0.05.
func (a Number) wholeDigits() int { return len(a.magnitude()) - a.Scale() }

// magnitude returns the digits of the coefficient.
func (a Number) magnitude() string { return strings.TrimPrefix(a.Coefficient().String(), "-") }

// groups returns the digits to the base 10,000 without zeros at either end, and the power of 10,000 that
// the first stands for. Postgres stores numbers so, and its choices of scale depend on that.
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
