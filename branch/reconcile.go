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

// Merger compares the two sides of a merge by the rules of one edition. The producer and all validators must
// get the same answer, so it may depend only on the blocks. It is safe for concurrent use.
type Merger interface {
	// Reconcile compares the two sides of a merge.
	Reconcile(ctx context.Context, l *Ledger, m Sides) (*Reconciliation, error)
}

// Sides is the input of a Merger. From edition 2 on, a replay is a merge of the target with itself.
type Sides struct {
	Next           NextBlock // the merge block, in which calls run
	Target, Source Block
	Mode           object.Mode
	// Spans are the transactions of a replay or, in edition 1, of a merge, which the Merger annotates in
	// place. Later editions find the transactions of a merge themselves.
	Spans     []Span
	Resolving *ResolverSession     // the target's merge logic, or nil
	Nodes     state.NodeReader     // reads states
	Directory *directory.Directory // the version that the block cites
	// OnListJoin is called for each list that both sides have changed and that edition 2 merges element by
	// element. It only informs the block's producer; validators leave it nil.
	OnListJoin func(cellmerge.ListJoin)
	// StaysDeleted lets the block's producer choose the deletion for a row whose existence is in conflict.
	// The only effect of the choice is to add to Reconciliation.Carried. Validators leave it nil.
	StaysDeleted func(row string, merged *cellmerge.RowResult) bool
}

// Reconcile compares the sides of a merge by the given edition. Edition 0 has no Merger; see SettleSpans.
func (l *Ledger) Reconcile(ctx context.Context, edition uint64, m Sides) (*Reconciliation, error) {
	if l.Mergers == nil || l.Mergers(edition) == nil {
		return nil, fmt.Errorf("the ledger has no merger of edition %d", edition)
	}
	if editions.Of(edition).CellMerge && edition != l.Edition {
		// l.Edition is not set yet during a clone, but the Merger must try out contract calls with the
		// runtime of the block's edition.
		later := *l
		later.Edition = edition
		later.Runtime = l.RuntimeOf(edition)
		l = &later
	}
	return l.Mergers(edition).Reconcile(ctx, l, m)
}

// Reconciliation is a Merger's result: everything that is determined before the merge's transactions run.
type Reconciliation struct {
	// Rulings prescribe the effects of transactions. A transaction without a ruling runs by its
	// preconditions.
	Rulings map[TxID]*execution.Ruling
	// Carried are extra effects that the merge's author signs, each as a new transaction. In edition 1 they
	// bring in the source's values that no transaction of the source produces. In later editions they record
	// how the author has resolved conflicts.
	Carried []execution.Effect

	// The following fields are used from edition 2 on.

	// Spans are the transactions that the block must begin with.
	Spans []Span
	// Edits are applied to the state before any transaction runs, and are sorted by key. They hold the
	// conflict records, and row changes that belong to no transaction of the block.
	Edits []state.Edit
	// HorizonMillis is the time that the merge's header must state; see Horizon.
	HorizonMillis uint64
	// Adoption is set if the maker of the block need not run Spans; see Executor.Adopt.
	Adoption *Adoption
	// SourceRow is passed on to the merged transactions; see execution.MergeContext.
	SourceRow execution.RowReader

	// The following fields are used only in edition 1.

	// Decides is set if the merge resolves conflicts of the target, even if it brings no transaction.
	Decides bool
	// Kept are transactions that the target had excluded and excludes again.
	Kept []object.Selection
	// Again are transactions that the target had excluded and now applies, since the source has resolved
	// their conflicts.
	Again []Span

	// Source is the head that is merged.
	Source Block
	// Disputes lists, for each excluded transaction, the cells whose conflicts stay open.
	Disputes map[TxID][]conflictsv1.Cell
	// Decided are the conflicts that the merge order resolves by choosing a side.
	Decided []conflictsv1.CellTx
	// Over lists the conflicts that are removed from the target's records without a decision, and Passed the
	// conflicts that are added to them.
	Over, Passed []conflictsv1.CellTx
	// Said are the source's decisions that the target adopts, by cell.
	Said map[conflictsv1.Cell][]DisputedTx
}

// applyDisputes applies the merge's changes to the conflict records of edition 1.
func (r *Reconciliation) applyDisputes(set *conflictsv1.Set) {
	for _, p := range r.Decided {
		set.DecideByMerge(p.Cell, p.ExcludedTx)
	}
	for _, p := range r.Over {
		set.Remove(p.Cell, func(l DisputedTx) bool { return l == p.ExcludedTx })
	}
	for _, p := range r.Passed {
		set.Add(p.Cell, p.ExcludedTx)
	}
	for c, disputes := range r.Said {
		set.AdoptDecisions(c, disputes)
	}
}

// ruling returns the ruling for the transaction with the given index in the span's batch, or nil.
func (s *Span) ruling(index uint64) *execution.Ruling {
	if s.Reconciled == nil {
		return nil
	}
	return s.Reconciled.Rulings[TxID{Batch: s.Batch.ID, Index: index}]
}

// Left returns the effects that the merge leaves out of a transaction because they conflict, and whether the
// transaction has an entry in Rulings. r may be nil.
func (r *Reconciliation) Left(batch object.Hash, index uint64) (left []execution.Effect, compared bool) {
	if r == nil || r.Rulings[TxID{Batch: batch, Index: index}] == nil {
		return nil, false
	}
	return r.Rulings[TxID{Batch: batch, Index: index}].Left, true
}
