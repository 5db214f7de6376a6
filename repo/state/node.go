package state

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"sort"
	"sync/atomic"

	"aergo/internal/problem"
	"aergo/repo/object"
)

const (
	// MaxKeyBytes is the maximum length of a key. Keys cannot be empty.
	MaxKeyBytes = 1024
	// MaxValueBytes is the maximum length of a value. Larger values belong in blobs.
	MaxValueBytes = 512 << 10
	// MaxNodeBytes is an upper bound on the size of an encoded node. It allows for entries up to a node's
	// maximum weight, with two CBOR heads each, plus a last entry of the maximum size, and the node's header
	// and key prefix.
	MaxNodeBytes = MaxLeafWeight*(leafUnitBytes+8) + 2*MaxKeyBytes + MaxValueBytes + 64

	maxLevel    = 255
	nodeVersion = 1
	headItems   = 4 // version, kind, level, prefix
)

// ErrCorrupt is wrapped by errors about nodes that do not form a valid tree.
var ErrCorrupt = problem.New("state.corrupt", "state tree is corrupt")

// node is an immutable decoded node: its encoding, and the offsets of its items in that encoding.
type node struct {
	entry    cacheEntry // storage for the node's cache entry, which saves an allocation
	level    int
	rows     uint64 // number of rows in the whole subtree
	data     []byte
	prefix   []byte // common prefix of all keys
	spans    []span
	counts   []uint64        // rows below each item; nil in leaves
	verified []atomic.Uint64 // bitmap of the children already checked against n; nil in leaves
}

// isVerified reports whether child i has been checked against the entry in n that refers to it. The child is
// named by its hash, so the result never becomes stale.
func (n *node) isVerified(i int) bool { return n.verified[i/64].Load()&(1<<(i%64)) != 0 }
func (n *node) setVerified(i int)     { n.verified[i/64].Or(1 << (i % 64)) }

// span locates an item in a node's encoding: the key suffix, and the value or child hash.
type span struct{ key, keyEnd, val, valEnd uint32 }

func (n *node) len() int            { return len(n.spans) }
func (n *node) suffix(i int) []byte { s := n.spans[i]; return n.data[s.key:s.keyEnd] }

// value returns the value of the node's entry i. In an inner node, that is the hash of a child.
func (n *node) value(i int) []byte {
	s := n.spans[i]
	return n.data[s.val:s.valEnd:s.valEnd]
}

func (n *node) hash(i int) object.Hash { return object.Hash(n.value(i)) }

func (n *node) count(i int) uint64 {
	if n.counts == nil {
		return 1
	}
	return n.counts[i]
}

func (n *node) appendKey(dst []byte, i int) []byte {
	return append(append(dst, n.prefix...), n.suffix(i)...)
}

// lastKey returns a copy of the last key, nil in an empty node.
func (n *node) lastKey() []byte {
	if n.len() == 0 {
		return nil
	}
	return n.appendKey(make([]byte, 0, len(n.prefix)+len(n.suffix(n.len()-1))), n.len()-1)
}

// keyBytes returns the length of all keys together.
func (n *node) keyBytes() int {
	sum := n.len() * len(n.prefix)
	for _, s := range n.spans {
		sum += int(s.keyEnd - s.key)
	}
	return sum
}

func (n *node) weight(i int) int {
	s := n.spans[i]
	return weight(n.level, len(n.prefix)+int(s.keyEnd-s.key), int(s.valEnd-s.val))
}

// compare compares the key of the node's entry i with key.
func (n *node) compare(i int, key []byte) int {
	if len(key) < len(n.prefix) || !bytes.Equal(key[:len(n.prefix)], n.prefix) {
		return bytes.Compare(n.prefix, key)
	}
	return bytes.Compare(n.suffix(i), key[len(n.prefix):])
}

// find returns the index of the node's first key that is equal to or greater than key, or n.len() if there is
// none. It also reports whether the two keys are equal.
func (n *node) find(key []byte) (int, bool) {
	if !bytes.HasPrefix(key, n.prefix) {
		if bytes.Compare(key, n.prefix) < 0 {
			return 0, false
		}
		return n.len(), false
	}
	rest := key[len(n.prefix):]
	i, j := 0, n.len()
	for i < j {
		mid := int(uint(i+j) >> 1)
		switch c := bytes.Compare(n.suffix(mid), rest); {
		case c < 0:
			i = mid + 1
		case c > 0:
			j = mid
		default:
			return mid, true
		}
	}
	return i, false
}

// decode parses a node. It accepts only the canonical encoding; errors wrap ErrCorrupt.
func decode(data []byte) (*node, error) {
	if len(data) > MaxNodeBytes {
		return nil, fmt.Errorf("%w: node of %d bytes", ErrCorrupt, len(data))
	}
	r := object.ReaderOf(data)
	elements := r.Array(len(data))
	r.Version(nodeVersion)
	if k := r.Uint(); r.Err() == nil && k != uint64(object.KindStateNode) {
		r.Fail("object of kind %d is not a state node", k)
	}
	n := &node{data: data, level: int(r.UintMax(maxLevel))}
	n.prefix = r.Bytes(MaxKeyBytes)
	perItem := 2
	if n.level > 0 {
		perItem = 3
	}
	if r.Err() == nil && (elements < headItems || (elements-headItems)%perItem != 0) {
		r.Fail("node of level %d with %d elements", n.level, elements)
	}
	if r.Err() == nil {
		n.readItems(&r, (elements-headItems)/perItem)
	}
	if err := r.End(); err != nil {
		return nil, fmt.Errorf("%w: node: %w", ErrCorrupt, err)
	}
	return n, nil
}

// readItems reads count items. The reader has already bounded count by the length of the input.
func (n *node) readItems(r *object.Reader, count int) {
	if count == 0 && (n.level > 0 || len(n.prefix) > 0) {
		r.Fail("node of level %d without items", n.level)
		return
	}
	n.spans = make([]span, count)
	if n.level > 0 {
		n.counts = make([]uint64, count)
		n.verified = make([]atomic.Uint64, (count+63)/64)
	} else {
		n.rows = uint64(count)
	}
	first, end := n.readShortItems(r.Pos())
	r.SkipKnown(n.data[r.Pos():end])
	last := []byte(nil)
	if first > 0 {
		last = n.suffix(first - 1)
	}
	for i := first; i < count; i++ {
		key := r.Bytes(MaxKeyBytes - len(n.prefix))
		s := span{key: uint32(r.Pos() - len(key)), keyEnd: uint32(r.Pos())}
		if i > 0 && bytes.Compare(last, key) >= 0 {
			r.Fail("key %d is not above the one before", i)
		}
		last = key
		if n.level == 0 {
			val := r.Bytes(MaxValueBytes)
			s.val, s.valEnd = uint32(r.Pos()-len(val)), uint32(r.Pos())
		} else {
			n.readChild(r, &s, i)
		}
		if r.Err() != nil {
			return
		}
		n.spans[i] = s
	}
	n.checkItems(r)
}

// First bytes of CBOR heads. A one-byte head, such as shortBytes plus a length, holds an argument up to
// maxShort. longBytes (for byte strings) and longUint (for integers) are followed by one byte that holds a
// larger argument.
const (
	maxShort   = 23
	shortBytes = 0x40
	longBytes  = 0x58
	longUint   = 0x18
)

// readShortItems is the fast path of readItems. It reads the node's entries starting at the offset at, as
// long as their keys are short and ascending, and their value lengths and counts fit in one byte. It returns
// the number of entries read and the offset after them. It leaves any other entry, and so every error, to
// readItems.
func (n *node) readShortItems(at int) (count, end int) {
	if len(n.prefix)+maxShort > MaxKeyBytes {
		return 0, at
	}
	data := n.data
	var last []byte
	for ; count < len(n.spans) && at < len(data); count++ {
		keyEnd := at + 1 + int(data[at]-shortBytes)
		if data[at]-shortBytes > maxShort || keyEnd+2 > len(data) {
			break
		}
		val, size := keyEnd+1, int(data[keyEnd]-shortBytes)
		if data[keyEnd] == longBytes && data[val] > maxShort {
			val, size = val+1, int(data[val])
		} else if size > maxShort {
			break
		}
		key, next := data[at+1:keyEnd], val+size
		if next > len(data) || count > 0 && !isBelow(last, key) {
			break
		}

		if n.level > 0 {
			rows, headBytes := shortCount(data[next:])
			if rows == 0 || size != object.HashSize {
				break
			}
			n.counts[count] = rows
			n.rows += rows
			next += headBytes
		}
		n.spans[count] = span{uint32(at + 1), uint32(keyEnd), uint32(val), uint32(val + size)}
		last, at = key, next
	}
	return count, at
}

// shortCount decodes the integer at the start of b, and returns it with its encoded size. It returns zeros
// unless the integer is below 256.
func shortCount(b []byte) (n uint64, size int) {
	switch {
	case len(b) > 0 && b[0] <= maxShort:
		return uint64(b[0]), 1
	case len(b) > 1 && b[0] == longUint && b[1] > maxShort:
		return uint64(b[1]), 2
	}
	return 0, 0
}

// isBelow reports whether a sorts before b. For keys of a few bytes it is faster than bytes.Compare.
func isBelow(a, b []byte) bool {
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			return a[i] < b[i]
		}
	}
	return len(a) < len(b)
}

func (n *node) readChild(r *object.Reader, s *span, i int) {
	r.Hash()
	s.val, s.valEnd = uint32(r.Pos()-object.HashSize), uint32(r.Pos())
	c := r.Uint()
	switch {
	case r.Err() != nil:
		return
	case c == 0:
		r.Fail("child %d has no rows", i)
		return
	case n.rows > math.MaxUint64-c:
		r.Fail("rows below the node overflow")
		return
	}
	n.rows += c
	n.counts[i] = c
}

// checkItems checks the properties of the node as a whole: its keys are not empty, its stored prefix is the
// longest common prefix of the keys, and the total weight of its items, a measure of their size, is within
// the maximum.
func (n *node) checkItems(r *object.Reader) {
	count := n.len()
	if count == 0 {
		return
	}
	first, last := n.suffix(0), n.suffix(count-1)
	switch {
	case len(n.prefix)+len(first) == 0:
		r.Fail("key 0 is empty")
	case count == 1 && len(first) > 0, count > 1 && len(first) > 0 && first[0] == last[0]:
		r.Fail("prefix of the keys is not the longest")
	}
	sum := 0
	for i := range count - 1 {
		sum += n.weight(i)
	}
	if sum > maxWeight(n.level) {
		r.Fail("run weighs %d, at most %d", sum, maxWeight(n.level))
	}
}

// item is an entry of a node that is about to be encoded.
type item struct {
	key, val []byte // the value, or the bytes of the child's hash
	rows     uint64 // number of rows at or below the item
	from     int32  // index of the region's part that holds the item unchanged, or -1
}

// Estimated sizes of the CBOR headers of a tree node and of each of its entries. They are used to size
// buffers.
const (
	maxHeadBytes       = 16
	usualItemHeadBytes = 8
)

// appendNode appends to dst the encoding of a node with the given sorted items. It also returns the number of
// rows in the node's subtree.
func appendNode(dst []byte, level int, items []item) (data []byte, rows uint64) {
	prefix := 0
	perItem := 2
	if level > 0 {
		perItem = 3
	}
	if len(items) > 0 {
		prefix = commonPrefix(items[0].key, items[len(items)-1].key)
	}
	size := maxHeadBytes + prefix
	for i := range items {
		size += len(items[i].key) - prefix + len(items[i].val) + usualItemHeadBytes
	}
	dst = object.AppendArray(slices.Grow(dst, size), headItems+perItem*len(items))
	dst = object.AppendUint(dst, nodeVersion)
	dst = object.AppendUint(dst, uint64(object.KindStateNode))
	dst = object.AppendUint(dst, uint64(level))
	if len(items) == 0 {
		return object.AppendBytes(dst, nil), 0
	}
	dst = object.AppendBytes(dst, items[0].key[:prefix])
	for i := range items {
		it := &items[i]
		dst = object.AppendBytes(dst, it.key[prefix:])
		dst = object.AppendBytes(dst, it.val)
		if level > 0 {
			dst = object.AppendUint(dst, it.rows)
		}
		rows += it.rows
	}
	return dst, rows
}

func commonPrefix(a, b []byte) int {
	n := min(len(a), len(b))
	return sort.Search(n, func(i int) bool { return !bytes.Equal(a[:i+1], b[:i+1]) })
}
