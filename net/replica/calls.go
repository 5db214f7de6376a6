package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"aergo/net/statemachine"
	"aergo/repo"
	"aergo/repo/object"
)

// callQueue tracks the calls of Do until their changes are final. A call is executed in this node's turn, and
// again in a later turn if its block is abandoned.
//
// A call remembers every block that has included it, because an abandoned fork can still win. For example, a
// call goes into block X, the head moves to a fork without X, and the call runs again in block Y. X and Y are
// on different forks, so at most one of them becomes final, and the caller gets that block's result. So if
// the second run is refused, the refusal too waits for Y: until then X may yet apply the change.
type callQueue struct {
	mu       sync.Mutex
	waiting  []*call // waiting for a turn
	inBlocks []*call // in a block that is not final
	final    []*call // in a final block; their callers are answered once the refs have moved
}

// call is a request to change the repository through the network, as made by [Node.Do] or [Node.DoAlone].
type call struct {
	by       *repo.Repo // nil for [Node.Commit]
	fn       func(*repo.Repo) error
	alone    bool            // the call needs a block to itself
	isLent   bool            // the call must come first in its turn, since its borrower has only the parent's heads
	isUrgent bool            // the call fails if the node loses its turns, since another node can take it
	ctx      context.Context // the caller's context
	attempts []attempt       // oldest first
	result   error           // of the last run; once the call is final, of the run that counts
	done     chan error      // receives the answer; buffered
}

// attempt is a run of a call, whose result holds if a block of the delegates' chain becomes final.
type attempt struct {
	block  object.Hash
	height uint64
	result error
}

// findAttempt returns the index of the call's first attempt in a block that matches, or -1.
func (c *call) findAttempt(matches func(block object.Hash) bool) int {
	return slices.IndexFunc(c.attempts, func(a attempt) bool { return matches(a.block) })
}

// hasRun reports whether the call has been in a block.
func (c *call) hasRun() bool { return len(c.attempts) > 0 }

// Do changes the repository as the identity of by. It calls fn in this node's next turn to build a block, and
// returns when the change is final. fn may be called several times, each time with the current repository;
// only one call's effects count. The error is that of fn, wraps ErrNoSeat or ErrStopped, or is that of
// ctx. The last two also wrap ErrUndecided if fn has been called, because the change may still become final.
func (n *Node) Do(ctx context.Context, by *repo.Repo, fn func(r *repo.Repo) error) error {
	return n.submitCall(ctx, &call{by: by, fn: fn})
}

// DoAlone is like Do, but the change shares its block of the delegates' chain with no other change.
func (n *Node) DoAlone(ctx context.Context, by *repo.Repo, fn func(r *repo.Repo) error) error {
	return n.submitCall(ctx, &call{by: by, fn: fn, alone: true})
}

func (n *Node) submitCall(ctx context.Context, c *call) error {
	if err := n.awaitReady(ctx); err != nil {
		return err
	}
	if !n.Seated() {
		return ErrNoSeat
	}
	c.ctx = ctx
	c.done = make(chan error, 1)
	n.calls.add(c)
	n.notifyWork()

	var cause error
	select {
	case err := <-c.done:
		n.yield("caller")
		return err
	case <-n.quit:
		cause = ErrStopped
	case <-ctx.Done():
		cause = ctx.Err()
	}
	if n.calls.withdraw(c) {
		return cause
	}
	return fmt.Errorf("%w: %w", ErrUndecided, cause)
}

// Try calls fn with a copy of the current repository, and discards all changes.
func (n *Node) Try(ctx context.Context, by *repo.Repo, fn func(r *repo.Repo) error) error {
	tree, err := n.opts.Repo.Tree(ctx)
	if err != nil {
		return err
	}
	sandbox, err := n.opts.Repo.Sandbox(ctx, tree)
	if err != nil {
		return err
	}
	refusal, err := sandbox.Execute(ctx, by, fn)
	return errors.Join(refusal, err)
}

// add queues a call. A lent one goes ahead, unless that would cost the first call its turn.
func (q *callQueue) add(c *call) {
	q.mu.Lock()
	defer q.mu.Unlock()
	at := len(q.waiting)
	if c.isLent && at > 0 && !q.waiting[0].isLent && !q.waiting[0].alone {
		at = 0
	}
	q.waiting = slices.Insert(q.waiting, at, c)
}

// take removes and returns the calls that wait for this node's turn to make a block.
func (q *callQueue) take() []*call {
	q.mu.Lock()
	defer q.mu.Unlock()
	all := q.waiting
	q.waiting = nil
	return all
}

// hasWaiting reports whether any [call] is waiting for this node's turn to make a block.
func (q *callQueue) hasWaiting() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.waiting) > 0
}

// withdraw removes a call from the waiting list. It reports whether the call was waiting and has never been
// in a block, so that its change certainly did not happen.
func (q *callQueue) withdraw(c *call) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	before := len(q.waiting)
	q.waiting = slices.DeleteFunc(q.waiting, func(other *call) bool { return other == c })
	return len(q.waiting) < before && !c.hasRun()
}

// dismiss fails the waiting calls whose blocks, if they have any, can no longer become final: all of them, or
// only the urgent ones. It must follow reclassify.
func (q *callQueue) dismiss(finalHeight uint64, onlyUrgent bool, why error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = slices.DeleteFunc(q.waiting, func(c *call) bool {
		if onlyUrgent && !c.isUrgent || slices.ContainsFunc(c.attempts, func(a attempt) bool { return a.height > finalHeight }) {
			return false
		}
		c.done <- why
		return true
	})
}

// isLive reports whether a block can still become final.
func (n *Node) isLive(block object.Hash) bool { return n.states[block] != nil }

// reclassifyCalls calls reclassify, and has the calls answered that have become final.
func (n *Node) reclassifyCalls(isLive func(block object.Hash) bool) {
	if n.calls.reclassify(n.isRecentFinal, isLive) {
		n.queueRefUpdate()
	}
}

// answerUnchanged answers requests (see [call]) that found nothing to change. The answer must wait until the
// newest non-idle block is final, because that block may be the reason that nothing was left to change.
func (n *Node) answerUnchanged(calls []*call, on *blockState) {
	on = n.newestWork(on) // an idle chain never finalizes its trailing idle blocks
	if on.height > n.final.height {
		n.calls.markInBlock(calls, on)
		return
	}
	if len(calls) > 0 {
		n.calls.markFinal(calls)
		n.queueRefUpdate()
	}
}

// markFinal queues calls, which are invocations of Node.Do or Node.DoAlone. They are answered once the
// repository's branches and tags have been updated to match the last final block.
func (q *callQueue) markFinal(all []*call) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.final = append(q.final, all...)
}

// requeue puts calls back to the front of the queue.
func (q *callQueue) requeue(all []*call) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = append(all, q.waiting...)
}

// markInBlock records that block contains the changes made by the given calls, which are invocations of
// Node.Do or Node.DoAlone.
func (q *callQueue) markInBlock(all []*call, block *blockState) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, c := range all {
		c.attempts = append(c.attempts, attempt{block.id, block.height, c.result})
	}
	q.inBlocks = append(q.inBlocks, all...)
}

// requeueBlock requeues the calls of a block that the engine has rejected.
func (q *callQueue) requeueBlock(block object.Hash) {
	q.mu.Lock()
	defer q.mu.Unlock()
	var again []*call
	q.inBlocks = slices.DeleteFunc(q.inBlocks, func(c *call) bool {
		refused := c.attempts[len(c.attempts)-1].block == block
		if refused {
			c.attempts = c.attempts[:len(c.attempts)-1]
			again = append(again, c)
		}
		return refused
	})
	q.waiting = append(again, q.waiting...)
}

// reclassify updates the states of the unfinished calls of Do and DoAlone after the chain has changed. A call
// in a final block becomes final, and a call in a block for which isLive returns true stays in the list
// q.inBlocks. Any other call waits for this node's next turn to make a block. reclassify reports whether any
// call became final.
func (q *callQueue) reclassify(isFinal, isLive func(block object.Hash) bool) (anyFinal bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	all := append(q.inBlocks, q.waiting...)
	q.inBlocks = nil
	q.waiting = nil
	for _, c := range all {
		switch i := c.findAttempt(isFinal); {
		case i >= 0:
			c.result = c.attempts[i].result
			q.final, anyFinal = append(q.final, c), true
		case c.findAttempt(isLive) >= 0:
			q.inBlocks = append(q.inBlocks, c)
		default:
			q.waiting = append(q.waiting, c)
		}
	}
	return anyFinal
}

// takeFinal removes and returns the calls whose changes have become final. Their callers can be answered once
// the repository's branches and tags have been updated to include these changes.
func (q *callQueue) takeFinal() []*call {
	q.mu.Lock()
	defer q.mu.Unlock()
	all := q.final
	q.final = nil
	return all
}

// run executes requests (see [call]) in sandbox, and returns the requests that can be answered only once the
// outcome of the resulting block is known. When the time limit has passed, it puts the remaining requests
// back into the queue, but it always runs the first request. A request that fails in its first run is
// answered at once, because it has changed nothing.
func (q *callQueue) run(
	ctx context.Context, sandbox *statemachine.Sandbox, all []*call, limit time.Duration,
) (executed []*call, err error) {
	began := time.Now()
	for i, c := range all {
		if i > 0 && time.Since(began) > limit || len(executed) > 0 && (c.alone || c.isLent || executed[len(executed)-1].alone) {
			q.requeue(all[i:])
			return executed, nil
		}
		if c.ctx.Err() != nil {
			continue // its caller has stopped waiting
		}
		if ctx.Err() != nil {
			q.requeue(all[i:])
			return executed, ctx.Err()
		}
		refusal, err := sandbox.Execute(ctx, c.by, c.fn)
		if err = errors.Join(err, ctx.Err()); err != nil {
			q.requeue(all[i:])
			return executed, err
		}
		if c.isLent { // or a slow borrower could use up every turn
			began = time.Now()
		}
		c.result = refusal
		// ErrNothing holds only once the state that the call saw is final.
		if refusal != nil && !errors.Is(refusal, repo.ErrNothing) && !c.hasRun() {
			c.done <- refusal
			continue
		}
		executed = append(executed, c)
	}
	return executed, nil
}
