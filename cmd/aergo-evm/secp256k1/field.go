package secp256k1

import (
	"encoding/binary"
	"math/big"
	"math/bits"
)

// element is an integer modulo the prime p = 2^256 - wrap, lowest word first. Any 256-bit value is allowed,
// so each number x below the constant wrap has two forms, x and x + p. Only canonical forms, which are below
// p, can be compared.
//
// The methods set their receiver, which may also be an operand.
type element [4]uint64

// wrap is 2^256 modulo p: the value of a carry out of the highest word.
const wrap = 1<<32 + 977

func prime() *big.Int {
	p := new(big.Int).Lsh(big.NewInt(1), 256)
	return p.Sub(p, big.NewInt(wrap))
}

// elementOf returns the magnitude of a number, which must be below 2^256.
func elementOf(n *big.Int) (e element) {
	var b [32]byte
	n.FillBytes(b[:])
	for i := range e {
		e[i] = binary.BigEndian.Uint64(b[24-8*i:])
	}
	return e
}

// appendTo appends the canonical form, highest byte first.
func (e *element) appendTo(dst []byte) []byte {
	c := e.canonical()
	for i := range c {
		dst = binary.BigEndian.AppendUint64(dst, c[3-i])
	}
	return dst
}

// canonical returns e reduced modulo the field's prime p, so that the result is less than p.
func (e *element) canonical() element {
	if low, carry := bits.Add64(e[0], wrap, 0); carry != 0 && e[1]&e[2]&e[3] == 1<<64-1 {
		return element{low}
	}
	return *e
}

func (e *element) isZero() bool { return e.canonical() == element{} }

func (e *element) add(x, y *element) {
	r0, c := bits.Add64(x[0], y[0], 0)
	r1, c := bits.Add64(x[1], y[1], c)
	r2, c := bits.Add64(x[2], y[2], c)
	r3, c := bits.Add64(x[3], y[3], c)

	r0, c = bits.Add64(r0, -c&wrap, 0)
	e[1], c = bits.Add64(r1, 0, c)
	e[2], c = bits.Add64(r2, 0, c)
	e[3], c = bits.Add64(r3, 0, c)
	e[0] = r0 + -c&wrap // after a second carry r0 is below wrap
}

func (e *element) sub(x, y *element) {
	r0, b := bits.Sub64(x[0], y[0], 0)
	r1, b := bits.Sub64(x[1], y[1], b)
	r2, b := bits.Sub64(x[2], y[2], b)
	r3, b := bits.Sub64(x[3], y[3], b)

	r0, b = bits.Sub64(r0, -b&wrap, 0)
	e[1], b = bits.Sub64(r1, 0, b)
	e[2], b = bits.Sub64(r2, 0, b)
	e[3], b = bits.Sub64(r3, 0, b)
	e[0] = r0 - -b&wrap // after a second borrow r0 is at least 2^64 - wrap
}

// mul sets e to x·y. It adds up the four rows of the long multiplication in t0 to t7. The loop is unrolled,
// so that the words stay in registers.
func (e *element) mul(x, y *element) {
	h0, l0 := bits.Mul64(x[0], y[0])
	h1, l1 := bits.Mul64(x[1], y[0])
	h2, l2 := bits.Mul64(x[2], y[0])
	h3, l3 := bits.Mul64(x[3], y[0])
	l1, c := bits.Add64(l1, h0, 0)
	l2, c = bits.Add64(l2, h1, c)
	l3, c = bits.Add64(l3, h2, c)
	h3, _ = bits.Add64(h3, 0, c)
	t0, t1, t2, t3, t4 := l0, l1, l2, l3, h3

	h0, l0 = bits.Mul64(x[0], y[1])
	h1, l1 = bits.Mul64(x[1], y[1])
	h2, l2 = bits.Mul64(x[2], y[1])
	h3, l3 = bits.Mul64(x[3], y[1])
	l1, c = bits.Add64(l1, h0, 0)
	l2, c = bits.Add64(l2, h1, c)
	l3, c = bits.Add64(l3, h2, c)
	h3, _ = bits.Add64(h3, 0, c)
	t1, c = bits.Add64(t1, l0, 0)
	t2, c = bits.Add64(t2, l1, c)
	t3, c = bits.Add64(t3, l2, c)
	t4, c = bits.Add64(t4, l3, c)
	t5, _ := bits.Add64(h3, 0, c)

	h0, l0 = bits.Mul64(x[0], y[2])
	h1, l1 = bits.Mul64(x[1], y[2])
	h2, l2 = bits.Mul64(x[2], y[2])
	h3, l3 = bits.Mul64(x[3], y[2])
	l1, c = bits.Add64(l1, h0, 0)
	l2, c = bits.Add64(l2, h1, c)
	l3, c = bits.Add64(l3, h2, c)
	h3, _ = bits.Add64(h3, 0, c)
	t2, c = bits.Add64(t2, l0, 0)
	t3, c = bits.Add64(t3, l1, c)
	t4, c = bits.Add64(t4, l2, c)
	t5, c = bits.Add64(t5, l3, c)
	t6, _ := bits.Add64(h3, 0, c)

	h0, l0 = bits.Mul64(x[0], y[3])
	h1, l1 = bits.Mul64(x[1], y[3])
	h2, l2 = bits.Mul64(x[2], y[3])
	h3, l3 = bits.Mul64(x[3], y[3])
	l1, c = bits.Add64(l1, h0, 0)
	l2, c = bits.Add64(l2, h1, c)
	l3, c = bits.Add64(l3, h2, c)
	h3, _ = bits.Add64(h3, 0, c)
	t3, c = bits.Add64(t3, l0, 0)
	t4, c = bits.Add64(t4, l1, c)
	t5, c = bits.Add64(t5, l2, c)
	t6, c = bits.Add64(t6, l3, c)
	t7, _ := bits.Add64(h3, 0, c)

	// Reduce: since 2^256 = wrap modulo p, multiply the upper half by wrap and add it to the lower half.
	h0, l0 = bits.Mul64(t4, wrap)
	h1, l1 = bits.Mul64(t5, wrap)
	h2, l2 = bits.Mul64(t6, wrap)
	h3, l3 = bits.Mul64(t7, wrap)
	l1, c = bits.Add64(l1, h0, 0)
	l2, c = bits.Add64(l2, h1, c)
	l3, c = bits.Add64(l3, h2, c)
	h3, _ = bits.Add64(h3, 0, c)
	t0, c = bits.Add64(t0, l0, 0)
	t1, c = bits.Add64(t1, l1, c)
	t2, c = bits.Add64(t2, l2, c)
	t3, c = bits.Add64(t3, l3, c)
	t4, _ = bits.Add64(h3, 0, c)
	e.reduce(t0, t1, t2, t3, t4)
}

// reduce sets e to the five-word number t0 to t4, reduced modulo p so that it fits in four words. The highest
// word, t4, has at most 34 bits.
func (e *element) reduce(t0, t1, t2, t3, t4 uint64) {
	high, low := bits.Mul64(t4, wrap)
	t0, c := bits.Add64(t0, low, 0)
	t1, c = bits.Add64(t1, high, c)
	e[2], c = bits.Add64(t2, 0, c)
	e[3], c = bits.Add64(t3, 0, c)

	// If the last addition has overflowed, the remaining number has at most 67 bits, so adding wrap cannot
	// carry beyond e[1].
	e[0], c = bits.Add64(t0, -c&wrap, 0)
	e[1] = t1 + c
}

// square sets e to x². It computes each product of two different words once, and doubles their sum.
func (e *element) square(x *element) {
	h0, t1 := bits.Mul64(x[0], x[1])
	h1, t2 := bits.Mul64(x[0], x[2])
	h2, t3 := bits.Mul64(x[0], x[3])
	h3, t4 := bits.Mul64(x[1], x[3])
	t6, t5 := bits.Mul64(x[2], x[3])
	t2, c := bits.Add64(t2, h0, 0)
	t3, c = bits.Add64(t3, h1, c)
	t4, c = bits.Add64(t4, h2, c)
	t5, c = bits.Add64(t5, h3, c)
	t6, _ = bits.Add64(t6, 0, c)
	h0, l0 := bits.Mul64(x[1], x[2])
	t3, c = bits.Add64(t3, l0, 0)
	t4, c = bits.Add64(t4, h0, c)
	t5, c = bits.Add64(t5, 0, c)
	t6, _ = bits.Add64(t6, 0, c)

	t1, c = bits.Add64(t1, t1, 0)
	t2, c = bits.Add64(t2, t2, c)
	t3, c = bits.Add64(t3, t3, c)
	t4, c = bits.Add64(t4, t4, c)
	t5, c = bits.Add64(t5, t5, c)
	t6, t7 := bits.Add64(t6, t6, c)

	h0, t0 := bits.Mul64(x[0], x[0])
	h1, l1 := bits.Mul64(x[1], x[1])
	h2, l2 := bits.Mul64(x[2], x[2])
	h3, l3 := bits.Mul64(x[3], x[3])
	t1, c = bits.Add64(t1, h0, 0)
	t2, c = bits.Add64(t2, l1, c)
	t3, c = bits.Add64(t3, h1, c)
	t4, c = bits.Add64(t4, l2, c)
	t5, c = bits.Add64(t5, h2, c)
	t6, c = bits.Add64(t6, l3, c)
	t7, _ = bits.Add64(t7, h3, c)

	// Fold the upper half into the lower half, as in mul.
	h0, l0 = bits.Mul64(t4, wrap)
	h1, l1 = bits.Mul64(t5, wrap)
	h2, l2 = bits.Mul64(t6, wrap)
	h3, l3 = bits.Mul64(t7, wrap)
	l1, c = bits.Add64(l1, h0, 0)
	l2, c = bits.Add64(l2, h1, c)
	l3, c = bits.Add64(l3, h2, c)
	h3, _ = bits.Add64(h3, 0, c)
	t0, c = bits.Add64(t0, l0, 0)
	t1, c = bits.Add64(t1, l1, c)
	t2, c = bits.Add64(t2, l2, c)
	t3, c = bits.Add64(t3, l3, c)
	t4, _ = bits.Add64(h3, 0, c)
	e.reduce(t0, t1, t2, t3, t4)
}

// invert sets e to 1/x, for an x that is not zero.
func (e *element) invert(x *element) {
	n := new(big.Int).SetBytes(x.appendTo(nil))
	*e = elementOf(n.ModInverse(n, prime()))
}

// sqrt sets e to a square root of x, and reports whether there is one. Since p is 3 modulo 4, the root is x
// to the power of (p+1)/4, whose bits are 223 ones, a zero, 22 ones, and 00001100.
func (e *element) sqrt(x *element) bool {
	// shift returns power^(2^n) * other. If power is x^a and other is x^b, the result is x^(a<<n + b): the n
	// bits of b are appended to the bits of a.
	shift := func(power element, n int, other element) element {
		for range n {
			power.square(&power)
		}
		power.mul(&power, &other)
		return power
	}

	// Each variable xN holds x to a power whose binary form is N ones.
	x2 := shift(*x, 1, *x)
	x3 := shift(x2, 1, *x)
	x11 := shift(shift(shift(x3, 3, x3), 3, x3), 2, x2)
	x22 := shift(x11, 11, x11)
	x44 := shift(x22, 22, x22)
	x88 := shift(x44, 44, x44)
	x223 := shift(shift(shift(x88, 88, x88), 44, x44), 3, x3)
	root := shift(shift(shift(x223, 23, x22), 6, x2), 2, element{1})

	var square element
	square.square(&root)
	isRoot := square.canonical() == x.canonical()
	*e = root
	return isRoot
}
