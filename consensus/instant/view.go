package instant

import (
	"maps"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// missCount counts the rounds that a delegate has led without a final block, within this node's history. It
// is for display only.
type missCount struct {
	total       uint64
	consecutive uint64 // misses since the delegate's last statement
}

// countMisses takes the round in which a block became final, and counts a missed turn for the leader of each
// earlier round at that height.
func (e *engine) countMisses(round uint64, after *state) {
	for _, k := range e.Head.leaders(0, round) {
		if e.misses[k] == nil {
			e.misses[k] = &missCount{}
		}
		e.misses[k].total++
		e.misses[k].consecutive++
	}
	maps.DeleteFunc(e.misses, func(k key.Public, _ *missCount) bool { return !after.Delegates.Has(k) })
}

// Turn reports a missed turn for the leader of each round that failed before the round of the block h, but at
// most one missed turn per delegate. See consensus.Engine.
//
// With rotating leaders an excluded delegate misses a turn in each cycle, although nobody waits for it. And a
// block counts for the leader who has yielded it, so that a delegate's record does not depend on whose node
// has the clients. The exception is the block that ends an exclusion.
func (e *engine) Turn(h *consensus.Header) (consensus.Turn, bool) {
	t, ok := e.Node.Turn(h)
	round := object.NewReader(h.Extra).Uint()
	missed := e.Head.leaders(0, round)
	if r := e.Head.rotation; r != nil {
		missed = append(slices.DeleteFunc(r.Skipped(), func(k key.Public) bool { return k == h.Producer }), missed...)
		t.Jailed = r.Ledger.Convicted()
		if !r.IsExcluded(h.Producer) {
			t.Credited = r.Leader(round)
		}
	}
	for _, k := range missed {
		t.Missed = append(t.Missed, consensus.Miss{Delegate: k, Slot: h.Slot})
	}
	return t, ok
}

// stuckAfter is the number of round timeouts after which View reports that a quorum is missing.
const stuckAfter = 4

// View returns the delegates in the order in which they would lead. See consensus.Engine.
func (e *engine) View() consensus.View {
	s, v := &e.Head, e.BaseView()
	v.Round = e.round
	v.Rests = e.isIdle()
	v.Waits = !v.Rests && e.elapsed() > stuckAfter*e.roundTimeout()

	if s.rotation != nil {
		v.Candidates = s.rotation.Candidates()
	}

	order := s.leaders(e.round, uint64(len(s.Delegates)))
	for _, k := range s.Delegates {
		if !slices.Contains(order, k) { // it leads no round, but a leader can yield to it
			order = append(order, k)
		}
		seat := consensus.Seat{Key: k, Place: slices.Index(order, k), Jailed: s.rotation != nil && s.rotation.Ledger.Jailed(k)}
		if m := e.misses[k]; m != nil {
			seat.Lost = m.total
			seat.Missed = m.consecutive
		}
		v.Seats = append(v.Seats, seat)
	}
	return v
}

// Producers returns the current proposer, followed by the leaders of the next rounds. It ignores the slot,
// which does not determine producers in this engine. See consensus.Engine.
func (e *engine) Producers(_ uint64, n int) []key.Public {
	keys := make([]key.Public, n)
	for i := range keys {
		keys[i] = e.Head.leader(e.round + uint64(i))
		if i == 0 {
			keys[i] = e.proposer()
		}
	}
	return keys
}
