package branch

import (
	"bytes"
	"context"
	"slices"

	"aergo/branch/conflicts"
	"aergo/branch/conflictsv1"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/cellmerge"
	"aergo/table/execution"
)

// An executor keeps the state's records of open conflicts up to date. Edition 0 has none, edition 1 uses
// package conflictsv1, and later editions use package conflicts. In later editions, edits still resolve
// conflicts that edition 1 recorded, until a merge converts the records.

// SetReconciliation passes the Merger's result to the executor. It must be called before the merge's
// transactions run.
func (x *Executor) SetReconciliation(r *Reconciliation) { x.reconciliation = r }

// Opened returns the cells that were open before a merge's transactions ran, if the Merger has listed them.
func (x *Executor) Opened() conflicts.Known { return x.opened }

// loadConflicts applies the state edits of a merge's [Reconciliation], if they have not been applied yet, and
// opens the conflict records.
func (x *Executor) loadConflicts(ctx context.Context) (err error) {
	reconciliation := x.reconciliation
	x.reconciliation = nil
	if !editions.Of(x.edition).RecordsConflicts {
		return nil
	}
	if reconciliation != nil {
		if err := x.applyEdits(ctx, reconciliation.Edits); err != nil {
			return err
		}
		x.opened = conflicts.Known{Root: x.tree.Root(), Cells: reconciliation.Opened}
	}
	if x.disputes == nil {
		if x.disputes, err = conflictsv1.Open(ctx, x.tree); err != nil {
			return err
		}
	}
	if reconciliation != nil {
		reconciliation.applyDisputes(x.disputes)
	}
	switch {
	case x.conflicts != nil: // the context of an earlier run may have ended
		x.conflicts.ReadFrom(ctx, x.tree)
	case editions.Of(x.edition).CellMerge:
		x.conflicts, err = conflicts.Open(ctx, x.tree)
	}
	return err
}

// countConflicts runs after the last transaction of a block. It updates the recorded number of transactions
// that have values in open conflicts, and adds or removes the index of waiting transactions. It compares the
// states before and after the block, so the result does not depend on which code wrote the conflict records,
// or in how many runs.
//
// A block that changes nothing leaves the state as it is, even if the state is from an earlier edition and
// lacks the number. Otherwise a protected branch would not accept the empty block that upgrades its edition.
func (x *Executor) countConflicts(ctx context.Context) error {
	if !editions.Of(x.edition).CountsConflicts || x.next.Parent == nil {
		return nil
	}
	if len(x.entries) == 0 && x.tree.Root() == x.next.parentState() {
		return nil
	}

	edits, err := conflicts.Recount(ctx, state.New(x.nodes, x.next.parentState()), x.tree, x.opened)
	if err != nil {
		return err
	}
	if err := x.applyEdits(ctx, edits); err != nil || !editions.Of(x.edition).IndexesWaiting {
		return err
	}
	if edits, err = conflicts.Reindex(ctx, x.tree); err != nil {
		return err
	}
	return x.applyEdits(ctx, edits)
}

// saveConflicts writes the conflict records that have changed.
func (x *Executor) saveConflicts(ctx context.Context) error {
	if x.disputes != nil {
		if err := x.applyEdits(ctx, x.disputes.Edits()); err != nil {
			return err
		}
	}
	if x.conflicts == nil {
		return nil
	}
	if err := x.conflicts.Err(); err != nil {
		return err
	}
	return x.applyEdits(ctx, x.conflicts.Edits())
}

func (x *Executor) applyEdits(ctx context.Context, edits []state.Edit) (err error) {
	if len(edits) > 0 {
		x.tree, err = x.tree.Update(ctx, x.writer, edits, x.pool.Workers())
	}
	return err
}

// watchedEffects returns deep copies of the row changes in effects for which set may have to update its
// conflict records: see conflicts.Set.Watches.
func watchedEffects(set *conflicts.Set, effects []execution.Effect) (out []execution.Effect) {
	if set == nil || !set.IsWatching() {
		return nil
	}
	for _, e := range effects {
		if !set.Watches(e.Key) {
			continue
		}
		e.Key = bytes.Clone(e.Key)
		e.Row = bytes.Clone(e.Row)
		e.Fields = slices.Clone(e.Fields)
		for i := range e.Fields {
			e.Fields[i].Value = bytes.Clone(e.Fields[i].Value)
		}
		out = append(out, e)
	}
	return out
}

// recordOutcome updates the block's flags and the conflict records with the outcome of transaction i.
func (x *Executor) recordOutcome(span *Span, i int) {
	s := x.stage
	it, d := &s.txs[i], &s.results[i]
	x.isTimed = x.isTimed || d.isTimed
	x.isOpaque = x.isOpaque || d.hasDeltas && !span.Decided && editions.Of(x.edition).CellMerge
	if x.disputes != nil && (x.conflicts == nil || x.disputes.Count() > 0 && d.exclusion == nil) {
		s.recordDisputes(x.disputes, span, i)
	}
	if x.conflicts == nil || span.Merged && span.Decided || it.ruling != nil {
		return // the Merger has already written the records
	}

	id := TxID{Batch: span.Batch.ID, Index: it.index}
	switch {
	case d.verdict == object.VerdictDropped:
		x.conflicts.Decide(id, cellmerge.GivenUp)
	case d.exclusion != nil:
		waits := conflicts.Status{Decision: x.conflicts.Status(id).Decision, IsAbsent: true}
		if len(d.exclusion.Key) > 0 {
			cell := s.conflictCells(i, d.exclusion)[0]
			waits.Row = cell.Key
			waits.Field = cell.Field
			waits.EndsByEdit = !span.Merged
		}
		if !span.Replayed {
			x.conflicts.SetStatus(id, waits)
		}
	case span.Replayed:
		x.conflicts.Decide(id, cellmerge.Done)
	}

	isCall := it.tx.Kind == object.TransactionCall || editions.Of(x.edition).WritesAfterCalls && it.tx.RevertsCall()
	for j := range d.watched {
		if isCall {
			x.conflicts.ApplyCall(&d.watched[j])
		} else if !span.Merged && x.conflicts.ApplyEdit(&d.watched[j]) {
			x.isOpaque = true
		}
	}
}
