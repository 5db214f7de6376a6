package dtt

import "fmt"

// The limits of trees.
const (
	MaxDepth = 64      // levels of a tree; a single leaf has depth 1
	MaxNodes = 1 << 20 // leaves and inner nodes of a tree
)

// NodeKind is the type of a tree node.
type NodeKind uint8

// The kinds of node.
const (
	Leaf     NodeKind = iota // transactions one after another
	Series                   // children one after another
	Parallel                 // children in parallel
	Cut                      // two ordered halves that may run concurrently; see Halves
)

func (k NodeKind) String() string {
	switch k {
	case Leaf:
		return "leaf"
	case Series:
		return "series"
	case Parallel:
		return "parallel"
	case Cut:
		return "cut"
	}
	return fmt.Sprintf("node kind %d", uint8(k))
}

// Tree is an immutable transaction tree in normal form. A series or parallel node has at least two children,
// and no child of its own kind. A cut, which runs two dependent children in parallel, has exactly two
// children and at least one claim: a stated value that the second child starts from. No leaf is empty. The
// zero Tree has no transactions.
type Tree struct {
	nodes []node // in depth-first order
	cuts  []cut  // the claims of every cut, in the order of the nodes
}

// node is an entry of Tree.nodes. The first child of an inner node follows it directly, and each further
// child is at the end index of the previous child.
type node struct {
	first, count uint32 // the range of transactions below this node
	end          uint32 // the index of the first node that is not below this node
	kind         NodeKind
}

// Serial returns a single leaf of n transactions, with n clamped to [0, MaxTransactions].
func Serial(n int) Tree {
	if n <= 0 {
		return Tree{}
	}
	return Tree{nodes: []node{{count: uint32(min(n, MaxTransactions)), end: 1, kind: Leaf}}}
}

// Even returns a parallel node that spreads n transactions evenly over the given number of leaves, or over
// fewer if n is smaller.
func Even(n, leaves int) Tree {
	n = min(max(n, 0), MaxTransactions)
	leaves = min(max(leaves, 1), max(n, 1), MaxNodes-1)
	parts := make([]Tree, leaves)
	for i := range parts {
		from, to := uint64(i)*uint64(n)/uint64(leaves), uint64(i+1)*uint64(n)/uint64(leaves)
		parts[i] = Serial(int(to - from))
	}
	return Par(parts...)
}

// Seq returns the tree that runs the given trees in sequence. It drops empty trees and flattens nested
// series. If the result would exceed MaxDepth or MaxNodes it returns a single leaf, which is always correct.
func Seq(trees ...Tree) Tree { return compose(Series, trees) }

// Par returns the tree that runs the given trees in parallel. Like Seq, it drops empty trees, flattens nested
// nodes of its own kind, and returns a single leaf if the result would be too large.
func Par(trees ...Tree) Tree { return compose(Parallel, trees) }

func compose(kind NodeKind, trees []Tree) Tree {
	total, size, used, depth, cuts := 0, 1, 0, 0, 0
	var only Tree
	for _, t := range trees {
		if len(t.nodes) == 0 {
			continue
		}
		only = t
		used++
		total = min(total+t.Len(), MaxTransactions+1)
		size += len(t.nodes)
		cuts += len(t.cuts)
		below := t.Depth()
		if t.nodes[0].kind == kind && kind != Cut {
			below--
		}
		depth = max(depth, below)
	}
	if used <= 1 {
		return only
	}
	if total > MaxTransactions || size > MaxNodes || depth >= MaxDepth {
		return Serial(total)
	}
	out := append(make([]node, 0, size), node{count: uint32(total), kind: kind})
	claims := make([]cut, 0, cuts)
	first := uint32(0)
	for _, t := range trees {
		part := t.nodes
		drop := uint32(0)
		if len(part) > 0 && part[0].kind == kind && kind != Cut {
			part, drop = part[1:], 1
		}
		shift := uint32(len(out)) - drop
		for _, n := range part {
			n.first += first
			n.end += shift
			out = append(out, n)
		}
		for _, c := range t.cuts {
			c.node += shift
			claims = append(claims, c)
		}
		first += uint32(t.Len())
	}
	out[0].end = uint32(len(out))
	return Tree{out, claims}
}

// Len returns the number of transactions.
func (t Tree) Len() int {
	if len(t.nodes) == 0 {
		return 0
	}
	return int(t.nodes[0].count)
}

// Nodes returns the number of leaves and inner nodes.
func (t Tree) Nodes() int { return len(t.nodes) }

// Leaves returns the number of leaves.
func (t Tree) Leaves() int {
	leaves := 0
	for i := range t.nodes {
		if t.nodes[i].kind == Leaf {
			leaves++
		}
	}
	return leaves
}

// Depth returns the number of levels: 0 for the empty tree, 1 for a leaf.
func (t Tree) Depth() int {
	depth := 0
	var open [MaxDepth]uint32 // the ends of the nodes that enclose the current node
	level := 0
	for i := range t.nodes {
		for level > 0 && open[level-1] == uint32(i) {
			level--
		}
		open[level] = t.nodes[i].end
		level++
		depth = max(depth, level)
	}
	return depth
}
