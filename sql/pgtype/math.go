package pgtype

import (
	"math"
	"math/big"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype/numeric"
)

func divisionByZero() error { return pgparse.Errorf(pgparse.CodeDivisionByZero, "division by zero") }

// integerOperator returns the evaluator for an integer operation. op reports whether its result fits in 64
// bits.
func integerOperator(op func(a, b int64) (int64, bool)) evaluator {
	return func(c *Call, v []Value) (Value, error) {
		n, ok := op(v[0].(int64), v[len(v)-1].(int64))
		if !ok || !c.Result.holds(n) {
			return nil, c.Result.outOfRange()
		}
		return n, nil
	}
}

func addIntegers(a, b int64) (int64, bool)      { return a + b, (a+b > a) == (b > 0) }
func subtractIntegers(a, b int64) (int64, bool) { return a - b, (a-b < a) == (b > 0) }

func multiplyIntegers(a, b int64) (int64, bool) {
	return a * b, a == 0 || a*b/a == b && (a != -1 || b != math.MinInt64)
}

func nonZero(n int64) int64 {
	if n == 0 {
		panic(divisionByZero())
	}
	return n
}

func greatestDivisor(a, b int64) *big.Int {
	return new(big.Int).GCD(nil, nil, big.NewInt(a), big.NewInt(b))
}

func leastMultiple(a, b int64) (int64, bool) {
	if a == 0 || b == 0 {
		return 0, true
	}
	n := new(big.Int).Mul(big.NewInt(a), big.NewInt(b))
	n.Quo(n.Abs(n), greatestDivisor(a, b))
	return n.Int64(), n.IsInt64()
}

func identity(_ *Call, v []Value) (Value, error) { return v[0], nil }

func (l library) addIntegers() {
	integers := [...]Type{Int2, Int4, Int8}
	for i, t := range integers {
		for j, u := range integers {
			result := integers[max(i, j)]
			l.add("+", result, integerOperator(addIntegers), t, u)
			l.add("-", result, integerOperator(subtractIntegers), t, u)
			l.add("*", result, integerOperator(multiplyIntegers), t, u)
			l.add("/", result, integerOperator(func(a, b int64) (int64, bool) { return a / nonZero(b), a != math.MinInt64 || b != -1 }), t, u)
		}

		l.add("% mod", t, dyadic(func(a, b int64) int64 { return a % nonZero(b) }), t, t)
		l.add("&", t, dyadic(func(a, b int64) int64 { return a & b }), t, t)
		l.add("|", t, dyadic(func(a, b int64) int64 { return a | b }), t, t)
		l.add("#", t, dyadic(func(a, b int64) int64 { return a ^ b }), t, t)
		l.add("~", t, unary(func(a int64) int64 { return ^a }), t)
		l.add("+", t, identity, t)
		l.add("-", t, integerOperator(func(a, _ int64) (int64, bool) { return subtractIntegers(0, a) }), t)
		l.add("@ abs", t, integerOperator(func(a, _ int64) (int64, bool) { return max(a, -a), a != math.MinInt64 }), t)

		// A left shift overflows silently, and a shift count is taken modulo 32, or modulo 64 for bigint.
		unused, mask := [...]int{48, 32, 0}[i], [...]int64{31, 31, 63}[i]
		l.add("<<", t, dyadic(func(a, b int64) int64 { return a << (b & mask) << unused >> unused }), t, Int4)
		l.add(">>", t, dyadic(func(a, b int64) int64 { return a >> (b & mask) }), t, Int4)
	}

	for _, t := range integers[1:] {
		l.add("gcd", t, integerOperator(func(a, b int64) (int64, bool) {
			n := greatestDivisor(a, b)
			return n.Int64(), n.IsInt64()
		}), t, t)
		l.add("lcm", t, integerOperator(leastMultiple), t, t)
	}
}

func (l library) addNumerics() {
	type number = numeric.Number
	for names, f := range map[string]func(a, b number) number{
		"+": number.Add, "-": number.Sub, "*": number.Mul, "/": number.Quo, "% mod": number.Mod, "div": number.Div,
		"^ power pow": number.Pow, "log": number.Log, "gcd": number.GCD, "lcm": leastNumericMultiple,
	} {
		l.add(names, Numeric, dyadic(f), Numeric, Numeric)
	}
	for names, f := range map[string]func(number) number{
		"-": number.Neg, "@ abs": number.Abs, "ceil ceiling": number.Ceil, "floor": number.Floor, "sqrt": number.Sqrt,
		"exp": number.Exp, "ln": number.Ln, "log log10": numeric.Int(10).Log, "trim_scale": number.TrimScale,
	} {
		l.add(names, Numeric, unary(f), Numeric)
	}
	for name, f := range map[string]func(number, int) number{"round": number.Round, "trunc": number.Trunc} {
		eval := general(func(_ *Call, v []Value) number { return f(v[0].(number), int(optional[int64](v, 1, 0))) })
		l.add(name, Numeric, eval, Numeric, Int4).withOptional(1)
	}

	l.add("+", Numeric, identity, Numeric)
	l.add("sign", Numeric, unary(func(n number) number {
		if n.IsNaN() {
			return n
		}
		return numeric.Int(int64(n.Sign()))
	}), Numeric)
	l.add("scale", Int4, unary(func(n number) Value { return orNull(int64(n.Scale()), n.IsFinite()) }), Numeric)
	l.add("min_scale", Int4, unary(func(n number) Value { return orNull(int64(n.TrimScale().Scale()), n.IsFinite()) }), Numeric)
	l.add("factorial", Numeric, unary(factorial), Int8)
	l.add("width_bucket", Int4, general(widthBucket), Numeric, Numeric, Numeric, Int4)
	l.add("width_bucket", Int4, general(widthBucket), Float8, Float8, Float8, Int4)
}

func leastNumericMultiple(a, b numeric.Number) numeric.Number {
	divisor := a.GCD(b)
	if divisor.Sign() == 0 || divisor.IsNaN() {
		return divisor
	}
	return a.Div(divisor).Mul(b).Abs().Round(divisor.Scale())
}

func factorial(n int64) numeric.Number {
	if n < 0 || n > 32177 {
		panic(Numeric.outOfRange())
	}
	return numeric.NewFromBig(new(big.Int).MulRange(1, n), 0)
}

func widthBucket(c *Call, v []Value) int64 {
	t, count := c.Args[0], v[3].(int64)
	var n [3]numeric.Number
	for i := range n {
		n[i], _ = numeric.Parse(Show(nil, t, v[i]))
	}
	x, low, high := n[0], n[1], n[2]
	direction := high.Cmp(low)
	switch {
	case count <= 0 || direction == 0 || x.IsNaN() || !low.IsFinite() || !high.IsFinite():
		panic(pgparse.Errorf("2201G", "width_bucket needs two different, finite bounds and a count above zero"))
	case x.Cmp(low) == -direction:
		return 0
	case x.Cmp(high) != -direction:
		return Int4.checkInteger(count + 1)
	case t == Float8:
		x, low, high := v[0].(float64), v[1].(float64), v[2].(float64)
		scaled := float64(count) * (x - low)
		if isInf(scaled) || isInf(high-low) {
			panic(pgparse.Unsupported("width_bucket with bounds this far apart"))
		}
		return int64(scaled/(high-low) + 1)
	}
	return Int4.roundNumeric(x.Sub(low).Mul(numeric.Int(count)).Quo(high.Sub(low)).Floor()) + 1
}

func isInf(f float64) bool { return math.IsInf(f, 0) }

func (t Type) addFloats(a, b float64) float64 { return t.checkFloat(a+b, isInf(a) || isInf(b), true) }

func (t Type) multiplyFloats(a, b float64) float64 {
	return t.checkFloat(a*b, isInf(a) || isInf(b), a == 0 || b == 0)
}

func (t Type) divideFloats(a, b float64) float64 {
	if b == 0 && !math.IsNaN(a) {
		panic(divisionByZero())
	}
	return t.checkFloat(a/b, isInf(a), a == 0 || isInf(b))
}

func (l library) addFloats() {
	for _, t := range [...]Type{Float4, Float8} {
		for _, u := range [...]Type{Float4, Float8} {
			result := max(t, u)
			l.add("+", result, dyadic(result.addFloats), t, u)
			l.add("-", result, dyadic(func(a, b float64) float64 { return result.addFloats(a, -b) }), t, u)
			l.add("*", result, dyadic(result.multiplyFloats), t, u)
			l.add("/", result, dyadic(result.divideFloats), t, u)
		}
		l.add("+", t, identity, t)
		l.add("-", t, unary(func(f float64) float64 { return -f }), t)
		l.add("@ abs", t, unary(math.Abs), t)
	}

	const radiansPerDegree = math.Pi / 180
	for names, f := range map[string]func(float64) float64{
		"ceil ceiling": math.Ceil, "floor": math.Floor, "round": math.RoundToEven, "trunc": math.Trunc, "cbrt ||/": math.Cbrt,
		"sqrt |/": squareRoot, "log log10": commonLogarithm, "sinh": math.Sinh, "cosh": math.Cosh, "tanh": math.Tanh, "asinh": math.Asinh,
		"ln":      func(f float64) float64 { return numeric.LnFloat(checkLogarithm(f)) },
		"exp":     func(f float64) float64 { return Float8.checkFloat(numeric.ExpFloat(f), isInf(f), isInf(f)) },
		"sign":    func(f float64) float64 { return float64(compareBools(f > 0, f < 0)) },
		"degrees": func(f float64) float64 { return Float8.divideFloats(f, radiansPerDegree) },
		"radians": func(f float64) float64 { return Float8.multiplyFloats(f, radiansPerDegree) },
	} {
		l.add(names, Float8, unary(f), Float8)
	}
	for name, f := range map[string]func(float64) float64{
		"sin": math.Sin, "cos": math.Cos, "tan": math.Tan, "asin": math.Asin, "acos": math.Acos, "atan": math.Atan,
		"acosh": math.Acosh, "atanh": math.Atanh, "cot": func(f float64) float64 { return 1 / math.Tan(f) },
	} {
		l.add(name, Float8, unary(func(x float64) float64 {
			result := f(x)
			if math.IsNaN(result) && !math.IsNaN(x) {
				panic(pgparse.Errorf(pgparse.CodeOutOfRange, "input is out of range"))
			}
			return result
		}), Float8)
	}

	l.add("^ power pow", Float8, dyadic(floatPower), Float8, Float8)
	l.add("atan2", Float8, dyadic(math.Atan2), Float8, Float8)
	l.add("pi", Float8, general(func(*Call, []Value) float64 { return math.Pi }))
	l.add("random", Float8, general(func(c *Call, _ []Value) float64 { return float64(c.Env.randomBits()>>11) / (1 << 53) })).IsVolatile = true
}

const codePower = "2201F"

func squareRoot(f float64) float64 {
	if f < 0 {
		panic(pgparse.Errorf(codePower, "cannot take square root of a negative number"))
	}
	return math.Sqrt(f)
}

func checkLogarithm(f float64) float64 {
	if f <= 0 {
		panic(pgparse.Errorf("2201E", "cannot take logarithm of zero or of a negative number"))
	}
	return f
}

// commonLogarithm returns log10(f). It splits off the power of two and adds that power's logarithm in two
// parts, of which the larger is exact. This is the method of the GNU C library, and the last digit of the
// result depends on it.
func commonLogarithm(f float64) float64 {
	const log2High, log2Low = 3.01029995663611771306e-01, 3.69423907715893078616e-13
	fraction, exponent := math.Frexp(checkLogarithm(f))
	if exponent > 0 {
		fraction, exponent = 2*fraction, exponent-1
	}
	k := float64(exponent)
	return float64(k*log2Low) + float64(math.Log10E*numeric.LnFloat(fraction)) + float64(k*log2High)
}

func floatPower(a, b float64) float64 {
	switch {
	case math.IsNaN(a) || math.IsNaN(b):
	case a == 0 && b < 0:
		panic(pgparse.Errorf(codePower, "zero raised to a negative power is undefined"))
	case a < 0 && b != math.Floor(b):
		panic(pgparse.Errorf(codePower, "a negative number raised to a non-integer power yields a complex result"))
	}
	isSpecial := isInf(a) || isInf(b)
	return Float8.checkFloat(numeric.PowFloat(a, b), isSpecial, isSpecial || a == 0)
}
