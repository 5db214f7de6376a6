package packfile

import (
	"encoding/binary"
	"sync"
	"sync/atomic"

	"aergo/repo/object"
)

// A Filter rules out nearly all hashes that a pack does not hold. A writer looks up every new object in every
// pack, and would otherwise pay for a search in each.
//
// It is a pair of Bloom filters (B. H. Bloom, 1970) with 16 bits per object. In each, a part of the hash
// selects one word and three bits in it. So one memory access stops 99 of 100 absent hashes, and a second as
// many of the rest.
type Filter [2][]uint64

// NewFilter returns an empty Filter with room for n hashes.
func NewFilter(n int) *Filter { return &Filter{make([]uint64, n/4+1), make([]uint64, n/4+1)} }

// Add makes f let h pass. It must not run concurrently with other calls.
func (f *Filter) Add(h object.Hash) {
	for half := range f {
		word, mask := f.bitsOf(h[:], half)
		*word |= mask
	}
}

// Excludes reports whether h is certainly not in the pack. A nil Filter excludes nothing.
func (f *Filter) Excludes(h object.Hash) bool {
	if f == nil {
		return false
	}
	for half := range f {
		word, mask := f.bitsOf(h[:], half)
		if *word&mask != mask {
			return true
		}
	}
	return false
}

// bitsOf returns the word that represents the hash h in one half of f, and a mask of h's bits in that word.
func (f *Filter) bitsOf(h []byte, half int) (word *uint64, mask uint64) {
	part, words := h[16+8*half:], f[half]
	bits, at := binary.LittleEndian.Uint32(part), binary.LittleEndian.Uint32(part[4:])
	return &words[at%uint32(len(words))], 1<<(bits&63) | 1<<(bits>>6&63) | 1<<(bits>>12&63)
}

// lazyFilter builds a Filter only after filterMisses failed searches, so that a process with few lookups does
// not pay for it.
type lazyFilter struct {
	misses atomic.Int32
	once   sync.Once
	built  *Filter
}

const filterMisses = 2 << 10

// excludes reports whether h is certainly not in t.
func (f *lazyFilter) excludes(t *Table, h object.Hash) bool {
	return f.misses.Load() >= filterMisses && t.Filter().Excludes(h)
}

// recordMiss counts a search that found nothing.
func (f *lazyFilter) recordMiss() { f.misses.Add(1) }

// Filter returns the filter of t's hashes, which shares no memory with t.
func (t *Table) Filter() *Filter {
	t.filter.once.Do(func() {
		t.filter.built = NewFilter(t.N)
		for i := range t.N {
			t.filter.built.Add(object.Hash(t.hashBytes(i)))
		}
	})
	return t.filter.built
}
