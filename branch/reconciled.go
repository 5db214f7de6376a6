package branch

import (
	"context"
	"fmt"

	"aergo/branch/conflictsv1"
	"aergo/consensus/directory"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/cellmerge"
	"aergo/table/execution"
)

// Merger compares the two sides of merges by the rules of one edition. A merge's producer and its validators
// ask the same one, so it is a pure function of the blocks. It is safe for concurrent use.
type Merger interface {
	// Reconcile compares the two sides of a merge.
	Reconcile(ctx context.Context, l *Ledger, m Sides) (*Reconciled, error)
}

// Sides is what a merge is made from. From edition 2 on a replay is a merge of the target with itself.
type Sides struct {
	Next           Next // the block of the merge, in which its calls run
	Target, Source Block
	Mode           object.Mode
	// Spans are the transactions that it brings; edition 1 sets what it finds in them. Later ones find those
	// of a merge by themselves.
	Spans     []Span
	Resolving *Resolving           // by the target's merge logic; nil for none
	Nodes     state.NodeReader     // reads states
	Directory *directory.Directory // that the block cites
	// OnListJoin lets the maker of a block observe the lists that edition 2 joins. Validators leave it nil.
	OnListJoin func(cellmerge.ListJoin)
}

// Reconcile compares the sides of a merge by the rules of an edition. Edition 0 compares none: see
// SettleSpans.
func (l *Ledger) Reconcile(ctx context.Context, edition uint64, m Sides) (*Reconciled, error) {
	if l.Mergers == nil || l.Mergers(edition) == nil {
		return nil, fmt.Errorf("the ledger has no merger of edition %d", edition)
	}
	if editions.Of(edition).CellMerge && edition != l.Edition {
		// A clone that is being made has no edition yet. The merger has to try calls as the block runs them.
		later := *l
		later.Edition, later.Runtime = edition, l.RuntimeOf(edition)
		l = &later
	}
	return l.Mergers(edition).Reconcile(ctx, l, m)
}

// Reconciled is what a merge has worked out before its transactions run.
type Reconciled struct {
	// Rulings say what transactions do; one without a ruling runs by its preconditions.
	Rulings map[TxID]*execution.Ruling
	// Carried are effects that the merge's author signs, each as a transaction. In edition 1 they bring
	// values of the source that none of its transactions has made, in later ones they are the choices of a
	// side.
	Carried []execution.Effect

	// From edition 2 on:

	// Spans are the transactions that the block takes, before all others.
	Spans []Span
	// Edits change the state before any of them runs, in the order of their keys: the records of what is
	// open, and rows that no transaction of the block accounts for.
	Edits []state.Edit
	// HorizonMillis is the time of the oldest block that the merge has read, beside its bases and the
	// source's own chain; 0 if it has read none.
	HorizonMillis uint64

	// In edition 1 alone:

	// Decides says that the merge decides disputes of the target, whatever transactions it brings.
	Decides bool
	// Kept are transactions that the target has excluded before and leaves out once more.
	Kept []object.Selection
	// Again are transactions that the target holds as excluded, and that come in now: the source
	// has decided the disputes that they were about.
	Again []Span

	// Source is the head that is merged.
	Source Block
	// Disputes are the cells that each transaction is left out at, and that stay so.
	Disputes map[TxID][]conflictsv1.Cell
	// Decided is what the merge's order decides.
	Decided []conflictsv1.At
	// Over is what disputes of the target are about no more, Passed what they are about from now on.
	Over, Passed []conflictsv1.At
	// Said are the decisions about cells that the target takes into account from now on.
	Said map[conflictsv1.Cell][]LeftOut
}

// begin readies the book of disputes for the merge.
func (r *Reconciled) begin(book *conflictsv1.Book) {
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
func (s *Span) ruling(index uint64) *execution.Ruling {
	if s.Reconciled == nil {
		return nil
	}
	return s.Reconciled.Rulings[TxID{Batch: s.Batch.ID, Index: index}]
}

// Left returns the effects by which what was left out of a transaction would arrive, and whether the
// merge has compared it. The nil Reconciled has compared nothing.
func (r *Reconciled) Left(batch object.Hash, index uint64) (left []execution.Effect, compared bool) {
	if r == nil || r.Rulings[TxID{Batch: batch, Index: index}] == nil {
		return nil, false
	}
	return r.Rulings[TxID{Batch: batch, Index: index}].Left, true
}
