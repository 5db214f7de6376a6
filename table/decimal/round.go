package decimal

import (
	"math/big"
	"strconv"
)

// Quo returns a / b; b must not be 0. The quotient is exact if it needs at most six more fractional digits
// than the operand with the larger scale. Otherwise it is rounded half away from zero to that many digits.
func (a Number) Quo(b Number) Number {
	least := max(a.scale, b.scale)
	scale := least + quotientDigits
	shift := scale - a.scale + b.scale
	if a.large == nil && b.large == nil && shift < smallDigits {
		if x, ok := smallProduct(a.small, powers[shift]); ok {
			q := Number{small: smallQuotient(x, b.small), scale: scale}
			for q.scale > least && q.small%10 == 0 {
				q.small, q.scale = q.small/10, q.scale-1
			}
			return q
		}
	}

	x := new(big.Int).Mul(a.Coefficient(), PowerOfTen(shift))
	q := Number{large: roundedQuotient(x, b.Coefficient()), scale: scale}
	ten := big.NewInt(10)
	for rest := new(big.Int); q.scale > least; q.scale-- { // remove trailing zeros
		shorter, _ := new(big.Int).QuoRem(q.large, ten, rest)
		if rest.Sign() != 0 {
			break
		}
		q.large = shorter
	}
	return NewFromBig(q.large, q.scale)
}

// roundedQuotient returns x / y, rounded half away from zero.
func roundedQuotient(x, y *big.Int) *big.Int {
	q, rest := new(big.Int).QuoRem(x, y, new(big.Int))
	if rest.Lsh(rest, 1).CmpAbs(y) >= 0 {
		q.Add(q, big.NewInt(int64(x.Sign()*y.Sign())))
	}
	return q
}

// smallQuotient is roundedQuotient for small coefficients.
func smallQuotient(x, y int64) int64 {
	q, rest := x/y, x%y
	switch {
	case 2*max(rest, -rest) < max(y, -y):
		return q
	case (x < 0) != (y < 0):
		return q - 1
	}
	return q + 1
}

// Rem returns the remainder of a / b, which has the sign of a. b must not be 0.
func (a Number) Rem(b Number) Number {
	if a.scale != b.scale {
		a, b = align(a, b)
	}
	if a.large == nil && b.large == nil {
		return Number{small: a.small % b.small, scale: a.scale}
	}
	return NewFromBig(new(big.Int).Rem(a.Coefficient(), b.Coefficient()), a.scale)
}

// Round rounds a, half away from zero, to at most the given number of digits after the decimal point. A
// negative number of digits rounds to tens, hundreds and so on.
func (a Number) Round(digits int) Number {
	if digits >= a.scale {
		return a
	}
	if a.large == nil && digits >= 0 && a.scale-digits <= smallDigits {
		return Number{small: smallQuotient(a.small, powers[a.scale-digits]), scale: digits}
	}

	digits = max(digits, -MaxDigits)
	q := roundedQuotient(a.Coefficient(), PowerOfTen(a.scale-digits))
	if digits < 0 {
		return NewFromBig(q.Mul(q, PowerOfTen(-digits)), 0)
	}
	return NewFromBig(q, digits)
}

// Truncate returns the integer part of a, rounding toward zero.
func (a Number) Truncate() Number {
	if a.scale == 0 {
		return a
	}
	if a.large == nil && a.scale <= smallDigits {
		return Number{small: a.small / powers[a.scale]}
	}
	return NewFromBig(new(big.Int).Quo(a.Coefficient(), PowerOfTen(a.scale)), 0)
}

// Floor returns the largest integer that is not above a.
func (a Number) Floor() Number {
	whole := a.Truncate()
	if whole.Cmp(a) > 0 {
		whole = whole.Sub(Int(1))
	}
	return whole
}

// Append appends the digits of a, in the form that Parse reads.
func (a Number) Append(dst []byte) []byte {
	var buf [32]byte
	digits := buf[:0]
	if a.large != nil {
		digits = a.large.Append(digits, 10)
	} else {
		digits = strconv.AppendInt(digits, a.small, 10)
	}
	if a.scale == 0 {
		return append(dst, digits...)
	}
	if digits[0] == '-' {
		dst, digits = append(dst, '-'), digits[1:]
	}
	whole := len(digits) - a.scale
	if whole <= 0 {
		dst = append(dst, '0', '.')
		for ; whole < 0; whole++ {
			dst = append(dst, '0')
		}
		return append(dst, digits...)
	}
	dst = append(append(dst, digits[:whole]...), '.')
	return append(dst, digits[whole:]...)
}

// Abs returns a without its sign.
func (a Number) Abs() Number {
	if a.Sign() < 0 {
		return a.Neg()
	}
	return a
}
