package numeric

import (
	"math"
	"math/big"

	"aergo/sql/pgparse"
	"aergo/table/decimal"
)

// Logarithms and powers are computed in binary floating point with guardDigits extra digits, and then
// rounded. The results are therefore correctly rounded, and match Postgres' except in rare ties.

const (
	codeLogarithm = "2201E"
	codePower     = "2201F"

	guardDigits = 30
	// maxExponent bounds the argument of exp.
	maxExponent = 6000
	// maxExactBits limits the size of an integer power that is computed exactly.
	maxExactBits = 1 << 19
	// maxInexactDigits bounds the precision of a logarithm or power, and so its time.
	maxInexactDigits = 4000
)

// Sqrt returns the square root.
func (a Number) Sqrt() Number {
	if a.Sign() < 0 {
		panic(pgparse.Errorf(codePower, "cannot take square root of a negative number"))
	}
	_, weight := a.firstGroup()
	return a.SqrtAt(chooseScale(2*weight+1, a, a))
}

// SqrtAt returns the square root of a number that is not negative, rounded to a scale.
func (a Number) SqrtAt(scale int) Number {
	if a.form != finite {
		return a
	}
	exact := max(scale, a.Scale()) + 1
	square := new(big.Int).Mul(a.Coefficient(), decimal.PowerOfTen(2*exact-a.Scale()))
	return NewFromBig(square.Sqrt(square), exact).Round(scale)
}

// Exp returns e to the power of a.
func (a Number) Exp() Number {
	switch a.form {
	case negativeInfinity:
		return Number{}
	case infinity, notANumber:
		return a
	}

	x := a.Float()
	digits := int(min(max(x*math.Log10E, -2000), 2000))
	scale := chooseScale(digits, a, a)
	if x >= maxExponent {
		panic(overflow())
	} else if x <= -maxExponent {
		return New(0, scale)
	}
	return roundFloat(exponential(a.bigFloat(int(max(x, 0)*math.Log10E)+scale)), scale)
}

// Ln returns the natural logarithm.
func (a Number) Ln() Number {
	a.checkLogarithm()
	if a.form != finite {
		return a
	}
	scale := chooseScale(a.logarithmDigits(), a, a)
	return roundFloat(logarithm(a.bigFloat(scale)), scale)
}

// Log returns the logarithm of b to the base a.
func (a Number) Log(b Number) Number {
	if a.IsNaN() || b.IsNaN() {
		return NaN()
	}
	a.checkLogarithm()
	b.checkLogarithm()
	if special, ok := b.specialQuotient(a); ok {
		return special
	} else if a.Cmp(Int(1)) == 0 {
		panic(divisionByZero())
	}

	digits := b.logarithmDigits() - a.logarithmDigits()
	scale := chooseScale(digits, a, b)
	precision := scale + max(digits, 0) + max(-a.logarithmDigits(), 0)
	result := logarithm(b.bigFloat(precision))
	return roundFloat(result.Quo(result, logarithm(a.bigFloat(precision))), scale)
}

func (a Number) checkLogarithm() {
	if a.Sign() == 0 {
		panic(pgparse.Errorf(codeLogarithm, "cannot take logarithm of zero"))
	} else if a.Sign() < 0 {
		panic(pgparse.Errorf(codeLogarithm, "cannot take logarithm of a negative number"))
	}
}

// logarithmDigits estimates the decimal exponent of ln(a), that is, the power of ten of its first significant
// digit.
func (a Number) logarithmDigits() int {
	if a.Cmp(New(9, 1)) >= 0 && a.Cmp(New(11, 1)) <= 0 {
		distance := a.Sub(Int(1))
		if distance.Sign() == 0 {
			return 0
		}
		return distance.wholeDigits() - 1
	}

	groups, weight := a.groups()
	leading := float64(groups[0])
	if len(groups) > 1 {
		leading += float64(groups[1]) / 10_000
	}
	return int(math.Log10(math.Abs(math.Log(leading) + float64(4*weight)*math.Ln10)))
}

// Pow returns a to the power of b.
func (a Number) Pow(b Number) Number {
	isWhole := b.Trunc(0).Cmp(b) == 0
	switch {
	case a.Sign() == 0 && b.Sign() < 0:
		panic(pgparse.Errorf(codePower, "zero raised to a negative power is undefined"))
	case a.Sign() < 0 && !isWhole:
		panic(pgparse.Errorf(codePower, "a negative number raised to a non-integer power yields a complex result"))
	case a.form != finite || b.form != finite:
		return FromFloat(math.Pow(a.Float(), b.Float()), -1, 64)
	}

	n, fits := b.Int64()
	isSmall := isWhole && fits && n == int64(int32(n))
	scale := chooseScale(0, a, a)
	if isSmall && int64(a.Coefficient().BitLen()+4*a.Scale())*max(n, -n) <= maxExactBits {
		exponent := big.NewInt(max(n, -n))
		top := NewFromBig(new(big.Int).Exp(a.Coefficient(), exponent, nil), 0)
		bottom := NewFromBig(decimal.PowerOfTen(a.Scale()*int(exponent.Int64())), 0)
		if n < 0 {
			top, bottom = bottom, top
		}
		return top.QuoAt(bottom, scale)
	}
	if a.Sign() == 0 {
		return New(0, significantDigits)
	}

	result := a.Abs().inexactPower(b, isSmall)
	if a.Sign() < 0 && b.Mod(Int(2)).Sign() != 0 {
		return result.Neg()
	}
	return result
}

// inexactPower returns e^(b ln a). isSmall means that b is a 32-bit integer; the scale then depends only on
// a.
func (a Number) inexactPower(b Number, isSmall bool) Number {
	product := func(digits int) *big.Float {
		digits += max(b.wholeDigits(), 0)
		x := logarithm(a.bigFloat(digits))
		return x.Mul(x, b.bigFloat(digits))
	}

	x, _ := product(0).Float64()
	if math.Abs(x) < maxExponent { // Postgres picks the scale by an estimate with eight digits
		rough := max(8-a.logarithmDigits(), 0)
		x = roundFloat(logarithm(a.bigFloat(rough)), rough).Mul(b).Round(rough).Float()
	}
	digits := int(min(max(x*0.434294481903252, -1e6), 1e6))
	scale := chooseScale(digits, a, b)
	if isSmall {
		scale = chooseScale(0, a, a)
	}
	switch {
	case digits > maxWholeDigits || x >= maxExponent && !isSmall:
		panic(overflow())
	case x <= -maxExponent:
		return New(0, scale)
	}
	return roundFloat(exponential(product(max(digits, 0)+scale)), scale)
}

// bigFloat converts a to a big.Float with enough precision for a result with the given number of digits.
func (a Number) bigFloat(digits int) *big.Float {
	if digits > maxInexactDigits {
		panic(pgparse.Unsupported("logarithms and powers with more than %d digits", maxInexactDigits))
	}
	x := new(big.Float).SetPrec(uint(digits+guardDigits) * 4).SetInt(a.Coefficient())
	return x.Quo(x, new(big.Float).SetInt(decimal.PowerOfTen(a.Scale())))
}

func roundFloat(x *big.Float, scale int) Number {
	const more = 10 // round to extra digits first, so that a near miss of a tie counts as a tie
	x.Mul(x, new(big.Float).SetInt(decimal.PowerOfTen(scale+more)))
	whole, _ := x.Add(x, big.NewFloat(float64(x.Sign())/2)).Int(nil)
	return NewFromBig(whole, scale+more).Round(scale)
}

// exponential returns e^x. It halves x until the Taylor series converges quickly, and then squares the sum
// once per halving.
func exponential(x *big.Float) *big.Float {
	halvings := max(x.MantExp(nil)+8, 0)
	x.SetMantExp(x, -halvings)

	sum := new(big.Float).SetPrec(x.Prec()).SetInt64(1)
	term := new(big.Float).Copy(sum)
	for i := 1.0; term.Sign() != 0 && term.MantExp(nil) > -int(x.Prec()); i++ {
		sum.Add(sum, term.Quo(term.Mul(term, x), big.NewFloat(i)))
	}
	for range halvings {
		sum.Mul(sum, sum)
	}
	return sum
}

// logarithm returns ln x. It takes square roots until x is near 1, where ln x = 2 (z + z³/3 + ...) with z =
// (x-1)/(x+1).
func logarithm(x *big.Float) *big.Float {
	one, roots := big.NewFloat(1), 0
	for ; x.Cmp(big.NewFloat(1.01)) > 0 || x.Cmp(big.NewFloat(0.99)) < 0; roots++ {
		x.Sqrt(x)
	}

	power := new(big.Float).Sub(x, one)
	power.Quo(power, x.Add(x, one))
	square, sum := new(big.Float).Mul(power, power), new(big.Float).Copy(power)
	for i := 3.0; power.Sign() != 0 && power.MantExp(nil) > -int(x.Prec()); i += 2 {
		sum.Add(sum, new(big.Float).Quo(power.Mul(power, square), big.NewFloat(i)))
	}
	return sum.SetMantExp(sum, roots+1)
}

// The functions of package math may be off in the last digits, whereas the C library that Postgres uses
// nearly always rounds correctly. So ExpFloat, LnFloat and PowFloat use the results of package math only for
// special cases.

func isOrdinary(f float64) bool { return f != 0 && !math.IsInf(f, 0) && !math.IsNaN(f) }

func widen(f float64) *big.Float { return big.NewFloat(f).SetPrec(128) }

// ExpFloat returns e to the power of x, correctly rounded.
func ExpFloat(x float64) float64 {
	result := math.Exp(x)
	if isOrdinary(result) {
		result, _ = exponential(widen(x)).Float64()
	}
	return result
}

// LnFloat returns the natural logarithm of x, correctly rounded.
func LnFloat(x float64) float64 {
	result := math.Log(x)
	if isOrdinary(result) {
		result, _ = logarithm(widen(x)).Float64()
	}
	return result
}

// PowFloat returns x to the power of y, correctly rounded.
func PowFloat(x, y float64) float64 {
	rough := math.Pow(x, y)
	if !isOrdinary(rough) || !isOrdinary(x) || !isOrdinary(y) || y == 2 || y == 0.5 {
		return rough
	}
	exponent := logarithm(widen(math.Abs(x)))
	result, _ := exponential(exponent.Mul(exponent, widen(y))).Float64()
	return math.Copysign(result, rough)
}
