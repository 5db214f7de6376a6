// Package decimal implements arithmetic on decimal numbers of arbitrary precision. Results are exact, except
// for those of Round and for quotients with too many digits: see Number.Quo.
//
// It does not define how numbers are stored; package value does.
package decimal

import (
	"bytes"
	"cmp"
	"math/big"
	"math/bits"
	"strconv"
	"strings"
)

// Number is coefficient / 10^scale. The zero Number is 0.
type Number struct {
	small int64    // the coefficient if large is nil; its magnitude is below smallLimit
	large *big.Int // the coefficient if it does not fit small; never modified
	scale int
}

const (
	smallLimit  = 1e18 // the sum of two small coefficients fits an int64
	smallDigits = 18
	// MaxDigits is the maximum number of digits in a number, including zeros that only position the decimal
	// point.
	MaxDigits = 1000
	maxBits   = MaxDigits * 3322 / 1000
	// quotientDigits is the number of fractional digits that a quotient may have beyond the larger scale of
	// its operands.
	quotientDigits = 6
)

// powers are the powers of ten that fit an int64.
var powers = [...]int64{
	1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18,
}

// PowerOfTen returns a new integer with the value 10^n.
func PowerOfTen(n int) *big.Int {
	if n < len(powers) {
		return big.NewInt(powers[n])
	}
	return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil)
}

// Int returns n as a Number.
func Int(n int64) Number {
	if n > -smallLimit && n < smallLimit {
		return Number{small: n}
	}
	return Number{large: big.NewInt(n)}
}

// Small returns n as a Number, and reports whether n has at most 18 digits. If not, the result must not be
// used. Unlike Int, it is cheap enough to be inlined.
func Small(n int64) (Number, bool) { return Number{small: n}, n > -smallLimit && n < smallLimit }

// NewFromBig returns coefficient / 10^scale. The result may retain coefficient, so the caller must not modify
// it afterwards.
func NewFromBig(coefficient *big.Int, scale int) Number {
	if coefficient.IsInt64() {
		if n := coefficient.Int64(); n > -smallLimit && n < smallLimit {
			return Number{small: n, scale: scale}
		}
	}
	return Number{large: coefficient, scale: scale}
}

// Parse parses a number in canonical form: digits with an optional minus sign and decimal point, and no
// superfluous leading zeros. It reports whether s is valid.
func Parse(s []byte) (Number, bool) {
	digits := s
	if len(s) > 0 && s[0] == '-' {
		digits = s[1:]
	}
	if len(digits) == 0 || len(digits) > MaxDigits || len(digits) > 1 && digits[0] == '0' && digits[1] != '.' {
		return Number{}, false
	}
	n, scale := int64(0), 0
	for i, c := range digits {
		switch {
		case c >= '0' && c <= '9':
			if i <= smallDigits {
				n = n*10 + int64(c-'0')
			}
		case c == '.' && scale == 0 && i > 0 && i < len(digits)-1:
			scale = len(digits) - 1 - i
		default:
			return Number{}, false
		}
	}
	if len(digits) > smallDigits {
		large, ok := new(big.Int).SetString(strings.Replace(string(s), ".", "", 1), 10)
		return NewFromBig(large, scale), ok
	}
	if len(digits) < len(s) {
		n = -n
	}
	return Number{small: n, scale: scale}, true
}

// ParseLenient is like Parse, but also accepts a plus sign, leading zeros, an exponent and surrounding
// spaces.
func ParseLenient(s []byte) (Number, bool) {
	if n, ok := Parse(s); ok {
		return n, true
	}
	text := strings.TrimSpace(string(s))
	exponent := 0
	if i := strings.IndexAny(text, "eE"); i >= 0 {
		e, err := strconv.Atoi(text[i+1:])
		if err != nil || e > MaxDigits || e < -MaxDigits {
			return Number{}, false
		}
		text, exponent = text[:i], e
	}
	whole, fraction, _ := strings.Cut(text, ".")
	if len(text) > MaxDigits || strings.ContainsAny(fraction, "+-") {
		return Number{}, false
	}
	coefficient, ok := new(big.Int).SetString(whole+fraction, 10)
	if !ok {
		return Number{}, false
	}
	scale := len(fraction) - exponent
	if scale < 0 {
		coefficient.Mul(coefficient, PowerOfTen(-scale))
		scale = 0
	}
	return NewFromBig(coefficient, scale), true
}

// Compare orders two texts. Texts that parse as numbers come first, in numeric order, and all others follow
// in byte order.
func Compare(a, b []byte) int {
	x, aIsNumber := Parse(a)
	y, bIsNumber := Parse(b)
	switch {
	case aIsNumber && bIsNumber:
		return x.Cmp(y)
	case aIsNumber:
		return -1
	case bIsNumber:
		return 1
	}
	return bytes.Compare(a, b)
}

// IsTooLong reports whether a has more than about MaxDigits digits, as the result of an operation may.
func (a Number) IsTooLong() bool {
	return a.scale > MaxDigits || a.large != nil && a.large.BitLen() > maxBits
}

// Scale returns the number of digits after the decimal point.
func (a Number) Scale() int { return a.scale }

// Coefficient returns the number's digits as an integer. The caller must not modify the result.
func (a Number) Coefficient() *big.Int {
	if a.large != nil {
		return a.large
	}
	return big.NewInt(a.small)
}

// Int64 returns the number as an int64, and reports whether it is an integer in range. Zeros after the
// decimal point are allowed.
func (a Number) Int64() (int64, bool) {
	if a.scale > 0 {
		whole := a.Truncate()
		if whole.Cmp(a) != 0 {
			return 0, false
		}
		a = whole
	}
	if a.large == nil {
		return a.small, true
	}
	return a.large.Int64(), a.large.IsInt64()
}

// SmallInt returns the number as an int64, and reports whether it has scale 0 and at most 18 digits. The sum
// of two such integers fits an int64.
func (a Number) SmallInt() (int64, bool) { return a.small, a.large == nil && a.scale == 0 }

// align returns a and b rescaled to the larger of their scales.
func align(a, b Number) (Number, Number) {
	if a.scale > b.scale {
		b, a = align(b, a)
		return a, b
	}
	d := b.scale - a.scale
	switch {
	case d == 0:
	case a.large == nil && d < smallDigits && max(a.small, -a.small) < powers[smallDigits-d]:
		a = Number{small: a.small * powers[d], scale: b.scale}
	default:
		a = Number{large: new(big.Int).Mul(a.Coefficient(), PowerOfTen(d)), scale: b.scale}
	}
	return a, b
}

// Cmp compares a and b numerically, and returns -1, 0 or 1.
func (a Number) Cmp(b Number) int {
	if a.scale != b.scale {
		a, b = align(a, b)
	}
	if a.large != nil || b.large != nil {
		return a.Coefficient().Cmp(b.Coefficient())
	}
	return cmp.Compare(a.small, b.small)
}

// Sign returns -1, 0 or 1.
func (a Number) Sign() int {
	if a.large != nil {
		return a.large.Sign()
	}
	return cmp.Compare(a.small, 0)
}

// Neg returns -a.
func (a Number) Neg() Number {
	if a.large != nil {
		return Number{large: new(big.Int).Neg(a.large), scale: a.scale}
	}
	return Number{small: -a.small, scale: a.scale}
}

// Add returns a + b.
func (a Number) Add(b Number) Number {
	if a.scale != b.scale {
		a, b = align(a, b)
	}
	if a.large == nil && b.large == nil {
		if n := a.small + b.small; n > -smallLimit && n < smallLimit {
			return Number{small: n, scale: a.scale}
		}
	}
	return NewFromBig(new(big.Int).Add(a.Coefficient(), b.Coefficient()), a.scale)
}

// Sub returns a - b.
func (a Number) Sub(b Number) Number { return a.Add(b.Neg()) }

// Mul returns a * b.
func (a Number) Mul(b Number) Number {
	if a.large == nil && b.large == nil {
		if n, ok := smallProduct(a.small, b.small); ok {
			return Number{small: n, scale: a.scale + b.scale}
		}
	}
	return NewFromBig(new(big.Int).Mul(a.Coefficient(), b.Coefficient()), a.scale+b.scale)
}

// smallProduct returns x * y, and reports whether its magnitude is below smallLimit.
func smallProduct(x, y int64) (int64, bool) {
	high, low := bits.Mul64(uint64(max(x, -x)), uint64(max(y, -y)))
	return x * y, high == 0 && low < smallLimit
}

// New returns coefficient / 10^scale.
func New(coefficient int64, scale int) Number {
	n := Int(coefficient)
	n.scale = scale
	return n
}
