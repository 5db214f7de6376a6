package dtt

import (
	"bytes"
	"fmt"
	"math/bits"
	"slices"
	"sort"
)

// MaxRangeBounds is the maximum number of distinct bounds among the ranges of a block.
//
// Deprecated: see Ranges.
const MaxRangeBounds = 1 << 23

// Ranges maps key intervals to units, so that accessing an interval conflicts with accessing any key in it.
// First declare all intervals of a block. Then add the accesses to a ListBuilder, calling AddPoint for each
// single key in addition to adding the key's own unit.
//
//	r.Reset()
//	for each range { r.Declare(from, to, mode) }
//	next, err := r.Number(unit)
//	for each transaction { b.Begin(); r.AddRange(&b, from, to, mode) ...; r.AddPoint(&b, key, mode) ... }
//
// The bounds form a segment tree with two units per node; FORMAT.md says how they are accessed. An access
// adds a number of units that is logarithmic in the number of intervals, however they overlap. The zero value
// is ready to use. After Number, goroutines may add concurrently to separate builders.
//
// Deprecated: assign units yourself. No transaction in this module accesses intervals.
type Ranges struct {
	bounds [][]byte
	spans  []span // the declared intervals
	whole  []Mode // by node: Read if an interval reads it as a whole, and Delta if an interval changes it
	leaves int    // a power of two, 0 before Number; node 1 is the root, leaf i is node leaves+i
	first  Unit
}

type span struct {
	from, to []byte
	mode     Mode
}

// empty reports whether s contains no key. A nil to means no upper bound.
func (s span) empty() bool { return s.to != nil && bytes.Compare(s.from, s.to) >= 0 }

// wholeMode returns the bit that s sets in Ranges.whole for each node of the segment tree that s covers
// completely.
func (s span) wholeMode() Mode {
	if s.mode == Read {
		return Read
	}
	return Delta
}

// Reset forgets all intervals.
func (r *Ranges) Reset() { *r = Ranges{bounds: r.bounds[:0], spans: r.spans[:0], whole: r.whole[:0]} }

// Declare announces an access of the keys [from, to); a nil to means no upper bound. The bounds are not
// copied. An empty interval is ignored.
func (r *Ranges) Declare(from, to []byte, m Mode) {
	s := span{from, to, m}
	if s.empty() {
		return
	}
	r.leaves = 0
	r.spans = append(r.spans, s)
	r.bounds = append(r.bounds, from)
	if to != nil {
		r.bounds = append(r.bounds, to)
	}
}

// Number is called after all key ranges have been declared. It assigns [Unit] numbers to the ranges, starting
// at first, and returns the next free number. Errors wrap ErrAccess.
func (r *Ranges) Number(first Unit) (Unit, error) {
	slices.SortFunc(r.bounds, bytes.Compare)
	r.bounds = slices.CompactFunc(r.bounds, bytes.Equal)
	r.leaves = 0
	r.first = first
	r.whole = r.whole[:0]
	if len(r.bounds) == 0 {
		return first, nil
	}
	r.leaves = 1 << bits.Len(uint(len(r.bounds)-1))
	if units := 4 * r.leaves; len(r.bounds) > MaxRangeBounds || int(first)+units > MaxUnits {
		return 0, fmt.Errorf("ranges with %d bounds after %d units: %w", len(r.bounds), first, ErrAccess)
	}
	r.whole = append(r.whole, make([]Mode, 2*r.leaves)...)
	for _, s := range r.spans {
		r.cover(s, func(node int) { r.whole[node] |= s.wholeMode() })
	}
	return first + Unit(4*r.leaves), nil
}

// cover yields the fewest nodes of the segment tree that together cover the key range s. It returns false if
// the ends of s are not among the declared bounds, r.bounds.
func (r *Ranges) cover(s span, yield func(node int)) bool {
	from, declared := slices.BinarySearchFunc(r.bounds, s.from, bytes.Compare)
	end := len(r.bounds)
	if s.to != nil {
		at, ok := slices.BinarySearchFunc(r.bounds, s.to, bytes.Compare)
		end, declared = at, declared && ok
	}
	if !declared || r.leaves == 0 {
		return false
	}
	for a, b := from+r.leaves, end+r.leaves; a < b; a, b = a/2, b/2 {
		if a&1 == 1 {
			yield(a)
			a++
		}
		if b&1 == 1 {
			b--
			yield(b)
		}
	}
	return true
}

// AddRange records in b that the current transaction accesses the key range between from and to in mode m.
// The range must have been declared in this mode, or b fails. An empty range adds nothing. The mode Delta
// counts as a write.
func (r *Ranges) AddRange(b *ListBuilder, from, to []byte, m Mode) {
	s := span{from, to, m}
	if s.empty() {
		return
	}
	modeDeclared := true
	declared := r.cover(s, func(node int) {
		modeDeclared = modeDeclared && r.whole[node]&s.wholeMode() != 0
		if m == Read {
			b.Add(r.changes(node), Read)
		} else {
			b.Add(r.changes(node), Write)
			b.Add(r.reads(node), Write)
		}
		r.addPartial(b, node/2, m)
	})
	if !declared || !modeDeclared {
		b.fail("range from %x to %x in mode %v is not declared", from, to, m)
	}
}

// AddPoint records that b's current transaction accesses a single key in mode m, so that it can conflict with
// transactions that access an interval around the key. The caller must still add the access to the [Unit]
// that stands for the key itself.
func (r *Ranges) AddPoint(b *ListBuilder, key []byte, m Mode) {
	if r.leaves == 0 && len(r.bounds) > 0 {
		b.fail("key %x before the ranges are numbered", key)
		return
	}
	segment := sort.Search(len(r.bounds), func(i int) bool { return bytes.Compare(r.bounds[i], key) > 0 }) - 1
	if segment >= 0 {
		r.addPartial(b, r.leaves+segment, m)
	}
}

// addPartial records an access of some of the keys of node, a node of the segment tree. That is also a
// partial access of each of its ancestors.
func (r *Ranges) addPartial(b *ListBuilder, node int, m Mode) {
	for ; node > 0; node /= 2 {
		if w := r.whole[node]; w != 0 && m != Read {
			b.Add(r.changes(node), Delta)
		}
		if m != Delta && r.whole[node]&Delta != 0 {
			b.Add(r.reads(node), Read)
		}
	}
}

func (r *Ranges) changes(node int) Unit { return r.first + Unit(2*node) }
func (r *Ranges) reads(node int) Unit   { return r.first + Unit(2*node+1) }
