package sqledit

import (
	"context"
	"errors"

	"aergo/ops/edit"
	"aergo/ops/plumbing"
)

// WriteTo writes the changes to a script. Its state must be the transaction's own, or one in which
// CompareRows finds no difference. If asOne is set, it writes one aergo transaction, rather than one per row.
// No statement may run afterwards.
func (t *Transaction) WriteTo(ctx context.Context, s *edit.Script, asOne bool) error {
	if !t.HasChanges() {
		return nil
	}
	if err := t.checkConstraints(ctx); err != nil {
		return err
	}

	record, err := t.record(ctx)
	if err != nil {
		return err
	}
	t.draft.SetRecord(record, listData(t.history.footprint.Writes))
	if err := t.draft.WriteTo(s, asOne); err != nil {
		return err
	}
	t.isWritten, t.written = true, record
	return nil
}

// RestsOnReads reports whether the changes depend on rows that the transaction does not write, as those of a
// definition do.
func (t *Transaction) RestsOnReads() bool {
	return t.checksReads || t.draft != nil && t.draft.Defines()
}

// CompareRows reports whether the rows that the transaction writes differ in the state now, or break a rule
// there. If not, and a check has to run again, the transaction moves to that state.
func (t *Transaction) CompareRows(now edit.Base) (differ bool, err error) {
	if t.checksReads || t.checksRules || t.deferred != nil {
		err = t.Follow(now, func([]byte) bool { return true })
	} else {
		err = t.draft.CheckDisjoint(now)
	}
	return errors.Is(err, edit.ErrOverlap), plumbing.Ignore(err, edit.ErrOverlap)
}

// KeepsWrittenRow reports whether a row that the transaction writes stays as it was.
func (t *Transaction) KeepsWrittenRow() (bool, error) {
	if t.draft == nil {
		return false, nil
	}
	return t.draft.KeepsWrittenRow()
}

// checkConstraints runs the deferred checks, and those that have passed only on an earlier state.
func (t *Transaction) checkConstraints(ctx context.Context) error {
	if err := t.RunDeferred(ctx); err != nil {
		return err
	}
	if !t.checksReads || !t.hasFollowed {
		return nil
	}
	after, err := t.draft.State()
	if err != nil {
		return err
	}
	r := t.opts.Repo
	return r.Opts.Constraints.Check(ctx, r, plumbing.Transition{Ledger: after.Ledger, Before: t.initial.Tree, After: after.Tree})
}

// RunDeferred runs the checks that are deferred until the commit.
func (t *Transaction) RunDeferred(ctx context.Context) error {
	if t.deferred == nil {
		return nil
	}
	return t.Inspect(ctx, t.deferred.Run)
}
