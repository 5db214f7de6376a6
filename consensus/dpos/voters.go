package dpos

import (
	"math/bits"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

const wordBits = 64

// voterBits is a subset of a Set. Bit i stands for the delegate at index i, with the lowest word first.
type voterBits [consensus.MaxDelegates / wordBits]uint64

func (v voterBits) union(other voterBits) voterBits {
	for i := range v {
		v[i] |= other[i]
	}
	return v
}

// bit returns a bit set of delegates that contains only the delegate with the key k. The bit set is empty if
// k is not in s.
func (s *Set) bit(k key.Public) (v voterBits) {
	if i := s.index(k); i >= 0 {
		v[i/wordBits] = 1 << (i % wordBits)
	}
	return v
}

// hasQuorum reports whether the voters are a quorum of s.
func (s *Set) hasQuorum(v voterBits) bool {
	count := 0
	for _, word := range v {
		count += bits.OnesCount64(word)
	}
	return count >= s.Quorum()
}

// codeVoters codes a subset of s: as a number if one word has a bit for each delegate, and otherwise as an
// array of all words. It refuses bits that stand for no delegate.
func (s *Set) codeVoters(c *object.Coder, v *voterBits) {
	words := 1
	if s.Len() > wordBits {
		words = len(v)
		c.Array(words)
	}
	for i := range words {
		c.UintMax(&v[i], uint64(1)<<max(s.Len()-i*wordBits, 0)-1)
	}
}
