package replica

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"aergo/consensus"
	"aergo/repo"
)

// workWatch tells a prompt engine when something waits for a block. Other engines ask in every slot.
type workWatch struct {
	arrived atomic.Bool // the loop has yet to hear of new work

	// The following fields belong to the loop.
	barren   bool // the last turn found nothing to do, and nothing has arrived since
	sweeping bool // sweepTask is queued
	swept    time.Time
}

// sweepsInSlot is how often in a slot a node looks whether its submissions still need a block. An engine
// takes work that waits for half a slot as a sign that the leader has not got it.
const sweepsInSlot = 4

// hasWork reports whether something may need a block.
func (n *Node) hasWork() bool {
	return n.calls.any() || n.changes.any() || n.opts.Repo.HasRelayed() || n.waiting.Load() || n.head.isDue()
}

// workArrived has the loop tell the engine of new work. It must not be called in the loop.
func (n *Node) workArrived() {
	if n.work.arrived.Swap(true) {
		return
	}
	n.do(func() {
		n.work.arrived.Store(false)
		n.work.barren = false
		n.tellWork()
	})
}

// tellWork tells the engine what waits, but not during a turn, which may take it all. After a turn in vain it
// keeps silent until the next sweep: work that has to wait must not keep the delegates spinning.
func (n *Node) tellWork() {
	if n.engine == nil || !n.genesis.Prompt || n.work.barren || !n.pacemaker.turnBegan.IsZero() {
		return
	}
	n.step(consensus.Work{NowMillis: uint64(n.opts.Clock().UnixMilli()), Waits: n.hasWork(), Own: n.calls.any()})
}

// sweep queues a sweepTask if one is due. Unless the engine is prompt, those who have a seat have turns
// instead.
func (n *Node) sweep(now time.Time) {
	if n.work.sweeping || now.Sub(n.work.swept).Abs() < n.slot()/sweepsInSlot {
		return
	}
	if needed := n.genesis.Prompt && n.hasWork() || !n.Seated() && n.changes.any(); !needed {
		return
	}
	n.work.sweeping = true
	n.worker.enqueue(n.sweepTask)
}

// sweepTask forgets the submissions that final blocks have decided. A turn does that, too, but a node may
// have none for a long time.
func (n *Node) sweepTask(ctx context.Context) func() {
	err := n.opts.Repo.ForgetDecided(ctx)
	if err == nil {
		_, err = n.openSubmissions(ctx)
	}
	if err != nil && ctx.Err() == nil {
		n.log.Error("submissions not swept", "error", err.Error())
	}
	n.changes.add(n.stillOpen(ctx, n.changes.take()))

	return func() {
		n.work.sweeping, n.work.swept, n.work.barren = false, n.opts.Clock(), false
		n.tellWork()
	}
}

// stillOpen returns those changes of the Directory that its next block could hold.
func (n *Node) stillOpen(ctx context.Context, changes []repo.Submission) []repo.Submission {
	return slices.DeleteFunc(changes, func(s repo.Submission) bool { return n.opts.Repo.CheckDirectoryChange(ctx, s) != nil })
}
