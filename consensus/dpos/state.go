package dpos

import (
	"cmp"
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/internal/problem"
	"aergo/repo/object"
)

// state is the consensus state of a chain after a block. It is a function of the blocks alone, and the
// validity of the next block depends on nothing else. It is immutable; methods that modify a state are called
// only on the fresh copy that advanceTo makes.
type state struct {
	genesis *Genesis
	id      object.Hash
	height  uint64
	slot    uint64

	schedule       schedule
	votes          voteCounter
	lastWorkHeight uint64 // height of the last block with content or operations

	ledger      *Ledger
	pastLedgers [2]*Ledger // ledgers at the ends of the last two rounds, newest first

	sitting    *Set   // delegates that take turns
	successors *Set   // elected set whose handover starts with the next block; nil if none
	term       uint64 // last term whose election is in a block
	elected    uint64 // value of term after this round's first block

	misses []consensus.Miss // slots that advanceTo has counted as missed
}

func newState(g *Genesis) (*state, error) {
	if err := g.Check(); err != nil {
		return nil, err
	}
	l, err := newLedger(g.Candidates, g.Electorate)
	if err != nil {
		return nil, err
	}
	first := elect(&Set{}, true, l, l, g.Params.Seats)
	if first.Len() == 0 {
		return nil, problem.Explain(fmt.Errorf("genesis: %w: no candidate has stake", consensus.ErrInvalid),
			"the network cannot start, because no delegate can be elected",
			"give the delegates tokens to stake: run aergo network init with --tokens above 0")
	}
	return &state{
		genesis: g, id: g.ID, height: g.Height, schedule: newSchedule(g, first), sitting: first,
		votes:          voteCounter{final: g.Height, rank: rank{era: g.Epoch << eraBits}, set: first, next: first},
		lastWorkHeight: g.Height, ledger: l, pastLedgers: [2]*Ledger{l, l},
	}, nil
}

// advanceTo returns the state at the start of a later slot, assuming that no block is made in between. It
// counts missed slots and ends rounds. Rounds without any block are skipped, so advancing by a year costs no
// more than advancing by a round.
func (s *state) advanceTo(slot uint64) *state {
	n := *s
	n.schedule.seats = slices.Clone(s.schedule.seats)
	n.misses = nil
	p := s.genesis.Params
	if round, _ := p.RoundOf(slot); round > n.schedule.round {
		n.countMissedSlots(p.firstSlotOf(n.schedule.round + 1))
		n.beginRound(round)
		n.schedule.slot = p.firstSlotOf(round) - 1
	}
	n.countMissedSlots(slot)
	n.schedule.slot = slot

	// Delegates that were appointed rather than elected by stake need not wait for a new round or term, only
	// until the previous change of delegates is complete.
	if set := n.ledger.appointed; set != nil && n.sitting == n.votes.next && !n.votes.inHandover() && !set.equal(n.sitting) {
		n.successors = set
	}
	return &n
}

// countMissedSlots counts the unused slots of this round before the given slot as missed, unless the chain is
// idle or stalled.
func (s *state) countMissedSlots(before uint64) {
	if s.isIdle() || s.isStalled() {
		return
	}
	for at := s.schedule.slot + 1; at < before; at++ {
		_, position := s.genesis.Params.RoundOf(at)
		i := s.schedule.producerAt(position, s.genesis.Params.Seats)
		s.recordMiss(i)
		s.misses = append(s.misses, consensus.Miss{Delegate: s.schedule.seats[i].key, Slot: at})
	}
}

// recordMiss counts a missed slot for seat i. After two misses in a row the delegate is excluded from the
// next round on, and each exclusion within a term lasts twice as long as the last.
func (s *state) recordMiss(i int) {
	seat := &s.schedule.seats[i]
	seat.lost++
	seat.missed++
	if seat.missed < 2 {
		return
	}
	seat.missed = 0
	seat.failures++
	seat.excludedUntil = s.schedule.round + 1 + s.genesis.Params.WindowRounds<<min(seat.failures, maxWindowLog)
}

// beginRound ends the current round and begins a later round. Rounds in between had no block.
func (s *state) beginRound(round uint64) {
	active := s.schedule.endRound()
	before := s.schedule.order
	s.pastLedgers = [2]*Ledger{s.ledger, s.pastLedgers[0]}
	if round > s.schedule.round+1 {
		active, s.pastLedgers[1] = 0, s.ledger
	}

	newTerm := round/s.genesis.Params.TermRounds > s.schedule.round/s.genesis.Params.TermRounds
	s.schedule.round = round
	if s.sitting != s.votes.set {
		s.sitting = s.votes.set
		before = s.schedule.reseat(s.sitting, before)
	}
	if newTerm {
		for i := range s.schedule.seats {
			s.schedule.seats[i].failures = 0
		}
	}

	s.successors = nil
	s.elected = s.term
	if !s.votes.inHandover() {
		s.elected = s.schedule.round / s.genesis.Params.TermRounds
	}
	if !s.votes.inHandover() && s.ledger.appointed == nil {
		if chosen := elect(s.sitting, s.elected > s.term, s.pastLedgers[1], s.ledger, s.genesis.Params.Seats); chosen != s.sitting {
			s.successors = chosen
		}
	}

	// Exclusion must never stop the chain, and a network that recovers from a partition needs all its
	// delegates. So exclusions apply only if a quorum was active and the last final block is recent.
	finalRound, _ := s.genesis.Params.RoundOf(max(s.votes.finalSlot, 1))
	healthy := active >= s.sitting.Quorum() && finalRound+2 >= s.schedule.round
	s.schedule.arrange(s.schedule.scheduledSeats(s.ledger, healthy), before)
}

// scheduledSeats returns the seats that get a turn in the new round: all except those of the delegates that l
// has convicted and, on a healthy chain, of as many excluded ones as leave a quorum.
func (r *schedule) scheduledSeats(l *Ledger, healthy bool) []int {
	seats := r.seats
	isLeftOut := make([]bool, len(seats))
	spare := len(seats) - consensus.Quorum(len(seats))
	for i := range seats {
		if l.Jailed(seats[i].key) {
			isLeftOut[i] = true
			spare--
		}
	}

	for _, i := range r.excludedSeats() {
		if healthy && !isLeftOut[i] && spare > 0 {
			isLeftOut[i] = true
			spare--
		}
	}

	var scheduled []int
	for i := range seats {
		if !isLeftOut[i] {
			scheduled = append(scheduled, i)
		}
	}
	if len(scheduled) == 0 {
		return allSeats(len(seats))
	}
	return scheduled
}

// excludedSeats returns the seats of the delegates that are currently excluded from the schedule. The seat
// whose exclusion ends last comes first, and ties are ordered by key.
func (r *schedule) excludedSeats() []int {
	var list []int
	for i, seat := range r.seats {
		if seat.excludedUntil > r.round {
			list = append(list, i)
		}
	}
	slices.SortStableFunc(list, func(a, b int) int {
		x, y := r.seats[a], r.seats[b]
		return cmp.Or(cmp.Compare(y.excludedUntil, x.excludedUntil), consensus.CompareKeys(x.key, y.key))
	})
	return list
}

// template returns the next header of the chain without the fields that the producer fills in: Content,
// Operations and Extra. s must be the state at the beginning of the block's slot.
func (s *state) template() consensus.Header {
	this, above := s.votes.voters(s.height+1), s.votes.next
	if s.successors != nil {
		above = s.successors
	}
	_, position := s.genesis.Params.RoundOf(s.schedule.slot)
	return consensus.Header{
		Lineage: s.genesis.Lineage, Branch: s.genesis.Branch, Height: s.height + 1, Slot: s.schedule.slot,
		TimeMillis: s.genesis.StartOf(s.schedule.slot), Parent: s.id, Delegates: this.hash, NextDelegates: above.hash,
		Producer: s.schedule.seats[s.schedule.producerAt(position, s.genesis.Params.Seats)].key,
	}
}

// apply returns the state after the next block, or an error if the block is invalid. It does not check the
// seal, the evidence in the body, or the content.
func (s *state) apply(b *consensus.Block) (*state, error) {
	if b.Slot <= s.slot {
		return nil, fmt.Errorf("block %s: %w: slot %d after slot %d", b.ID.Short(), consensus.ErrInvalid, b.Slot, s.slot)
	}
	n := s.advanceTo(b.Slot)
	want := n.template()
	want.Content = b.Content
	want.Operations = b.Operations
	want.Extra = b.Extra
	if !want.Equal(&b.Header) {
		return nil, fmt.Errorf("block %s: %w: not the expected header for slot %d at height %d",
			b.ID.Short(), consensus.ErrInvalid, b.Slot, want.Height)
	}

	x, err := DecodeExtra(b.Extra)
	if err != nil {
		return nil, fmt.Errorf("block %s: %w", b.ID.Short(), err)
	}
	if err := n.checkReveal(b, x); err != nil {
		return nil, err
	}
	if x.MaxProduced >= b.Slot || x.MaxProduced < s.votes.lastSlotOf(b.Producer) || x.rank() != s.votes.rank {
		return nil, fmt.Errorf("block %s: %w: votes of slots %d and %d in era %d",
			b.ID.Short(), consensus.ErrInvalid, x.MaxProduced, x.MaxPrevoted, x.Era)
	}

	ops, err := DecodeOperations(b.EngineBody())
	if err != nil {
		return nil, fmt.Errorf("block %s: %w", b.ID.Short(), err)
	}
	n.ledger, err = n.ledger.Apply(ops)
	if err != nil {
		return nil, fmt.Errorf("block %s: %w", b.ID.Short(), err)
	}

	n.id = b.ID
	n.height = b.Height
	n.slot = b.Slot
	n.term = n.elected
	if !isIdle(&b.Header) {
		n.lastWorkHeight = b.Height
	}
	if n.successors != nil {
		n.votes = n.votes.startHandover(n.successors, n.height)
		n.successors = nil
	}
	n.votes = n.votes.add(tally{slot: b.Slot, maxProduced: x.MaxProduced, producer: b.Producer})
	return n, nil
}

// checkReveal checks two values in a header, and records them in the producer's [seat]: the next value of the
// producer's hash chain (the in-value), and the random number derived from it (the signature). A producer
// reveals both in its first block of each round.
func (s *state) checkReveal(b *consensus.Block, x Extra) error {
	i := findSeat(s.schedule.seats, b.Producer)
	seat := &s.schedule.seats[i]
	var in, signature object.Hash
	if !seat.revealed {
		in = x.In
		signature = s.schedule.signatureOf(in)
		if !s.schedule.reveal(i, in) {
			return fmt.Errorf("block %s: %w: its in-value does not match the commitment of %s", b.ID.Short(), consensus.ErrInvalid, b.Producer.Short())
		}
	}
	if x.Round != s.schedule.round || x.In != in || x.Signature != signature {
		return fmt.Errorf("block %s: %w: wrong round or signature", b.ID.Short(), consensus.ErrInvalid)
	}
	seat.missed = 0
	return nil
}
