package directorytree

import "aergo/repo/ref"

// Place calls Prove.
//
// Deprecated: use Prove.
func (t *Tree) Place(name ref.Name) (InclusionProof, bool) {
	return t.Prove(name)
}
