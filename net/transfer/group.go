package transfer

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"aergo/internal/together"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

const (
	maxGroup      = 256     // submissions in one group
	maxGroupBytes = 1 << 20 // a client adds no submission to a group that would then be larger
)

// followWait is how long a follow may hold up the others on its stream. It is then answered without a state,
// and the client asks again.
const followWait = 500 * time.Millisecond

// submitGroup is the message that carries several submit or follow messages. Each is decoded, judged and
// answered by itself, so that a bad one fails alone. The answers are written together, in order.
type submitGroup struct{ Submits [][]byte }

func (m *submitGroup) fields(c *coder) {
	c.begin(numberSubmitGroup, 2)
	c.ByteStrings(&m.Submits, maxGroup, maxGroupBytes)
	c.check(len(m.Submits) > 0, "nothing is submitted")
}

// submitAll hands submissions to a repository at the same time, so that its pool verifies and stores them
// together.
func submitAll(ctx context.Context, to repo.Submitter, submits [][]byte) []message {
	replies, panics := make([]message, len(submits)), make(chan any, len(submits))
	var running sync.WaitGroup
	for i, data := range submits {
		running.Go(func() {
			defer func() {
				if bug := recover(); bug != nil {
					panics <- bug
				}
			}()
			replies[i] = replyOf(answerEncoded(ctx, to, data))
		})
	}
	running.Wait()

	if len(panics) > 0 {
		panic(<-panics) // in the conversation's goroutine, where the caller of Serve can recover
	}
	return replies
}

func answerEncoded(ctx context.Context, to repo.Submitter, data []byte) (repo.SubmitResult, error) {
	m, err := decode(data)
	if err != nil {
		return repo.SubmitResult{}, fmt.Errorf("%w: %w", ErrProtocol, err)
	}
	switch m := m.(type) {
	case *submit:
		return submitTo(ctx, to, m.Submission)
	case *follow:
		return followBriefly(ctx, to, m)
	}
	return repo.SubmitResult{}, unexpected(m)
}

// followBriefly returns a result without a state if the batch has not got far enough after followWait.
func followBriefly(ctx context.Context, to repo.Submitter, m *follow) (repo.SubmitResult, error) {
	limited, cancel := context.WithTimeout(ctx, followWait)
	defer cancel()
	out, err := to.Submission(limited, m.Branch, m.Batch, m.Wait)
	if err == nil || limited.Err() == nil {
		return out, err
	}
	out, err = to.Submission(ctx, m.Branch, m.Batch, repo.UntilNow) // the lookup itself may take longer
	if err == nil && !out.Reached(m.Wait, true) {
		out = repo.SubmitResult{}
	}
	return out, err
}

// submitQueue holds the calls of [Client.Submit] or [Client.Submission] that wait for the stream.
type submitQueue struct {
	mu        sync.Mutex
	waiting   []*submitCall
	isSending bool // sendSubmissions is running
}

type submitCall struct {
	ctx     context.Context
	message message
	encoded []byte
	out     repo.SubmitResult
	done    chan error // buffered, since the caller may be gone
}

// Submit implements repo.Submitter. A call is sent at once if the stream is free; the calls that arrive
// meanwhile share the next request. A submission that is repeated after a lost connection is accepted only
// once. If ctx ends first, the batch may still be accepted, and s must stay unchanged.
func (c *Client) Submit(ctx context.Context, s repo.Submission) (repo.SubmitResult, error) {
	return c.enqueue(ctx, &submit{s}, s.SizeBytes()+len(s.Seal))
}

// Submission implements repo.Submitter. Calls that wait share requests too, on a stream of their own, so that
// they do not hold up submissions.
func (c *Client) Submission(ctx context.Context, name ref.Name, batch object.Hash, until repo.Until) (repo.SubmitResult, error) {
	if until != repo.UntilNow {
		c = c.follower
	}
	for {
		if out, err := c.enqueue(ctx, &follow{name, batch, until}, len(name)); err != nil || out.State != "" {
			return out, err
		}
	}
}

// enqueue sends a message of about sizeBytes with the next request, and returns its answer.
func (c *Client) enqueue(ctx context.Context, m message, sizeBytes int) (repo.SubmitResult, error) {
	call := &submitCall{ctx: ctx, message: m, encoded: appendMessage(make([]byte, 0, sizeBytes+64), m), done: make(chan error, 1)}
	if size := len(call.encoded); size > c.opts.limits.requestBytes {
		return repo.SubmitResult{}, fmt.Errorf("%w: a submission of %d bytes", ErrTooLarge, size)
	}

	q := &c.submits
	q.mu.Lock()
	q.waiting = append(q.waiting, call)
	if !q.isSending {
		q.isSending = true
		go c.sendSubmissions()
	}
	q.mu.Unlock()

	select {
	case err := <-call.done:
		return call.out, err
	case <-ctx.Done():
		return repo.SubmitResult{}, ctx.Err()
	}
}

// sendSubmissions sends the waiting submissions until none is left.
func (c *Client) sendSubmissions() {
	for {
		limit := 1
		c.mu.Lock()
		if c.home.Version >= versionGroups {
			limit = maxGroup
		}
		c.mu.Unlock()

		group := c.submits.take(limit, min(maxGroupBytes, c.opts.limits.requestBytes/2))
		if len(group) == 0 {
			return
		}
		c.sendGroup(group)
	}
}

// take removes and returns the calls for the next request. It drops those whose callers are gone.
func (q *submitQueue) take(limit, maxBytes int) (group []*submitCall) {
	q.mu.Lock()
	defer q.mu.Unlock()

	q.waiting = slices.DeleteFunc(q.waiting, func(call *submitCall) bool { return call.ctx.Err() != nil })
	for _, call := range q.waiting[:min(limit, len(q.waiting))] {
		maxBytes -= len(call.encoded)
		if maxBytes < 0 && len(group) > 0 {
			break
		}
		group = append(group, call)
	}
	q.waiting, q.isSending = slices.Delete(q.waiting, 0, len(group)), len(group) > 0
	return group
}

// sendGroup sends calls in one request, and answers each. After a lost connection it repeats only those that
// have no answer yet.
func (c *Client) sendGroup(group []*submitCall) {
	callers, submits := make([]context.Context, len(group)), make([][]byte, len(group))
	for i, call := range group {
		callers[i], submits[i] = call.ctx, call.encoded
	}
	ctx, cancel := together.Context(callers)
	defer cancel()

	err := c.withStream(ctx, func(w *wire) error {
		var request message = &submitGroup{submits}
		if len(group) == 1 {
			request = group[0].message
		}
		if err := w.send(request); err != nil {
			return err
		}
		for ; len(group) > 0; group, submits = group[1:], submits[1:] {
			out, err := await[*submitReply](w)
			if err != nil {
				return err
			}
			group[0].out = out.SubmitResult
			group[0].done <- out.Failed.failure()
		}
		return nil
	})
	for _, call := range group {
		call.done <- cmp.Or(call.ctx.Err(), err)
	}
}
