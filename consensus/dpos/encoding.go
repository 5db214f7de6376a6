package dpos

import (
	"bytes"
	"fmt"
	"maps"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Bounds of an encoded state. Real chains stay far below them.
const (
	maxTallies     = 1 << 24
	maxAccounts    = 1 << 24
	maxLedgerBytes = 1 << 30
)

const stateItems = 14

// encode returns the canonical encoding of a state. It omits fields that can be recomputed. PROTOCOL.md,
// section 9, specifies the elements.
func (s *state) encode() []byte {
	b := object.AppendArray(make([]byte, 0, 1024+192*len(s.schedule.seats)+100*s.votes.tallies.count+len(s.ledger.encode())), stateItems)
	b = object.AppendUint(b, consensus.Version)
	b = object.AppendHash(b, s.genesis.Lineage)
	b = object.AppendHash(b, s.genesis.Branch)
	b = object.AppendHash(b, s.id)
	b = object.AppendUint(b, s.height)
	b = object.AppendUint(b, s.slot)
	b = object.AppendUint(b, s.lastWorkHeight)
	b = object.AppendUint(b, s.term)
	b = s.schedule.append(b)
	b = s.votes.append(b, s.sitting)
	b = object.AppendBytes(b, s.ledger.encode())
	b = object.AppendArray(b, len(s.pastLedgers))
	last := s.ledger
	for _, l := range s.pastLedgers {
		if bytes.Equal(l.encode(), last.encode()) {
			b = object.AppendBytes(b, nil)
		} else {
			b = object.AppendBytes(b, l.encode())
		}
		last = l
	}
	return b
}

// decodeState decodes a state of the chain that starts at g. The error wraps object.ErrMalformed, or
// consensus.ErrInvalid if the state is of another chain.
func decodeState(g *Genesis, data []byte) (*state, error) {
	if err := g.Check(); err != nil {
		return nil, err
	}
	r := object.NewReader(data)
	r.ArrayOf(stateItems)
	consensus.ReadVersion(r)
	lineage, branch := r.Hash(), r.Hash()
	if r.Err() == nil && (lineage != g.Lineage || branch != g.Branch) {
		return nil, fmt.Errorf("state: %w: it belongs to another chain", consensus.ErrInvalid)
	}
	s := &state{genesis: g, id: r.Hash(), height: r.Uint(), slot: r.Uint(), lastWorkHeight: r.Uint(), term: r.Uint()}
	s.elected = s.term
	if s.lastWorkHeight > s.height {
		r.Fail("work of height %d at height %d", s.lastWorkHeight, s.height)
	}
	s.schedule = readSchedule(r, s.slot)
	if s.slot > 0 {
		s.schedule.round, _ = g.Params.RoundOf(s.slot)
	}
	s.sitting = s.schedule.set()
	s.votes = readVotes(r, s.sitting)
	if v := &s.votes; r.Err() == nil && (v.final+uint64(v.tallies.count) != s.height ||
		v.tallies.count > 0 && v.tallies.at(v.tallies.count-1).slot != s.slot) {
		r.Fail("votes do not reach up to height %d, slot %d", s.height, s.slot)
	}
	s.ledger = readLedger(r, nil)
	r.ArrayOf(len(s.pastLedgers))
	last := s.ledger
	for i := range s.pastLedgers {
		s.pastLedgers[i] = readLedger(r, last)
		last = s.pastLedgers[i]
	}
	if err := r.End(); err != nil {
		return nil, err
	}
	return s, nil
}

// append writes the seats, the order of the round, and the delegate that gets a second slot in the round.
func (r *schedule) append(b []byte) []byte {
	b = object.AppendArray(b, len(r.seats))
	for _, s := range r.seats {
		b = object.AppendArray(b, 9)
		b = object.AppendBytes(b, s.key[:])
		for _, h := range [...]object.Hash{s.anchor, s.in, s.signature} {
			b = object.AppendHash(b, h)
		}
		b = object.AppendBool(b, s.revealed)
		for _, n := range [...]uint64{s.lost, s.missed, s.failures, s.excludedUntil} {
			b = object.AppendUint(b, n)
		}
	}
	b = object.AppendArray(b, len(r.order))
	for _, i := range r.order {
		b = object.AppendUint(b, uint64(i))
	}
	return object.AppendUint(b, uint64(r.extra))
}

func readSchedule(r *object.Reader, slot uint64) schedule {
	t := schedule{slot: slot}
	for range r.Array(consensus.MaxDelegates) {
		r.ArrayOf(9)
		s := seat{
			key: consensus.ReadKey(r), anchor: r.Hash(), in: r.Hash(), signature: r.Hash(), revealed: r.UintMax(1) == 1,
			lost: r.Uint(), missed: r.UintMax(1), failures: r.Uint(), excludedUntil: r.Uint(),
		}
		if last := len(t.seats) - 1; last >= 0 && consensus.CompareKeys(t.seats[last].key, s.key) >= 0 {
			r.Fail("seat of %s out of order", s.key.Short())
		}
		t.seats = append(t.seats, s)
		t.signatureSum = xor(t.signatureSum, s.signature)
	}
	for i := range t.seats {
		if s := &t.seats[i]; s.revealed {
			s.nextSignature = t.signatureOf(s.in)
		}
	}
	taken := make([]bool, len(t.seats))
	for range r.Array(len(t.seats)) {
		i := r.UintMax(uint64(max(len(t.seats), 1) - 1))
		if r.Err() != nil || taken[i] {
			r.Fail("one seat is listed twice")
			break
		}
		taken[i] = true
		t.order = append(t.order, int(i))
	}
	t.extra = int(r.UintMax(uint64(max(len(t.seats), 1) - 1)))
	if len(t.order) == 0 {
		r.Fail("no delegate is active")
	}
	return t
}

// set returns the delegates that hold a seat in the schedule r.
func (r *schedule) set() *Set {
	members := make([]Delegate, len(r.seats))
	for i, s := range r.seats {
		members[i] = Delegate{Key: s.key, Anchor: s.anchor}
	}
	return NewSet(members)
}

// append appends the encoding of v to b. A set of delegates is omitted if it equals the set that was encoded
// before it: see Set.append.
func (v *voteCounter) append(b []byte, sitting *Set) []byte {
	b = object.AppendArray(b, 8)
	b = object.AppendUint(b, v.final)
	b = object.AppendUint(b, v.finalSlot)
	b = object.AppendUint(b, v.rank.era)
	b = object.AppendUint(b, v.rank.prevoted)
	b = v.set.append(b, sitting)
	b = v.next.append(b, v.set)
	barrier := uint64(0)
	if v.inHandover() {
		barrier = v.barrier
	}
	b = object.AppendUint(b, barrier)
	b = object.AppendArray(b, v.tallies.count)
	for i := range v.tallies.count {
		t := v.tallies.at(i)
		b = object.AppendArray(b, 6)
		b = object.AppendUint(b, t.slot)
		b = object.AppendUint(b, t.maxProduced)
		b = object.AppendBytes(b, t.producer[:])
		b = v.set.appendVoters(b, t.prevotes)
		b = v.set.appendVoters(b, t.precommits)
		b = v.next.appendVoters(b, t.nextPrevotes)
	}
	return b
}

func readVotes(r *object.Reader, sitting *Set) voteCounter {
	r.ArrayOf(8)
	v := voteCounter{final: r.Uint(), finalSlot: r.Uint(), rank: rank{era: r.Uint(), prevoted: r.Uint()}}
	v.set = readSet(r, sitting)
	v.next = readSet(r, v.set)
	v.barrier = r.Uint()
	slot := v.finalSlot
	for range r.Array(maxTallies) {
		r.ArrayOf(6)
		t := tally{
			slot: r.Uint(), maxProduced: r.Uint(), producer: consensus.ReadKey(r),
			prevotes: v.set.readVoters(r), precommits: v.set.readVoters(r), nextPrevotes: v.next.readVoters(r),
		}
		if t.slot <= slot {
			r.Fail("slot %d after slot %d", t.slot, slot)
		}
		if r.Err() != nil {
			break
		}
		slot = t.slot
		v.tallies.add(t)
	}
	top := v.final + uint64(v.tallies.count)
	if v.inHandover() != (v.barrier > 0) || v.inHandover() && (v.barrier <= v.final || v.barrier > top) {
		r.Fail("barrier %d between heights %d and %d", v.barrier, v.final, top)
	}
	return v
}

// append appends the encoding of the set of delegates s to b. If s equals known, a set that the decoder will
// already have read, it appends an empty array instead.
func (s *Set) append(b []byte, known *Set) []byte {
	if s.equal(known) {
		return object.AppendArray(b, 0)
	}
	b = object.AppendArray(b, len(s.members))
	for _, m := range s.members {
		b = object.AppendArray(b, 2)
		b = object.AppendBytes(b, m.Key[:])
		b = object.AppendHash(b, m.Anchor)
	}
	return b
}

func readSet(r *object.Reader, known *Set) *Set {
	n := r.Array(consensus.MaxDelegates)
	if n == 0 {
		return known
	}
	var members []Delegate
	for range n {
		r.ArrayOf(2)
		m := Delegate{Key: consensus.ReadKey(r), Anchor: r.Hash()}
		if last := len(members) - 1; last >= 0 && consensus.CompareKeys(members[last].Key, m.Key) >= 0 {
			r.Fail("delegate %s out of order", m.Key.Short())
		}
		members = append(members, m)
	}
	s := NewSet(members)
	if s.equal(known) {
		r.Fail("the new set of delegates equals the old one")
	}
	return s
}

// encode returns the canonical encoding of the stakes, votes and candidates in l. The encoding is cached.
func (l *Ledger) encode() []byte {
	if l.encoded != nil {
		return l.encoded
	}
	items := 2
	if l.appointed != nil {
		items++
	}
	b := object.AppendArray(make([]byte, 0, 16+72*len(l.candidates)+80*len(l.accounts)), items)
	b = object.AppendArray(b, len(l.candidates))
	for _, k := range sortedKeys(maps.Keys(l.candidates)) {
		c := l.candidates[k]
		state := uint64(0)
		if c.resigned {
			state |= 1
		}
		if c.jailed {
			state |= 2
		}
		b = object.AppendArray(b, 3)
		b = object.AppendBytes(b, k[:])
		b = object.AppendHash(b, c.anchor)
		b = object.AppendUint(b, state)
	}
	b = object.AppendArray(b, len(l.accounts))
	for _, k := range sortedKeys(maps.Keys(l.accounts)) {
		a := l.accounts[k]
		b = object.AppendArray(b, 3)
		b = object.AppendBytes(b, k[:])
		b = object.AppendUint(b, a.stake)
		b = object.AppendOptionalHash(b, object.Hash(a.candidate))
	}
	if l.appointed != nil {
		b = l.appointed.append(b, &Set{})
	}
	l.encoded = b
	return b
}

// readLedger decodes a [Ledger], the stakes, votes and candidates after a block. An empty byte string stands
// for the argument last, the previously decoded Ledger.
func readLedger(outer *object.Reader, last *Ledger) *Ledger {
	data := outer.Bytes(maxLedgerBytes)
	if outer.Err() != nil || last != nil && len(data) == 0 {
		return last
	}
	l := &Ledger{candidates: map[key.Public]candidate{}, accounts: map[key.Public]account{}, encoded: data}
	r := object.NewReader(data)
	items := r.Array(3)
	if items < 2 {
		r.Fail("ledger of %d elements", items)
	}
	var before key.Public
	ordered := func(i int, k key.Public) {
		if i > 0 && consensus.CompareKeys(before, k) >= 0 {
			r.Fail("key %s out of order", k.Short())
		}
		before = k
	}
	for i := range r.Array(maxAccounts) {
		r.ArrayOf(3)
		k, anchor, state := consensus.ReadKey(r), r.Hash(), r.UintMax(3)
		ordered(i, k)
		if r.Err() != nil {
			break
		}
		l.candidates[k] = candidate{anchor: anchor, resigned: state&1 != 0, jailed: state&2 != 0}
	}
	for i := range r.Array(maxAccounts) {
		r.ArrayOf(3)
		k, stake, to := consensus.ReadKey(r), r.Uint(), r.OptionalHash()
		ordered(i, k)
		if r.Err() != nil {
			break
		}
		l.accounts[k] = account{stake: stake, candidate: key.Public(to)}
	}
	if items == 3 {
		l.appointed = readSet(r, &Set{})
		if l.appointed.Len() == 0 {
			r.Fail("no delegate is appointed")
		}
	}
	if err := r.End(); err != nil {
		outer.Fail("ledger: %v", err)
	} else if last != nil && bytes.Equal(data, last.encode()) {
		outer.Fail("the new stakes equal the old ones")
	}
	return l
}
