package branch

import (
	"context"
	"fmt"

	"aergo/branch/dispute"
	"aergo/contract"
	"aergo/repo/object"
	"aergo/repo/state"
)

// Merger compares the two sides of merges by the rules of one edition. Who makes a merge and who validates
// it ask the same one, so it is a pure function of the blocks. It is safe for concurrent use.
type Merger interface {
	// Reconcile compares the two sides of a merge of source into target, whose transactions are in spans,
	// and sets what it finds in them. resolving, which may be nil, is by the target's merge logic. States
	// are read through nodes.
	Reconcile(ctx context.Context, l *Ledger, nodes state.NodeReader, target, source Block, mode object.Mode,
		spans []Span, resolving *Resolving) (*Reconciled, error)
}

// MergerOf returns what compares the sides of merges of an edition. Edition 0 has none: see SettleSpans.
func (l *Ledger) MergerOf(edition uint64) (Merger, error) {
	if l.Mergers != nil {
		if m := l.Mergers(edition); m != nil {
			return m, nil
		}
	}
	return nil, fmt.Errorf("the ledger has no merger of edition %d", edition)
}

// Reconciled is what a merge has found out beforehand.
type Reconciled struct {
	// Decides says that the merge decides disputes of the target, whatever transactions it brings.
	Decides bool
	// Carried are the effects by which values of the source arrive that none of its transactions has
	// made. Who merges signs them.
	Carried []contract.Effect
	// Kept are transactions that the target has excluded before and leaves out once more.
	Kept []object.Selection
	// Again are transactions that the target holds as excluded, and that come in now: the source
	// has decided the disputes that they were about.
	Again []Span

	// Source is the head that is merged.
	Source Block
	// Rulings say what transactions do; one without a ruling runs by its preconditions.
	Rulings map[TxID]*contract.Ruling
	// Disputes are the cells that each transaction is left out at, and that stay so.
	Disputes map[TxID][]dispute.Cell
	// Decided is what the merge's order decides.
	Decided []dispute.At
	// Over is what disputes of the target are about no more, Passed what they are about from now on.
	Over, Passed []dispute.At
	// Said are the decisions about cells that the target takes into account from now on.
	Said map[dispute.Cell][]LeftOut
}

// begin readies the book of disputes for the merge.
func (r *Reconciled) begin(book *dispute.Book) {
	for _, p := range r.Decided {
		book.Rule(p.Cell, p.LeftOut)
	}
	for _, p := range r.Over {
		book.Settle(p.Cell, func(l LeftOut) bool { return l == p.LeftOut })
	}
	for _, p := range r.Passed {
		book.Add(p.Cell, p.LeftOut)
	}
	for c, disputes := range r.Said {
		book.Said(c, disputes)
	}
}

// ruling returns what has been found out about a transaction of the span, nil for nothing.
func (s *Span) ruling(index uint64) *contract.Ruling {
	if s.Reconciled == nil {
		return nil
	}
	return s.Reconciled.Rulings[TxID{Batch: s.Batch.ID, Index: index}]
}

// Left returns the effects by which what was left out of a transaction would arrive, and whether the
// merge has compared it. The nil Reconciled has compared nothing.
func (r *Reconciled) Left(batch object.Hash, index uint64) (left []contract.Effect, compared bool) {
	if r == nil || r.Rulings[TxID{Batch: batch, Index: index}] == nil {
		return nil, false
	}
	return r.Rulings[TxID{Batch: batch, Index: index}].Left, true
}
