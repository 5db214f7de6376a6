package sqledit

import (
	"context"

	"aergo/ops/edit"
	"aergo/ops/query"
)

// IsOn reports whether the transaction starts from the state of a loaded Base.
func (t *Transaction) IsOn(b edit.Base) bool { return b.Root() == t.opts.Base.Root() }

// Snapshot returns the state from which the transaction starts.
func (t *Transaction) Snapshot() query.Snapshot { return t.initial }

// Follow moves the transaction, with its changes and savepoints, to the state of a loaded Base. Unlike
// Replay, it runs no statement again. See [edit.Draft.Rebase] for isWritten and the errors.
func (t *Transaction) Follow(on edit.Base, isWritten func(key []byte) bool) error {
	if t.draft != nil && !t.IsOn(on) {
		t.point = point{}
		if err := t.draft.Rebase(on, isWritten); err != nil {
			return err
		}
		t.hasFollowed = true
	}
	t.opts.Base, t.initial = on, on.State().Shared()
	return nil
}

// An Attempt is a run of a Step that can be taken back.
type Attempt struct {
	tx           *Transaction
	from         point
	steps        int
	writtenBytes int64
}

// BeginAttempt must be called right before RunStep(s), for a step that writes. All attempts at s draw the
// same numbers.
func (t *Transaction) BeginAttempt(ctx context.Context, s *Step) (Attempt, error) {
	if err := t.openDraft(ctx); err != nil {
		return Attempt{}, err
	}
	if s.drawn == nil {
		s.drawn = map[string][]int64{}
	}
	t.changesAll = t.changesAll || s.Defines // so that Tables lists no earlier writes
	from, err := t.present()
	return Attempt{tx: t, from: from, steps: len(t.history.steps), writtenBytes: t.writtenBytes}, err
}

// Tables returns the sorted names of the tables that a step which Defines has written or defined.
func (a Attempt) Tables() []string { return a.tx.draft.TablesSince(a.from.hashed.mark) }

// TakeBack discards the step and its changes.
func (a Attempt) TakeBack() error {
	a.tx.draft.Rewind(a.from.hashed.mark)
	a.tx.point = point{}
	a.tx.history.truncate(a.steps)
	a.tx.writtenBytes = a.writtenBytes
	return a.from.repeat(a.tx.draft)
}
