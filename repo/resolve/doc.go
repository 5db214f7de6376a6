// Package resolve has the verbs that decide about single cells and transactions: resolve, the replay, repair
// and drop of what is excluded, and cherry-pick.
//
// A value that an open cell lists belongs to a transaction that the branch has seen. It is decided by a new
// transaction that writes the chosen value (choose.go), and never by an order. Orders decide transactions of
// which the rows have nothing (orders.go). A call whose function has changed is signed anew (renew.go).
//
// The package refuses to merge, and to guess: where several values could be meant, it names them.
package resolve

import (
	"aergo/repo/plumbing"
)

// Verbs are the verbs of this package on one repository.
type Verbs struct{ in *plumbing.Repository }

// Of returns the verbs on a repository.
func Of(r *plumbing.Repository) Verbs { return Verbs{r} }

// hinted is an error with the command to try.
type hinted struct {
	error
	hint string
}

func (e hinted) Unwrap() error { return e.error }

// Hint says what to type.
func (e hinted) Hint() string { return e.hint }
