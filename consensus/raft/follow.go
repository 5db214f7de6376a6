package raft

import (
	"slices"

	"aergo/consensus"
	"aergo/consensus/finalchain"
)

// office is what a delegate knows of the lead in one era. Times are those of the engine's clock.
type office struct {
	leader     uint64 // number of the last leader that was heard, or of this delegate if it has led since
	leaderTerm uint64
	heardAt    uint64 // when that was
	distrusted uint64 // term whose leader has sent a block that is invalid or of the future

	since     uint64 // when the timeout began
	patient   bool   // there has been a leader or an election, so that one may be under way
	roused    bool   // another delegate has found no leader, and may be unable to win
	campaigns uint64 // of this delegate since it last knew a leader

	appends []*letter // that wait for their blocks to be executed, oldest first
	asking  asking
	tenure  tenure
}

// asking is the last request of a follower to its leader.
type asking struct {
	term, at   uint64
	forTheLead bool
}

// maxAppends bounds the letters that wait. A leader repeats what is dropped.
const maxAppends = consensus.MaxRun

func (e *engine) restartTimeout() { e.since = e.Clock }

// seeElection gives an election time in which this delegate stands or has voted.
func (e *engine) seeElection() { e.since, e.patient = e.Clock, true }

// seeLeader notes that a delegate leads a term.
func (e *engine) seeLeader(number, term uint64) {
	e.leader, e.leaderTerm, e.heardAt = number, term, e.Clock
	e.since, e.patient, e.roused, e.campaigns = e.Clock, true, false, 0
}

// hasLeader says whether this follower knows and trusts the leader of its term.
func (e *engine) hasLeader() bool {
	term := e.group.term()
	return e.leaderTerm == term && e.leader != e.group.self && e.distrusted != term
}

// receiveLetter verifies a letter to this node's delegate, and handles it.
func (e *engine) receiveLetter(from consensus.Peer, n consensus.Note) {
	l, g := readLetter(e.Genesis, n), e.group
	if l != nil && l.era > e.Head.era {
		e.hearOf(from, l.era)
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
	case answerPrevote, askVote, answerVote, takeOver:
		g.step(l)
	default: // the library's other kinds are not for the wire
	}
}

// receivePrevote lets a delegate stand only if the leader seems to be gone, so that one who was away disturbs
// nobody.
func (e *engine) receivePrevote(l *letter) {
	switch {
	case e.group.leads():
		e.group.heartbeat()
	case !e.hasLeader() || e.Clock-e.heardAt >= e.quarters(2):
		e.roused = true
		e.group.step(l)
	}
}

func (e *engine) receiveFromLeader(from consensus.Peer, l *letter) {
	if l.term < e.group.term() {
		e.group.step(l) // the answer deposes it
		return
	}
	if l.term > e.distrusted && l.term >= e.leaderTerm {
		e.seeLeader(l.from, l.term)
	}

	if l.kind == appending {
		e.queueAppend(from, l)
		return
	}
	if l.term == e.distrusted {
		return // the library would give up the campaign against it
	}
	if l.commit > e.group.last() {
		// This node has lost entries that it has acknowledged. Only a new leader sends them again.
		p := e.group.promise(&e.Head)
		p.term, p.vote = l.term+1, 0
		e.vow(p)
		e.regroup()
	}
	e.group.step(l)
}

// queueAppend has an append wait for its turn. Its blocks that the leader has committed are final at once.
func (e *engine) queueAppend(from consensus.Peer, l *letter) {
	blocks := l.blocks()
	if slices.ContainsFunc(blocks, func(b *consensus.Block) bool { return !e.IsSealed(b) }) {
		return
	}
	for _, b := range blocks {
		if markOf(b).index <= l.commit {
			e.decide(&finalchain.Decision{Block: b})
		} else if b.Height > e.Height() {
			e.hearOf(from, b.Height-1)
		}
	}

	e.appends = slices.DeleteFunc(e.appends, func(older *letter) bool { return older.term < l.term })
	e.appends = append(e.appends[max(len(e.appends)+1-maxAppends, 0):], l)
}

// takeAppend gives the library the oldest append once its blocks have been executed, so that a follower
// acknowledges nothing else. To the library that is a slow network. It says whether an append has left the
// queue.
func (e *engine) takeAppend() bool {
	if len(e.appends) == 0 || e.group == nil || e.group.waits() {
		return false
	}

	l := e.appends[0]
	switch e.judge(l) {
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

// judge returns the verdict on the entries of an append.
func (e *engine) judge(l *letter) finalchain.Verdict {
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
		case index > l.commit && b.TimeMillis > e.NowMillis+e.quarters(2):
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

// follow has a follower with work ask its leader for a sign of life or for the lead, and stand for election
// if there is no answer. It says whether it has done anything.
func (e *engine) follow() bool {
	if e.rests() {
		return false
	}

	quiet := e.Clock - e.since
	if quiet >= e.timeout() {
		e.campaigns++
		e.seeElection()
		clear(e.routes) // one of them may be the reason
		e.group.campaign()
		return true
	}
	if !e.hasLeader() {
		return false
	}

	isLate := quiet >= e.quarters(2)
	now := asking{term: e.leaderTerm, at: e.Clock, forTheLead: e.wantsTheLead(isLate)}
	isRepeated := now.term == e.asking.term && (e.asking.forTheLead || !now.forTheLead)
	if !isLate && !now.forTheLead || isRepeated && e.Clock-e.asking.at < e.quarters(1) {
		return false
	}

	l := letter{kind: askForBeat, to: e.leader, term: now.term}
	if e.asking = now; now.forTheLead {
		l.kind = askForTheLead
	}
	e.post(l)
	return true
}

// maxBackoff bounds the half slots by which failed campaigns prolong the timeout.
const maxBackoff = 6

// timeout returns how long a follower with work waits for a leader. It grows with the distance from the last
// leader, where Raft has chance keep candidates apart.
func (e *engine) timeout() uint64 {
	place := e.Head.between(e.leader, e.group.self)
	switch {
	case e.patient:
		return e.quarters(4 + place + 2*min(e.campaigns, maxBackoff))
	case e.work.Own:
		return 0
	}
	return e.quarters(place)
}
