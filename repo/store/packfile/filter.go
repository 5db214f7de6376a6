package packfile

import (
	"encoding/binary"
	"sync"
	"sync/atomic"

	"aergo/repo/object"
)

// filter rules out most hashes that a pack does not hold, with a single memory access. It is a Bloom filter
// (B. H. Bloom, 1970) in which the bits for one hash are in one word. The hash itself selects the word and
// three bits in it, and the filter has 16 bits per object. A writer looks up every new object in every pack,
// and would otherwise pay for a binary search in each.
//
// The filter is built only after filterMisses failed searches, so that a process with few lookups does not
// pay for it.
type filter struct {
	misses atomic.Int32
	once   sync.Once
	words  atomic.Pointer[[]uint64]
}

const filterMisses = 2 << 10

// excludes reports whether h is certainly not in t.
func (f *filter) excludes(t *Table, h object.Hash) bool {
	words := f.words.Load()
	if words == nil {
		if f.misses.Load() < filterMisses {
			return false
		}
		f.once.Do(func() { f.words.Store(t.filterWords()) })
		words = f.words.Load()
	}
	word, mask := filterBits(h[:], len(*words))
	return (*words)[word]&mask != mask
}

// recordMiss counts a search that found nothing.
func (f *filter) recordMiss() { f.misses.Add(1) }

func (t *Table) filterWords() *[]uint64 {
	words := make([]uint64, t.N/4+1)
	for i := range t.N {
		word, mask := filterBits(t.hashBytes(i), len(words))
		words[word] |= mask
	}
	return &words
}

// filterBits returns the index of the 64-bit word that represents the hash h in the Bloom filter, and a mask
// of h's bits in that word.
func filterBits(h []byte, words int) (word int, mask uint64) {
	bits := binary.LittleEndian.Uint64(h[16:])
	word = int(binary.LittleEndian.Uint32(h[24:]) % uint32(words))
	return word, 1<<(bits&63) | 1<<(bits>>6&63) | 1<<(bits>>12&63)
}
