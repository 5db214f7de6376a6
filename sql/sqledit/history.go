package sqledit

import (
	"context"
	"hash/maphash"
	"slices"
	"time"

	"aergo/ops/edit"
)

// maxReplayQueryTime limits the total time for replaying the queries of a transaction, during which other
// writers wait.
const maxReplayQueryTime = time.Second

// IsFresh reports whether the client has seen nothing of the transaction's state yet.
func (t *Transaction) IsFresh() bool { return t.CanReplay() && len(t.history.steps) == 0 }

// CanReplay reports whether the recorded statements cover all that the client has seen.
func (t *Transaction) CanReplay() bool { return !t.history.isLost }

// Replay makes the transaction start from another state, and runs its statements there. The error wraps
// ErrOvertaken unless each gives the same result as before. All savepoints but the zero one become invalid.
func (t *Transaction) Replay(ctx context.Context, on edit.Base) error {
	if !t.CanReplay() {
		return ErrOvertaken
	}
	return t.rebase(ctx, on, t.history.steps)
}

// Restart is like Replay, but forgets the statements.
func (t *Transaction) Restart(on edit.Base) error { return t.rebase(t.ctx, on, nil) }

func (t *Transaction) rebase(ctx context.Context, on edit.Base, steps []*historyEntry) error {
	replayed, err := t.replay(ctx, on, steps)
	if err != nil {
		return err
	}
	replayed.ctx, replayed.opts.MayWrite = t.ctx, t.opts.MayWrite
	t.Close()
	*t = *replayed
	return nil
}

// TryChanges runs only the statements that write, on another state, and returns the error that a client would
// have got there. It keeps nothing, and ignores their results.
func (t *Transaction) TryChanges(ctx context.Context, on edit.Base) error {
	trial, err := t.beginOn(ctx, on)
	if err != nil {
		return err
	}
	defer trial.Close()
	for _, original := range t.history.steps {
		if !original.changes {
			continue
		}
		if err := trial.runStep(ctx, *original.step, true); err != nil {
			return err
		}
	}
	return trial.RunDeferred(ctx)
}

// beginOn returns an empty transaction like t, on another state.
func (t *Transaction) beginOn(ctx context.Context, on edit.Base) (*Transaction, error) {
	opts := t.opts
	opts.Base, opts.MayWrite = on, func(context.Context) error { return nil }
	return Begin(ctx, opts)
}

// replay runs the recorded statements in steps again, in a new transaction that starts from another state,
// on. It returns ErrOvertaken if a result differs from the recorded one.
func (t *Transaction) replay(ctx context.Context, on edit.Base, steps []*historyEntry) (_ *Transaction, err error) {
	replayed, err := t.beginOn(ctx, on)
	if err != nil {
		return nil, err
	}
	replayed.history.seed = t.history.seed
	defer func() {
		if err != nil {
			replayed.Close()
		}
	}()

	remaining := maxReplayQueryTime
	for i, original := range steps {
		stepCtx, cancel := ctx, context.CancelFunc(func() {})
		if !original.changes {
			stepCtx, cancel = context.WithTimeout(ctx, remaining)
		}
		began := time.Now()
		err := replayed.runStep(stepCtx, *original.step, true)
		cancel()
		if !original.changes {
			remaining -= time.Since(began)
		}

		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case err != nil && original.changes: // report the error as if the change had run later
			return nil, err
		case err != nil || !original.isComplete || replayed.history.isLost || replayed.history.steps[i].answer.Sum64() != original.answer.Sum64():
			return nil, ErrOvertaken
		}
	}
	return replayed, nil
}

// history records the statements of a transaction, with hashes of their results.
type history struct {
	seed      maphash.Seed
	steps     []*historyEntry
	footprint Footprint // of all steps, also if they are lost
	sizeBytes int64
	isLost    bool // the steps do not cover all that the client has seen, so they cannot be replayed
}

type historyEntry struct {
	step       *Step
	changes    bool
	answer     maphash.Hash
	isComplete bool // the statement ran to its end without error
}

// stepBytes is the approximate size of a historyEntry, excluding its text and values.
const stepBytes = 256

// record appends s, which retains sizeBytes of memory, to the history of the SQL transaction. If the history
// would then exceed maxBytes, record discards the whole history instead.
func (h *history) record(s *historyEntry, sizeBytes, maxBytes int64) {
	s.answer.SetSeed(h.seed)
	h.footprint.add(s.step.Footprint)
	h.sizeBytes += stepBytes + sizeBytes
	h.isLost = h.isLost || h.sizeBytes > maxBytes
	if h.isLost {
		h.steps = nil
	} else {
		h.steps = append(h.steps, s)
	}
}

// truncate keeps only the given number of the transaction's recorded statements. If a dropped statement is a
// query, the history is marked as lost: the query may have seen changes that were rolled back, so it cannot
// be replayed.
func (h *history) truncate(steps int) {
	if h.isLost {
		return
	}
	h.isLost = slices.ContainsFunc(h.steps[steps:], func(s *historyEntry) bool { return !s.changes })
	h.steps = h.steps[:steps]
}
