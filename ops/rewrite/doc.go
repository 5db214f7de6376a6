// Package rewrite undoes and rewrites unpublished work: pending transactions, and the newest blocks of a
// branch.
//
// Dropping a published block fails in package plumbing unless the request forces it. Dropped blocks stay in
// the store until garbage collection. Each method is a single operation, which an undo reverses.
package rewrite

import "aergo/ops/plumbing"

// Service provides the operations of this package for one repository.
type Service struct{ repo *plumbing.Repository }

// Of returns the operations for a repository.
func Of(r *plumbing.Repository) Service { return Service{r} }
