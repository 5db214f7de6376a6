package secp256k1

import (
	"bytes"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	reference "github.com/decred/dcrd/dcrec/secp256k1/v4"
	"github.com/decred/dcrd/dcrec/secp256k1/v4/ecdsa"

	"aergo/internal/test/random"
	"aergo/internal/test/tier"
)

// toBigInt returns all 256 bits of e as an integer, without reducing it.
func toBigInt(e element) *big.Int {
	n := new(big.Int)
	for i := range e {
		n.Lsh(n, 64).Add(n, new(big.Int).SetUint64(e[3-i]))
	}
	return n
}

// randomElement returns a random field element. It prefers words that make carries propagate, which uniformly
// random words almost never do.
func randomElement(r *rand.Rand) (e element) {
	for i := range e {
		e[i] = []uint64{0, 1, 1<<64 - 1, 1<<64 - 1, 1<<64 - 1, 1<<64 - wrap - 1 + r.Uint64N(3), wrap, 1 << 63, r.Uint64()}[r.IntN(9)]
	}
	return e
}

func TestFieldAgreesWithBigIntegers(t *testing.T) {
	r := random.New(t)
	check := func(name string, x, y, got element, want *big.Int) {
		if toBigInt(got.canonical()).Cmp(want.Mod(want, prime())) != 0 {
			t.Fatalf("%s of %x and %x is %x, want %x", name, x, y, got, want)
		}
	}
	for range tier.Rounds(t, 140_000) {
		var e element
		x, y := randomElement(r), randomElement(r)
		e.add(&x, &y)
		check("the sum", x, y, e, new(big.Int).Add(toBigInt(x), toBigInt(y)))
		e.sub(&x, &y)
		check("the difference", x, y, e, new(big.Int).Sub(toBigInt(x), toBigInt(y)))
		e.mul(&x, &y)
		check("the product", x, y, e, new(big.Int).Mul(toBigInt(x), toBigInt(y)))
		e.square(&x)
		check("the square", x, x, e, new(big.Int).Mul(toBigInt(x), toBigInt(x)))

		top := r.Uint64N(1 << 34)
		e.reduce(x[0], x[1], x[2], x[3], top)
		check("the reduction", x, element{top}, e, new(big.Int).Add(toBigInt(x), new(big.Int).Lsh(toBigInt(element{top}), 256)))
	}
}

func recoverByReference(hash [32]byte, r, s *big.Int, isOdd bool) []byte {
	signature := [65]byte{27}
	if isOdd {
		signature[0]++
	}
	r.FillBytes(signature[1:33])
	s.FillBytes(signature[33:])
	key, _, err := ecdsa.RecoverCompact(signature[:], hash[:])
	if err != nil {
		return nil
	}
	return key.SerializeUncompressed()[1:]
}

// compareWithReference checks that Recover returns the same key as the library that go-ethereum uses. It
// reports whether the signature has a key.
func compareWithReference(t *testing.T, c *Curve, hashed, r, s *big.Int, isOdd bool) bool {
	var hash [32]byte
	hashed.FillBytes(hash[:])
	want := recoverByReference(hash, r, s, isOdd)
	got, ok := c.Recover(hash, r, s, isOdd)
	if ok != (want != nil) || ok && !bytes.Equal(got[:], want) {
		t.Fatalf("hash %x, r %x, s %x, odd %t: the key is %x (%t), want %x", hash, r, s, isOdd, got, ok, want)
	}
	return ok
}

func TestRecoverAgreesWithTheReference(t *testing.T) {
	c := NewCurve()
	r, found, rounds := random.New(t), 0, tier.Rounds(t, 7000)
	pick := func() *big.Int {
		if r.IntN(3) == 0 {
			return toBigInt(randomElement(r))
		}
		return toBigInt(element{r.Uint64(), r.Uint64(), r.Uint64(), r.Uint64()})
	}
	for range rounds {
		if compareWithReference(t, c, pick(), pick(), pick(), r.IntN(2) == 0) {
			found++
		}
	}
	if found < rounds/3 {
		t.Errorf("only %d of %d signatures have a key", found, rounds)
	}
}

// TestRecoverAtTheEdges uses the generator as the signature's point, together with small scalars, so that
// point additions meet equal and opposite points.
func TestRecoverAtTheEdges(t *testing.T) {
	c := NewCurve()
	n, g := reference.Params().N, reference.Params().Gx
	lambda, _ := new(big.Int).SetString("5363ad4cc05c30e0a5261c028812645a122e22ea20816678df02967c1b23bd72", 16)
	var scalars []*big.Int
	for _, k := range []*big.Int{big.NewInt(0), big.NewInt(1), big.NewInt(2), big.NewInt(17), toBigInt(element{2: 1}), lambda} {
		scalars = append(scalars, k, new(big.Int).Sub(n, k))
	}

	timesR := func(k *big.Int) *big.Int { return new(big.Int).Mod(new(big.Int).Mul(k, g), n) }
	for _, u := range scalars {
		for _, v := range scalars {
			for _, isOdd := range []bool{false, true} {
				compareWithReference(t, c, timesR(u), g, timesR(v), isOdd)
				compareWithReference(t, c, n, u, v, isOdd)
			}
		}
	}
}

// A scalar of 129 bits can carry into the last digit, which random signatures hardly ever reach.
func TestDigitsAddUp(t *testing.T) {
	r := random.New(t)
	for range 2000 {
		e := randomElement(r)
		k := toBigInt(element{e[0], e[1], r.Uint64N(2)})
		if r.IntN(2) == 0 {
			k.Neg(k)
		}
		for _, window := range []int{generatorWindow, nonceWindow} {
			digits, sum := digitsOf(k, window), new(big.Int)
			for _, digit := range slices.Backward(digits[:]) {
				if digit != 0 && (digit%2 == 0 || max(digit, -digit) >= 1<<(window-1)) {
					t.Fatalf("%x has the digit %d, which no table of window %d has", k, digit, window)
				}
				sum.Lsh(sum, 1).Add(sum, big.NewInt(int64(digit)))
			}
			if sum.Cmp(k) != 0 {
				t.Fatalf("the digits of %x add up to %x", k, sum)
			}
		}
	}
}

// An r or s must be below the group's order, although a point's x can be larger. A hash may be larger too.
func TestRecoverAroundTheOrder(t *testing.T) {
	c := NewCurve()
	n, largest := reference.Params().N, new(big.Int).Lsh(big.NewInt(1), 256)
	var values []*big.Int
	for _, middle := range []*big.Int{big.NewInt(2), new(big.Int).Rsh(n, 1), n, prime(), largest.Sub(largest, big.NewInt(3))} {
		for offset := range int64(5) {
			values = append(values, new(big.Int).Add(middle, big.NewInt(offset-2)))
		}
	}
	for i, r := range values {
		for j, s := range values {
			compareWithReference(t, c, values[(i+j)%len(values)], r, s, j%2 == 0)
		}
	}
}

func BenchmarkRecover(b *testing.B) {
	hash, r, s := [32]byte{1, 2, 3}, reference.Params().Gx, reference.Params().Gy
	b.Run("own", func(b *testing.B) {
		c := NewCurve()
		for b.Loop() {
			c.Recover(hash, r, s, false)
		}
	})
	b.Run("reference", func(b *testing.B) {
		for b.Loop() {
			recoverByReference(hash, r, s, false)
		}
	})
}
