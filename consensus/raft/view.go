package raft

import (
	"aergo/consensus"
	"aergo/repo/key"
)

// stuckAfter is the number of failed campaigns after which View reports that a majority is missing.
const stuckAfter = 2

// firstInLine returns the position, among the delegates and counted from 1, of the last leader that this node
// knows of. It returns 1 if the node knows of none.
func (e *engine) firstInLine() uint64 {
	if e.leader > 0 {
		return e.leader
	}
	if d := e.DecisionAt(e.Head.Height); d != nil {
		return max(e.Head.Delegates.Number(d.Block.Producer), 1)
	}
	return 1
}

// View lists the delegates, ranked with the leader first and the others in their order of succession. The
// view's round is Raft's term. See consensus.Engine.
func (e *engine) View() consensus.View {
	s, v := &e.Head, e.BaseView()
	v.Round, v.Rests = s.term, e.isIdle()
	v.Waits = !v.Rests && e.campaigns >= stuckAfter
	if e.group != nil {
		v.Round = e.group.term()
	}

	before := e.firstInLine() - 1
	for i, k := range s.Delegates {
		v.Seats = append(v.Seats, consensus.Seat{Key: k, Place: int(s.distance(before, uint64(i)+1))})
	}
	return v
}

// Producers returns the leader, followed by the delegates that would succeed it. It ignores the slot, which
// does not determine producers in this engine. See consensus.Engine.
func (e *engine) Producers(_ uint64, n int) []key.Public {
	all, first := e.Head.Delegates, int(e.firstInLine())-1
	keys := make([]key.Public, n)
	for i := range keys {
		keys[i] = all[(first+i)%len(all)]
	}
	return keys
}
