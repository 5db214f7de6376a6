// Package duplicates detects keys that occur more than once. It stores only their hashes, so it may report
// false positives.
package duplicates

import "hash/maphash"

// Filter tells keys that were added once from those that were added again, by their hashes: it may take a key
// for one that was added twice, never the other way round. Most merges name every row once, so this is all
// that they pay.
type Filter struct {
	seed    maphash.Seed
	slots   []uint64 // hashes, whose lowest bit says twice; 0 is a free place
	count   int
	repeats bool // some key was added twice
}

// New returns a filter without keys.
func New() Filter { return Filter{seed: maphash.MakeSeed()} }

// hash returns the hash of a key, which is never 0 and has a lowest bit of 0.
func (f *Filter) hash(key []byte) uint64 { return maphash.Bytes(f.seed, key)&^1 | 2 }

// findSlot returns where a hash is, or the free place for it. There are places.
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
