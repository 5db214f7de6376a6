package conflictsv1

import (
	"context"

	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/execution"
)

// Declarer lists the accesses of transactions.
type Declarer interface {
	Declare(tx *object.Transaction, dict any, resolver execution.Resolver, add func(execution.Access))
}

// DecisionFinder finds the transactions that resolve open conflicts. Such a transaction has an effect even if
// it changes no row.
type DecisionFinder struct {
	declarer Declarer
	disputes *Set
}

// NewDecisionFinder returns a DecisionFinder for the unresolved conflicts in a state.
func NewDecisionFinder(ctx context.Context, declarer Declarer, tree state.Tree) (*DecisionFinder, error) {
	disputes, err := Open(ctx, tree)
	return &DecisionFinder{declarer: declarer, disputes: disputes}, err
}

// HasConflicts reports whether any cell is still in conflict.
func (u *DecisionFinder) HasConflicts() bool { return u.disputes.Count() > 0 }

// Decides reports whether tx writes a cell that is in conflict, even if it writes the cell's current value.
// Later calls of Decides then treat that conflict as resolved.
func (u *DecisionFinder) Decides(tx *object.Transaction, dict any) bool {
	before := u.disputes.Count()
	if before > 0 {
		u.declarer.Declare(tx, dict, nil, func(a execution.Access) { u.disputes.Touch(a.Key, a.Part, a.Field, a.Mode) })
	}
	return u.disputes.Count() < before
}
