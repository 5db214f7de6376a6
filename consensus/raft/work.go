package raft

import "aergo/consensus"

const (
	// maxBlank is the number of entries without a block after which a leader makes one, so that the log can
	// be cut.
	maxBlank = 16
	// longWait is the number of quarters of a slot after which a follower does waiting work itself, although
	// the leader is making blocks: the leader may not have been sent it.
	longWait = 64
)

// backlog is what waits for a block at this node.
type backlog struct {
	consensus.Work
	lasts  bool   // the driver has last said that something waits
	since  uint64 // when it first said so, or this node last had a turn
	inVain bool   // a turn at this height has found nothing to do
	owed   bool   // this node has made a block at this height; its callers wait until some block is final there
}

func (b *backlog) update(w consensus.Work, clock uint64) {
	if !b.lasts {
		b.since = clock
	}
	b.Work, b.lasts = w, w.Waits
}

// startTurn notes that a turn begins.
func (b *backlog) startTurn(clock uint64) { b.Work, b.since = consensus.Work{}, clock }

// blockFinalized notes that a block is final.
func (b *backlog) blockFinalized() { b.Work, b.inVain, b.owed = consensus.Work{}, false, false }

// needsBlock reports whether a delegate needs a block even without work.
func (e *engine) needsBlock() bool {
	return e.Head.HandsOver() || e.work.owed || e.group.lastIndex()-e.Head.index >= maxBlank
}

// wantsLeadership reports whether a follower has work that its leader cannot do, or seems not to have. isLate
// says that the leader has been quiet for half a slot.
func (e *engine) wantsLeadership(isLate bool) bool {
	w := &e.work
	return w.Own || w.owed && isLate || w.Waits && (isLate && !w.inVain || e.Clock-w.since >= e.quarterSlots(longWait))
}

// isIdle reports whether nothing is to be decided, as far as this node knows. No timeout runs then, and no
// heartbeat is sent.
func (e *engine) isIdle() bool {
	g := e.group
	if e.work.Waits || len(e.Decided) > 0 {
		return false
	}
	if g == nil {
		return true
	}

	isAsked := g.isLeader() && e.leading.asked
	return !isAsked && !e.roused && e.distrusted < g.term() && len(e.appends) == 0 && g.isCommitted() && !e.needsBlock()
}
