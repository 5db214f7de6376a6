package raft

import (
	"cmp"
	"slices"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/key"
)

// tenure is the state of a leader in one term. Times are those of the engine's clock.
type tenure struct {
	term     uint64
	answered map[uint64]bool // followers that were heard since the timeout began
	wishes   []uint64        // followers that have asked for the lead
	beatAt   uint64          // last heartbeat
	yieldAt  uint64          // when it last began to pass the lead on

	asked   bool   // a Produce is not answered yet
	served  bool   // there has been one
	retryAt uint64 // a block that is needed is not asked for again before
}

// begin begins the tenure of a leader that has just been elected.
func (e *engine) begin() {
	if term := e.group.term(); e.tenure.term != term {
		e.tenure = tenure{term: term, answered: map[uint64]bool{}, beatAt: e.Clock}
		e.seeLeader(e.group.self, term)
	}
}

func (e *engine) receiveFromFollower(l *letter) {
	g, t := e.group, &e.tenure
	isOurs := g.leads() && l.term == g.term()
	if isOurs {
		e.begin()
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
	case isOurs && !l.refuses && l.at.index > g.last():
		// The follower has a final block that this leader lacks, so there is a later one.
	default:
		g.step(l)
	}
}

// lead does the next thing that a leader has to do, and says whether the group may have something to say now.
func (e *engine) lead() bool {
	e.begin()
	g, t := e.group, &e.tenure
	if !t.asked && len(t.answered)+1 >= e.Head.Quorum() {
		e.restartTimeout()
		clear(t.answered)
	}

	switch {
	case e.Clock-e.since > e.quarters(8):
		// Without a majority, or without its block, its heartbeats would only keep a better leader away.
		e.restartTimeout()
		e.regroup()
		return true
	case !e.rests() && e.Clock-t.beatAt >= e.quarters(1):
		t.beatAt = e.Clock
		g.heartbeat()
		return true
	case g.yields() && e.Clock-t.yieldAt >= e.quarters(4):
		g.yieldTo(g.self)
		return true
	case g.yields() || t.asked || len(blocksOf(g.open())) > 0:
		return false
	}

	hasWork := e.work.Waits || e.needsBlock() && e.Clock >= t.retryAt
	if len(t.wishes) > 0 && (t.served || !hasWork) {
		e.yield()
		return true
	}
	if hasWork {
		e.produce()
	}
	return false
}

// yield passes the lead to the next delegate that has asked for it, so that all get their turn.
func (e *engine) yield() {
	g, t := e.group, &e.tenure
	slices.SortFunc(t.wishes, func(a, b uint64) int { return cmp.Compare(e.Head.between(g.self, a), e.Head.between(g.self, b)) })

	g.yieldTo(t.wishes[0])
	t.wishes, t.yieldAt, t.served = t.wishes[1:], e.Clock, false
}

// produce asks the driver for a block. The log has none above the head, so the head is the last final block.
func (e *engine) produce() {
	e.tenure.asked, e.tenure.served = true, true
	e.work.take(e.Clock)
	e.Produce(e.nextMark().appendTo(nil), !e.needsBlock())
}

// nextMark returns the place of this leader's next entry.
func (e *engine) nextMark() mark { return mark{term: e.group.term(), index: e.group.last() + 1} }

// built seals the block that answers a Produce and appends it to the log, unless the lead has been lost.
func (e *engine) built(in consensus.Built) {
	g, t := e.group, &e.tenure
	if g == nil || !g.leads() || !t.asked || t.term != g.term() {
		return
	}

	b, err := consensus.Open(consensus.DecodeHeader, in.Raw, key.Signature{}, in.Body)
	if err != nil {
		t.asked, t.retryAt, e.work.inVain = false, e.Clock+1, true
		return
	}
	if b.Producer != e.Self || markOf(b) != e.nextMark() {
		return // it answers the Produce of an earlier term
	}

	t.asked = false
	b.Seal = e.Signer.Sign(key.DomainBlock, e.Genesis.Lineage, b.ID)
	if e.Admit(b, finalchain.Valid) {
		e.work.owed = true
		g.propose(b)
	}
}
