package directorytree

import (
	"math"
	"math/bits"
	"sort"

	"aergo/repo/object"
	"aergo/repo/ref"
)

// record is a branch or a tag. It is not a type parameter, because every package that can reach a Tree would
// then compile the trie again.
type record struct {
	branch *ref.Branch
	tag    *ref.Tag
}

// trie maps names to records. It is a binary Patricia trie over the bits of the names (Morrison,
// Journal of the ACM 15(4), 1968) and also a Merkle tree. Shape and hash depend on the records
// alone, not on the order in which they were added. It is immutable: merge and without return a new
// trie that shares all unchanged parts. So a trie for each block of a chain costs no more than the
// changes of the block, and diff skips shared parts.
//
// A nil trie is empty.
type trie struct {
	hash   object.Hash
	name   ref.Name // name of the record, or of the first record in the subtree
	size   int      // number of records
	record record   // zero if there are several records

	bit    int      // first bit at which two of the names differ; noBit for a single record
	halves [2]*trie // records with that bit 0 and 1; neither is empty unless there is a single record
}

// noBit is greater than the index of any bit in a name.
const noBit = math.MaxInt

// newLeaf returns the trie of one record, given its encoding.
func newLeaf(name ref.Name, r record, encoded []byte) *trie {
	return &trie{hash: leafHash(encoded), name: name, size: 1, record: r, bit: noBit}
}

func (t *trie) isLeaf() bool { return t.bit == noBit }

// buildTrie returns the trie of leaves sorted by name. If several leaves have the same name, the last wins.
func buildTrie(sorted []*trie) *trie {
	if len(sorted) == 0 {
		return nil
	}
	last := sorted[len(sorted)-1]
	bit := firstDifferingBit(sorted[0].name, last.name)
	if bit == noBit {
		return last
	}
	n := sort.Search(len(sorted)-1, func(i int) bool { return bitOf(sorted[i].name, bit) == 1 }) // the first name with this bit set
	return joinTries(bit, buildTrie(sorted[:n]), buildTrie(sorted[n:]))
}

// joinTries returns the trie with the given halves, one of which may be empty.
func joinTries(bit int, zero, one *trie) *trie {
	switch {
	case zero == nil:
		return one
	case one == nil:
		return zero
	}
	return &trie{hash: nodeHash(zero.hash, one.hash), name: zero.name, size: zero.size + one.size, bit: bit, halves: [2]*trie{zero, one}}
}

// firstDifferingBit returns the first bit at which two names differ. Names are padded with zero bytes, which
// no name contains, so the bits sort like the names.
func firstDifferingBit(a, b ref.Name) int {
	for i := range max(len(a), len(b)) {
		if x := byteOf(a, i) ^ byteOf(b, i); x != 0 {
			return 8*i + bits.LeadingZeros8(x)
		}
	}
	return noBit
}

func byteOf(name ref.Name, i int) byte {
	if i < len(name) {
		return name[i]
	}
	return 0
}

func bitOf(name ref.Name, bit int) int { return int(byteOf(name, bit/8)>>(7-bit%8)) & 1 }

// root returns the hash of all records, and zero for none.
func (t *trie) root() object.Hash {
	if t == nil {
		return object.Hash{}
	}
	return t.hash
}

func (t *trie) len() int {
	if t == nil {
		return 0
	}
	return t.size
}

// each calls yield for each leaf, in the order of the names. It returns false if yield stopped the iteration.
func (t *trie) each(yield func(leaf *trie) bool) bool {
	switch {
	case t == nil:
		return true
	case t.isLeaf():
		return yield(t)
	}
	return t.halves[0].each(yield) && t.halves[1].each(yield)
}

// get returns the record of a name, and false if there is none.
func (t *trie) get(name ref.Name) (record, bool) {
	for t != nil && !t.isLeaf() {
		t = t.halves[bitOf(name, t.bit)]
	}
	if t == nil || t.name != name {
		return record{}, false
	}
	return t.record, true
}

// splitAt returns the records whose name has a 0 at the given bit, and the records with a 1. All names must
// be equal before that bit.
func (t *trie) splitAt(bit int) (halves [2]*trie) {
	switch {
	case t == nil:
	case t.bit == bit:
		return t.halves
	default:
		halves[bitOf(t.name, bit)] = t
	}
	return halves
}

// merge returns the records of both tries. The other trie's records win.
func (t *trie) merge(other *trie) *trie {
	switch {
	case t == nil:
		return other
	case other == nil || t.hash == other.hash:
		return t
	}
	apart, bit := firstDifferingBit(t.name, other.name), min(t.bit, other.bit)
	switch {
	case apart < bit && bitOf(t.name, apart) == 0:
		return joinTries(apart, t, other)
	case apart < bit:
		return joinTries(apart, other, t)
	case bit == noBit:
		return other
	}
	a, b := t.splitAt(bit), other.splitAt(bit)
	return joinTries(bit, a[0].merge(b[0]), a[1].merge(b[1]))
}

// without returns the trie without the record of a name.
func (t *trie) without(name ref.Name) *trie {
	if _, there := t.get(name); !there {
		return t
	}
	if t.isLeaf() {
		return nil
	}
	halves, side := t.halves, bitOf(name, t.bit)
	halves[side] = halves[side].without(name)
	return joinTries(t.bit, halves[0], halves[1])
}

// diff compares t with the later trie to. It calls changed for each new or changed record, and gone for each
// removed name, both in the order of the names.
func (t *trie) diff(to *trie, changed func(record), gone func(ref.Name)) {
	if t.root() == to.root() {
		return
	}
	if t != nil && to != nil {
		bit := min(t.bit, to.bit)
		switch alike := firstDifferingBit(t.name, to.name) >= bit; {
		case alike && bit == noBit:
			changed(to.record)
			return
		case alike:
			a, b := t.splitAt(bit), to.splitAt(bit)
			a[0].diff(b[0], changed, gone)
			a[1].diff(b[1], changed, gone)
			return
		}
	}
	// The tries have no name in common.
	t.each(func(leaf *trie) bool { gone(leaf.name); return true })
	to.each(func(leaf *trie) bool { changed(leaf.record); return true })
}
