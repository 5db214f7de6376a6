// Package query reads rows, schemas and history at any revision.
//
// It never modifies the repository and takes no lock.
package query

import "aergo/ops/plumbing"

// Service provides the operations of this package for one repository.
type Service struct{ repo *plumbing.Repository }

// Of returns the operations for a repository.
func Of(r *plumbing.Repository) Service { return Service{r} }
