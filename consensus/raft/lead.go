package raft

import (
	"cmp"
	"slices"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/key"
)

// leaderState is the state of a leader in one term. Times are on the engine's clock.
type leaderState struct {
	term         uint64
	answered     map[uint64]bool // followers that have answered since the timeout began
	leadRequests []uint64        // followers that have asked to lead
	beatAt       uint64          // time of the last heartbeat
	yieldAt      uint64          // start of the last leadership transfer

	blockRequested bool   // a Produce has not been answered yet
	hadTurn        bool   // a Produce has been emitted since the election or the last transfer
	retryAt        uint64 // earliest time to request a needed block again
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
	leadsTerm := g.isLeader() && l.term == g.term()
	if leadsTerm {
		e.becomeLeader()
		t.answered[l.from] = true
	}

	switch {
	case l.kind == msgRequestHeartbeat || l.kind == msgRequestLead:
		if !leadsTerm {
			return
		}
		if l.kind == msgRequestLead && !slices.Contains(t.leadRequests, l.from) {
			t.leadRequests = append(t.leadRequests, l.from)
		}
		g.heartbeat()
	case leadsTerm && !l.reject && l.at.index > g.lastIndex():
		// The follower has a final block that this leader lacks, so a later leader exists. Ignore the answer.
	default:
		g.step(l)
	}
}

// stepLeader performs the leader's next action, and reports whether the Raft state machine, e.group, may have
// new output to process.
func (e *engine) stepLeader() bool {
	e.becomeLeader()
	g, t := e.group, &e.leading
	if !t.blockRequested && len(t.answered)+1 >= e.Head.Quorum() {
		e.restartTimeout()
		clear(t.answered)
	}

	switch {
	case e.Clock-e.timeoutStart > e.quarterSlots(8):
		// A leader that cannot reach a majority or build its block steps down: its heartbeats would only
		// prevent the election of a better leader.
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
	case g.isTransferring() || t.blockRequested || len(blocksOf(g.pendingEntries())) > 0:
		return false
	}

	hasWork := e.work.Waits || e.needsBlock() && e.Clock >= t.retryAt
	if len(t.leadRequests) > 0 && (t.hadTurn || !hasWork) {
		e.transferLeadership()
		return true
	}
	if hasWork {
		e.produce()
	}
	return false
}

// transferLeadership hands leadership to the next delegate that has asked for it, so that all delegates get a
// turn.
func (e *engine) transferLeadership() {
	g, t := e.group, &e.leading
	slices.SortFunc(t.leadRequests, func(a, b uint64) int { return cmp.Compare(e.Head.distance(g.self, a), e.Head.distance(g.self, b)) })

	g.transferTo(t.leadRequests[0])
	t.leadRequests, t.yieldAt, t.hadTurn = t.leadRequests[1:], e.Clock, false
}

// produce asks the code that drives the engine to build a block. The Raft log must have no block above the
// head, so that the head is the last final block.
func (e *engine) produce() {
	e.leading.blockRequested, e.leading.hadTurn = true, true
	e.work.startTurn(e.Clock)
	e.Produce(e.nextLogPosition().appendTo(nil), nil, !e.needsBlock())
}

// nextLogPosition returns the position of this leader's next entry.
func (e *engine) nextLogPosition() logPosition {
	return logPosition{term: e.group.term(), index: e.group.lastIndex() + 1}
}

// proposeBuilt signs the block that the driver has built in answer to a [consensus.Produce] request, and
// appends the block to the Raft log. It does nothing if this node has lost its leadership.
func (e *engine) proposeBuilt(in consensus.BuildResult) {
	g, t := e.group, &e.leading
	if g == nil || !g.isLeader() || !t.blockRequested || t.term != g.term() {
		return
	}

	b, err := consensus.NewBlock(in.Raw, key.Signature{}, in.Body)
	if err != nil {
		t.blockRequested, t.retryAt, e.work.foundNothing = false, e.Clock+1, true
		return
	}
	if b.Producer != e.Self || logPositionOf(b) != e.nextLogPosition() {
		return // the block answers the Produce of an earlier term
	}

	t.blockRequested = false
	b.Seal = e.Signer.Sign(key.DomainBlock, e.Genesis.Lineage, b.ID)
	if e.Admit(b, finalchain.Valid) {
		e.work.proposed = true
		g.propose(b)
	}
}
