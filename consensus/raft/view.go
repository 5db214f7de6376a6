package raft

import (
	"aergo/consensus"
	"aergo/repo/key"
)

// stuckAfter is the number of failed campaigns that show that a majority is missing.
const stuckAfter = 2

// firstInLine returns the number of the last leader that this node knows of, or of the first delegate.
func (e *engine) firstInLine() uint64 {
	if e.leader > 0 {
		return e.leader
	}
	if d := e.decisionAt(e.head.height); d != nil {
		return max(e.head.delegates.number(d.block.Producer), 1)
	}
	return 1
}

// View returns the delegates: the leader, and then those that would replace it. Its round is Raft's term. See
// consensus.Engine.
func (e *engine) View() consensus.View {
	s := &e.head
	v := consensus.View{
		Now: e.genesis.SlotAt(e.nowMillis), Slot: s.slot, Round: s.term, FinalHeight: s.height, Quorum: s.delegates.quorum(),
		Rests: e.rests(), Handover: s.handsOver(),
	}
	v.Waits = !v.Rests && e.campaigns >= stuckAfter
	if e.group != nil {
		v.Round = e.group.term()
	}
	if v.Handover {
		v.Next = s.next
	}

	before := e.firstInLine() - 1
	for i, k := range s.delegates {
		v.Seats = append(v.Seats, consensus.Seat{Key: k, Place: int(s.delegates.between(before, uint64(i)+1))})
	}
	return v
}

// Producers returns the leader, and those that would replace it, one after the other. Slots do not determine them.
// See consensus.Engine.
func (e *engine) Producers(_ uint64, n int) []key.Public {
	all, first := e.head.delegates, int(e.firstInLine())-1
	keys := make([]key.Public, n)
	for i := range keys {
		keys[i] = all[(first+i)%len(all)]
	}
	return keys
}
