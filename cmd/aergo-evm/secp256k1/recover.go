// Package secp256k1 recovers the public key from an ECDSA signature on Ethereum's curve. Without cgo,
// go-ethereum does that with words of 26 bits, and it takes most of the time of a token transfer. This
// package uses words of 64 bits, and shares the doublings of all multiplications.
//
// It is not constant-time, so it must never be given a secret.
package secp256k1

import "math/big"

// halfBits is the size of the scalars that points are multiplied by. Each full scalar is split in two.
const halfBits = 128

// Window sizes. A table holds 2^(window-2) odd multiples of a point. The generator's tables are computed only
// once, so they can be larger.
const (
	generatorWindow = 7
	nonceWindow     = 5
)

// Curve has the constants of the curve. It is immutable.
type Curve struct {
	n *big.Int // the order of the group
	// Multiplying a point's x by beta multiplies the point by some λ. (a1, b1) and (a2, b2) are short vectors
	// with a + bλ = 0 modulo n: see Gallant, Lambert and Vanstone, CRYPTO 2001, section 4.
	beta           element
	a1, b1, a2, b2 *big.Int
	// generators has the odd multiples of the generator G, and those of 2^halfBits·G.
	generators [2][1 << (generatorWindow - 2)]point
}

// NewCurve computes the constants, which takes about as long as ten recoveries.
func NewCurve() *Curve {
	parse := func(digits string) *big.Int {
		n, _ := new(big.Int).SetString(digits, 16)
		return n
	}
	c := &Curve{
		n:    parse("fffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141"),
		beta: elementOf(parse("7ae96a2b657c07106e64479eac3434e99cf0497512f58995c1396c28719501ee")),
		a1:   parse("3086d221a7d46bcde86c90e49284eb15"), b1: parse("-e4437ed6010e88286f547fa90abfe4c3"),
		a2: parse("114ca50f7a8e2f3f657c1108d9d44cfd8"), b2: parse("3086d221a7d46bcde86c90e49284eb15"),
	}

	g, _ := pointAt(parse("79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798"), false)
	for half := range c.generators {
		table := c.generators[half][:]
		g.fillOddMultiples(table)
		for i := range table {
			table[i].normalize()
		}
		for range halfBits {
			g.double()
		}
	}
	return c
}

// Recover returns the coordinates x and y of the key that has signed a hash with r and s. isOdd is the parity
// of y in the signature's point. It returns false if there is no such key.
func (c *Curve) Recover(hash [32]byte, r, s *big.Int, isOdd bool) (key [64]byte, ok bool) {
	if r.Sign() <= 0 || r.Cmp(c.n) >= 0 || s.Sign() <= 0 || s.Cmp(c.n) >= 0 {
		return key, false
	}
	nonce, ok := pointAt(r, isOdd)
	if !ok {
		return key, false
	}

	// The key is (s·nonce - hash·G) / r.
	inverse := new(big.Int).ModInverse(r, c.n)
	u, v := new(big.Int).SetBytes(hash[:]), new(big.Int).Mul(s, inverse)
	u.Neg(u).Mul(u, inverse)
	q := c.combine(u.Mod(u, c.n), v.Mod(v, c.n), nonce)
	if q.z.isZero() {
		return key, false
	}

	q.normalize()
	q.y.appendTo(q.x.appendTo(key[:0]))
	return key, true
}

// pointAt returns the point with the given x and parity of y, and reports whether it exists.
func pointAt(x *big.Int, isOdd bool) (p point, ok bool) {
	p.x, p.z = elementOf(x), element{1}
	p.y.square(&p.x)
	p.y.mul(&p.y, &p.x)
	p.y.add(&p.y, &element{7})
	ok = p.y.sqrt(&p.y)

	if (p.y.canonical()[0]&1 == 1) != isOdd {
		p.negate()
	}
	return p, ok
}

// combine returns u·G + v·p. It writes that as a sum of four products with scalars of half the size, and
// computes them together, so that it doubles only about halfBits times.
func (c *Curve) combine(u, v *big.Int, p point) (sum point) {
	var multiples, timesLambda [1 << (nonceWindow - 2)]point
	p.fillOddMultiples(multiples[:])
	for i, multiple := range multiples {
		multiple.x.mul(&multiple.x, &c.beta)
		timesLambda[i] = multiple
	}

	high := new(big.Int).Rsh(u, halfBits)
	low := new(big.Int).Sub(u, new(big.Int).Lsh(high, halfBits))
	v1, v2 := c.split(v)
	tables := [...][]point{c.generators[0][:], c.generators[1][:], multiples[:], timesLambda[:]}
	digits := [...]signedDigits{
		digitsOf(low, generatorWindow), digitsOf(high, generatorWindow), digitsOf(v1, nonceWindow), digitsOf(v2, nonceWindow),
	}

	for pos := len(signedDigits{}) - 1; pos >= 0; pos-- {
		sum.double()
		for i, table := range tables {
			if digit := digits[i][pos]; digit > 0 {
				sum.add(&table[digit/2])
			} else if digit < 0 {
				term := table[-digit/2]
				term.negate()
				sum.add(&term)
			}
		}
	}
	return sum
}

// split returns k1 and k2 with k1 + k2·λ = k modulo n. It subtracts a nearby point of the lattice from (k,
// 0). The coefficients of that point are off by less than 1, so |k1| < |a1| + |a2| and |k2| < |b1| + |b2|,
// which have 129 bits.
func (c *Curve) split(k *big.Int) (k1, k2 *big.Int) {
	mul := func(x, y *big.Int) *big.Int { return new(big.Int).Mul(x, y) }
	c1, c2 := mul(c.b2, k), mul(c.b1, k)
	c1.Quo(c1, c.n)
	c2.Quo(c2, c.n).Neg(c2)

	k1, k2 = mul(c1, c.a1), mul(c1, c.b1)
	k1.Add(k1, mul(c2, c.a2)).Sub(k, k1)
	k2.Add(k2, mul(c2, c.b2)).Neg(k2)
	return k1, k2
}

// signedDigits are the digits of a number of up to 129 bits in base 2, lowest first.
type signedDigits [halfBits + 2]int8

// digitsOf returns the windowed non-adjacent form of k, for the window width w given by window. Each digit is
// zero, or is odd and below 2^(w-1) in magnitude. Among any w consecutive digits, at most one is not zero.
func digitsOf(k *big.Int, window int) (digits signedDigits) {
	words, carry := elementOf(k), 0
	for pos := 0; pos < len(digits); {
		word, shift := pos/64, uint(pos%64)
		rest := words[word]>>shift | words[word+1]<<(64-shift)
		if int(rest&1) == carry {
			pos++
			continue
		}

		digit := int(rest&(1<<window-1)) + carry
		carry = digit >> (window - 1)
		digits[pos] = int8((digit - carry<<window) * k.Sign())
		pos += window
	}
	return digits
}
