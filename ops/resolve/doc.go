// Package resolve implements the operations that decide individual cells and transactions: resolve,
// cherry-pick, and the replay, repair and drop of excluded transactions.
//
// There are three mechanisms. A candidate value of an open cell comes from a transaction that the branch has
// already seen, so it is decided by a new transaction that writes the chosen value (choose.go). A transaction
// that has left no trace in the rows is decided by a signed order (orders.go). A contract call whose function
// has changed is signed again (renew.go).
//
// If a request could mean several values, it fails with an error that lists them.
package resolve

import "aergo/ops/plumbing"

// Service provides the operations of this package for one repository.
type Service struct{ in *plumbing.Repository }

// Of returns the operations for a repository.
func Of(r *plumbing.Repository) Service { return Service{r} }
