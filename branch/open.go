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

// An executor keeps the records of what is open up to date: none in edition 0, those of package conflictsv1 in
// edition 1, and those of package conflicts from edition 2 on. There edits go on deciding what edition 1 has
// recorded, until a merge takes that over.

// Merges tells the executor what a merge has found out. It comes before the merge's transactions.
func (x *Executor) Merges(r *Reconciled) { x.merging = r }

// openBook readies the records of what is open.
func (x *Executor) openBook(ctx context.Context) (err error) {
	found := x.merging
	x.merging = nil
	if !editions.Of(x.edition).RecordsConflicts {
		return nil
	}
	if found != nil {
		if err := x.edit(ctx, found.Edits); err != nil {
			return err
		}
	}
	if x.book == nil {
		if x.book, err = conflictsv1.Open(ctx, x.tree); err != nil {
			return err
		}
	}
	if found != nil {
		found.begin(x.book)
	}
	if editions.Of(x.edition).CellMerge && x.open == nil {
		x.open, err = conflicts.Open(ctx, x.tree)
	}
	return err
}

// closeBook writes the records that have changed.
func (x *Executor) closeBook(ctx context.Context) error {
	if x.book != nil {
		if err := x.edit(ctx, x.book.Edits()); err != nil {
			return err
		}
	}
	if x.open == nil {
		return nil
	}
	return x.edit(ctx, x.open.Edits())
}

func (x *Executor) edit(ctx context.Context, edits []state.Edit) (err error) {
	if len(edits) > 0 {
		x.tree, err = x.tree.Update(ctx, x.writer, edits, x.pool.Workers())
	}
	return err
}

// watched returns copies of the effects that a book has to be told of.
func watched(book *conflicts.Book, effects []execution.Effect) (out []execution.Effect) {
	if book == nil || !book.IsWatching() {
		return nil
	}
	for _, e := range effects {
		if !book.Watches(e.Key) {
			continue
		}
		e.Key, e.Row, e.Fields = bytes.Clone(e.Key), bytes.Clone(e.Row), slices.Clone(e.Fields)
		for i := range e.Fields {
			e.Fields[i].Value = bytes.Clone(e.Fields[i].Value)
		}
		out = append(out, e)
	}
	return out
}

// note enters in the books what became of item i of the stage.
func (x *Executor) note(span *Span, i int) {
	s := x.scratch
	it, d := &s.items[i], &s.decisions[i]
	x.isTimed = x.isTimed || d.isTimed
	x.isOpaque = x.isOpaque || d.hasDeltas && !span.Decided && editions.Of(x.edition).CellMerge
	if x.book != nil && (x.open == nil || x.book.Count() > 0 && d.exclusion == nil) {
		s.note(x.book, span, i)
	}
	if x.open == nil || span.Merged && span.Decided || span.ruling(it.index) != nil {
		return // the law has said what is open afterwards
	}
	switch id := (TxID{Batch: span.Batch.ID, Index: it.index}); {
	case d.verdict == object.VerdictDropped:
		x.open.Decide(id, cellmerge.GivenUp)
	case d.exclusion != nil:
		waits := conflicts.Standing{Decision: x.open.Standing(id).Decision, IsAbsent: true}
		if len(d.exclusion.Key) > 0 {
			cell := s.cellsOf(i, d.exclusion)[0]
			waits.Row, waits.Field, waits.EndsByEdit = cell.Key, cell.Field, !span.Merged
		}
		if !span.Replayed {
			x.open.SetStanding(id, waits)
		}
	case span.Replayed:
		x.open.Decide(id, cellmerge.Done)
	}
	for j := range d.watched {
		if it.tx.Kind == object.TransactionCall {
			x.open.Call(&d.watched[j])
		} else if !span.Merged && x.open.Edit(&d.watched[j]) {
			x.isOpaque = true
		}
	}
}
