// Package explain reports why a transaction was excluded: the conflicting cells, their values on each side
// and in the common base, the authors of these values, and the transaction's verdicts on other branches.
//
// It only reads. Package resolve has the operations that decide a conflict.
package explain

import "aergo/ops/plumbing"

// Service provides the operations of this package for one repository.
type Service struct{ repo *plumbing.Repository }

// Of returns the operations for a repository.
func Of(r *plumbing.Repository) Service { return Service{r} }
