package raft

import (
	"cmp"
	"slices"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/key"
)

// leaderState is the state of a leader in one term. Times are those of the engine's clock.
type leaderState struct {
	term     uint64
	answered map[uint64]bool // followers that have answered since the timeout began
	wishes   []uint64        // followers that have asked for the lead
	beatAt   uint64          // last heartbeat
	yieldAt  uint64          // when it last began to pass the lead on

	asked   bool   // a Produce is not answered yet
	served  bool   // there has been one
	retryAt uint64 // a block that is needed is not asked for again before
}

// becomeLeader initializes the state of a leader that has just been elected.
func (e *engine) becomeLeader() {
	if term := e.group.term(); e.leading.term != term {
		e.leading = leaderState{term: term, answered: map[uint64]bool{}, beatAt: e.Clock}
		e.recordLeader(e.group.self, term)
	}
}

func (e *engine) receiveFromFollower(l *message) {
	g, t := e.group, &e.leading
	isOurs := g.isLeader() && l.term == g.term()
	if isOurs {
		e.becomeLeader()
		t.answered[l.from] = true
	}

	switch {
	case l.kind == askForBeat || l.kind == askForTheLead:
		if !isOurs {
			return
		}
		if l.kind == askForTheLead && !slices.Contains(t.wishes, l.from) {
			t.wishes = append(t.wishes, l.from)
		}
		g.heartbeat()
	case isOurs && !l.refuses && l.at.index > g.lastIndex():
		// The follower has a final block that this leader lacks, so there is a later one.
	default:
		g.step(l)
	}
}

// stepLeader performs the leader's next action, and reports whether the group may have new output.
func (e *engine) stepLeader() bool {
	e.becomeLeader()
	g, t := e.group, &e.leading
	if !t.asked && len(t.answered)+1 >= e.Head.Quorum() {
		e.restartTimeout()
		clear(t.answered)
	}

	switch {
	case e.Clock-e.since > e.quarterSlots(8):
		// Without a majority, or without its block, its heartbeats would only keep a better leader away.
		e.restartTimeout()
		e.rebuildGroup()
		return true
	case !e.isIdle() && e.Clock-t.beatAt >= e.quarterSlots(1):
		t.beatAt = e.Clock
		g.heartbeat()
		return true
	case g.isTransferring() && e.Clock-t.yieldAt >= e.quarterSlots(4):
		g.transferTo(g.self)
		return true
	case g.isTransferring() || t.asked || len(blocksOf(g.pendingEntries())) > 0:
		return false
	}

	hasWork := e.work.Waits || e.needsBlock() && e.Clock >= t.retryAt
	if len(t.wishes) > 0 && (t.served || !hasWork) {
		e.transferLeadership()
		return true
	}
	if hasWork {
		e.produce()
	}
	return false
}

// transferLeadership passes the lead to the next delegate that has asked for it, so that all get their turn.
func (e *engine) transferLeadership() {
	g, t := e.group, &e.leading
	slices.SortFunc(t.wishes, func(a, b uint64) int { return cmp.Compare(e.Head.distance(g.self, a), e.Head.distance(g.self, b)) })

	g.transferTo(t.wishes[0])
	t.wishes, t.yieldAt, t.served = t.wishes[1:], e.Clock, false
}

// produce asks the driver for a block. The log has none above the head, so the head is the last final block.
func (e *engine) produce() {
	e.leading.asked, e.leading.served = true, true
	e.work.startTurn(e.Clock)
	e.Produce(e.nextLogPosition().appendTo(nil), !e.needsBlock())
}

// nextLogPosition returns the position of this leader's next entry.
func (e *engine) nextLogPosition() logPosition {
	return logPosition{term: e.group.term(), index: e.group.lastIndex() + 1}
}

// proposeBuilt seals the block that answers a Produce and appends it to the log, unless the lead has been
// lost.
func (e *engine) proposeBuilt(in consensus.BuildResult) {
	g, t := e.group, &e.leading
	if g == nil || !g.isLeader() || !t.asked || t.term != g.term() {
		return
	}

	b, err := consensus.NewBlock(consensus.DecodeHeader, in.Raw, key.Signature{}, in.Body)
	if err != nil {
		t.asked, t.retryAt, e.work.inVain = false, e.Clock+1, true
		return
	}
	if b.Producer != e.Self || logPositionOf(b) != e.nextLogPosition() {
		return // it answers the Produce of an earlier term
	}

	t.asked = false
	b.Seal = e.Signer.Sign(key.DomainBlock, e.Genesis.Lineage, b.ID)
	if e.Admit(b, finalchain.Valid) {
		e.work.owed = true
		g.propose(b)
	}
}
