package dpos

import (
	"errors"
	"fmt"
	"testing"

	"aergo/consensus"
	"aergo/consensus/hashchain"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

// chainBuilder builds blocks without an engine, on any state.
type chainBuilder struct {
	*Genesis
	keys   map[key.Public]key.Private
	chains map[key.Public]*hashchain.Chain
}

func newChain(t testing.TB, n, candidates int) (*chainBuilder, *state) {
	t.Helper()
	c := &chainBuilder{
		keys: map[key.Public]key.Private{}, chains: map[key.Public]*hashchain.Chain{},
		Genesis: &Genesis{
			Lineage: object.Sum([]byte("lineage")), ID: object.Sum([]byte("genesis")), TimeMillis: 1_000_000,
			Params: Params{SlotMillis: 1000, ToleranceMillis: 100, Seats: n, TermRounds: 100, WindowRounds: 1, CertifyEvery: 1},
		},
	}
	for i := range candidates {
		k := key.FromSeed([key.SeedSize]byte{byte(i + 1)})
		chain := hashchain.New(object.Sum(fmt.Appendf(nil, "core %d", i)), 100)
		c.keys[k.Public()], c.chains[k.Public()] = k, chain
		c.Candidates = append(c.Candidates, Registration{Key: k.Public(), Anchor: chain.Anchor(), Stake: uint64(1000 - i)})
	}
	s, err := newState(c.Genesis)
	must.Do(t, err)
	return c, s
}

// makeBlock returns a valid block for a slot. If change is not nil, it alters the block before it is sealed.
func (c *chainBuilder) makeBlock(
	s *state, slot, maxProduced uint64, ops []Operation, change func(*consensus.Header, *Extra),
) *consensus.Block {
	at := s.advanceTo(slot)
	h := at.template()
	h.Content = object.Sum([]byte("work"))
	x := Extra{Round: at.schedule.round, MaxProduced: maxProduced, Era: s.votes.rank.era, MaxPrevoted: s.votes.rank.prevoted}
	if seat := at.schedule.seats[findSeat(at.schedule.seats, h.Producer)]; !seat.revealed {
		x.In, _ = c.chains[h.Producer].Next(seat.in)
		x.Signature = at.schedule.signatureOf(x.In)
	}
	if change != nil {
		change(&h, &x)
	}
	body := EncodeOperations(ops)
	h.Extra, h.Operations = x.Encode(), consensus.HashBody(body)
	raw := h.Encode()
	b := &consensus.Block{Header: h, ID: object.Sum(raw), Raw: raw, Body: body}
	b.Seal = c.keys[h.Producer].Sign(key.DomainBlock, h.Lineage, b.ID)
	return b
}

// grow applies one block for each slot in [from, to], and returns the resulting state.
func (c *chainBuilder) grow(t testing.TB, s *state, from, to uint64) *state {
	t.Helper()
	for slot := from; slot <= to; slot++ {
		next, err := s.apply(c.makeBlock(s, slot, s.votes.lastSlotOf(s.advanceTo(slot).template().Producer), nil, nil))
		if err != nil {
			t.Fatalf("slot %d: %v", slot, err)
		}
		s = next
	}
	return s
}

// TestDelegateCannotInfluenceNextOrder varies everything in a block that a delegate can choose, except
// withholding the block. The order of the next round must stay the same, and a block with another in-value
// must be invalid.
func TestDelegateCannotInfluenceNextOrder(t *testing.T) {
	c, s := newChain(t, 7, 7)
	s = c.grow(t, s, 1, 20)
	slot := uint64(21)
	order := func(b *consensus.Block) []int {
		next, err := s.apply(b)
		must.Do(t, err)
		return next.advanceTo(25).schedule.order
	}
	last := s.votes.lastSlotOf(s.advanceTo(slot).template().Producer)
	want := order(c.makeBlock(s, slot, last, nil, nil))
	account := key.Public{99}
	for i := range 100 {
		ops := []Operation{{Kind: OpStake, Key: account, Amount: uint64(i)}}
		if i%2 == 0 {
			ops = nil
		}
		b := c.makeBlock(s, slot, last+uint64(i%3), ops, func(h *consensus.Header, _ *Extra) { h.Content = object.Sum([]byte{byte(i)}) })
		if got := order(b); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Fatalf("block %d moves the order from %v to %v", i, want, got)
		}
	}
	lies := map[string]func(h *consensus.Header, x *Extra){
		"another value":              func(_ *consensus.Header, x *Extra) { x.In[0] ^= 1; x.Signature[0] ^= 1 },
		"another signature":          func(_ *consensus.Header, x *Extra) { x.Signature[31] ^= 1 },
		"no value":                   func(_ *consensus.Header, x *Extra) { x.In, x.Signature = object.Hash{}, object.Hash{} },
		"another round":              func(_ *consensus.Header, x *Extra) { x.Round++ },
		"more prevotes":              func(_ *consensus.Header, x *Extra) { x.MaxPrevoted++ },
		"fewer prevotes":             func(_ *consensus.Header, x *Extra) { x.MaxPrevoted-- },
		"another era":                func(_ *consensus.Header, x *Extra) { x.Era++ },
		"votes that are taken back":  func(_ *consensus.Header, x *Extra) { x.MaxProduced = 0 },
		"a vote before it was made":  func(_ *consensus.Header, x *Extra) { x.MaxProduced = slot },
		"other delegates":            func(h *consensus.Header, _ *Extra) { h.Delegates[0] ^= 1 },
		"other delegates above":      func(h *consensus.Header, _ *Extra) { h.NextDelegates[0] ^= 1 },
		"another time":               func(h *consensus.Header, _ *Extra) { h.TimeMillis++ },
		"another slot":               func(h *consensus.Header, _ *Extra) { h.Slot++; h.TimeMillis += 1000 },
		"another height":             func(h *consensus.Header, _ *Extra) { h.Height++ },
		"another lineage":            func(h *consensus.Header, _ *Extra) { h.Lineage[0] ^= 1 },
		"another branch":             func(h *consensus.Header, _ *Extra) { h.Branch[0] ^= 1 },
		"somebody else for producer": func(h *consensus.Header, _ *Extra) { h.Producer = c.Candidates[(int(h.Producer[0])+1)%7].Key },
	}
	for name, lie := range lies {
		if _, err := s.apply(c.makeBlock(s, slot, last, nil, lie)); !errors.Is(err, consensus.ErrInvalid) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := s.apply(c.makeBlock(s, slot, last, []Operation{{Kind: OpUnstake, Key: account, Amount: 1}}, nil)); !errors.Is(err,
		consensus.ErrInvalid) {
		t.Errorf("an operation that does not apply: %v", err)
	}
}

// TestMissedTurnsExclude lets one delegate miss all its slots, and checks the lengths of its exclusions.
func TestMissedTurnsExclude(t *testing.T) {
	c, s := newChain(t, 4, 4)
	lazy := c.Candidates[0].Key
	var out []uint64
	for slot := uint64(1); slot <= 5*40; slot++ {
		at := s.advanceTo(slot)
		i := findSeat(at.schedule.seats, lazy)
		in := false
		for _, j := range at.schedule.order {
			in = in || i == j
		}
		if !in && (len(out) == 0 || out[len(out)-1] != at.schedule.round) {
			out = append(out, at.schedule.round)
		}
		if producer := at.template().Producer; producer != lazy {
			next, err := s.apply(c.makeBlock(s, slot, s.votes.lastSlotOf(producer), nil, nil))
			must.Do(t, err)
			s = next
		}
	}
	var windows []int
	for i, round := range out {
		if i == 0 || round != out[i-1]+1 {
			windows = append(windows, 0)
		}
		windows[len(windows)-1]++
	}
	t.Logf("rounds out: %v, windows of %v rounds", out, windows)
	if len(windows) < 3 || windows[0] != 2 || windows[1] != 4 || windows[2] != 8 {
		t.Errorf("windows of %v rounds, want 2, 4, 8", windows)
	}
}

// TestConvictionPassesTheSeatOn convicts a delegate, and checks its seat and its stake.
func TestConvictionPassesTheSeatOn(t *testing.T) {
	c, s := newChain(t, 4, 5)
	s = c.grow(t, s, 1, 5)
	producer := s.advanceTo(6).template().Producer
	a := c.makeBlock(s, 6, s.votes.lastSlotOf(producer), nil, nil)
	b := c.makeBlock(s, 6, s.votes.lastSlotOf(producer), nil, func(h *consensus.Header, _ *Extra) { h.Content = object.Sum([]byte("b")) })
	evidence := consensus.Evidence{A: consensus.SealedHeader{Raw: a.Raw, Seal: a.Seal}, B: consensus.SealedHeader{Raw: b.Raw, Seal: b.Seal}}
	guilty, err := VerifyEvidence(evidence, c.Genesis, key.NewCache(8))
	if err != nil || guilty != producer {
		t.Fatalf("judged %s, %v", guilty.Short(), err)
	}
	s, err = s.apply(a)
	must.Do(t, err)
	next := s.advanceTo(7).template().Producer
	if s, err = s.apply(c.makeBlock(s, 7, s.votes.lastSlotOf(next), []Operation{Convict(guilty, evidence)}, nil)); err != nil {
		t.Fatal(err)
	}
	if _, err := s.ledger.Apply([]Operation{{Kind: OpUnstake, Key: guilty, Amount: 1}}); !errors.Is(err, consensus.ErrInvalid) {
		t.Errorf("the stake of a convicted delegate is not locked: %v", err)
	}
	var handedAt uint64
	for slot := uint64(8); slot <= 40; slot++ {
		at := s.advanceTo(slot)
		if at.schedule.round >= 2 && at.template().Producer == guilty {
			t.Fatalf("slot %d: the convicted delegate takes a turn", slot)
		}
		if handedAt == 0 && at.sitting.index(c.Candidates[4].Key) >= 0 {
			handedAt = at.schedule.round
		}
		if who := at.template().Producer; who != guilty {
			if s, err = s.apply(c.makeBlock(s, slot, s.votes.lastSlotOf(who), nil, nil)); err != nil {
				t.Fatal(err)
			}
		}
	}
	if handedAt == 0 || s.sitting.index(guilty) >= 0 || s.sitting.Len() != 4 || s.votes.rank.era != 1 {
		t.Errorf("the next candidate sits since round %d; %d delegates, era %d", handedAt, s.sitting.Len(), s.votes.rank.era)
	}
	t.Logf("convicted in round 1, the next candidate takes turns from round %d", handedAt)
}

func TestConflictsDetectsContradictingHeadersInEitherOrder(t *testing.T) {
	at := func(slot, maxProduced, era, prevoted uint64) headerVote {
		return headerVote{slot: slot, maxProduced: maxProduced, rank: rank{era: era, prevoted: prevoted}}
	}
	for _, c := range []struct {
		name string
		a, b headerVote
		want bool
	}{
		{"one after the other", at(5, 2, 0, 3), at(9, 5, 0, 3), false},
		{"with one in between", at(5, 2, 0, 3), at(9, 7, 0, 4), false},
		{"two in a slot", at(5, 2, 0, 3), at(5, 2, 0, 3), true},
		{"the first one forgotten", at(5, 2, 0, 3), at(9, 4, 0, 3), true},
		{"down in rank", at(5, 2, 0, 3), at(9, 5, 0, 2), true},
		{"down in prevotes, up in era", at(5, 2, 0, 3), at(9, 5, 1, 2), false},
		{"up in prevotes, down in era", at(5, 2, 1, 3), at(9, 5, 0, 8), true},
	} {
		if conflicts(c.a, c.b) != c.want || conflicts(c.b, c.a) != c.want {
			t.Errorf("%s: want %v, both ways", c.name, c.want)
		}
	}
}
