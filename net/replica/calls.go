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

// callQueue holds calls of Do until they are final. They are executed in this node's turn, and
// again in a later one if the block does not become final.
type callQueue struct {
	mu      sync.Mutex
	waiting []*call // wait for a turn
	placed  []*call // in a block that is not final
	after   []*call // in a final block; their callers are answered once the refs have moved
}

type call struct {
	by     *repo.Repo
	do     func(*repo.Repo) error
	alone  bool            // in a block of its own
	ctx    context.Context // of the caller
	blocks []object.Hash   // ids of the blocks of the delegates' chain with the change, on one fork each
	found  error           // nil, or a repo.ErrNothing that is valid once the block is final
	done   chan error      // with a capacity of one
}

// Do changes the repository as the identity of by. It calls fn in this node's next turn, and
// returns when the change is final. fn may be called several times, each time with the current
// repository; the results of the last call count. The error is that of fn, wraps ErrNoSeat or
// ErrStopped, or is that of ctx. The last two also wrap ErrUndecided if fn has been called, because
// the change may still become final.
func (n *Node) Do(ctx context.Context, by *repo.Repo, fn func(r *repo.Repo) error) error {
	return n.call(ctx, &call{by: by, do: fn})
}

// DoAlone is Do with a change that has a block of the delegates' chain to itself.
func (n *Node) DoAlone(ctx context.Context, by *repo.Repo, fn func(r *repo.Repo) error) error {
	return n.call(ctx, &call{by: by, do: fn, alone: true})
}

func (n *Node) call(ctx context.Context, v *call) error {
	if err := n.awaitReady(ctx); err != nil {
		return err
	}
	if !n.Seated() {
		return ErrNoSeat
	}
	v.ctx, v.done = ctx, make(chan error, 1)
	n.calls.mu.Lock()
	n.calls.waiting = append(n.calls.waiting, v)
	n.calls.mu.Unlock()
	n.workArrived()
	var cause error
	select {
	case err := <-v.done:
		return err
	case <-n.quit:
		cause = ErrStopped
	case <-ctx.Done():
		cause = ctx.Err()
	}
	if n.calls.withdraw(v) {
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

// take removes and returns the calls that wait for a turn.
func (v *callQueue) take() []*call {
	v.mu.Lock()
	defer v.mu.Unlock()
	all := v.waiting
	v.waiting = nil
	return all
}

// any reports whether a call waits for a turn.
func (v *callQueue) any() bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return len(v.waiting) > 0
}

// withdraw removes a call that waits for a turn, and reports whether no block can have its change.
func (v *callQueue) withdraw(x *call) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	before := len(v.waiting)
	v.waiting = slices.DeleteFunc(v.waiting, func(other *call) bool { return other == x })
	return len(v.waiting) < before && len(x.blocks) == 0
}

// answerUnchanged answers calls that found nothing to change. Their answer is only valid once the
// newest block with content is final, since the change that they found may be in it.
func (n *Node) answerUnchanged(all []*call, on *position) {
	on = n.newestWork(on) // a resting chain leaves idle blocks without finality
	if on.height > n.final.height {
		n.calls.placeIn(all, on.id)
		return
	}
	if len(all) > 0 {
		n.calls.settle(all)
		n.follow()
	}
}

// settle answers calls as soon as the refs have moved to the last final block.
func (v *callQueue) settle(all []*call) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.after = append(v.after, all...)
}

// requeue puts calls back to the front of the queue.
func (v *callQueue) requeue(all []*call) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.waiting = append(all, v.waiting...)
}

// placeIn records the block that contains the changes of calls.
func (v *callQueue) placeIn(all []*call, block object.Hash) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, x := range all {
		x.blocks = append(x.blocks, block)
	}
	v.placed = append(v.placed, all...)
}

// lost requeues the calls in a block that was refused.
func (v *callQueue) lost(block object.Hash) {
	v.mu.Lock()
	defer v.mu.Unlock()
	var again []*call
	v.placed = slices.DeleteFunc(v.placed, func(x *call) bool {
		refused := x.blocks[len(x.blocks)-1] == block
		if refused {
			x.blocks = x.blocks[:len(x.blocks)-1]
			again = append(again, x)
		}
		return refused
	})
	v.waiting = append(again, v.waiting...)
}

// sort settles the calls in final blocks, which it reports, and has those wait for a turn that are in no
// block that counts.
func (v *callQueue) sort(isFinal, counts func(block object.Hash) bool) (settled bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	all := append(v.placed, v.waiting...)
	v.placed, v.waiting = nil, nil
	for _, x := range all {
		switch {
		case slices.ContainsFunc(x.blocks, isFinal):
			v.after, settled = append(v.after, x), true
		case slices.ContainsFunc(x.blocks, counts):
			v.placed = append(v.placed, x)
		default:
			v.waiting = append(v.waiting, x)
		}
	}
	return settled
}

// settled removes and returns the final calls whose callers can be answered once the refs have moved.
func (v *callQueue) settled() []*call {
	v.mu.Lock()
	defer v.mu.Unlock()
	all := v.after
	v.after = nil
	return all
}

// run executes calls in a sandbox and returns those that may have changed it. After a time limit it
// leaves the rest for later turns; at least one call is executed. Calls that fail are answered at
// once, since they change nothing.
func (v *callQueue) run(ctx context.Context, sandbox *statemachine.Sandbox, all []*call, within time.Duration) (did []*call, err error) {
	began := time.Now()
	for i, x := range all {
		if i > 0 && time.Since(began) > within || len(did) > 0 && (x.alone || did[len(did)-1].alone) {
			v.requeue(all[i:])
			return did, nil
		}
		if x.ctx.Err() != nil {
			x.done <- x.ctx.Err()
			continue
		}
		if ctx.Err() != nil {
			v.requeue(all[i:])
			return did, ctx.Err()
		}
		refusal, err := sandbox.Execute(ctx, x.by, x.do)
		if err = errors.Join(err, ctx.Err()); err != nil {
			v.requeue(all[i:])
			return did, err
		}
		x.found = nil
		if errors.Is(refusal, repo.ErrNothing) {
			x.found = refusal // valid once the change that it found is final
		} else if refusal != nil {
			x.done <- refusal
			continue
		}
		did = append(did, x)
	}
	return did, nil
}
