// Package duplicates detects keys that occur more than once. It stores only their hashes, so it may report
// false positives.
package duplicates

import "hash/maphash"

// Filter records, by hash, which keys have been added more than once. It may report a key as a duplicate by
// mistake, but never misses a duplicate. Most merges touch every row only once; the filter proves that
// cheaply, so that they can skip the work for repeated rows.
type Filter struct {
	seed    maphash.Seed
	slots   []uint64 // key hashes, with the lowest bit set for a duplicate; 0 is a free slot
	count   int
	repeats bool // some key was added twice
}

// New returns an empty filter.
func New() Filter { return Filter{seed: maphash.MakeSeed()} }

// hash returns the hash of a key, which is never 0 and has a lowest bit of 0.
func (f *Filter) hash(key []byte) uint64 { return maphash.Bytes(f.seed, key)&^1 | 2 }

// findSlot returns the index of the slot that holds hash, or of the free slot where it belongs. f.slots must
// not be empty.
func (f *Filter) findSlot(hash uint64) int {
	mask := len(f.slots) - 1
	at := int(hash>>1) & mask
	for f.slots[at] != 0 && f.slots[at]&^1 != hash {
		at = (at + 1) & mask
	}
	return at
}

// Add adds a key.
func (f *Filter) Add(key []byte) {
	if 3*(f.count+1) > 2*len(f.slots) {
		f.grow()
	}
	hash := f.hash(key)
	if at := f.findSlot(hash); f.slots[at] == 0 {
		f.slots[at] = hash
		f.count++
	} else {
		f.slots[at] |= 1
		f.repeats = true
	}
}

// MayBeDuplicate reports whether a key may have been added twice.
func (f *Filter) MayBeDuplicate(key []byte) bool {
	return f.repeats && f.slots[f.findSlot(f.hash(key))]&1 == 1
}

func (f *Filter) grow() {
	old := f.slots
	f.slots = make([]uint64, max(64, 2*len(old)))
	for _, p := range old {
		if p != 0 {
			f.slots[f.findSlot(p&^1)] = p
		}
	}
}

// MayHaveDuplicates reports whether any key may have been added twice.
func (f *Filter) MayHaveDuplicates() bool { return f.repeats }
