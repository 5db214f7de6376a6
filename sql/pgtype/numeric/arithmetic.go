package numeric

import (
	"math/big"
	"strings"

	"aergo/sql/pgparse"
	"aergo/table/decimal"
)

// Neg returns -a.
func (a Number) Neg() Number {
	if a.form == notANumber {
		return a
	}
	return Number{digits: a.digits.Neg(), form: -a.form}
}

// Abs returns the magnitude of a.
func (a Number) Abs() Number {
	if a.Sign() < 0 {
		return a.Neg()
	}
	return a
}

// Add returns a + b, with the larger of their scales.
func (a Number) Add(b Number) Number {
	switch {
	case a.form == finite && b.form == finite:
		return checkSize(a.digits.Add(b.digits))
	case a.form == finite:
		return b
	case b.form == finite || a.form == b.form:
		return a
	}
	return NaN()
}

// Sub returns a - b, with the larger of their scales.
func (a Number) Sub(b Number) Number { return a.Add(b.Neg()) }

// Mul returns a * b, with the sum of their scales.
func (a Number) Mul(b Number) Number {
	if a.form == finite && b.form == finite {
		product := Number{digits: a.digits.Mul(b.digits)}
		if product.Scale() > maxScale {
			return product.Round(maxScale)
		}
		return checkSize(product.digits)
	}

	sign := a.Sign() * b.Sign()
	if a.IsNaN() || b.IsNaN() || sign == 0 {
		return NaN()
	}
	return Inf(sign)
}

// Quo returns a / b with at least 16 significant digits, and at least the scale of either.
func (a Number) Quo(b Number) Number {
	if special, ok := a.specialQuotient(b); ok {
		return special
	}

	firstA, weightA := a.firstGroup()
	firstB, weightB := b.firstGroup()
	weight := weightA - weightB
	if firstA <= firstB {
		weight--
	}
	return a.QuoAt(b, chooseScale(4*weight, a, b))
}

// chooseScale returns the scale for an inexact result that has about wholeDigits digits before the point.
func chooseScale(wholeDigits int, a, b Number) int {
	return min(max(significantDigits-wholeDigits, a.Scale(), b.Scale()), maxChosenScale)
}

func (a Number) firstGroup() (group, weight int) {
	groups, weight := a.groups()
	if len(groups) == 0 {
		return 0, 0
	}
	return groups[0], weight
}

func divisionByZero() error { return pgparse.Errorf(pgparse.CodeDivisionByZero, "division by zero") }

// specialQuotient returns a / b and true if either operand is NaN or infinite. It panics on division by zero.
func (a Number) specialQuotient(b Number) (Number, bool) {
	switch {
	case a.IsNaN() || b.IsNaN() || a.form != finite && b.form != finite:
		return NaN(), true
	case b.Sign() == 0:
		panic(divisionByZero())
	case a.form != finite:
		return Inf(a.Sign() * b.Sign()), true
	}
	return Number{}, b.form != finite
}

// QuoAt returns the quotient of two finite numbers, rounded to a scale. b must not be zero.
func (a Number) QuoAt(b Number, scale int) Number { return a.divide(b, scale, true) }

func (a Number) divide(b Number, scale int, rounds bool) Number {
	dividend, divisor := a.Coefficient(), b.Coefficient()
	shift := scale + b.Scale() - a.Scale()
	if shift > 0 {
		dividend = new(big.Int).Mul(dividend, decimal.PowerOfTen(shift))
	} else if shift < 0 {
		divisor = new(big.Int).Mul(divisor, decimal.PowerOfTen(-shift))
	}

	quotient, rest := new(big.Int).QuoRem(dividend, divisor, new(big.Int))
	if rounds && rest.Lsh(rest, 1).CmpAbs(divisor) >= 0 {
		quotient.Add(quotient, big.NewInt(int64(dividend.Sign()*divisor.Sign())))
	}
	return NewFromBig(quotient, scale)
}

// Div returns the whole part of a / b.
func (a Number) Div(b Number) Number {
	if special, ok := a.specialQuotient(b); ok {
		return special
	}
	return a.divide(b, 0, false)
}

// Mod returns the remainder of a / b, which has the sign of a.
func (a Number) Mod(b Number) Number {
	quotient := a.Div(b)
	switch {
	case quotient.form != finite:
		return NaN()
	case b.form != finite:
		return a
	}
	return a.Sub(quotient.Mul(b))
}

// Round rounds half away from zero. A negative scale rounds to tens, hundreds and so on.
func (a Number) Round(scale int) Number { return a.rescale(scale, true) }

// Trunc rounds towards zero.
func (a Number) Trunc(scale int) Number { return a.rescale(scale, false) }

func (a Number) rescale(scale int, rounds bool) Number {
	if a.form != finite || scale == a.Scale() {
		return a
	}
	return a.divide(Int(1), min(max(scale, -maxWholeDigits-1), maxScale), rounds)
}

// Floor rounds down to an integer.
func (a Number) Floor() Number {
	whole := a.Trunc(0)
	if whole.Cmp(a) > 0 {
		return whole.Sub(Int(1))
	}
	return whole
}

// Ceil rounds up to an integer.
func (a Number) Ceil() Number { return a.Neg().Floor().Neg() }

// TrimScale drops the zeros at the end of the fraction.
func (a Number) TrimScale() Number {
	if a.Scale() == 0 || a.Sign() == 0 {
		return a.Trunc(0)
	}
	digits := a.magnitude()
	return a.Trunc(max(a.Scale()-len(digits)+len(strings.TrimRight(digits, "0")), 0))
}

// GCD returns the greatest common divisor, with the larger of the two scales.
func (a Number) GCD(b Number) Number {
	if a.form != finite || b.form != finite {
		return NaN()
	}
	scale := max(a.Scale(), b.Scale())
	return NewFromBig(new(big.Int).GCD(nil, nil, a.Round(scale).Coefficient(), b.Round(scale).Coefficient()), scale)
}
