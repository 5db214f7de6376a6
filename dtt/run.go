package dtt

import (
	"context"
	"math"
	"runtime"
	"sync"
	"sync/atomic"
)

// spins is the number of times an idle worker polls before it sleeps. That takes tens of microseconds, about
// as long as a wake-up on a virtual machine. The children of a parallel node finish at about the same time,
// so workers rarely sleep in the middle of a block.
const spins = 512

// run is the state of one parallel execution of a tree. Below, an S is a node whose children run in sequence,
// and a P is a node whose children run in parallel.
//
// There is no central scheduler. The worker that finishes a node continues with its successor: the next child
// of an S, or an unclaimed child of a P. The worker that finishes the last child of a P continues after the
// P. So a node starts only when all its predecessors are done, and exactly one worker starts it. Only a
// worker without a successor takes the lock, to look for work in the queue of Ps that may have unclaimed
// children.
//
// In S(P(a,b),c), worker 0 puts the P in the queue and claims a, and worker 1 claims b from the queue. If a
// finishes first, worker 0 goes idle. Worker 1 then raises the P's count of finished children to 2, and runs
// c.
type run struct {
	plan
	job
	ctx   context.Context
	forks []forkJoin // by node; only the entries of Ps and cuts are used

	finished atomic.Bool
	halted   atomic.Bool  // a leaf was skipped because ctx was done
	failedAt atomic.Int64 // the first failure in block order, as a leafMark or cutMark
	queued   atomic.Int32 // len(queue), readable without the lock

	mu       sync.Mutex
	idle     sync.Cond
	sleepers int
	queue    []uint32 // Ps that may have unclaimed children, oldest first
	err      error    // the failure at failedAt
}

// forkJoin counts the children of a parallel node or cut that workers have taken, and the children that are
// finished.
type forkJoin struct {
	claimed  atomic.Uint32 // may exceed the number of children
	finished atomic.Uint32
}

// cutMark and leafMark return the numbers by which failures are put in block order. The failure of a cut
// comes before that of the leaf that follows it.
func cutMark(position uint32) int64 { return 2 * int64(position) }
func leafMark(first uint32) int64   { return 2*int64(first) + 1 }

func newRun(ctx context.Context, j job) *run {
	r := &run{plan: newPlan(j.tree), job: j, ctx: ctx, forks: make([]forkJoin, len(j.tree.nodes))}
	r.idle.L = &r.mu
	r.failedAt.Store(math.MaxInt64)
	return r
}

// result returns the error of a finished run.
func (r *run) result() error {
	if r.halted.Load() {
		return canceledError(r.ctx, r.tree)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.err
}

// runRoot starts the run as worker 0 and returns when it is finished.
func (r *run) runRoot() {
	r.runFrom(0, 0)
	r.work(0)
}

// work takes nodes from the queue until the run is finished.
func (r *run) work(worker int) {
	for {
		i := r.awaitWork()
		if i == none {
			return
		}
		r.runFrom(worker, i)
	}
}

// runFrom runs node i and then its successors, for as long as this worker finds any.
func (r *run) runFrom(worker int, i uint32) {
	for i != none {
		switch r.nodes[i].kind {
		case Series:
			i++
		case Cut:
			if r.record {
				i++
				continue
			}
			r.recordFailure(cutMark(r.middle(i)), r.install(r.cutsBefore(i), r.links[i].space))
			r.publish(i)
			i = r.claim(i)
		case Parallel:
			r.publish(i)
			i = r.claim(i)
		default:
			r.executeLeaf(worker, i)
			i = r.complete(i)
		}
	}
}

// complete marks node i as done, and returns the worker's next node, or none.
func (r *run) complete(i uint32) uint32 {
	for {
		p := r.links[i].parent
		if p == none {
			r.finish()
			return none
		}
		kind := r.nodes[p].kind
		if kind == Series || kind == Cut && r.record {
			if next := r.nodes[i].end; next != r.nodes[p].end {
				if kind == Cut {
					r.verifyCut(p, 0)
				}
				return next
			}
		} else if r.forks[p].finished.Add(1) < r.links[p].count {
			return r.claim(p)
		} else if kind == Cut {
			r.finishCut(p)
		}
		i = p
	}
}

// middle returns the position of the first transaction in the right half of a node of kind Cut (see
// [Halves]).
func (r *run) middle(cut uint32) uint32 { return r.nodes[r.nodes[cut+1].end].first }

// verifyCut checks each [Claim] of the [Cut] node i against the actual value, or records the actual values as
// the claims. The node's left half must have finished in the [Space] s. After an earlier failure the values
// are meaningless, and verifyCut does nothing.
func (r *run) verifyCut(i uint32, s Space) {
	at := cutMark(r.middle(i))
	if r.failedAt.Load() > at && !r.halted.Load() {
		r.recordFailure(at, r.checkClaims(r.cutsBefore(i), s))
	}
}

// finishCut verifies each [Claim] of the [Cut] node i, whose halves are both done, and adopts the results of
// the right half.
func (r *run) finishCut(i uint32) {
	r.verifyCut(i, r.links[i].space)
	n := &r.nodes[i]
	if end := cutMark(n.first + n.count); r.failedAt.Load() >= end && !r.halted.Load() {
		r.recordFailure(end-1, r.adopt(r.cutsBefore(i), r.links[i].space))
	}
}

// recordFailure records err if it is not nil and is the earliest failure in block order so far.
func (r *run) recordFailure(at int64, err error) {
	if err == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if at < r.failedAt.Load() {
		r.failedAt.Store(at)
		r.err = err
	}
}

// claim takes a child of a parallel node that no worker has taken yet. It returns the constant none if there
// is no such child.
func (r *run) claim(p uint32) uint32 {
	if k := r.forks[p].claimed.Add(1) - 1; k < r.links[p].count {
		return r.children(p)[k]
	}
	return none
}

// publish offers the children of a parallel node to all workers.
func (r *run) publish(p uint32) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.queue = append(r.queue, p)
	r.queued.Store(int32(len(r.queue)))
	if r.sleepers == 0 {
		return
	}
	if int(r.links[p].count) > r.sleepers {
		r.idle.Broadcast()
		return
	}
	for range r.links[p].count - 1 {
		r.idle.Signal()
	}
}

// awaitWork takes a child of any parallel node that still has children to run, waiting if necessary. It
// returns the constant none when the run is finished.
func (r *run) awaitWork() uint32 {
	for range spins {
		if r.finished.Load() {
			return none
		}
		if r.queued.Load() > 0 {
			r.mu.Lock()
			i := r.claimAny()
			r.mu.Unlock()
			if i != none {
				return i
			}
		}
		runtime.Gosched()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for !r.finished.Load() {
		if i := r.claimAny(); i != none {
			return i
		}
		r.sleepers++
		r.idle.Wait()
		r.sleepers--
	}
	return none
}

// claimAny takes a child of the oldest queued parallel node that still has a child to run. It removes nodes
// from the queue once all their children are taken. r.mu must be held.
func (r *run) claimAny() uint32 {
	for len(r.queue) > 0 {
		if i := r.claim(r.queue[0]); i != none {
			return i
		}
		r.queue = r.queue[1:]
		r.queued.Store(int32(len(r.queue)))
	}
	return none
}

func (r *run) finish() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.finished.Store(true)
	r.idle.Broadcast()
}

// executeLeaf runs a leaf, unless ctx is done or an earlier leaf in block order has failed. A leaf before all
// known failures always runs, so every schedule finds the failure that a serial run would hit first.
func (r *run) executeLeaf(worker int, i uint32) {
	n := &r.nodes[i]
	if leafMark(n.first) > r.failedAt.Load() {
		return
	}
	if r.ctx.Err() != nil {
		r.halted.Store(true)
		return
	}
	s := r.links[i].space
	if r.record {
		s = 0
	}
	r.recordFailure(leafMark(n.first), r.job.runLeaf(r.ctx, worker, s, n))
}
