// Package rewrite takes back and rewrites unpublished work: pending transactions, and the newest blocks of a
// branch.
//
// Package plumbing refuses to drop published blocks, unless the request forces it. Dropped blocks stay in the
// store until garbage collection, and each method is one operation, which an undo takes back.
package rewrite

import "aergo/ops/plumbing"

// Verbs are the verbs of this package on one repository.
type Verbs struct{ in *plumbing.Repository }

// Of returns the verbs on a repository.
func Of(r *plumbing.Repository) Verbs { return Verbs{r} }
