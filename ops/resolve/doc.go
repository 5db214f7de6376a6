// Package resolve has the verbs that decide single cells and transactions: resolve, cherry-pick, and the
// replay, repair and drop of excluded transactions.
//
// A value that an open cell lists belongs to a transaction that the branch has already seen. It is decided by
// a new transaction that writes the chosen value (choose.go), never by an order. Orders decide transactions
// that have left no trace in the rows (orders.go). A call whose function has changed is signed again
// (renew.go).
//
// The package refuses to merge, and to guess: if several values could be meant, it names them.
package resolve

import "aergo/ops/plumbing"

// Verbs are the verbs of this package on one repository.
type Verbs struct{ in *plumbing.Repository }

// Of returns the verbs on a repository.
func Of(r *plumbing.Repository) Verbs { return Verbs{r} }
