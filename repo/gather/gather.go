// Package gather makes submitting single rows as cheap as submitting batches. It collects the lines that one
// author sends to one branch within a few milliseconds, submits them with one signature, and returns to each
// caller the outcome of its own lines.
//
// The repository signs and validates the lines; this package holds no key.
package gather

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/internal/together"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// Target submits lines of operations as one author to one branch. Lines for equal targets are gathered into
// one batch, so a Target's dynamic type must be comparable.
type Target interface {
	// Submit submits lines as one batch, with SubmitRequest.Each set, and returns once it has the receipt.
	// Calls are never concurrent.
	Submit(ctx context.Context, lines io.Reader) (mempool.SubmittedLines, error)
	// Follow waits until a batch has reached the stage until, and returns its status.
	Follow(ctx context.Context, batch object.Hash, until mempool.Until) (mempool.SubmitResult, error)
}

const (
	// pause is the delay between two batches from the same author to the same branch, while lines arrive
	// concurrently. A lone caller is never delayed by it.
	pause = 4 * time.Millisecond
	// batchBytes is the size of the lines that fill a batch. It is a quarter of the limit of a submission,
	// because lines may grow when they are encoded as transactions.
	batchBytes = mempool.MaxSubmissionBytes / 4
)

// Gatherer submits operations, given as JSON lines, in the order in which they are added. Its zero value is
// ready to use, and it is safe for concurrent use. While no line is waiting, it has no goroutines and holds
// no state.
type Gatherer struct {
	mu     sync.Mutex
	queues map[Target]*queue // each queue has its own goroutine
}

// queue holds the lines for one Target that are in no batch yet, as a list of Tickets.
type queue struct {
	waiting []*Ticket
	load    load
	full    chan struct{} // holds a token when a batch is full
}

// load measures submitted input: the number of its lines of operations, and their total size.
type load struct{ lines, sizeBytes int }

func (l load) plus(t *Ticket) load  { return load{l.lines + t.lines, l.sizeBytes + len(t.text)} }
func (l load) minus(t *Ticket) load { return load{l.lines - t.lines, l.sizeBytes - len(t.text)} }
func (l load) exceedsLimit() bool   { return l.lines > mempool.MaxEachLines || l.sizeBytes > batchBytes }

// Add queues lines that must be in the same batch, and returns immediately. A caller that does not wait must
// limit its outstanding tickets. No line may contain a line feed. If ctx is done while the lines are queued,
// they are not submitted; if it is done later, they may be.
func (g *Gatherer) Add(ctx context.Context, to Target, lines ...[]byte) *Ticket {
	t := &Ticket{ctx: ctx, lines: len(lines), done: make(chan struct{})}
	t.text = append(bytes.Join(lines, []byte("\n")), '\n')
	if bytes.Count(t.text, []byte("\n")) != len(lines) {
		t.fail(errNoLines)
		return t
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	q := g.queues[to]
	if q == nil {
		if g.queues == nil {
			g.queues = map[Target]*queue{}
		}
		q = &queue{full: make(chan struct{}, 1)}
		g.queues[to] = q
		go g.submitLoop(to, q)
	}

	q.waiting, q.load = append(q.waiting, t), q.load.plus(t)
	q.signalIfFull()
	return t
}

var errNoLines = hint.With(errors.New("submit: the input is empty, or a change contains a line break"),
	"send at least one line, and each change on a line of its own")

// signalIfFull ends the pause if the queue already holds a full batch. The caller holds the gatherer's mu.
func (q *queue) signalIfFull() {
	if q.load.exceedsLimit() && len(q.full) == 0 {
		q.full <- struct{}{}
	}
}

// submitLoop submits batches until the queue is empty.
func (g *Gatherer) submitLoop(to Target, q *queue) {
	for group := g.takeBatch(to, q); len(group) > 0; group = g.takeBatch(to, q) {
		crowded := false
		submit(to, group, func() { crowded = len(group) > 1 || g.hasWaiters(q) })

		if crowded {
			select {
			case <-q.full:
			case <-time.After(pause):
			}
		}
	}
}

func (g *Gatherer) hasWaiters(q *queue) bool {
	g.mu.Lock()
	defer g.mu.Unlock()

	return len(q.waiting) > 0
}

// takeBatch removes from q and returns the waiting requests ([Ticket]) whose lines form the next batch. If no
// request is waiting, it removes q from g.
func (g *Gatherer) takeBatch(to Target, q *queue) (group []*Ticket) {
	g.mu.Lock()
	defer g.mu.Unlock()

	var taken load
	for len(q.waiting) > 0 && (len(group) == 0 || !taken.plus(q.waiting[0]).exceedsLimit()) {
		t := q.waiting[0]
		q.waiting, q.load = q.waiting[1:], q.load.minus(t)

		if err := t.ctx.Err(); err != nil {
			t.fail(err)
			continue
		}
		group, taken = append(group, t), taken.plus(t)
	}

	select {
	case <-q.full:
	default:
	}
	q.signalIfFull()

	if len(group) == 0 {
		delete(g.queues, to)
	}
	return group
}

// IsTooMuch reports whether err means that a batch is too large or too costly, so that a batch with fewer
// operations might be accepted.
func IsTooMuch(err error) bool {
	return errors.Is(err, plumbing.ErrTooLarge) || errors.Is(err, branch.ErrSteps)
}

// submit submits the input lines of a group of waiting requests ([Ticket]), and hands each request its
// result. It calls beforeAnswer just before it hands out the results, when none of the waiting callers can
// have queued new lines yet.
func submit(to Target, group []*Ticket, beforeAnswer func()) {
	out, err := send(to, group)
	if IsTooMuch(err) && len(group) > 1 {
		submit(to, group[:len(group)/2], beforeAnswer)
		submit(to, group[len(group)/2:], beforeAnswer)
		return
	}
	if IsTooMuch(err) && group[0].lines == 1 {
		out, err = mempool.SubmittedLines{Lines: []mempool.Line{{Refusal: err.Error()}}}, nil
	}

	beforeAnswer()
	b := &batch{to: to, accepted: out, sem: make(chan struct{}, 1)}
	first := 0
	for _, t := range group {
		t.batch, t.first, t.err = b, first, err
		first += t.lines
		close(t.done)
	}
}

// send combines the input lines of several callers, each represented by a [Ticket], and submits them as one
// batch. The submission is canceled once the contexts of all tickets are done.
func send(to Target, group []*Ticket) (out mempool.SubmittedLines, err error) {
	var text bytes.Buffer
	var callers []context.Context
	lines := 0
	for _, t := range group {
		text.Write(t.text)
		lines, callers = lines+t.lines, append(callers, t.ctx)
	}
	ctx, cancel := together.Context(callers)
	defer cancel()

	defer func() {
		if bug := recover(); bug != nil { // no server recovers panics in this goroutine
			err = panicError{bug}
		}
	}()
	out, err = to.Submit(ctx, &text)
	if err == nil && len(out.Lines) != lines {
		err = hint.With(fmt.Errorf("submit: the response covers %d lines, expected %d", len(out.Lines), lines),
			"run aergo pull and aergo log to see which changes were committed, and tell the remote's operator")
	}
	return out, err
}

// panicError carries the value of a panic to the callers, whose goroutines panic with it again.
type panicError struct{ value any }

func (p panicError) Error() string { return fmt.Sprint("panic: ", p.value) }
