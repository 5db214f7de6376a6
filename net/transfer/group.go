package transfer

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"aergo/internal/together"
	"aergo/repo"
)

const (
	maxGroup      = 256     // submissions in one group
	maxGroupBytes = 1 << 20 // a client adds no submission to a group that would then be larger
)

// submitGroup is the message that carries several submit messages. Each is decoded, judged and answered by
// itself, so that a bad one fails alone. The answers are written together, in the order of the requests.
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
			replies[i] = replyOf(submitEncoded(ctx, to, data))
		})
	}
	running.Wait()

	if len(panics) > 0 {
		panic(<-panics) // in the conversation's goroutine, where the caller of Serve can recover
	}
	return replies
}

func submitEncoded(ctx context.Context, to repo.Submitter, data []byte) (repo.SubmitResult, error) {
	var m submit
	if err := decodeInto(&m, data); err != nil {
		return repo.SubmitResult{}, fmt.Errorf("%w: %w", ErrProtocol, err)
	}
	return submitTo(ctx, to, m.Submission)
}

// submitQueue holds the calls of [Client.Submit] that wait for the stream.
type submitQueue struct {
	mu        sync.Mutex
	waiting   []*submitCall
	isSending bool // sendSubmissions is running
}

type submitCall struct {
	ctx     context.Context
	message *submit
	encoded []byte
	out     repo.SubmitResult
	done    chan error // buffered, since the caller may be gone
}

// Submit implements repo.Submitter. A call is sent at once if the stream is free; the calls that arrive
// meanwhile share the next request. A submission that is repeated after a lost connection is accepted only
// once. If ctx ends first, the batch may still be accepted, and s must stay unchanged.
func (c *Client) Submit(ctx context.Context, s repo.Submission) (repo.SubmitResult, error) {
	call := &submitCall{ctx: ctx, message: &submit{s}, done: make(chan error, 1)}
	call.encoded = appendMessage(make([]byte, 0, s.SizeBytes()+len(s.Seal)+64), call.message)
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
