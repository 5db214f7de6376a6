package decimal

import (
	"math/big"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"aergo/internal/test/random"
)

func number(t *testing.T, text string) Number {
	t.Helper()
	n, ok := Parse([]byte(text))
	if !ok {
		t.Fatalf("%q is no number", text)
	}
	return n
}

func TestArithmeticGivesExpectedDigitsAndScale(t *testing.T) {
	for _, test := range []struct{ a, op, b, want string }{
		{"0.1", "+", "0.2", "0.3"},
		{"1.10", "+", "2", "3.10"},
		{"-1.5", "-", "-1.5", "0.0"},
		{"999999999999999999", "+", "1", "1000000000000000000"},
		{"9223372036854775807", "+", "1", "9223372036854775808"},
		{"2.675", "*", "100", "267.500"},
		{"123456789012345678901234567890", "*", "-10.5", "-1296296284629629628462962962845.0"},
		{"1", "/", "3", "0.333333"},
		{"2", "/", "3", "0.666667"},
		{"-2", "/", "3", "-0.666667"},
		{"7", "/", "2", "3.5"},
		{"10.00", "/", "4", "2.50"},
		{"6", "/", "3", "2"},
		{"0.000001", "/", "1000000000", "0.000000"},
		{"7", "%", "3", "1"},
		{"-7.5", "%", "2", "-1.5"},
		{"100000000000000000000", "%", "7", "2"},
	} {
		a, b := number(t, test.a), number(t, test.b)
		var got Number
		switch test.op {
		case "+":
			got = a.Add(b)
		case "-":
			got = a.Sub(b)
		case "*":
			got = a.Mul(b)
		case "/":
			got = a.Quo(b)
		case "%":
			got = a.Rem(b)
		}
		if text := string(got.Append(nil)); text != test.want {
			t.Errorf("%s %s %s = %s, want %s", test.a, test.op, test.b, text, test.want)
		}
	}
}

func TestRoundTruncateAndFloorEachRoundInTheirDirection(t *testing.T) {
	for _, test := range []struct {
		n      string
		digits int
		want   string
	}{
		{"2.675", 2, "2.68"}, {"-2.675", 2, "-2.68"}, {"2.5", 0, "3"}, {"2.4", 0, "2"},
		{"2.5", 3, "2.5"}, {"1250", -2, "1300"}, {"-1249", -2, "-1200"},
		{"0.004", 2, "0.00"}, {"-0.004", 2, "0.00"}, {"99999999999999999999.5", 0, "100000000000000000000"}, {"5", -3, "0"},
	} {
		if got := string(number(t, test.n).Round(test.digits).Append(nil)); got != test.want {
			t.Errorf("%s with %d digits is %s, want %s", test.n, test.digits, got, test.want)
		}
	}
	for n, want := range map[string][2]string{"2.5": {"2", "2"}, "-2.5": {"-2", "-3"}, "-2.0": {"-2", "-2"}, "7": {"7", "7"}} {
		if x := number(t, n); string(x.Truncate().Append(nil)) != want[0] || string(x.Floor().Append(nil)) != want[1] {
			t.Errorf("%s: %s, %s", n, x.Truncate().Append(nil), x.Floor().Append(nil))
		}
	}
}

func TestParseAcceptsOnlyDecimalSyntax(t *testing.T) {
	for _, text := range []string{"", "-", ".", "1.", ".5", "007", "+5", " 5", "1e3", "1.2.3", "0x10", "--1", "five", "1-2", "1_000"} {
		if n, ok := Parse([]byte(text)); ok {
			t.Errorf("%q is %s", text, n.Append(nil))
		}
	}
	for text, want := range map[string]string{
		"007": "7", "+5": "5", " 5 ": "5", ".5": "0.5", "5.": "5", "1e3": "1000", "-1.5E-2": "-0.015", "1.25e1": "12.5", "2.5e+00": "2.5",
	} {
		if n, ok := ParseLenient([]byte(text)); !ok || string(n.Append(nil)) != want {
			t.Errorf("%q is %s, %v", text, n.Append(nil), ok)
		}
	}
	for _, text := range []string{
		"", "-", ".", "1.2.3", "0x10", "--1", "five", "1-2", "1.-5", "1_000", "1e", "1e99999999999", "1e5000", "e5", "1 2",
	} {
		if n, ok := ParseLenient([]byte(text)); ok {
			t.Errorf("%q is %s", text, n.Append(nil))
		}
	}
}

func TestCompareOrdersNumbersByValueBeforeOtherText(t *testing.T) {
	sorted := []string{"-100000000000000000000", "-2", "-1.50", "0", "0.1", "1.5", "2", "10", "99999999999999999999", "", "007", "abc"}
	for i, a := range sorted {
		for j, b := range sorted {
			if got := Compare([]byte(a), []byte(b)); (got < 0) != (i < j) || (got > 0) != (i > j) {
				t.Errorf("%q and %q: %d", a, b, got)
			}
		}
	}
	if Compare([]byte("1.50"), []byte("1.5")) != 0 {
		t.Error("1.50 is not 1.5")
	}
}

// TestAgreesWithRationals compares arithmetic on random numbers with that of math/big.
func TestAgreesWithRationals(t *testing.T) {
	rng := random.New(t)
	for range 20_000 {
		a, b := randomDecimal(rng), randomDecimal(rng)
		x, y := number(t, a), number(t, b)
		r, s := rational(a), rational(b)
		check := func(op string, got Number, want *big.Rat) {
			if rational(string(got.Append(nil))).Cmp(want) != 0 {
				t.Fatalf("%s %s %s is %s, want %s", a, op, b, got.Append(nil), want)
			}
		}
		check("+", x.Add(y), new(big.Rat).Add(r, s))
		check("-", x.Sub(y), new(big.Rat).Sub(r, s))
		check("*", x.Mul(y), new(big.Rat).Mul(r, s))
		if x.Cmp(y) != r.Cmp(s) {
			t.Fatalf("%s and %s: %d", a, b, x.Cmp(y))
		}
		if y.Sign() == 0 {
			continue
		}
		q := x.Quo(y)
		off := new(big.Rat).Sub(rational(string(q.Append(nil))), new(big.Rat).Quo(r, s))
		bound := new(big.Rat).SetFrac(big.NewInt(1), new(big.Int).Mul(big.NewInt(2), PowerOfTen(max(x.scale, y.scale)+quotientDigits)))
		if off.Abs(off).Cmp(bound) > 0 {
			t.Fatalf("%s / %s is %s", a, b, q.Append(nil))
		}
		ratio := new(big.Rat).Quo(r, s)
		whole := new(big.Rat).SetInt(new(big.Int).Quo(ratio.Num(), ratio.Denom()))
		check("%", x.Rem(y), new(big.Rat).Sub(r, whole.Mul(whole, s)))
	}
}

// TestSmallNumbersAgreeWithLarge runs each operation on coefficients of 64 bits, and again on the same
// coefficients as big integers.
func TestSmallNumbersAgreeWithLarge(t *testing.T) {
	rng := random.New(t)
	small := func() Number {
		n := rng.Int64N(smallLimit) >> rng.IntN(60)
		if rng.IntN(3) == 0 { // values near the limits, and rounding ties
			n = powers[rng.IntN(len(powers))]/int64(1+rng.IntN(2)) - rng.Int64N(2)
		}
		return New(n*(1-2*rng.Int64N(2)), rng.IntN(2)*rng.IntN(21))
	}
	results := func(a, b Number, digits int) (all []string) {
		numbers := []Number{a.Add(b), a.Sub(b), a.Mul(b), a.Round(digits), a.Truncate(), Int(int64(a.Cmp(b))), Int(int64(a.Sign()))}
		if b.Sign() != 0 {
			numbers = append(numbers, a.Quo(b), a.Rem(b))
		}
		for _, n := range numbers {
			all = append(all, string(n.Append(nil)))
		}
		return all
	}

	for range 20_000 {
		a, b, digits := small(), small(), rng.IntN(22)-2
		want := results(Number{large: a.Coefficient(), scale: a.scale}, Number{large: b.Coefficient(), scale: b.scale}, digits)
		if got := results(a, b, digits); !slices.Equal(got, want) {
			t.Fatalf("%s and %s, rounded to %d: %v, want %v", a.Append(nil), b.Append(nil), digits, got, want)
		}
	}
}

func rational(text string) *big.Rat {
	r, _ := new(big.Rat).SetString(text)
	return r
}

// randomDecimal returns the text of a random number, which may have few digits or many.
func randomDecimal(rng *rand.Rand) string {
	text := strconv.FormatInt(rng.Int64()>>rng.IntN(63), 10)
	if rng.IntN(4) == 0 && text != "0" {
		text += strconv.FormatInt(1e18+rng.Int64N(1e18), 10)
	}
	if rng.IntN(2) == 0 {
		text += "." + strconv.Itoa(rng.IntN(1000))
	}
	if rng.IntN(2) == 0 && text[0] != '-' && text != "0" {
		text = "-" + text
	}
	return text
}
