// Package contracts stores contracts, as ordinary rows of a table, and calls them. There are two kinds:
// resolvers, whose rules decide the conflicts of merges, and programs, whose functions people call.
//
// It refuses to run them itself: packages contract/resolver and contract/vm do.
package contracts

import "aergo/ops/plumbing"

// Verbs are the verbs of this package on one repository.
type Verbs struct{ in *plumbing.Repository }

// Of returns the verbs on a repository.
func Of(r *plumbing.Repository) Verbs { return Verbs{r} }
