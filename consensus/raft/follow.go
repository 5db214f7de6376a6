package raft

import (
	"slices"

	"aergo/consensus"
	"aergo/consensus/finalchain"
)

// leaderView is a delegate's knowledge of the leadership in one era, the period between two changes of
// delegates. Times are on the engine's clock.
type leaderView struct {
	leader         uint64 // number of the last known leader, which may be this delegate
	leaderTerm     uint64
	leaderSeenAt   uint64 // when that leader was last seen
	distrustedTerm uint64 // term whose leader has sent an invalid block or one dated in the future

	timeoutStart      uint64 // start of the current timeout
	expectsLeader     bool   // a leader or an election has been seen, so the full timeout applies
	electionRequested bool   // another delegate has found no leader, and may be unable to win the election
	campaigns         uint64 // elections that this delegate has started since it last knew a leader
	withdrawn         bool   // it has given up its last campaign in favour of another delegate

	appends []*message // appends that wait for their blocks to be executed, oldest first
	request leaderRequest
	leading leaderState
}

// leaderRequest is the last request of a follower to its leader.
type leaderRequest struct {
	term, at  uint64
	wantsLead bool
}

// maxAppends bounds the number of queued appends. The leader sends a dropped append again.
const maxAppends = consensus.MaxRun

func (e *engine) restartTimeout() { e.timeoutStart = e.Clock }

// extendForElection allows time for an election in which this delegate is a candidate or has voted.
func (e *engine) extendForElection() { e.timeoutStart, e.expectsLeader = e.Clock, true }

// recordLeader records that the delegate with the given number leads a term, and restarts the timeout.
func (e *engine) recordLeader(number, term uint64) {
	e.leader, e.leaderTerm, e.leaderSeenAt = number, term, e.Clock
	e.timeoutStart, e.expectsLeader, e.electionRequested, e.campaigns = e.Clock, true, false, 0
}

// hasLeader reports whether this follower knows and trusts the leader of its term.
func (e *engine) hasLeader() bool {
	term := e.group.term()
	return e.leaderTerm == term && e.leader != e.group.self && e.distrustedTerm != term
}

// receiveMessage verifies a message to this node's delegate, and handles it.
func (e *engine) receiveMessage(from consensus.Peer, n consensus.Note) {
	l, g := readMessage(e.Genesis, n), e.group
	if l != nil && l.era > e.Head.era {
		e.notePeerAhead(from, l.era)
	}
	if l == nil || g == nil || l.era != e.Head.era || l.to != g.self {
		return
	}

	l.from = e.Head.Delegates.Number(n.Signer)
	if l.from == 0 || l.from == g.self || n.Verify(e.Genesis.Lineage, e.Verifier) != nil {
		return
	}
	e.routes[n.Signer] = from

	switch l.kind {
	case msgAppend, msgHeartbeat:
		e.receiveFromLeader(from, l)
	case msgAppendResp, msgHeartbeatResp, msgRequestHeartbeat, msgRequestLead:
		e.receiveFromFollower(l)
	case msgPreVote:
		e.receivePrevote(l)
	case msgPreVoteResp:
		if l.reject || !e.withdrawn {
			g.step(l)
		}
	case msgVote, msgVoteResp, msgTimeoutNow:
		g.step(l)
	default: // the library's other message kinds are local, and are ignored
	}
}

// receivePrevote passes a pre-vote request to the library only if the leader seems to be gone, so that a
// delegate that returns from an outage does not disrupt the group.
func (e *engine) receivePrevote(l *message) {
	switch {
	case e.group.isLeader():
		e.group.heartbeat()
	case !e.hasLeader() || e.Clock-e.leaderSeenAt >= e.quarterSlots(2):
		e.electionRequested = true
		e.group.step(l)
	}
}

func (e *engine) receiveFromLeader(from consensus.Peer, l *message) {
	if l.term < e.group.term() {
		e.group.step(l) // the library's answer deposes the stale leader
		return
	}
	if l.term > e.distrustedTerm && l.term >= e.leaderTerm {
		e.recordLeader(l.from, l.term)
	}

	if l.kind == msgAppend {
		e.queueAppend(from, l)
		return
	}
	if l.term == e.distrustedTerm {
		return // a heartbeat would make the library abandon the campaign against this leader
	}
	if l.commit > e.group.lastIndex() {
		// This node has lost entries that it has acknowledged. Only a new leader would send them again, so
		// start a new term.
		p := e.group.durableState(&e.Head)
		p.term, p.vote = l.term+1, 0
		e.persist(p)
		e.rebuildGroup()
	}
	e.group.step(l)
}

// queueAppend queues the leader's append message l until the blocks in it have been executed. The blocks that
// the leader has already committed are marked final immediately.
func (e *engine) queueAppend(from consensus.Peer, l *message) {
	blocks := l.blocks()
	if slices.ContainsFunc(blocks, func(b *consensus.Block) bool { return !e.IsSealed(b) }) {
		return
	}
	for _, b := range blocks {
		if logPositionOf(b).index <= l.commit {
			e.decide(&finalchain.Decision{Block: b})
		} else if b.Height > e.Height() {
			e.notePeerAhead(from, b.Height-1)
		}
	}

	e.appends = slices.DeleteFunc(e.appends, func(older *message) bool { return older.term < l.term })
	e.appends = append(e.appends[max(len(e.appends)+1-maxAppends, 0):], l)
}

// applyNextAppend passes the oldest queued append message to the Raft library once the blocks in the message
// have been executed, so that a follower acknowledges only valid blocks. To the library the wait looks like a
// slow network. applyNextAppend reports whether a message has left the queue.
func (e *engine) applyNextAppend() bool {
	if len(e.appends) == 0 || e.group == nil || e.group.isSyncing() {
		return false
	}

	l := e.appends[0]
	switch e.validateEntries(l) {
	case finalchain.Executing:
		return false
	case finalchain.Valid:
		e.group.step(l)
	case finalchain.Invalid:
		e.distrustedTerm = max(e.distrustedTerm, l.term)
	}
	e.appends = e.appends[1:]
	return true
}

// validateEntries validates the blocks in the log entries of a Raft append message. The result says whether
// they are valid, invalid, or cannot be judged yet.
func (e *engine) validateEntries(l *message) finalchain.Verdict {
	if l.term < e.group.term() {
		return finalchain.Valid // the library rejects the stale append, and only sends an answer
	}

	for i, x := range l.entries {
		index, b := l.at.index+1+uint64(i), x.block
		switch {
		case index <= e.Head.index:
			if term := e.group.termAt(index); term != 0 && term != x.term {
				return finalchain.Invalid // the sender has been deposed, and does not know it yet
			}
		case b == nil:
		case b.Height > e.Height():
			return finalchain.Executing // wait until the earlier blocks have been executed
		case index > l.commit && b.TimeMillis > e.NowMillis+e.quarterSlots(2):
			e.distrustedTerm = max(e.distrustedTerm, l.term) // distrust the leader until the block's time has come
			return finalchain.Executing
		default:
			if v := e.Examine(b); v != finalchain.Valid {
				return v
			}
			e.distrustedTerm = 0
		}
	}
	return finalchain.Valid
}

// stepFollower acts for a follower that is not idle: it asks the leader for a heartbeat or for the
// leadership, and starts an election if there is no answer. It reports whether it has acted.
func (e *engine) stepFollower() bool {
	if e.isIdle() {
		return false
	}

	quiet := e.Clock - e.timeoutStart
	if quiet >= e.timeout() {
		e.campaigns++
		e.withdrawn = false
		e.extendForElection()
		clear(e.routes) // a stale route may be why the leader is silent
		e.group.campaign()
		return true
	}
	if !e.hasLeader() {
		return false
	}

	isLate := quiet >= e.quarterSlots(2)
	request := leaderRequest{term: e.leaderTerm, at: e.Clock, wantsLead: e.wantsLeadership(isLate)}
	isRepeated := request.term == e.request.term && (e.request.wantsLead || !request.wantsLead)
	if !isLate && !request.wantsLead || isRepeated && e.Clock-e.request.at < e.quarterSlots(1) {
		return false
	}

	l := message{kind: msgRequestHeartbeat, to: e.leader, term: request.term}
	e.request = request
	if request.wantsLead {
		l.kind = msgRequestLead
	}
	e.queueMessage(l)
	return true
}

// maxBackoff is the maximum time, in half slots, by which failed election campaigns prolong the timeout.
const maxBackoff = 6

// timeout returns how long a follower with work waits for a leader. The wait grows with the number of places
// by which the follower comes after the last leader in the order of delegates. This staggers the candidates
// deterministically, where standard Raft uses random timeouts.
func (e *engine) timeout() uint64 {
	distance := e.Head.distance(e.leader, e.group.self)
	switch {
	case e.expectsLeader:
		return e.quarterSlots(4 + distance + 2*min(e.campaigns, maxBackoff))
	case e.work.Own:
		return 0
	}
	return e.quarterSlots(distance)
}
