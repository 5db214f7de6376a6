package raft

import (
	"slices"

	"aergo/consensus"
	"aergo/consensus/finalchain"
)

// leaderView is a delegate's knowledge of the leadership in one era. Times are on the engine's clock.
type leaderView struct {
	leader     uint64 // number of the last known leader, or of this delegate if it has led since
	leaderTerm uint64
	heardAt    uint64 // when that was
	distrusted uint64 // term whose leader has sent a block that is invalid or of the future

	since     uint64 // when the timeout began
	patient   bool   // there has been a leader or an election, so that one may be under way
	roused    bool   // another delegate has found no leader, and may be unable to win
	campaigns uint64 // of this delegate since it last knew a leader
	withdrawn bool   // it has given up its last campaign in favour of another delegate

	appends []*message // that wait for their blocks to be executed, oldest first
	request leaderRequest
	leading leaderState
}

// leaderRequest is the last request of a follower to its leader.
type leaderRequest struct {
	term, at  uint64
	wantsLead bool
}

// maxAppends bounds the messages that wait. A leader repeats what is dropped.
const maxAppends = consensus.MaxRun

func (e *engine) restartTimeout() { e.since = e.Clock }

// extendForElection allows time for an election in which this delegate is a candidate or has voted.
func (e *engine) extendForElection() { e.since, e.patient = e.Clock, true }

// recordLeader notes that a delegate leads a term.
func (e *engine) recordLeader(number, term uint64) {
	e.leader, e.leaderTerm, e.heardAt = number, term, e.Clock
	e.since, e.patient, e.roused, e.campaigns = e.Clock, true, false, 0
}

// hasLeader reports whether this follower knows and trusts the leader of its term.
func (e *engine) hasLeader() bool {
	term := e.group.term()
	return e.leaderTerm == term && e.leader != e.group.self && e.distrusted != term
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
	case appending, heartbeat:
		e.receiveFromLeader(from, l)
	case appended, answerBeat, askForBeat, askForTheLead:
		e.receiveFromFollower(l)
	case askPrevote:
		e.receivePrevote(l)
	case answerPrevote:
		if l.refuses || !e.withdrawn {
			g.step(l)
		}
	case askVote, answerVote, takeOver:
		g.step(l)
	default: // the library's other kinds are not for the wire
	}
}

// receivePrevote lets a delegate stand only if the leader seems to be gone, so that one who was away disturbs
// nobody.
func (e *engine) receivePrevote(l *message) {
	switch {
	case e.group.isLeader():
		e.group.heartbeat()
	case !e.hasLeader() || e.Clock-e.heardAt >= e.quarterSlots(2):
		e.roused = true
		e.group.step(l)
	}
}

func (e *engine) receiveFromLeader(from consensus.Peer, l *message) {
	if l.term < e.group.term() {
		e.group.step(l) // the answer deposes it
		return
	}
	if l.term > e.distrusted && l.term >= e.leaderTerm {
		e.recordLeader(l.from, l.term)
	}

	if l.kind == appending {
		e.queueAppend(from, l)
		return
	}
	if l.term == e.distrusted {
		return // the library would give up the campaign against it
	}
	if l.commit > e.group.lastIndex() {
		// This node has lost entries that it has acknowledged. Only a new leader sends them again.
		p := e.group.durableState(&e.Head)
		p.term, p.vote = l.term+1, 0
		e.persist(p)
		e.rebuildGroup()
	}
	e.group.step(l)
}

// queueAppend has an append wait for its turn. Its blocks that the leader has committed are final at once.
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

// applyNextAppend passes the oldest queued append to the library once its blocks have been executed, so that
// a follower acknowledges only valid blocks. To the library the wait looks like a slow network. It reports
// whether an append has left the queue.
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
		e.distrusted = max(e.distrusted, l.term)
	}
	e.appends = e.appends[1:]
	return true
}

// validateEntries returns the verdict on the entries of an append.
func (e *engine) validateEntries(l *message) finalchain.Verdict {
	if l.term < e.group.term() {
		return finalchain.Valid // the library only answers
	}

	for i, x := range l.entries {
		index, b := l.at.index+1+uint64(i), x.block
		switch {
		case index <= e.Head.index:
			if term := e.group.termAt(index); term != 0 && term != x.term {
				return finalchain.Invalid // its leader has been deposed, and does not know yet
			}
		case b == nil:
		case b.Height > e.Height():
			return finalchain.Executing // of the blocks before it
		case index > l.commit && b.TimeMillis > e.NowMillis+e.quarterSlots(2):
			e.distrusted = max(e.distrusted, l.term) // until the block's time has come
			return finalchain.Executing
		default:
			if v := e.Examine(b); v != finalchain.Valid {
				return v
			}
			e.distrusted = 0
		}
	}
	return finalchain.Valid
}

// stepFollower makes a follower with work ask its leader for a heartbeat or for leadership, and start an
// election if there is no answer. It reports whether it has acted.
func (e *engine) stepFollower() bool {
	if e.isIdle() {
		return false
	}

	quiet := e.Clock - e.since
	if quiet >= e.timeout() {
		e.campaigns++
		e.withdrawn = false
		e.extendForElection()
		clear(e.routes) // one of them may be the reason
		e.group.campaign()
		return true
	}
	if !e.hasLeader() {
		return false
	}

	isLate := quiet >= e.quarterSlots(2)
	now := leaderRequest{term: e.leaderTerm, at: e.Clock, wantsLead: e.wantsLeadership(isLate)}
	isRepeated := now.term == e.request.term && (e.request.wantsLead || !now.wantsLead)
	if !isLate && !now.wantsLead || isRepeated && e.Clock-e.request.at < e.quarterSlots(1) {
		return false
	}

	l := message{kind: askForBeat, to: e.leader, term: now.term}
	if e.request = now; now.wantsLead {
		l.kind = askForTheLead
	}
	e.queueMessage(l)
	return true
}

// maxBackoff bounds the half slots by which failed campaigns prolong the timeout.
const maxBackoff = 6

// timeout returns how long a follower with work waits for a leader. It grows with the distance from the last
// leader, where Raft has chance keep candidates apart.
func (e *engine) timeout() uint64 {
	place := e.Head.distance(e.leader, e.group.self)
	switch {
	case e.patient:
		return e.quarterSlots(4 + place + 2*min(e.campaigns, maxBackoff))
	case e.work.Own:
		return 0
	}
	return e.quarterSlots(place)
}
