package sqledit

import (
	"context"
	"fmt"
	"hash/maphash"
	"slices"
	"time"

	"aergo/ops/edit"
	"aergo/sql/param"
)

// maxAskingAgain bounds how long others wait while the queries of a transaction are run again.
const maxAskingAgain = time.Second

// Position returns the current point, for Rebase. Unlike Save it costs nothing, and cannot be rolled back to.
func (t *Transaction) Position() Savepoint {
	if t.history.isLost {
		return Savepoint{steps: -1}
	}
	return Savepoint{steps: len(t.history.steps)}
}

// Rebase moves the transaction to another base, with the statements that it had run at a point: none for the
// zero Savepoint. The error wraps ErrOvertaken unless each gives the same answer as before. All savepoints
// but the zero one become invalid.
func (t *Transaction) Rebase(on edit.Base, upTo Savepoint) error {
	if upTo.steps != 0 && t.history.isLost {
		return ErrOvertaken
	}
	again, err := t.replay(t.ctx, on, t.history.steps[:upTo.steps])
	if err != nil {
		return err
	}
	again.opts.MayWrite = t.opts.MayWrite
	t.Close()
	*t = *again
	return nil
}

// replay runs statements on another base.
func (t *Transaction) replay(ctx context.Context, on edit.Base, steps []*step) (_ *Transaction, err error) {
	opts := t.opts
	opts.Base, opts.MayWrite = on, func(context.Context) error { return nil }
	again, err := Begin(ctx, opts)
	if err != nil {
		return nil, err
	}
	again.history.seed = t.history.seed
	defer func() {
		if err != nil {
			again.Close()
		}
	}()

	left := maxAskingAgain
	for i, was := range steps {
		within, cancel := ctx, context.CancelFunc(func() {})
		if !was.changes {
			within, cancel = context.WithTimeout(ctx, left)
		}
		began := time.Now()
		var err error
		if was.own != nil {
			err = again.runStep(within, *was.own, true)
		} else {
			_, err = again.Run(within, was.sql, was.params.unpack(), discardRow)
		}
		if cancel(); !was.changes {
			left -= time.Since(began)
		}

		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case err != nil && was.changes: // it would have failed had it come later
			return nil, err
		case err != nil || !was.isWhole || again.history.isLost || again.history.steps[i].answer.Sum64() != was.answer.Sum64():
			return nil, ErrOvertaken
		}
	}
	return again, nil
}

// history is the statements of a transaction, with hashes of their answers.
type history struct {
	seed      maphash.Seed
	steps     []*step
	sizeBytes int64
	isLost    bool // the client has seen more than the steps record
}

type step struct {
	sql     string
	params  packedParams
	own     *Step // instead of sql and params
	changes bool
	answer  maphash.Hash
	isWhole bool // it has run to its end
}

// stepBytes is about what a step takes beside its text and values.
const stepBytes = 256

// add records a statement, or gives up the history if it would exceed mostBytes.
func (h *history) add(sql string, params []param.Param, changes bool, mostBytes int64) *step {
	s := &step{sql: sql, params: pack(params), changes: changes}
	size := int64(len(sql))
	for _, p := range params {
		size += int64(rowBytes + len(p.Value))
	}
	h.record(s, size, mostBytes)
	return s
}

// record adds a step that holds on to sizeBytes.
func (h *history) record(s *step, sizeBytes, mostBytes int64) {
	s.answer.SetSeed(h.seed)
	h.sizeBytes += stepBytes + sizeBytes
	if h.isLost = h.isLost || h.sizeBytes > mostBytes; h.isLost {
		h.steps = nil
	} else {
		h.steps = append(h.steps, s)
	}
}

// truncate forgets all but the first steps. Queries among the rest may have seen changes that are gone, and
// cannot be run again.
func (h *history) truncate(steps int) {
	if h.isLost {
		return
	}
	h.isLost = slices.ContainsFunc(h.steps[steps:], func(s *step) bool { return !s.changes })
	h.steps = h.steps[:steps]
}

func (s *step) hashRow(values [][]byte) {
	for _, enc := range values {
		_, _ = s.answer.Write(enc)
	}
}

func (s *step) end(effect Effect, err error) {
	fmt.Fprint(&s.answer, effect.Affected())
	s.isWhole = err == nil
}
