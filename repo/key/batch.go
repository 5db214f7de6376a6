package key

import (
	"crypto/rand"
	"crypto/sha512"
	"slices"

	"github.com/oasisprotocol/curve25519-voi/curve"
	"github.com/oasisprotocol/curve25519-voi/curve/scalar"
)

// batchVerifier checks many signatures with one equation. Signature i is (R, s) under key A, and k is the
// hash of R, A and the message. With random 128-bit factors z, if
//
//	[-sum(z * s)]B + sum([z]R) + sum([z * k]A)
//
// has small order, then so has [-s]B + R + [k]A for each signature, except with probability 2^-128. That is
// the condition of Verify. Terms with the same key are combined, since most signatures come from a few keys.
//
// It reuses its memory between groups, and is not safe for concurrent use.
type batchVerifier struct {
	random      []byte
	commitments []curve.EdwardsPoint // the point R of each signature
	factors     []scalar.Scalar
	keyTerms    map[Public]int // the index of each key's term in points
	points      []*curve.EdwardsPoint
	scalars     []*scalar.Scalar // the multiplier of each point
}

const factorBytes = 16

// verify reports whether the signed messages at the given indices of items all have valid signatures.
func (t *batchVerifier) verify(c *Cache, items []signedMessage, indices []int32) bool {
	n := len(indices)
	t.random = slices.Grow(t.random[:0], n*factorBytes)[:n*factorBytes]
	_, _ = rand.Read(t.random) // never fails
	t.commitments, t.factors = slices.Grow(t.commitments[:0], n)[:n], slices.Grow(t.factors[:0], 2*n+1)[:2*n+1]
	t.points, t.scalars = append(t.points[:0], curve.ED25519_BASEPOINT_POINT), append(t.scalars[:0], t.factors[2*n].Zero())
	if t.keyTerms == nil {
		t.keyTerms = make(map[Public]int, n)
	}
	clear(t.keyTerms)
	for i, at := range indices {
		if !t.add(c, i, &items[at]) {
			return false
		}
	}
	t.scalars[0].Neg(t.scalars[0])
	var sum curve.EdwardsPoint
	return sum.MultiscalarMulVartime(t.scalars, t.points).IsSmallOrder()
}

// add adds the terms of signature i to the equation. It returns false if the signature or its key is
// malformed.
func (t *batchVerifier) add(c *Cache, i int, it *signedMessage) bool {
	var z, s, k scalar.Scalar
	if !scalar.ScMinimalVartime(it.sig[32:]) { // a non-canonical s would make signatures malleable
		return false
	}
	compressed := curve.CompressedEdwardsY(it.sig[:32])
	if _, err := t.commitments[i].SetCompressedY(&compressed); err != nil {
		return false
	}
	var wide [scalar.ScalarSize]byte
	copy(wide[:], t.random[i*factorBytes:(i+1)*factorBytes])
	_, _ = z.SetBits(wide[:])
	_, _ = s.SetBits(it.sig[32:])
	var buf [2*PublicSize + messageCap]byte
	hash := sha512.Sum512(it.domain.appendMessage(append(append(buf[:0], it.sig[:32]...), it.pub[:]...), it.lineage, it.id))
	_, _ = k.SetBytesModOrderWide(hash[:])

	t.scalars[0].Add(t.scalars[0], s.Mul(&z, &s))
	k.Mul(&z, &k)
	t.points, t.scalars = append(t.points, &t.commitments[i]), append(t.scalars, t.factors[i].Set(&z))
	if at, known := t.keyTerms[it.pub]; known {
		t.scalars[at].Add(t.scalars[at], &k)
		return true
	}
	point := c.point(it.pub)
	if point == nil {
		return false
	}
	t.keyTerms[it.pub] = len(t.points)
	t.points, t.scalars = append(t.points, point), append(t.scalars, t.factors[len(t.commitments)+i].Set(&k))
	return true
}

// point returns the curve point that pub encodes, or nil if pub is invalid or of small order. The caller must
// not modify the point.
func (c *Cache) point(pub Public) *curve.EdwardsPoint {
	if point, known := c.points.Get(pub); known {
		return point
	}
	compressed := curve.CompressedEdwardsY(pub)
	point := &curve.EdwardsPoint{}
	if _, err := point.SetCompressedY(&compressed); err != nil || point.IsSmallOrder() {
		return nil
	}
	c.points.Add(pub, point)
	return point
}
