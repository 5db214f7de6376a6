package replica

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"aergo/consensus"
	"aergo/ops/mempool"
	"aergo/repo"
)

// workWatch holds the state for telling the consensus engine that there is work for a block. Only an engine
// with Genesis.Prompt needs that: other engines ask for a block in every slot.
type workWatch struct {
	arrived atomic.Bool // a notice of new work is queued for the loop

	// The following fields are accessed only by the goroutine of the node's event loop.
	isReported   bool // the last Work input said that work is waiting
	foundNothing bool // the last turn found nothing to do, and nothing has arrived since
	sweeping     bool // sweepTask is queued
	sweptAt      time.Time
	fullSweepAt  time.Time // time of the last sweep of all submissions
}

// sweepsPerSlot is how often per slot a node checks whether its submissions still need a block. It must be
// more than two: if a submission appears to have waited for half a slot, the consensus engine concludes that
// the leader has not received it.
const sweepsPerSlot = 4

// fullSweepSlots is the number of slots between checks of all waiting submissions, while some of them still
// need a block. These checks drop stale submissions, and can be rare, because the submissions in a block are
// dropped when it becomes final. A submission is stale only if it arrived after its block, or cannot enter
// any block.
const fullSweepSlots = 16

// hasWork reports whether any call, submission, amendment or election may need a block.
func (n *Node) hasWork() bool {
	return n.calls.hasWaiting() || n.changes.hasChanges() || !mempool.RelayedTo(n.opts.Repo.Inside()).IsEmpty() ||
		n.hasOpenSubmissions.Load() || n.head.hasDueAmendment() || n.hasElectionWork(n.head, n.nowMillis()) ||
		n.head != nil && n.head.isUnproven && !n.isClosed(n.head)
}

// notifyWork makes the loop report new work to the engine. It must not be called from the loop.
func (n *Node) notifyWork() {
	if n.work.arrived.Swap(true) {
		return
	}
	n.runInLoop(func() {
		n.work.arrived.Store(false)
		n.reportNewWork()
	})
}

// reportNewWork tells the engine that there is new work for a block. Unlike notifyWork, it must be called
// from the node's event loop.
func (n *Node) reportNewWork() {
	n.work.foundNothing = false
	n.reportWork()
}

// reportWork tells the engine that work is waiting, except during this node's turn to build a block, which
// may consume all the work. After a turn that found nothing to do, it reports nothing until new work arrives
// or the next sweepTask runs. Otherwise work that cannot be included yet would keep the delegates busy with
// empty turns.
func (n *Node) reportWork() {
	if n.engine == nil || !n.genesis.Prompt || n.work.foundNothing || !n.pacemaker.turnBegan.IsZero() {
		return
	}
	now := n.opts.Clock()
	if !n.trustsClock(now) {
		return
	}
	n.work.isReported = n.hasWork()
	n.step(consensus.Work{NowMillis: uint64(now.UnixMilli()), Waits: n.work.isReported, Own: n.calls.hasWaiting()})
}

// sweep queues a sweepTask if one is due. That task drops the submissions that final blocks have decided.
//
// If the consensus engine makes blocks in every slot rather than on demand (it is not Prompt), delegates need
// no sweepTask, because they drop these submissions in their regular turns. Once an on-demand engine has been
// told that something is waiting for a block, the task is needed even if nothing is waiting any more, because
// the engine would otherwise keep expecting a block.
func (n *Node) sweep(now time.Time) {
	if n.work.sweeping || now.Sub(n.work.sweptAt).Abs() < n.slotDuration()/sweepsPerSlot {
		return
	}
	isNeeded := n.genesis.Prompt && (n.work.isReported || n.hasWork()) || !n.Seated() && n.changes.hasChanges()
	if !isNeeded {
		return
	}
	n.work.sweeping = true
	isFullDue := now.Sub(n.work.fullSweepAt).Abs() >= fullSweepSlots*n.slotDuration()
	n.worker.enqueue(func(ctx context.Context) func() { return n.sweepTask(ctx, isFullDue) })
}

// sweepTask drops the submissions that final blocks have decided, so that hasWork does not count them. The
// node also drops them in its turn to make a block, but it may go without a turn for a long time.
func (n *Node) sweepTask(ctx context.Context, isFullDue bool) func() {
	// While the newest relayed batch still waits, the much slower DropDecided could not end the work.
	isFull := isFullDue || !mempool.RelayedTo(n.opts.Repo.Inside()).IsNewestOpen(ctx, n.opts.Repo.Inside())
	if isFull {
		err := n.opts.Repo.DropDecided(ctx)
		if err == nil {
			_, err = n.openSubmissions(ctx)
		}
		if err != nil && ctx.Err() == nil {
			n.log.Error("cannot remove finished submissions", "error", err)
		}
	}
	n.changes.add(n.filterApplicable(ctx, n.changes.take()))

	return func() {
		n.work.sweeping = false
		n.work.sweptAt = n.opts.Clock()
		if isFull {
			n.work.fullSweepAt = n.work.sweptAt
		}
		n.reportNewWork()
	}
}

// filterApplicable returns the Directory changes that the next block could still include.
func (n *Node) filterApplicable(ctx context.Context, changes []repo.Submission) []repo.Submission {
	return slices.DeleteFunc(changes, func(s repo.Submission) bool { return n.checkChange(ctx, s) != nil })
}
