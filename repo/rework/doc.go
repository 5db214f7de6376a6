// Package rework takes back and rewrites unpublished work: pending transactions, and the newest blocks of a
// branch.
//
// It refuses to take back what a remote has, unless it is forced to: merged again, it would count twice. What
// it drops stays in the store until garbage collection, and each of its verbs is one operation, which an undo
// takes back.
package rework

import "aergo/repo/plumbing"

// Verbs are the verbs of this package on one repository.
type Verbs struct{ in *plumbing.Repository }

// Of returns the verbs on a repository.
func Of(r *plumbing.Repository) Verbs { return Verbs{r} }
