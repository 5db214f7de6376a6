package dpos

import (
	"bytes"
	"maps"
	"slices"

	"aergo/consensus"
	"aergo/internal/lists"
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
	return object.Encode(s.genesis.common().BeginState(stateItems, s.id, s.height), s.layout)
}

// decodeState decodes a state of the chain that starts at g. The error wraps object.ErrMalformed, or
// consensus.ErrInvalid if the state is of another chain.
func decodeState(g *Genesis, data []byte) (*state, error) {
	if err := g.Check(); err != nil {
		return nil, err
	}
	s := &state{genesis: g}
	err := g.common().DecodeState(data, stateItems, func(r *object.Reader) {
		s.id, s.height = r.Hash(), r.Uint()
		s.layout(r.Coder())
	})
	if err != nil {
		return nil, err
	}

	s.elected, s.schedule.slot = s.term, s.slot
	s.schedule.round, _ = g.Params.RoundOf(max(s.slot, 1))
	return s, nil
}

// layout codes the elements of a state that follow its height.
func (s *state) layout(c *object.Coder) {
	c.Uint(&s.slot)
	c.Uint(&s.lastWorkHeight)
	c.Uint(&s.term)
	if s.lastWorkHeight > s.height {
		c.Fail("work of height %d at height %d", s.lastWorkHeight, s.height)
	}
	s.schedule.layout(c)
	if c.IsDecoding() {
		s.sitting = s.schedule.set()
	}

	s.votes.layout(c, s.sitting)
	if t := &s.votes.tallies; s.votes.final+uint64(t.count) != s.height || t.count > 0 && t.at(t.count-1).slot != s.slot {
		c.Fail("votes do not reach up to height %d, slot %d", s.height, s.slot)
	}
	codeLedger(c, &s.ledger, nil)
	c.Array(len(s.pastLedgers))
	codeLedger(c, &s.pastLedgers[0], s.ledger)
	codeLedger(c, &s.pastLedgers[1], s.pastLedgers[0])
}

// layout codes the seats, the order of the round, and the delegate that gets a second slot in the round.
func (r *schedule) layout(c *object.Coder) {
	for i, s := range c.Elements(&r.seats, consensus.MaxDelegates) {
		c.Array(9)
		c.Key(&s.key)
		for _, h := range [...]*object.Hash{&s.anchor, &s.in, &s.signature} {
			c.Hash(h)
		}
		c.Bool(&s.revealed)
		c.Uint(&s.lost)
		c.UintMax(&s.missed, 1)
		c.Uint(&s.failures)
		c.Uint(&s.excludedUntil)
		if i > 0 && consensus.CompareKeys(r.seats[i-1].key, s.key) >= 0 {
			c.Fail("seat of %s out of order", s.key.Short())
		}
		if c.IsDecoding() {
			r.signatureSum = xor(r.signatureSum, s.signature)
		}
	}

	last := max(len(r.seats), 1) - 1
	for i, index := range c.Elements(&r.order, len(r.seats)) {
		c.UintMax(index, last)
		if slices.Contains(r.order[:i], *index) {
			c.Fail("one seat is listed twice")
		}
	}
	c.UintMax(&r.extra, last)
	if len(r.order) == 0 {
		c.Fail("no delegate is active")
	}
}

// set returns the delegates that hold a seat in the schedule r.
func (r *schedule) set() *Set {
	members := lists.Map(r.seats, func(s seat) Delegate { return Delegate{Key: s.key, Anchor: s.anchor} })
	return NewSet(members)
}

// layout codes the votes. A set of delegates is omitted if it equals the set before it: see Set.append.
func (v *voteCounter) layout(c *object.Coder, sitting *Set) {
	c.Array(8)
	for _, n := range [...]*uint64{&v.final, &v.finalSlot, &v.rank.era, &v.rank.prevoted} {
		c.Uint(n)
	}
	codeSet(c, &v.set, sitting)
	codeSet(c, &v.next, v.set)
	if c.IsDecoding() || v.inHandover() {
		c.Uint(&v.barrier)
	} else {
		c.Uint(new(uint64))
	}

	var tallies []tally
	for i := range v.tallies.count {
		tallies = append(tallies, *v.tallies.at(i))
	}
	slot := v.finalSlot
	for _, t := range c.Elements(&tallies, maxTallies) {
		c.Array(6)
		c.Uint(&t.slot)
		c.Uint(&t.maxProduced)
		c.Key(&t.producer)
		v.set.codeVoters(c, &t.prevotes)
		v.set.codeVoters(c, &t.precommits)
		v.next.codeVoters(c, &t.nextPrevotes)
		if t.slot <= slot {
			c.Fail("slot %d after slot %d", t.slot, slot)
		}
		slot = t.slot
		if c.IsDecoding() {
			v.tallies.add(*t)
		}
	}

	top := v.final + uint64(v.tallies.count)
	if v.inHandover() != (v.barrier > 0) || v.inHandover() && (v.barrier <= v.final || v.barrier > top) {
		c.Fail("barrier %d between heights %d and %d", v.barrier, v.final, top)
	}
}

func codeSet(c *object.Coder, s **Set, known *Set) {
	c.Field(s, func(b []byte, s *Set) []byte { return s.append(b, known) }, func(r *object.Reader) *Set { return readSet(r, known) })
}

// codeLedger codes a ledger as a byte string, which is empty if the ledger equals last. last may be nil.
func codeLedger(c *object.Coder, l **Ledger, last *Ledger) {
	write := func(b []byte, l *Ledger) []byte {
		if last != nil && bytes.Equal(l.encode(), last.encode()) {
			return object.AppendBytes(b, nil)
		}
		return object.AppendBytes(b, l.encode())
	}
	c.Field(l, write, func(r *object.Reader) *Ledger { return readLedger(r, last) })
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
