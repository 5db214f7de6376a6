package dpos

import (
	"cmp"
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/repo/object"
)

// state is the state of a chain after one of its blocks. The validity of the next block depends on
// nothing else. It is computed from the blocks alone, and immutable.
type state struct {
	genesis *Genesis
	id      object.Hash
	height  uint64
	slot    uint64

	schedule schedule
	votes    votes
	work     uint64 // height of the last block with content or operations

	ledger *Ledger
	before [2]*Ledger // ledgers at the ends of the last two rounds, the newest first

	sitting    *Set   // delegates that take turns
	successors *Set   // delegates elected for the next handover, which the first block of this round starts; nil for none
	term       uint64 // last term whose election is in a block
	elected    uint64 // term whose election the first block of this round contains
}

func newState(g *Genesis) (*state, error) {
	if err := g.Check(); err != nil {
		return nil, err
	}
	l, err := newLedger(g.Candidates)
	if err == nil {
		l, err = l.Apply(operations(consensus.Change{After: g.Electorate}))
	}
	if err != nil {
		return nil, err
	}
	first := elect(&Set{}, true, l, l, g.Params.Seats)
	if first.Len() == 0 {
		return nil, fmt.Errorf("genesis: %w: no candidate has stake", consensus.ErrInvalid)
	}
	return &state{
		genesis: g, id: g.ID, height: g.Height, schedule: newSchedule(g, first), sitting: first,
		votes: votes{final: g.Height, rank: rank{era: g.Epoch << eraBits}, set: first, next: first}, work: g.Height, ledger: l, before: [2]*Ledger{l, l},
	}, nil
}

// upTo returns the state at the beginning of a later slot if there is no block in between. It counts
// missed slots and ends rounds. Whole rounds without a block are skipped, so that a year costs no more
// than a round.
func (s *state) upTo(slot uint64) *state {
	n := *s
	n.schedule.seats = slices.Clone(s.schedule.seats)
	p := s.genesis.Params
	if round, _ := p.RoundOf(slot); round > n.schedule.round {
		n.pass(p.firstOf(n.schedule.round + 1))
		n.beginRound(round)
		n.schedule.slot = p.firstOf(round) - 1
	}
	n.pass(slot)
	n.schedule.slot = slot
	return &n
}

// pass counts the slots of this round before a slot as missed, unless the chain rests or is stalled.
func (s *state) pass(before uint64) {
	if s.rests() || s.stalled() {
		return
	}
	for at := s.schedule.slot + 1; at < before; at++ {
		_, place := s.genesis.Params.RoundOf(at)
		s.miss(s.schedule.producerAt(place, s.genesis.Params.Seats))
	}
}

// miss counts a missed slot. After two in a row a delegate is excluded from the next round on, each time
// for twice as long.
func (s *state) miss(i int) {
	seat := &s.schedule.seats[i]
	seat.lost++
	seat.missed++
	if seat.missed < 2 {
		return
	}
	seat.missed = 0
	seat.failures++
	seat.until = s.schedule.round + 1 + s.genesis.Params.WindowRounds<<min(seat.failures, maxWindowLog)
}

// beginRound ends the current round and begins a later one. Rounds in between had no block.
func (s *state) beginRound(round uint64) {
	active := s.schedule.endRound()
	before := s.schedule.order
	s.before = [2]*Ledger{s.ledger, s.before[0]}
	if round > s.schedule.round+1 {
		active, s.before[1] = 0, s.ledger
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
	s.successors, s.elected = nil, s.term
	if !s.votes.inHandover() {
		s.elected = s.schedule.round / s.genesis.Params.TermRounds
		if chosen := elect(s.sitting, s.elected > s.term, s.before[1], s.ledger, s.genesis.Params.Seats); chosen != s.sitting {
			s.successors = chosen
		}
	}
	s.schedule.arrange(s.scheduled(active), before)
}

// scheduled returns the seats that take part in the new round: all but those of convicted and
// excluded delegates. Exclusion must not stop the chain, and a network that was partitioned needs
// all delegates. So nobody is excluded unless a quorum made blocks in the last round and the last
// final block is at most two rounds old; and a quorum always remains. active is the number of
// delegates that made a block in the last round.
func (s *state) scheduled(active int) []int {
	seats := s.schedule.seats
	out := make([]bool, len(seats))
	spare := len(seats) - s.sitting.Quorum()
	for i := range seats {
		if s.ledger.Jailed(seats[i].key) {
			out[i] = true
			spare--
		}
	}
	finalRound, _ := s.genesis.Params.RoundOf(max(s.votes.finalSlot, 1))
	goesOn := active >= s.sitting.Quorum() && finalRound+2 >= s.schedule.round
	for _, i := range s.excluded() {
		if goesOn && !out[i] && spare > 0 {
			out[i] = true
			spare--
		}
	}
	var in []int
	for i := range seats {
		if !out[i] {
			in = append(in, i)
		}
	}
	if len(in) == 0 {
		return everySeat(len(seats))
	}
	return in
}

// excluded returns the seats of excluded delegates, those with the longest exclusion first, then by key.
func (s *state) excluded() []int {
	var list []int
	for i, seat := range s.schedule.seats {
		if seat.until > s.schedule.round {
			list = append(list, i)
		}
	}
	slices.SortStableFunc(list, func(a, b int) int {
		x, y := s.schedule.seats[a], s.schedule.seats[b]
		return cmp.Or(cmp.Compare(y.until, x.until), consensus.CompareKeys(x.key, y.key))
	})
	return list
}

// template returns the next header of the chain without the producer's own fields: Content,
// Operations and Extra. s must be the state at the beginning of the block's slot.
func (s *state) template() consensus.Header {
	this, above := s.votes.voters(s.height+1), s.votes.next
	if s.successors != nil {
		above = s.successors
	}
	_, place := s.genesis.Params.RoundOf(s.schedule.slot)
	return consensus.Header{
		Lineage: s.genesis.Lineage, Branch: s.genesis.Branch, Height: s.height + 1, Slot: s.schedule.slot,
		TimeMillis: s.genesis.StartOf(s.schedule.slot), Parent: s.id, Delegates: this.hash, NextDelegates: above.hash,
		Producer: s.schedule.seats[s.schedule.producerAt(place, s.genesis.Params.Seats)].key,
	}
}

// apply returns the state after the next block, or an error if the block is invalid. It does not
// check the seal, evidence and content.
func (s *state) apply(b *consensus.Block) (*state, error) {
	if b.Slot <= s.slot {
		return nil, fmt.Errorf("block %s: %w: slot %d after slot %d", b.ID.Short(), consensus.ErrInvalid, b.Slot, s.slot)
	}
	n := s.upTo(b.Slot)
	want := n.template()
	want.Content, want.Operations, want.Extra = b.Content, b.Operations, b.Extra
	if !want.Equal(&b.Header) {
		return nil, fmt.Errorf("block %s: %w: not the header due in slot %d at height %d", b.ID.Short(), consensus.ErrInvalid, b.Slot, want.Height)
	}
	x, err := DecodeExtra(b.Extra)
	if err != nil {
		return nil, fmt.Errorf("block %s: %w", b.ID.Short(), err)
	}
	if err := n.reveal(b, x); err != nil {
		return nil, err
	}
	if x.MaxProduced >= b.Slot || x.MaxProduced < s.votes.lastBy(b.Producer) || x.rank() != s.votes.rank {
		return nil, fmt.Errorf("block %s: %w: votes of slots %d and %d in era %d", b.ID.Short(), consensus.ErrInvalid, x.MaxProduced, x.MaxPrevoted, x.Era)
	}
	ops, err := DecodeOperations(b.Body)
	if err != nil {
		return nil, fmt.Errorf("block %s: %w", b.ID.Short(), err)
	}
	if n.ledger, err = n.ledger.Apply(ops); err != nil {
		return nil, fmt.Errorf("block %s: %w", b.ID.Short(), err)
	}
	n.id, n.height, n.slot, n.term = b.ID, b.Height, b.Slot, n.elected
	if !idle(&b.Header) {
		n.work = b.Height
	}
	if n.successors != nil {
		n.votes, n.successors = n.votes.startHandover(n.successors, n.height), nil
	}
	n.votes = n.votes.add(tally{slot: b.Slot, maxProduced: x.MaxProduced, producer: b.Producer})
	return n, nil
}

// reveal checks the in-value and the signature of a header. A producer shows them in its first block of a
// round.
func (s *state) reveal(b *consensus.Block, x Extra) error {
	seat := &s.schedule.seats[findSeat(s.schedule.seats, b.Producer)]
	var in, signature object.Hash
	if !seat.revealed {
		in = x.In
		signature = s.schedule.signatureOf(in)
		if object.Sum(in[:]) != seat.in {
			return fmt.Errorf("block %s: %w: not the in-value that %s committed to", b.ID.Short(), consensus.ErrInvalid, b.Producer.Short())
		}
		seat.in, seat.fresh, seat.revealed = in, signature, true
	}
	if x.Round != s.schedule.round || x.In != in || x.Signature != signature {
		return fmt.Errorf("block %s: %w: wrong round or signature", b.ID.Short(), consensus.ErrInvalid)
	}
	seat.missed = 0
	return nil
}
