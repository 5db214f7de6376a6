package conflictsv1

import (
	"context"

	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/execution"
)

// Declarer says what transactions access.
type Declarer interface {
	Declare(tx *object.Transaction, dict any, resolver execution.Resolver, add func(execution.Access))
}

// Undecided tells which transactions decide open disputes, though they may change nothing.
type Undecided struct {
	declarer Declarer
	book     *Book
}

// NewUndecided returns the open disputes of a state.
func NewUndecided(ctx context.Context, declarer Declarer, tree state.Tree) (*Undecided, error) {
	book, err := Open(ctx, tree)
	return &Undecided{declarer: declarer, book: book}, err
}

// Decides says whether a transaction edits a cell that is in dispute, also by what it holds already.
// After that it is in dispute no more.
func (u *Undecided) Decides(tx *object.Transaction, dict any) bool {
	before := u.book.Count()
	if before > 0 {
		u.declarer.Declare(tx, dict, nil, func(a execution.Access) { u.book.Touch(a.Key, a.Part, a.Field, a.Mode) })
	}
	return u.book.Count() < before
}
