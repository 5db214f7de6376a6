package value

import (
	"fmt"
	"math"
	"math/big"

	"aergo/repo/object"
)

// Number is the content of an integer or decimal: Coefficient / 10^Scale.
type Number struct {
	Coefficient *big.Int
	Scale       int // 0 for an integer
}

// AsNumber decodes an integer or decimal, and reports whether enc is such a number.
func AsNumber(enc []byte) (Number, bool) {
	if n, ok := asInt64(enc); ok {
		return Number{Coefficient: big.NewInt(n)}, true
	}
	kind := KindOf(enc)
	if kind != KindInteger && kind != KindDecimal {
		return Number{}, false
	}
	r := object.ReaderOf(enc)
	if r.Peek() == object.ItemUint {
		return Number{Coefficient: new(big.Int).SetUint64(r.Uint())}, r.Err() == nil
	}
	r.Array(4)
	c, scale := new(big.Int), 0
	switch r.Uint() {
	case tagNegative:
		c.Not(c.SetUint64(r.Uint()))
	case tagDecimal:
		scale = int(r.UintMax(MaxScale))
		fallthrough
	case tagBig:
		sign := r.Uint()
		c.SetBytes(r.Bytes(StoredBits / 8))
		if sign == 1 {
			c.Neg(c)
		}
	}
	return Number{Coefficient: c, Scale: scale}, r.Err() == nil
}

// asInt64 decodes an integer that fits an int64, and reports whether enc is such an integer. It is the fast
// path for nearly all integers.
func asInt64(enc []byte) (int64, bool) {
	if n, ok := AsUint(enc); ok {
		return int64(n), n <= math.MaxInt64
	}
	if len(enc) < 3 || enc[0] != 0x82 || enc[1] != tagNegative {
		return 0, false
	}
	n, ok := AsUint(enc[2:])
	return int64(^n), ok && n <= math.MaxInt64
}

// asSmallDecimal decodes a decimal whose magnitude fits 64 bits. It is the fast path for nearly all decimals.
func asSmallDecimal(enc []byte) (negative bool, magnitude uint64, scale int, ok bool) {
	if len(enc) < 5 || enc[0] != 0x84 || enc[1] != tagDecimal {
		return false, 0, 0, false
	}
	// The scale, the sign and the length of the magnitude take one byte each, except that a scale of 24 or
	// more takes two.
	scale, rest := int(enc[2]), enc[3:]
	if scale == 24 && rest[0] >= 24 && rest[0] <= MaxScale && len(rest) > 2 {
		scale, rest = int(rest[0]), rest[1:]
	} else if scale == 0 || scale >= 24 {
		return false, 0, 0, false
	}
	size := int(rest[1] - 0x40)
	if rest[0] > 1 || size > 8 || len(rest) < 2+size {
		return false, 0, 0, false
	}

	for _, b := range rest[2 : 2+size] {
		magnitude = magnitude<<8 | uint64(b)
	}
	return rest[0] == 1, magnitude, scale, true
}

// AsSmall decodes a number as coefficient / 10^scale, and reports whether enc is a number whose coefficient
// fits an int64, as nearly all do.
func AsSmall(enc []byte) (coefficient int64, scale int, ok bool) {
	if n, ok := asInt64(enc); ok {
		return n, 0, true
	}
	negative, magnitude, scale, ok := asSmallDecimal(enc)
	if !ok || magnitude > math.MaxInt64 {
		return 0, 0, false
	}
	if negative {
		return -int64(magnitude), scale, true
	}
	return int64(magnitude), scale, true
}

// IsNumber reports whether enc is an integer or a decimal.
func IsNumber(enc []byte) bool {
	k := KindOf(enc)
	return k == KindInteger || k == KindDecimal
}

// AppendSum appends the exact sum of two numbers. Its scale is the larger of the two, so
// the sum of several is the same in any order. It fails with ErrType if a or b is not a number,
// and with ErrRange if the sum, in that scale, is not below 2^StoredBits.
func AppendSum(dst, a, b []byte) ([]byte, error) {
	if x, ok := asInt64(a); ok {
		if y, ok := asInt64(b); ok {
			if sum := x + y; (sum > x) == (y > 0) {
				return AppendInt(dst, sum), nil
			}
		}
	}
	x, ok := AsNumber(a)
	if !ok {
		return dst, fmt.Errorf("sum with %v: %w", KindOf(a), ErrType)
	}
	y, ok := AsNumber(b)
	if !ok {
		return dst, fmt.Errorf("sum with %v: %w", KindOf(b), ErrType)
	}
	scale := max(x.Scale, y.Scale)
	sum := x.rescaled(scale)
	sum.Add(sum, y.rescaled(scale))
	return AppendDecimal(dst, sum, scale)
}

// Add is AppendSum into a new slice.
func Add(a, b []byte) ([]byte, error) { return AppendSum(nil, a, b) }

// rescaled returns the coefficient of n at the given scale, which must be at least n.Scale. The result may
// alias n.Coefficient.
func (n Number) rescaled(scale int) *big.Int {
	if scale == n.Scale {
		return n.Coefficient
	}
	f := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(scale-n.Scale)), nil)
	return f.Mul(f, n.Coefficient)
}

// AppendNegated appends the negation of a number. It fails with ErrType if enc is not a number.
func AppendNegated(dst, enc []byte) ([]byte, error) {
	n, ok := AsNumber(enc)
	if !ok {
		return dst, fmt.Errorf("negative of %v: %w", KindOf(enc), ErrType)
	}
	return AppendDecimal(dst, n.Coefficient.Neg(n.Coefficient), n.Scale)
}

// Equal reports whether two encoded values are equal, or both absent. Numbers are compared numerically, so
// that 7 equals 7.00, except inside lists, where their encodings are compared.
func Equal(a, b []byte) bool {
	if Same(a, b) {
		return true
	}
	if IsLong(a) || IsLong(b) {
		return IsLong(a) && IsLong(b) && sameLong(a, b) || IsLong(a) != IsLong(b) && equalLong(a, b)
	}
	ka, kb := KindOf(a), KindOf(b)
	if ka != KindDecimal && kb != KindDecimal { // integers with different encodings differ
		return false
	}
	if ka == kb && haveSameScale(a, b) { // and so do decimals of one scale
		return false
	}
	x, isA := AsNumber(a)
	y, isB := AsNumber(b)
	if !isA || !isB {
		return false
	}
	scale := max(x.Scale, y.Scale)
	return x.rescaled(scale).Cmp(y.rescaled(scale)) == 0
}

// haveSameScale reports whether two decimals begin alike up to the end of the scale, which takes one or two
// bytes. It may miss equal scales if the signs differ.
func haveSameScale(a, b []byte) bool {
	return len(a) >= 4 && len(b) >= 4 && [4]byte(a) == [4]byte(b)
}

// Plus returns the sum of two numbers. It returns nil if either is no number, or the sum is too large.
func Plus(a, b []byte) []byte {
	if !IsNumber(a) || !IsNumber(b) {
		return nil
	}
	sum, err := Add(a, b)
	if err != nil {
		return nil
	}
	return sum
}

// Negated returns the negation of a number, and nil for any other value.
func Negated(v []byte) []byte {
	negated, err := AppendNegated(nil, v)
	if err != nil {
		return nil
	}
	return negated
}
