package dpos

import (
	"cmp"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
)

// View returns the proposer schedule and the election as of the engine's head and clock. See
// consensus.Engine.
func (e *Engine) View() consensus.View {
	s := e.head.state
	if e.slot > s.slot {
		s = s.advanceTo(e.slot)
	}
	v := consensus.View{
		Now: e.slot, Round: s.schedule.round, Term: s.term, Era: s.votes.rank.era % (1 << eraBits),
		Rests: s.isIdle(), Waits: e.timedOut(s), Promised: max(e.voteState.Slot, s.slot),
		Handover: s.votes.inHandover(), FinalHeight: s.votes.final, Prevoted: s.votes.rank.prevoted,
		Candidates: s.ledger.listCandidates(s.schedule.seats), Quorum: consensus.Quorum(len(s.schedule.seats)),
	}
	for i, seat := range s.schedule.seats {
		v.Seats = append(v.Seats, consensus.Seat{
			Key: seat.key, Place: slices.Index(s.schedule.order, i), In: seat.in,
			Lost: seat.lost, Missed: seat.missed,
			ExcludeTo: seat.excludedUntil, Jailed: s.ledger.Jailed(seat.key),
		})
	}
	next := s.successors
	if next == nil {
		next = s.votes.next // without a handover, this is the current set
	}
	if set := s.ledger.appointed; set != nil && !set.equal(next) {
		next = set
	}
	if next != s.sitting {
		v.Next = next.keys()
	}
	return v
}

// listCandidates returns all candidates by descending weight, and then by ascending key.
func (l *Ledger) listCandidates(seats []seat) []consensus.Candidate {
	weight := map[key.Public]uint64{}
	for _, a := range l.accounts {
		weight[a.candidate] += a.stake
	}
	var list []consensus.Candidate
	for k, c := range l.candidates {
		list = append(list, consensus.Candidate{
			Key: k, Anchor: c.anchor, Weight: weight[k], Stake: l.accounts[k].stake, Resigned: c.resigned, Jailed: c.jailed,
			Sits: findSeat(seats, k) >= 0,
		})
	}
	slices.SortFunc(list, func(a, b consensus.Candidate) int {
		return cmp.Or(cmp.Compare(b.Weight, a.Weight), consensus.CompareKeys(a.Key, b.Key))
	})
	return list
}

// Producers returns the producers of n slots. The result is exact only for the rest of the head's round,
// because later rounds depend on future blocks. See consensus.Engine.
func (e *Engine) Producers(fromSlot uint64, n int) []key.Public {
	s := e.head.state
	fromSlot = max(fromSlot, s.slot+1)
	keys := make([]key.Public, 0, n)
	for slot := fromSlot; len(keys) < n; slot++ {
		keys = append(keys, s.advanceTo(slot).template().Producer)
	}
	return keys
}
