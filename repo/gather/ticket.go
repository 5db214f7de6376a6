package gather

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/internal/lists"
	"aergo/ops/exchange"
	"aergo/ops/mempool"
	"aergo/repo/object"
)

// Ticket tracks the submission of the lines of operations that one caller has added to a [Gatherer] together.
type Ticket struct {
	ctx   context.Context // the context of the caller that added the lines
	text  []byte
	lines int

	done  chan struct{} // closed once the following fields are set
	batch *batch
	first int // index of the ticket's first line in the batch
	err   error
}

func (t *Ticket) fail(err error) {
	t.err = err
	close(t.done)
}

// Unchanged is the state of an input line that is left out of the batch, since it would change nothing.
const Unchanged mempool.SubmissionState = "unchanged"

// Outcome is the result of one submitted JSON line of operations.
type Outcome struct {
	// State is the state of the batch that holds the submitted line. A line that is in no batch is Unchanged
	// or refused.
	State   mempool.SubmissionState
	Refusal string // why no block will hold the line

	// First and Count locate the input line's transactions in the batch. An input line becomes one
	// transaction, or more if it also changes a counter or a column.
	First, Count uint64
	// Applied and Excluded are the verdicts on the line's transactions, from the block or, if there is no
	// block yet, from the receipt.
	Applied  uint64
	Excluded []exchange.Exclusion
	Changed  bool // the verdicts differ from those in the receipt

	// IsLarge is set if the input line exceeds one of the thresholds in the request's FinalAbove, above which
	// the caller waits for finality.
	IsLarge bool

	// Batch is the status of the whole batch, including the receipt. It is shared between lines and must not
	// be modified. It is nil if Count is 0.
	Batch *mempool.SubmittedLines
}

// Wait returns an outcome for each submitted line of operations, as soon as the lines' batch has reached the
// stage that the argument until names. If a line is large (see mempool.Line.IsLarge), it waits until the
// batch is final. A refused line is not an error: errors, such as a busy network, concern all lines. If the
// wait for a block fails, Wait returns the error together with the outcomes that the receipt promised.
func (t *Ticket) Wait(ctx context.Context, until mempool.Until) ([]Outcome, error) {
	select {
	case <-t.done:
	case <-ctx.Done():
		return nil, ctx.Err()
	}

	if bug, ok := errors.AsType[panicError](t.err); ok {
		panic(bug.value)
	}
	if t.err != nil {
		return nil, t.err
	}

	lines := t.batch.accepted.Lines[t.first : t.first+t.lines]
	if !slices.ContainsFunc(lines, func(l mempool.Line) bool { return l.Count > 0 }) {
		until = mempool.UntilNow
	}
	if slices.ContainsFunc(lines, func(l mempool.Line) bool { return l.IsLarge }) {
		until = mempool.UntilFinal
	}
	status, err := t.batch.follow(ctx, until)

	out := lists.Map(lines, func(line mempool.Line) Outcome { return outcomeOf(line, status) })
	return out, err
}

// batch is the state that the tickets of one submission share.
type batch struct {
	to       Target
	accepted mempool.SubmittedLines // the status when the receipt arrived

	sem    chan struct{} // guards the fields below; its holder calls Follow for all tickets
	newest *mempool.SubmittedLines
	waited mempool.Until
}

// follow waits until the batch has reached the stage until, and returns its status. On error, it returns the
// status that came with the receipt.
func (b *batch) follow(ctx context.Context, until mempool.Until) (*mempool.SubmittedLines, error) {
	if b.accepted.Reached(until, true) {
		return &b.accepted, nil
	}

	select {
	case b.sem <- struct{}{}:
		defer func() { <-b.sem }()
	case <-ctx.Done():
		return &b.accepted, ctx.Err()
	}

	if b.newest == nil || b.waited.Stage() < until.Stage() {
		status, err := b.to.Follow(ctx, b.accepted.Batch, until)
		if err != nil {
			return &b.accepted, err
		}

		newest := b.accepted
		newest.Update(status)
		b.newest, b.waited = &newest, until
	}
	return b.newest, nil
}

// outcomeOf extracts the outcome of one line from the status of its batch.
func outcomeOf(line mempool.Line, s *mempool.SubmittedLines) Outcome {
	switch {
	case line.Refusal != "":
		return Outcome{State: mempool.SubmissionRefused, Refusal: line.Refusal}
	case line.Count == 0:
		return Outcome{State: Unchanged}
	}

	out := Outcome{State: s.State, Refusal: s.Refusal, First: line.First, Count: line.Count, IsLarge: line.IsLarge, Batch: s}
	if s.Settled() && !s.Held() {
		out.Changed = true
		return out
	}

	runs, excluded := s.Verdicts()
	runs, excluded = verdictsOf(line, runs, excluded)
	for _, run := range runs {
		if run.Verdict.Applied() {
			out.Applied += run.Count
		}
	}
	for _, x := range excluded {
		out.Excluded = append(out.Excluded, exchange.ExclusionOf(s.Batch, x))
	}

	if s.Changed && s.Receipt != nil {
		record := *s.Receipt.PoolReceipt
		record.Runs, record.Excluded = verdictsOf(line, record.Runs, record.Excluded)
		receipt := branch.PoolReceipt{PoolReceipt: &record}
		out.Changed = !receipt.Kept(runs, excluded)
	}
	return out
}

// verdictsOf selects, from the verdicts and exclusions of a whole batch, the verdicts and exclusions of the
// transactions that one submitted line of input has produced.
func verdictsOf(line mempool.Line, runs []object.Run, excluded []object.Exclusion) ([]object.Run, []object.Exclusion) {
	position := func(index uint64) int {
		i, _ := slices.BinarySearchFunc(excluded, index, func(x object.Exclusion, index uint64) int { return cmp.Compare(x.Index, index) })
		return i
	}
	return runset.Clip(runs, object.Run{First: line.First, Count: line.Count}), excluded[position(line.First):position(line.First+line.Count)]
}
