package dtt

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
)

// Claims returns every [Claim] in the tree, ordered by [Cut] node and then by [Unit].
func (t Tree) Claims() iter.Seq[Claim] {
	return func(yield func(Claim) bool) {
		for i := range t.cuts {
			for _, c := range t.cuts[i].claims {
				if !yield(c) {
					return
				}
			}
		}
	}
}

// Rename returns a copy of t in which the [Unit] u of each [Claim] is replaced by name(u). It lets a caller
// publish a tree that does not depend on the caller's own numbering of units. It fails if the function name
// fails, returns a number beyond MaxUnits, or maps two units of one [Cut] node to the same number.
func (t Tree) Rename(name func(Unit) (Unit, error)) (Tree, error) {
	out := Tree{nodes: t.nodes, cuts: make([]cut, len(t.cuts))}
	for i := range t.cuts {
		claims := slices.Clone(t.cuts[i].claims)
		for j := range claims {
			u, err := name(claims[j].Unit)
			if err != nil {
				return Tree{}, fmt.Errorf("claim of unit %d: %w", claims[j].Unit, err)
			}
			claims[j].Unit = u
		}
		slices.SortFunc(claims, func(a, b Claim) int { return cmp.Compare(a.Unit, b.Unit) })
		if !validClaims(claims) {
			return Tree{}, fmt.Errorf("cut of node %d: two units have one number, or one that is too large: %w", t.cuts[i].node, ErrAccess)
		}
		out.cuts[i] = cut{t.cuts[i].node, claims}
	}
	return out, nil
}
