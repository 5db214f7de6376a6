package instant

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"aergo/consensus"
	"aergo/consensus/dpos"
	"aergo/consensus/hashchain"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

// rotatingChain applies blocks to a chain of four delegates and a fifth candidate with less stake.
type rotatingChain struct {
	*engine
	t       *testing.T
	signers map[key.Public]key.Private
	backup  key.Public
}

func newRotatingChain(t *testing.T) *rotatingChain {
	c := &rotatingChain{t: t, signers: map[key.Public]key.Private{}}
	var e consensus.Electorate
	for i := range byte(5) {
		s := key.FromSeed([key.SeedSize]byte{i})
		c.signers[s.Public()], c.backup = s, s.Public()
		e.Candidates = append(e.Candidates, consensus.EligibleCandidate{Key: s.Public(), Anchor: chainOf(s.Public()).Anchor()})
		e.Accounts = append(e.Accounts, consensus.Account{Key: s.Public(), Stake: uint64(10 - i), For: s.Public()})
	}
	p, err := NewProtocol(consensus.Genesis{Lineage: object.Hash{1}, ID: object.Hash{2}, TimeMillis: 1000, SlotMillis: 1000}, 4, e, true)
	must.Do(t, err)
	c.engine = newEngine(p, nil)
	return c
}

func chainOf(k key.Public) *hashchain.Chain { return hashchain.New(object.Hash(k), 64) }

// inValueOf returns the value that a delegate would reveal next.
func (c *rotatingChain) inValueOf(k key.Public) object.Hash {
	last, _ := c.Head.rotation.LastRevealed(k)
	in, _ := chainOf(k).Next(last)
	return in
}

func (c *rotatingChain) block(by key.Public, extra []byte, ops ...dpos.Operation) *consensus.Block {
	h, body := c.Head.Template(by, 1, extra), dpos.EncodeOperations(ops)
	h.Operations = consensus.HashBody(body)
	b, err := consensus.NewBlock(h.Encode(), key.Signature{}, body)
	must.Do(c.t, err)
	return b
}

// add makes a block the head, by way of the state's encoding, and returns its turn.
func (c *rotatingChain) add(b *consensus.Block) consensus.Turn {
	c.t.Helper()
	turn, _ := c.Turn(&b.Header)
	after, err := c.Head.Apply(b)
	must.Do(c.t, err)
	c.Head, err = after.protocol.decodeState(after.protocol.Chain, after.Encode())
	must.Do(c.t, err)
	if !bytes.Equal(c.Head.Encode(), after.Encode()) {
		c.t.Fatal("the state changes when it is decoded")
	}
	return turn
}

// lead adds a block of the leader of a round, who reveals a value.
func (c *rotatingChain) lead(round uint64, ops ...dpos.Operation) consensus.Turn {
	c.t.Helper()
	leader := c.Head.leader(round)
	return c.add(c.block(leader, encodeExtra(round, c.inValueOf(leader)), ops...))
}

func (c *rotatingChain) doubleVote(k key.Public) consensus.Evidence {
	sign := func(subject byte) consensus.SealedHeader {
		n := consensus.SignNote(c.signers[k], c.Genesis.Lineage, statement{prevote, 1, 0, object.Hash{subject}}.encode(c.Genesis, k))
		return consensus.SealedHeader{Raw: n.Data, Seal: n.Signature}
	}
	return consensus.Evidence{A: sign(1), B: sign(2)}
}

func TestEachCycleHasAnOrderOfItsOwnAndCreditsEachDelegateOnce(t *testing.T) {
	c, orders := newRotatingChain(t), map[[4]key.Public]bool{}
	for range 20 {
		var order [4]key.Public
		for i := range order {
			order[i] = c.lead(0).Credited
		}
		orders[order] = true
		slices.SortFunc(order[:], consensus.CompareKeys)
		if !slices.Equal(order[:], c.Head.Delegates) {
			t.Fatalf("a cycle has credited %v", order)
		}
	}
	if len(orders) < 8 {
		t.Errorf("20 cycles have only %d orders", len(orders))
	}
}

func TestAYieldedBlockCountsForItsLeader(t *testing.T) {
	c := newRotatingChain(t)
	leader, other := c.Head.leader(0), c.Head.leader(1)
	if turn := c.add(c.block(other, encodeExtra(0, object.Hash{}))); turn.Credited != leader || c.Head.leader(0) != other {
		t.Errorf("the block counts for %s, and %s leads next", turn.Credited.Short(), c.Head.leader(0).Short())
	}
}

func TestAnAbsentDelegateIsExcludedUntilItMakesABlock(t *testing.T) {
	c := newRotatingChain(t)
	absent := c.Head.leader(0)
	missed := c.lead(1).Missed
	for range 2 + 3*10 {
		if c.Head.leader(0) == absent {
			t.Fatalf("it leads at height %d", c.Height())
		}
		missed = append(missed, c.lead(0).Missed...)
	}
	if want := slices.Repeat([]consensus.Miss{{Delegate: absent, Slot: 1}}, 11); !slices.Equal(missed, want) {
		t.Errorf("in 11 cycles the misses are %v", missed)
	}

	if turn := c.add(c.block(absent, encodeExtra(0, object.Hash{}))); !turn.Credited.IsZero() || len(turn.Missed) > 0 {
		t.Errorf("its own block has the turn %+v", turn)
	}
	c.lead(0)
	c.lead(0)
	if !slices.Contains(c.Head.leaders(0, 4), absent) {
		t.Error("it has no turn in the next cycle")
	}
}

func TestExclusionsLeaveAQuorumOfLeaders(t *testing.T) {
	c := newRotatingChain(t)
	c.lead(3)
	if leaders := c.Head.leaders(0, 4); len(leaders) != 3 {
		t.Errorf("after three have missed their turns, %d lead", len(leaders))
	}
}

// TestWastedTurnsBanADelegateForEverLonger has each leader yield to one delegate, who never proposes.
func TestWastedTurnsBanADelegateForEverLonger(t *testing.T) {
	c := newRotatingChain(t)
	waster := c.Head.leader(0)
	c.lead(1)

	var slots []uint64
	for len(slots) < 8 {
		leader, next := c.Head.leader(0), c.Head.leader(1)
		if leader == waster || next == waster || c.Head.rotation.IsExcluded(leader) {
			c.add(c.block(leader, encodeExtra(0, object.Hash{})))
			continue
		}
		c.Self = leader
		c.currentVotes().logOf(waster).add(signedStatement{statement: statement{kind: wish}})
		began := c.Clock
		for c.nextInLine() != waster && c.Clock < began+100*c.Genesis.SlotMillis {
			c.Clock += c.Genesis.SlotMillis
		}
		slots = append(slots, (c.Clock-began)/c.Genesis.SlotMillis)

		c.currentVotes().logOf(leader).add(signedStatement{statement: statement{kind: yield, subject: object.Hash(waster)}})
		b := c.block(next, encodeExtra(1, object.Hash{}))
		c.noteFinal(b)
		c.add(b)
	}
	if want := []uint64{0, 1, 2, 4, 8, 16, 32, 64}; !slices.Equal(slots, want) {
		t.Errorf("the leaders have refused it for %v slots, want %v", slots, want)
	}
}

func TestAConvictLosesItsSeatAndCannotWithdraw(t *testing.T) {
	c := newRotatingChain(t)
	guilty := c.Head.leader(3)
	c.lead(0, dpos.Convict(guilty, c.doubleVote(guilty)))
	turn := c.lead(0)
	if !slices.Equal(turn.Jailed, []key.Public{guilty}) || c.Head.Delegates.Has(guilty) || !c.Head.Delegates.Has(c.backup) {
		t.Fatalf("the convicts are %v, and the delegates %v", turn.Jailed, c.Head.Delegates)
	}

	for _, op := range []dpos.Operation{{Kind: dpos.OpUnstake, Key: guilty, Amount: 1}, {Kind: dpos.OpRegister, Key: guilty}} {
		if _, err := c.Head.Apply(c.block(c.backup, encodeExtra(0, object.Hash{}), op)); !errors.Is(err, consensus.ErrInvalid) {
			t.Errorf("its operation %d: %v", op.Kind, err)
		}
	}
}

func TestFalseInValuesAndConvictionsMakeABlockInvalid(t *testing.T) {
	c := newRotatingChain(t)
	first, second := c.Head.leader(0), c.Head.leader(1)
	c.lead(0)
	none := encodeExtra(0, object.Hash{})

	for name, b := range map[string]*consensus.Block{
		"valid":                     c.block(second, encodeExtra(0, c.inValueOf(second))),
		"another's in-value":        c.block(second, encodeExtra(0, c.inValueOf(first))),
		"two in-values in a cycle":  c.block(first, encodeExtra(0, c.inValueOf(first))),
		"a zero in-value":           c.block(second, object.AppendHash(slices.Clone(none), object.Hash{})),
		"bytes after the round":     c.block(second, append(slices.Clone(none), 0)),
		"no delegate":               c.block(c.backup, none),
		"evidence against somebody": c.block(second, none, dpos.Convict(first, c.doubleVote(second))),
	} {
		if _, err := c.Head.Apply(b); errors.Is(err, consensus.ErrInvalid) == (name == "valid") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
