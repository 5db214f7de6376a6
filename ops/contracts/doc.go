// Package contracts stores contracts as ordinary rows of a table, and calls them. There are two kinds:
// resolvers, whose rules decide merge conflicts, and programs, whose functions users call.
//
// Packages contract/resolver and contract/vm execute them.
package contracts

import "aergo/ops/plumbing"

// Service provides the operations of this package for one repository.
type Service struct{ repo *plumbing.Repository }

// Of returns the operations for a repository.
func Of(r *plumbing.Repository) Service { return Service{r} }
