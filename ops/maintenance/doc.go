// Package maintenance checks and cleans up a repository. Verify executes its blocks again, Fsck reads every
// file, GC removes unreachable objects, and Repair fixes damage.
package maintenance

import "aergo/ops/plumbing"

// Service provides the operations of this package for one repository.
type Service struct{ repo *plumbing.Repository }

// Of returns the operations for a repository.
func Of(r *plumbing.Repository) Service { return Service{r} }
