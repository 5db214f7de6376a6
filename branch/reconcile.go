package branch

import (
	"context"
	"fmt"

	"aergo/branch/chain"
	"aergo/branch/conflicts"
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

// Sides is the input of a Merger. From edition 2 on, a Merger also handles replays of excluded transactions,
// which it treats as merges of the target with itself.
type Sides struct {
	Next           NextBlock // the merge block, in which calls run
	Target, Source Block
	Mode           object.Mode
	IsReplay       bool
	Holds          []object.Hold // those of the order
	// Spans are the transactions of a replay or, in edition 1, of a merge. The Merger annotates them in
	// place. The Mergers of later editions find the transactions of a merge themselves.
	Spans     []Span
	Resolving *ResolverSession     // the target's merge logic, or nil
	Nodes     state.NodeReader     // reads states
	Directory *directory.Directory // the version that the block cites
	// Settle lets the block's producer resolve the conflicts of a row. It returns the values to write, by
	// field. They only add to Reconciliation.Carried, which the merge's author signs. Validators leave
	// Settle nil.
	Settle func(row string, merged *cellmerge.RowResult) map[string][]byte
}

// Reconcile compares the sides of a merge by the given edition. Edition 0 has no Merger; see SettleSpans.
func (l *Ledger) Reconcile(ctx context.Context, edition uint64, m Sides) (*Reconciliation, error) {
	if l.Mergers == nil || l.Mergers(edition) == nil {
		return nil, fmt.Errorf("the ledger has no merger of edition %d", edition)
	}
	if editions.Of(edition).CellMerge && edition != l.Edition {
		// During a clone, l.Edition is not set yet. But the Merger makes dry runs of contract calls, which
		// must use the runtime of the block's edition.
		later := *l
		later.Edition = edition
		later.Runtime = l.RuntimeOf(edition)
		l = &later
	}
	return l.Mergers(edition).Reconcile(ctx, l, m)
}

// Reconciliation is a Merger's result: everything that is determined before the merge's transactions run.
type Reconciliation struct {
	// Rulings gives, per transaction, the changes that the merge applies and the changes that it leaves out.
	// A transaction without an entry runs normally, subject to its preconditions.
	Rulings map[TxID]*execution.Ruling
	// Carried are extra changes to rows that the merge's author signs, each as a new transaction. In edition
	// 1 they bring in the source's values that no transaction of the source produces. In later editions they
	// record how the author has resolved conflicts.
	Carried []execution.Effect

	// The following fields are used from edition 2 on.

	// Spans are the ranges of transactions with which the merge block must begin.
	Spans []Span
	// Edits are applied to the state before any transaction runs, and are sorted by key. They hold the
	// conflict records, and row changes that belong to no transaction of the block.
	Edits []state.Edit
	// Opened, unless it is empty, has all cells that are open after Edits; see conflicts.Known.
	Opened []conflicts.OpenCell
	// Chunks has those of Spans that the Merger has in memory anyway, so that they are decoded once.
	Chunks map[chain.ChunkID]*object.Chunk
	// HorizonMillis is the time of the oldest block that is read to validate the merge, as [Horizon] defines
	// it. The merge's header must state this time.
	HorizonMillis uint64
	// Adoption is set if the maker of the block can take over existing results instead of running the
	// transactions in Spans; see Executor.Adopt.
	Adoption *Adoption
	// SourceRow reads a row of the merge's source branch. It is made available to the merged transactions;
	// see [execution.MergeContext].
	SourceRow execution.RowReader

	// The following fields are used only in edition 1.

	// Again lists the transactions that the target had excluded and now applies, since the source has
	// resolved their conflicts.
	Again []Span

	// Source is the head that is merged.
	Source Block
	// Disputes lists, for each excluded transaction, the cells whose conflicts stay open.
	Disputes map[TxID][]conflictsv1.Cell
	// Decided are the conflicts that the merge order resolves by choosing a side.
	Decided []conflictsv1.CellTx
	// Over lists the conflicts that the merge removes from the target's conflict records although nobody has
	// resolved them. Passed lists the conflicts that it adds to these records.
	Over, Passed []conflictsv1.CellTx
	// Said holds, by cell, the resolutions of conflicts that were made on the source and that the target
	// adopts.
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

// ruling returns the outcome that a merge has computed in advance for the transaction with the given index in
// the span's batch, or nil if there is none.
func (s *Span) ruling(index uint64) *execution.Ruling {
	if s.Reconciled == nil {
		return nil
	}
	return s.Reconciled.Rulings[TxID{Batch: s.Batch.ID, Index: index}]
}
