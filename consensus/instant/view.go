package instant

import (
	"maps"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
)

// misses counts the rounds that a delegate has led in vain, as far as this node's history goes. No rule reads
// it.
type misses struct {
	all   uint64
	inRow uint64 // since it was last heard
}

// countMisses blames the leaders of the rounds before the one whose block is final.
func (e *engine) countMisses(round uint64, after *state) {
	for r := range min(round, uint64(len(e.Head.Delegates))) {
		k := e.Head.leader(r)
		if e.misses[k] == nil {
			e.misses[k] = &misses{}
		}
		e.misses[k].all++
		e.misses[k].inRow++
	}
	maps.DeleteFunc(e.misses, func(k key.Public, _ *misses) bool { return !after.Delegates.Has(k) })
}

// stuckAfter is the number of timeouts after which a round that has not ended shows that a quorum is missing.
const stuckAfter = 4

// View returns the delegates in the order in which they would lead. See consensus.Engine.
func (e *engine) View() consensus.View {
	s, v := &e.Head, e.BaseView()
	v.Round, v.Rests = e.number, e.rests()
	v.Waits = !v.Rests && e.elapsed() > stuckAfter*e.patience()

	first := slices.Index(s.Delegates, s.leader(e.number))
	for i, k := range s.Delegates {
		seat := consensus.Seat{Key: k, Place: (i - first + len(s.Delegates)) % len(s.Delegates)}
		if m := e.misses[k]; m != nil {
			seat.Lost, seat.Missed = m.all, m.inRow
		}
		v.Seats = append(v.Seats, seat)
	}
	return v
}

// Producers returns the delegate whose turn it is, and those that would replace it, one after the other.
// Slots do not determine them. See consensus.Engine.
func (e *engine) Producers(_ uint64, n int) []key.Public {
	keys := make([]key.Public, n)
	for i := range keys {
		if keys[i] = e.Head.leader(e.number + uint64(i)); i == 0 {
			keys[i] = e.proposer()
		}
	}
	return keys
}
