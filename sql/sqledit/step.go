package sqledit

import (
	"context"
	"hash/maphash"

	"aergo/ops/edit"
	"aergo/sql/builtin"
	"aergo/table"
	"aergo/table/migration"
)

// Step is a statement that the caller executes itself. A Transaction records it, and replays it on a later
// state if other writers have changed the same rows before the commit.
type Step struct {
	Changes   bool // the step may write
	Defines   bool // the step may change schemas; implies Changes
	SizeBytes int  // the approximate memory that Run retains
	// IsSeparate makes its rows a transaction of their own, as outside BEGIN. See edit.Draft.Cut.
	IsSeparate bool
	Run        func(ctx context.Context, w *Workspace) error

	// These serve the record of a migration. Describe is called during or after Run. It is nil if Run needs
	// more than the text of a statement.
	Footprint
	Describe func() migration.Statement

	drawn      map[string][]int64 // the results of Workspace.Draw
	keyMark    string             // see takeKeyMark
	isRepeated bool
}

// Workspace gives a Step access to the repository.
type Workspace struct {
	// Source reads the repository. If a read is made with the [Step]'s context.Context and names no revision,
	// it sees the state at the start of that Step.
	Source builtin.Source
	// Script holds the transaction's changes. It is nil for a [Step] that only reads.
	Script *edit.Script
	// IsReplay is set if this [Step] of the SQL transaction has run before, so the client already has its
	// result.
	IsReplay    bool
	MemoryBytes int64 // the memory limit for a query

	tx     *Transaction
	answer *maphash.Hash // nil if the work is not recorded
	step   *Step         // nil if the work is not recorded
	draws  map[string]int

	isUpdateDescribed bool
}

// RunStep runs the statement s, and records it so that the transaction can replay it on a later state.
func (t *Transaction) RunStep(ctx context.Context, s Step) error { return t.runStep(ctx, s, false) }

func (t *Transaction) runStep(ctx context.Context, s Step, isReplay bool) error {
	changes := s.Changes || s.Defines
	t.changesAll = t.changesAll || s.Defines
	w := t.newWorkspace()
	w.IsReplay = isReplay
	if changes {
		if err := t.openDraft(ctx); err != nil {
			return err
		}
		w.Script = t.draft.Script
	}
	if s.Defines {
		t.draft.Savepoint()
	}
	if changes && s.IsSeparate {
		t.draft.Cut()
	}
	ctx, err := t.Context(ctx)
	if err != nil {
		return err
	}

	record := &historyEntry{step: &s, changes: changes}
	t.history.record(record, int64(s.SizeBytes), t.opts.WriteBytes)
	t.share.historyBytes = min(t.history.sizeBytes, t.opts.WriteBytes)
	if err := t.share.grow(); err != nil {
		return err
	}
	w.answer = &record.answer
	w.step = &s
	err = s.Run(ctx, w)
	record.isComplete = err == nil
	if err == nil && changes && !s.isRepeated {
		return t.noteIdleStep(ctx)
	}
	return err
}

// Inspect calls fn with a read-only workspace. The transaction does not depend on the data that fn reads.
func (t *Transaction) Inspect(ctx context.Context, fn func(ctx context.Context, w *Workspace) error) error {
	ctx, err := t.Context(ctx)
	if err != nil {
		return err
	}
	return fn(ctx, t.newWorkspace())
}

func (t *Transaction) newWorkspace() *Workspace {
	return &Workspace{Source: t.opts.Source, MemoryBytes: t.opts.MemoryBytes, tx: t}
}

// Write adds the operations on one row to the script. It fails if the transaction grows too large.
func (w *Workspace) Write(specs ...table.Spec) error {
	if err := w.tx.countWrite(specs); err != nil {
		return err
	}
	if err := w.Script.Write(specs); err != nil {
		return err
	}
	w.tx.keep(write{specs: specs})
	return nil
}

// NoteRewrite makes the transaction depend on a row as if it had changed the row.
func (w *Workspace) NoteRewrite(r edit.Rewrite) {
	w.tx.draft.NoteRewrite(r)
	w.tx.keep(write{rewrite: r})
}

// Observe records part of the result of the current [Step]. If the Step gives a different result when it is
// replayed on a newer state, the commit fails with ErrOvertaken.
func (w *Workspace) Observe(answer []byte) {
	if w.answer != nil {
		_, _ = w.answer.Write(answer) // never fails
	}
}

// Draw calls next for the next value of a sequence, and records the result. When the current [Step] runs
// again, Draw returns the recorded results instead, since the client may have seen them.
func (w *Workspace) Draw(sequence string, next func() (int64, error)) (int64, error) {
	if w.step == nil {
		return next()
	}
	if w.draws == nil {
		w.draws = map[string]int{}
	}
	if w.step.drawn == nil {
		w.step.drawn = map[string][]int64{}
	}

	i, drawn := w.draws[sequence], w.step.drawn
	if i == len(drawn[sequence]) {
		n, err := next()
		if err != nil {
			return 0, err
		}
		drawn[sequence] = append(drawn[sequence], n)
	}
	w.draws[sequence]++
	return drawn[sequence][i], nil
}

// Latest returns a context under which a read that names no revision also sees the changes that have been
// made through w so far.
func (w *Workspace) Latest(ctx context.Context) (context.Context, error) { return w.tx.Context(ctx) }
