package raft

import "aergo/consensus"

const (
	// maxBlankEntries is the number of entries without a block after which a leader makes a block, so that
	// the log can be compacted.
	maxBlankEntries = 16
	// longWait is the time, in quarters of a slot, after which a follower asks to become the leader if its
	// work is still waiting for a block. The follower asks even though the leader is making blocks, because
	// the leader may never have received that work.
	longWait = 64
)

// backlog tracks the work that waits for a block at this node.
type backlog struct {
	consensus.Work
	pending      bool   // the driver's last report said that work is waiting
	since        uint64 // when the work began to wait, or this node last had a turn
	foundNothing bool   // a turn at this height has found nothing to do
	proposed     bool   // this node has made a block at this height; its callers wait until some block is final there
}

func (b *backlog) update(w consensus.Work, clock uint64) {
	if !b.pending {
		b.since = clock
	}
	b.Work, b.pending = w, w.Waits
}

// startTurn clears the record that work is waiting for a block. It is called when this node begins to build a
// block.
func (b *backlog) startTurn(clock uint64) { b.Work, b.since = consensus.Work{}, clock }

// blockFinalized forgets that anything was waiting for a block, and the attempts to propose that block,
// because a new height begins.
func (b *backlog) blockFinalized() {
	b.Work, b.foundNothing, b.proposed = consensus.Work{}, false, false
}

// needsBlock reports whether a delegate needs a block to be made even if there are no changes of the
// repository to put into that block.
func (e *engine) needsBlock() bool {
	return e.Head.HandsOver() || e.work.proposed || e.group.lastIndex()-e.Head.index >= maxBlankEntries
}

// wantsLeadership reports whether this follower should become the leader, because it has work to put into a
// block. Either only this node can make that block, or the leader seems not to have received the work. isLate
// means that the leader has been silent for half a slot.
func (e *engine) wantsLeadership(isLate bool) bool {
	w := &e.work
	return w.Own || w.proposed && isLate || w.Waits && (isLate && !w.foundNothing || e.Clock-w.since >= e.quarterSlots(longWait))
}

// isIdle reports whether this node knows of nothing to decide. While it is idle, no timeout runs and no
// heartbeat is sent.
func (e *engine) isIdle() bool {
	g := e.group
	if e.work.Waits || len(e.Decided) > 0 {
		return false
	}
	if g == nil {
		return true
	}

	isAsked := g.isLeader() && e.leading.blockRequested
	return !isAsked && !e.electionRequested && e.distrustedTerm < g.term() && len(e.appends) == 0 && g.isCommitted() && !e.needsBlock()
}
