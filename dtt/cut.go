package dtt

import (
	"cmp"
	"slices"
	"sort"
)

// Limits on the values that a tree states in advance; see [Claim].
const (
	MaxClaims     = 1 << 20 // claims in a tree
	MaxClaimBytes = 1 << 20 // size of a claimed value
)

// Claim states in advance the value that a piece of state has between the two halves of a [Cut] node, so that
// the halves can run in parallel; see [Halves]. The executor defines how values are encoded, including an
// absent value.
type Claim struct {
	Unit  Unit
	Value []byte
}

// cut holds the [Claim] values of a node of kind [Cut].
type cut struct {
	node   uint32
	claims []Claim // in the order of the units
}

// Halves returns a cut: a tree in which right follows left, but may start early from values that are stated
// in advance, the claims. For each piece of state ([Unit]) on which left and right conflict, a claim must
// give its value after left has run. Running the tree verifies the claims. The claims may be in any order,
// and their values are not copied.
//
// If the claims are empty or invalid (a duplicate unit, or a limit exceeded), Halves returns Seq(left,
// right), which is always correct. Like Seq, it returns a serial tree if the result would be too large.
func Halves(left, right Tree, claims []Claim) Tree {
	claims = slices.Clone(claims)
	slices.SortFunc(claims, func(a, b Claim) int { return cmp.Compare(a.Unit, b.Unit) })
	if left.Len() == 0 || right.Len() == 0 || len(claims) == 0 || !validClaims(claims) {
		return Seq(left, right)
	}
	if left.claimCount()+right.claimCount()+len(claims) > MaxClaims {
		return Seq(left, right)
	}
	t := compose(Cut, []Tree{left, right})
	if t.Root().Kind() == Cut {
		t.cuts = slices.Insert(t.cuts, 0, cut{0, claims})
	}
	return t
}

func validClaims(claims []Claim) bool {
	for i, c := range claims {
		if c.Unit >= MaxUnits || len(c.Value) > MaxClaimBytes || i > 0 && claims[i-1].Unit == c.Unit {
			return false
		}
	}
	return true
}

// Cuts returns the number of [Cut] nodes in the tree.
func (t Tree) Cuts() int { return len(t.cuts) }

// claimCount returns the total number of values that the tree's Cut nodes state in advance (see [Claim]).
func (t Tree) claimCount() int {
	claims := 0
	for i := range t.cuts {
		claims += len(t.cuts[i].claims)
	}
	return claims
}

// cutsBefore returns the number of [Cut] nodes that precede the given node. If the node is itself a Cut, the
// result is its index in t.cuts.
func (t Tree) cutsBefore(node uint32) int {
	return sort.Search(len(t.cuts), func(i int) bool { return t.cuts[i].node >= node })
}

// right returns the index of the second child of the [Cut] node that c describes.
func (t Tree) right(c *cut) uint32 { return t.nodes[c.node+1].end }
