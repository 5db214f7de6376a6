package simulation

import (
	"iter"
	"math/bits"
)

// set is a bit set of edits, indexed by their numbers. It is a value type, so a copy of a branch shares
// nothing with the original.
type set [8]uint64

func setOf(edits ...*edit) set {
	var s set
	for _, e := range edits {
		s[e.number/64] |= 1 << (e.number % 64)
	}
	return s
}

func (s set) has(e *edit) bool { return s[e.number/64]>>(e.number%64)&1 == 1 }

func (s set) isEmpty() bool { return s == set{} }

func (s set) union(other set) set {
	for i := range s {
		s[i] |= other[i]
	}
	return s
}

func (s set) minus(other set) set {
	for i := range s {
		s[i] &^= other[i]
	}
	return s
}

// numbers returns the numbers of the edits in ascending order.
func (s set) numbers() iter.Seq[int] {
	return func(yield func(int) bool) {
		for i, word := range s {
			for ; word != 0; word &= word - 1 {
				if !yield(64*i + bits.TrailingZeros64(word)) {
					return
				}
			}
		}
	}
}
