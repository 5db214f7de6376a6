package state

import (
	"crypto/sha256"
	"encoding/binary"
)

// This file holds the chunking rule, which decides where the nodes of a level end.
//
// The items of a level are in key order. Each has a weight, derived from its size, and a priority, the hash
// of its level and key; on a tie the earlier item counts as smaller. The interval of an item is the longest
// run around it in which every other item has a greater priority. An item is a closer, the last item of its
// node, if its interval weighs more than the level's maximum. Equivalently: build the treap of the level and
// prune every subtree that is light enough; the remaining treap nodes are the closers. The last item of a
// level always ends a node.
//
// For example, with a maximum of 3 and items of weight 1:
//
//	key        a   b    c   d    e   f    g
//	priority   7   4    9   1    8   3    6
//	interval   a   a-c  c   a-g  e   e-g  g
//
// Only the interval of d weighs more than 3, so the nodes are [a b c d] and [e f g]. Inserting h with
// priority 5 extends the interval of f to e-h. Now f is a closer too, and the nodes are [a b c d], [e f] and
// [g h]. The first node keeps its hash.
//
// The rule has four properties:
//
// (1) Nodes are bounded. The items strictly between two neighbouring closers form a subtree of the treap. If
// they weighed more than the maximum, the item with the smallest priority would be a closer. So a node weighs
// at most the maximum plus its last item.
//
// (2) Edits are local. Whether an item is a closer is known as soon as its interval is complete or too heavy,
// so it depends only on items within the maximum weight on either side. Hostile keys cannot change that.
// Grinding for priorities can make nodes small, and adds a level to the tree for each factor of about the
// maximum in the attacker's work, but never makes an edit rewrite distant items.
//
// (3) Boundaries depend only on the content of the level. By induction on levels, so does the whole tree.
//
// (4) Levels shrink. As long as no two items together exceed the maximum, at least two items share a node:
// the treap's lowest item is not a closer, and if it is the last item of the level and alone in its node,
// then its parent in the treap has no other child and is light as well.
//
// With random priorities and n items of weight 1, about 2n/(max+1) treap nodes are heavier than max, so the
// average node weighs half the maximum.
const (
	// MaxLeafWeight is the maximum weight of a leaf, not counting its last row. A row weighs 1, plus 1 for
	// each full 32 bytes of key and value.
	MaxLeafWeight = 96
	// MaxInnerWeight is the maximum weight of an inner node, not counting its last item. An item weighs 1,
	// plus 1 for each full 128 bytes of key.
	MaxInnerWeight = 64

	leafUnitBytes  = 32
	innerUnitBytes = 128
)

func maxWeight(level int) int {
	if level == 0 {
		return MaxLeafWeight
	}
	return MaxInnerWeight
}

func weight(level, keyBytes, valueBytes int) int {
	if level == 0 {
		return 1 + (keyBytes+valueBytes)/leafUnitBytes
	}
	return 1 + keyBytes/innerUnitBytes
}

// priority returns the number by which a key is ranked when choosing where the nodes of a tree level end. It
// is the first eight bytes, big-endian, of SHA-256(level byte || key).
func priority(level int, key []byte) uint64 {
	var buf [1 + MaxKeyBytes]byte
	buf[0] = byte(level)
	n := copy(buf[1:], key)
	sum := sha256.Sum256(buf[:1+n])
	return binary.BigEndian.Uint64(sum[:])
}

// markClosers sets closes[i] if entry i of a tree level is a closer, the last entry of its node, by the
// chunking rule at the top of this file. The entries must be a whole level, or lie between two closers whose
// priorities are smaller than the priority of every entry. It finds the interval that the rule defines for
// each entry with the one-pass stack algorithm for all nearest smaller values.
func markClosers(max int, weights []int32, priorities []uint64, closes []bool) {
	type open struct {
		index int
		left  int // weight of everything left of the item's interval
	}
	stack := make([]open, 0, 64)
	sum := 0
	for i, p := range priorities {
		left := sum
		for len(stack) > 0 && priorities[stack[len(stack)-1].index] > p {
			top := stack[len(stack)-1]
			stack = stack[:len(stack)-1]
			closes[top.index] = sum-top.left > max
			left = top.left
		}
		stack = append(stack, open{i, left})
		sum += int(weights[i])
	}
	for _, top := range stack {
		closes[top.index] = sum-top.left > max
	}
}
