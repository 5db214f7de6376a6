package dpos

import (
	"cmp"
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Rotation is the ledger and the schedule of this package for the engine instant, whose turns are blocks
// instead of slots. A cycle gives each delegate one turn, in an order that is drawn as that of a round is. It
// is immutable, and consensus/instant/PROTOCOL.md specifies it.
//
// A missed turn holds up a block, and thousands of cycles may pass in a minute. So one miss excludes a
// delegate, not for a time but until it has made a block: a leader can yield its turn to it.
type Rotation struct {
	Ledger   *Ledger
	schedule schedule // its round stays 0, so an exclusion lasts until it is lifted
	place    int      // index in schedule.order of the next leader
}

// NewRotation returns the rotation of the first delegates, who must be candidates of e.
func NewRotation(g consensus.Genesis, e consensus.Electorate, first []key.Public) (*Rotation, error) {
	l, err := newLedger(nil, e)
	if err != nil {
		return nil, err
	}
	return &Rotation{Ledger: l, schedule: newSchedule(&Genesis{Lineage: g.Lineage, Branch: g.Branch}, l.setOf(first))}, nil
}

// Leader returns the delegate whose turn it is once a number of turns have been missed at the next height.
func (r *Rotation) Leader(passed uint64) key.Public {
	order := r.schedule.order
	return r.schedule.seats[order[(r.place+int(passed%uint64(len(order))))%len(order)]].key
}

// IsExcluded reports whether a delegate has missed a turn, and has made no block since.
func (r *Rotation) IsExcluded(k key.Public) bool {
	i := findSeat(r.schedule.seats, k)
	return i >= 0 && r.schedule.seats[i].excludedUntil > 0
}

// Skipped returns the excluded delegates that get no turn in a cycle, if the next block begins that cycle.
func (r *Rotation) Skipped() (keys []key.Public) {
	for i, s := range r.schedule.seats {
		if r.place == 0 && !slices.Contains(r.schedule.order, i) && !r.Ledger.Jailed(s.key) {
			keys = append(keys, s.key)
		}
	}
	return keys
}

// LastRevealed returns the hash of the in-value that a delegate may reveal next. It returns false if the
// delegate has revealed a value in this cycle, or has no seat.
func (r *Rotation) LastRevealed(k key.Public) (object.Hash, bool) {
	i := findSeat(r.schedule.seats, k)
	if i < 0 {
		return object.Hash{}, false
	}
	return r.schedule.seats[i].in, !r.schedule.seats[i].revealed
}

// After returns the rotation after a block, before which passed turns were missed. Its producer by reveals
// the in-value in, unless that is zero. l is the ledger after the block, and next the delegates of the height
// above it. The error wraps consensus.ErrInvalid.
func (r *Rotation) After(passed uint64, by key.Public, in object.Hash, l *Ledger, next []key.Public) (*Rotation, error) {
	n := &Rotation{Ledger: l, schedule: r.schedule}
	s, turns := &n.schedule, uint64(len(r.schedule.order))
	s.seats = slices.Clone(s.seats)
	producer := findSeat(s.seats, by)
	if producer < 0 || !in.IsZero() && !s.reveal(producer, in) {
		return nil, fmt.Errorf("%w: the in-value does not match the commitment of %s", consensus.ErrInvalid, by.Short())
	}

	for turn := range min(passed, turns) {
		s.seats[findSeat(s.seats, r.Leader(turn))].excludedUntil = 1
	}
	s.seats[findSeat(s.seats, r.Leader(passed))].excludedUntil = 0
	s.seats[producer].excludedUntil = 0

	n.place = r.place + int(min(passed, turns)) + 1
	if n.place >= len(s.order) || !slices.EqualFunc(s.seats, next, func(s seat, k key.Public) bool { return s.key == k }) {
		s.endRound()
		before := s.reseat(l.setOf(next), s.order)
		s.arrange(s.scheduledSeats(l, true), before)
		n.place = 0
	}
	return n, nil
}

// Elected returns the appointed delegates, or else the candidates with the most votes, by ascending key. The
// result is empty if nobody can be elected.
func (r *Rotation) Elected(seats int) []key.Public {
	return cmp.Or(r.Ledger.appointed, elect(&Set{}, true, r.Ledger, r.Ledger, seats)).keys()
}

// Candidates returns the candidates for a [consensus.View].
func (r *Rotation) Candidates() []consensus.Candidate {
	return r.Ledger.listCandidates(r.schedule.seats)
}

// Layout codes r.
func (r *Rotation) Layout(c *object.Coder) {
	c.Array(5)
	r.schedule.layout(c)
	c.UintMax(&r.place, max(len(r.schedule.order), 1)-1)
	codeLedger(c, &r.Ledger, nil)
}
