package dpos

import (
	"bytes"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"aergo/consensus"
	"aergo/consensus/hashchain"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

func wantRefusal(t *testing.T, name string, err, sentinel error, words string) {
	t.Helper()
	if !errors.Is(err, sentinel) || !strings.Contains(err.Error(), words) {
		t.Errorf("%s: got %v, want %q with %q", name, err, sentinel, words)
	}
}

func (c *chainBuilder) followerConfig() Config {
	return Config{Genesis: c.Genesis, Verifier: key.NewCache(8)}
}

// followerAt returns an engine without a delegate whose clock is at the start of a slot.
func (c *chainBuilder) followerAt(t *testing.T, slot uint64) *Engine {
	t.Helper()
	e, err := New(c.followerConfig(), nil)
	must.Do(t, err)
	e.Step(consensus.Tick{NowMillis: c.StartOf(slot)})
	return e
}

func evidenceOf(a, b *consensus.Block) consensus.Evidence {
	return consensus.Evidence{A: consensus.SealedHeader{Raw: a.Raw, Seal: a.Seal}, B: consensus.SealedHeader{Raw: b.Raw, Seal: b.Seal}}
}

func changeContent(h *consensus.Header, _ *Extra) { h.Content[0]++ }

func TestNewProtocolRefusesInvalidGenesis(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*Genesis)
		words  string
	}{
		{"no seats", func(g *Genesis) { g.Params.Seats = 0 }, "0 seats"},
		{"too many seats", func(g *Genesis) { g.Params.Seats = consensus.MaxDelegates + 1 }, "129 seats"},
		{"tolerance of a whole slot", func(g *Genesis) { g.Params.ToleranceMillis = g.Params.SlotMillis }, "with a tolerance"},
		{"no term", func(g *Genesis) { g.Params.TermRounds = 0 }, "a parameter is zero"},
		{"no window", func(g *Genesis) { g.Params.WindowRounds = 0 }, "a parameter is zero"},
		{"no certificates", func(g *Genesis) { g.Params.CertifyEvery = 0 }, "a parameter is zero"},
		{"no candidates", func(g *Genesis) { g.Candidates = nil }, "no candidates"},
		{"a candidate twice", func(g *Genesis) { g.Candidates[1].Key = g.Candidates[0].Key }, ": candidate "},
		{"total stake overflows", func(g *Genesis) { g.Candidates[1].Stake = math.MaxUint64 }, ": candidate "},
		{"no stake", func(g *Genesis) { g.Candidates[0].Stake, g.Candidates[1].Stake = 0, 0 }, "no candidate has stake"},
	} {
		valid, _ := newChain(t, 2, 2)
		c.change(valid.Genesis)
		_, err := NewProtocol(valid.Genesis)
		wantRefusal(t, c.name, err, consensus.ErrInvalid, c.words)
	}
}

func TestNewRefusesIncompleteConfiguration(t *testing.T) {
	c, _ := newChain(t, 1, 1)
	signer := c.keys[c.Candidates[0].Key]
	for name, change := range map[string]func(*Config){
		"no genesis":            func(cfg *Config) { cfg.Genesis = nil },
		"no verifier":           func(cfg *Config) { cfg.Verifier = nil },
		"signer without chains": func(cfg *Config) { cfg.Signer = signer },
		"chains without signer": func(cfg *Config) { cfg.Chains = hashchain.NewChains(signer, c.Lineage, 2) },
	} {
		cfg := c.followerConfig()
		change(&cfg)
		if _, err := New(cfg, nil); err == nil || !strings.Contains(err.Error(), "incomplete configuration") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestNewRefusesMisplacedRecords(t *testing.T) {
	c, s := newChain(t, 1, 1)
	first := consensus.Record{Kind: consensus.RecordState, Data: s.encode()}
	for name, second := range map[string]consensus.Record{"a second state": first, "a kind of other engines": {Kind: consensus.RecordOwn}} {
		_, err := New(c.followerConfig(), []consensus.Record{first, second})
		wantRefusal(t, name, err, object.ErrMalformed, "record 1")
	}
}

func TestLedgerRefusesInvalidOperations(t *testing.T) {
	honest, jailed, unknown := key.Public{1}, key.Public{2}, key.Public{3}
	l, err := newLedger([]Registration{{Key: honest, Stake: 10}, {Key: jailed, Stake: 10}}, consensus.Electorate{})
	must.Do(t, err)
	l, err = l.Apply([]Operation{{Kind: OpConvict, Key: jailed}})
	must.Do(t, err)

	for _, c := range []struct {
		name  string
		op    Operation
		words string
	}{
		{"a convict registers", Operation{Kind: OpRegister, Key: jailed}, "was banned"},
		{"a stranger resigns", Operation{Kind: OpResign, Key: unknown}, "is not a candidate"},
		{"total stake overflows", Operation{Kind: OpStake, Key: unknown, Amount: math.MaxUint64 - 19}, "total stake is too large"},
		{"a convict withdraws", Operation{Kind: OpUnstake, Key: jailed, Amount: 1}, "cannot withdraw 1"},
		{"more than the stake", Operation{Kind: OpUnstake, Key: honest, Amount: 11}, "cannot withdraw 11"},
		{"vote for a stranger", Operation{Kind: OpVote, Key: honest, Candidate: unknown}, "is not a candidate"},
		{"vote for a convict", Operation{Kind: OpVote, Key: honest, Candidate: jailed}, "is not a candidate"},
		{"a stranger is convicted", Operation{Kind: OpConvict, Key: unknown}, "is not a candidate"},
		{"a stranger is appointed", Operation{Kind: OpSeat, Key: unknown}, "is not a candidate"},
		{"unknown kind", Operation{Kind: OpSeat + 1, Key: honest}, "operation of kind 8"},
	} {
		_, err := l.Apply([]Operation{c.op})
		wantRefusal(t, c.name, err, consensus.ErrInvalid, c.words)
	}
}

func TestDecodeOperationsRejectsMalformedOperations(t *testing.T) {
	body := func(items int, kind OpKind, rest ...byte) []byte {
		b := object.AppendUint(object.AppendArray(object.AppendArray(nil, 1), items), uint64(kind))
		return append(object.AppendBytes(b, make([]byte, key.PublicSize)), rest...)
	}
	_, err := DecodeOperations(body(2, OpResign))
	must.Do(t, err)

	for words, data := range map[string][]byte{
		"an empty list":       object.AppendArray(nil, 0),
		"operation of kind 0": body(3, 0),
		"kind 2 with 3 items": body(3, OpResign),
		"at byte 0":           body(3, OpConvict, object.AppendBytes(nil, nil)...), // empty evidence
	} {
		_, err := DecodeOperations(data)
		wantRefusal(t, words, err, object.ErrMalformed, words)
	}
}

func TestOptionalHashHasOneEncoding(t *testing.T) {
	for name, hash := range map[string][]byte{"short": {1}, "zero": make([]byte, object.HashSize)} {
		r := object.NewReader(object.AppendBytes(nil, hash))
		r.OptionalHash()
		wantRefusal(t, name, r.End(), object.ErrMalformed, "neither empty nor a hash")
	}
}

func TestStateOfAnotherChain(t *testing.T) {
	c, s := newChain(t, 2, 2)
	otherLineage, otherBranch := *c.Genesis, *c.Genesis
	otherLineage.Lineage[0]++
	otherBranch.Branch[0]++
	for name, g := range map[string]*Genesis{"lineage": &otherLineage, "branch": &otherBranch} {
		_, err := decodeState(g, s.encode())
		wantRefusal(t, name, err, consensus.ErrInvalid, "it belongs to another chain")
	}
}

func TestDecodeStateRejectsInconsistentStates(t *testing.T) {
	c, first := newChain(t, 4, 4)
	valid := c.grow(t, first, 1, 2).encode()
	handover := func(barrier uint64) func(*state) {
		return func(s *state) { s.votes = s.votes.startHandover(NewSet(slices.Clone(s.sitting.members[:1])), barrier) }
	}
	ledger := func(change func(data []byte) []byte) func(*state) {
		return func(s *state) { s.ledger = &Ledger{encoded: change(bytes.Clone(s.ledger.encode()))} }
	}
	repeatKey := func(data []byte) []byte {
		return bytes.ReplaceAll(data, first.sitting.members[1].Key[:], first.sitting.members[0].Key[:])
	}

	for _, row := range []struct {
		name   string
		change func(*state)
		words  string
	}{
		{"work above the height", func(s *state) { s.lastWorkHeight++ }, "work of height 3 at height 2"},
		{"height above the votes", func(s *state) { s.height++ }, "votes do not reach"},
		{"slot after the votes", func(s *state) { s.slot++ }, "votes do not reach"},
		{"seats out of order", func(s *state) { slices.Reverse(s.schedule.seats) }, "seat of"},
		{"a seat with two turns", func(s *state) { s.schedule.order[1] = s.schedule.order[0] }, "listed twice"},
		{"no turns", func(s *state) { s.schedule.order = nil }, "no delegate is active"},
		{"votes in a final slot", func(s *state) { s.votes.finalSlot = 1 }, "slot 1 after slot 1"},
		{"handover without a barrier", handover(0), "barrier 0"},
		{"barrier above the head", handover(3), "barrier 3"},
		{"ledger with a key twice", ledger(repeatKey), "out of order"},
		{"ledger with bytes left over", ledger(func(data []byte) []byte { return append(data, 0) }), "ledger: "},
	} {
		s, err := decodeState(c.Genesis, valid)
		must.Do(t, err)
		row.change(s)
		_, err = decodeState(c.Genesis, s.encode())
		wantRefusal(t, row.name, err, object.ErrMalformed, row.words)
	}

	// The state ends with an empty byte string, which stands for an unchanged ledger.
	_, err := decodeState(c.Genesis, object.AppendBytes(bytes.Clone(valid[:len(valid)-1]), first.ledger.encode()))
	wantRefusal(t, "unchanged ledger written out", err, object.ErrMalformed, "stakes equal the old ones")
}

func TestApplyRefusesInvalidBlocks(t *testing.T) {
	c, first := newChain(t, 4, 4)
	s := c.grow(t, first, 1, 1)
	_, err := s.apply(c.makeBlock(s, 2, 0, nil, nil))
	must.Do(t, err)

	for words, b := range map[string]*consensus.Block{
		"slot 1 after slot 1":      c.makeBlock(s, 1, 0, nil, nil),
		"not the expected header":  c.makeBlock(s, 2, 0, nil, func(h *consensus.Header, _ *Extra) { h.TimeMillis++ }),
		"in-value does not match":  c.makeBlock(s, 2, 0, nil, func(_ *consensus.Header, x *Extra) { x.In[0]++ }),
		"wrong round or signature": c.makeBlock(s, 2, 0, nil, func(_ *consensus.Header, x *Extra) { x.Round++ }),
		"votes of slots 2":         c.makeBlock(s, 2, 2, nil, nil),
	} {
		_, err := s.apply(b)
		wantRefusal(t, words, err, consensus.ErrInvalid, words)
	}
}

func TestVerifyEvidenceRefusesUnrelatedOrConsistentHeaders(t *testing.T) {
	c, s := newChain(t, 2, 2)
	first := c.makeBlock(s, 1, 0, nil, nil)
	verify := func(change func(*consensus.Header, *Extra)) error {
		_, err := VerifyEvidence(evidenceOf(first, c.makeBlock(s, 1, 0, nil, change)), c.Genesis, key.NewCache(2))
		return err
	}
	must.Do(t, verify(changeContent))
	other := s.advanceTo(2).template().Producer

	for _, row := range []struct {
		name   string
		change func(*consensus.Header, *Extra)
		words  string
	}{
		{"another lineage", func(h *consensus.Header, _ *Extra) { h.Lineage[0]++ }, "it belongs to another chain"},
		{"another branch", func(h *consensus.Header, _ *Extra) { h.Branch[0]++ }, "it belongs to another chain"},
		{"another epoch", func(_ *consensus.Header, x *Extra) { x.Era = 1 << eraBits }, "its blocks belong to different epochs"},
		{"another producer", func(h *consensus.Header, _ *Extra) { h.Producer = other }, "do not contradict"},
		{"the same header", nil, "do not contradict"},
		{"an honest later header", func(h *consensus.Header, x *Extra) { h.Slot, x.MaxProduced = 2, 1 }, "do not contradict"},
	} {
		wantRefusal(t, row.name, verify(row.change), consensus.ErrInvalid, row.words)
	}
}

func TestInvalidBlocksAreNotExecuted(t *testing.T) {
	c, s := newChain(t, 2, 2)
	valid, unsealed := c.makeBlock(s, 1, 0, nil, nil), c.makeBlock(s, 1, 0, nil, nil)
	unsealed.Seal[0] ^= 1
	proof := evidenceOf(valid, c.makeBlock(s, 1, 0, nil, changeContent))
	convicting := func(k key.Public, e consensus.Evidence) *consensus.Block {
		return c.makeBlock(s, 1, 0, []Operation{Convict(k, e)}, nil)
	}

	for _, row := range []struct {
		name  string
		block *consensus.Block
		want  bool
	}{
		{"valid", valid, true},
		{"proven conviction", convicting(valid.Producer, proof), true},
		{"nil", nil, false},
		{"bad seal", unsealed, false},
		{"invalid header", c.makeBlock(s, 1, 1, nil, nil), false},
		{"before its slot", c.makeBlock(s, 2, 0, nil, nil), false},
		{"unproven conviction", convicting(valid.Producer, evidenceOf(valid, valid)), false},
		{"conviction of another delegate", convicting(s.advanceTo(2).template().Producer, proof), false},
	} {
		out := c.followerAt(t, 1).Step(consensus.Delivery{From: 1, Message: consensus.Announce{Blocks: []*consensus.Block{row.block}}})
		if got := slices.Contains(out, consensus.Output(consensus.Execute{Block: row.block})); got != row.want {
			t.Errorf("%s: executed is %v, want %v", row.name, got, row.want)
		}
	}
}

func TestOnlyPlausibleBlocksAreBuffered(t *testing.T) {
	c, s := newChain(t, 2, 2)
	const lastEarlySlot = 1 + earlyRounds*3
	for name, row := range map[string]struct {
		change func(*consensus.Header)
		want   int
	}{
		"orphan":          {func(*consensus.Header) {}, 1},
		"early":           {func(h *consensus.Header) { h.Slot = lastEarlySlot }, 1},
		"too early":       {func(h *consensus.Header) { h.Slot = lastEarlySlot + 1 }, 0},
		"slot 0":          {func(h *consensus.Header) { h.Slot = 0 }, 0},
		"another lineage": {func(h *consensus.Header) { h.Lineage[0]++ }, 0},
		"another branch":  {func(h *consensus.Header) { h.Branch[0]++ }, 0},
		"final height":    {func(h *consensus.Header) { h.Height = 0 }, 0},
	} {
		e := c.followerAt(t, 1)
		e.receiveBlock(1, c.makeBlock(s, 1, 0, nil, func(h *consensus.Header, _ *Extra) {
			h.Parent[0]++
			row.change(h)
		}))
		if got := len(e.early) + len(e.orphans.blocks); got != row.want {
			t.Errorf("%s: %d blocks buffered, want %d", name, got, row.want)
		}
	}
}

func TestBuffersAreBounded(t *testing.T) {
	c, _ := newChain(t, 2, 2)
	e := c.followerAt(t, 1)
	for i := range maxPeers + 1 {
		for _, slot := range []uint64{1, 2} {
			h := consensus.Header{Lineage: c.Lineage, Height: 2, Slot: slot, Parent: object.Hash{byte(i), byte(i >> 8)}}
			e.receiveBlock(consensus.Peer(i+1), &consensus.Block{Header: h, ID: object.Sum(h.Encode())})
		}
	}
	if len(e.early) != maxEarly || len(e.orphans.blocks) != maxOrphans || len(e.wanted) > maxPeers {
		t.Errorf("%d early blocks, %d orphans and %d requests", len(e.early), len(e.orphans.blocks), len(e.wanted))
	}
}

func TestInvalidContentNeverBecomesTheHead(t *testing.T) {
	c, s := newChain(t, 2, 2)
	b := c.makeBlock(s, 1, 0, nil, nil)
	for _, valid := range []bool{true, false} {
		e := c.followerAt(t, 1)
		e.receiveBlock(1, b)
		e.Step(consensus.ExecuteResult{ID: b.ID, Valid: valid})
		if isHead := e.Status().Head == b.ID; isHead != valid {
			t.Errorf("valid is %v, but head is %v", valid, isHead)
		}
	}
}

// TestIdleBlocksDoNotDisplaceWork finalizes a block with content together with many idle blocks. The delegate
// must still await the other attestations of that block, and repeat its own.
func TestIdleBlocksDoNotDisplaceWork(t *testing.T) {
	c, s := newChain(t, 2, 2)
	cfg := c.followerConfig()
	signer := c.keys[c.Candidates[0].Key]
	cfg.Signer, cfg.Chains = signer, hashchain.NewChains(signer, c.Lineage, 2)
	e, err := New(cfg, nil)
	must.Do(t, err)

	work := c.makeBlock(s, 1, 0, nil, nil)
	e.startCertificate(&node{block: work, voters: s.sitting})
	for i := range uint64(2 * maxPending) {
		idle := c.makeBlock(s, 1, 0, nil, func(h *consensus.Header, _ *Extra) { h.Height, h.Content = 2+i, object.Hash{} })
		e.startCertificate(&node{block: idle, voters: s.sitting})
	}

	if len(e.certifier.own) != maxPending || e.certifier.own[0].ID != work.ID {
		t.Errorf("it repeats %d attestations from height %d", len(e.certifier.own), e.certifier.own[0].Height)
	}
	outputs := e.Step(consensus.Delivery{From: 1, Message: consensus.Attest(c.keys[c.Candidates[1].Key], work)})
	if !slices.ContainsFunc(outputs, func(out consensus.Output) bool {
		event, ok := out.(consensus.CertificateEvent)
		return ok && event.Certificate.ID == work.ID
	}) {
		t.Error("the block with content gets no certificate")
	}
}

func TestInvalidAttestationsAreNotStored(t *testing.T) {
	c, s := newChain(t, 2, 3)
	attest := func(candidate int, height uint64) consensus.Attestation {
		b := c.makeBlock(s, 1, 0, nil, func(h *consensus.Header, _ *Extra) { h.Height = height })
		return consensus.Attest(c.keys[c.Candidates[candidate].Key], b)
	}
	badSignature := attest(0, 1)
	badSignature.Signature[0] ^= 1

	for name, a := range map[string]consensus.Attestation{
		"valid":         attest(0, maxAhead),
		"too far ahead": attest(0, maxAhead+1),
		"too old":       attest(0, 0),
		"not elected":   attest(2, 1),
		"bad signature": badSignature,
	} {
		e := c.followerAt(t, 1)
		e.Step(consensus.Delivery{From: 1, Message: a})
		if stored := len(e.certifier.attestations) > 0; stored != (name == "valid") {
			t.Errorf("%s: stored is %v", name, stored)
		}
	}
}

func TestOnlyTheRequestedBlockIsSealed(t *testing.T) {
	c, s := newChain(t, 1, 1)
	valid := c.makeBlock(s, 1, 0, nil, nil)
	built := func(b *consensus.Block) consensus.BuildResult { return consensus.BuildResult{Raw: b.Raw, Body: b.Body} }
	for name, row := range map[string]struct {
		requested *consensus.Header
		promised  uint64
		in        consensus.BuildResult
	}{
		"valid":             {&valid.Header, 0, built(valid)},
		"not requested":     {nil, 0, built(valid)},
		"slot already used": {&valid.Header, 1, built(valid)},
		"malformed":         {&valid.Header, 0, consensus.BuildResult{Raw: []byte{0}}},
		"another slot":      {&valid.Header, 0, built(c.makeBlock(s, 2, 0, nil, nil))},
		"invalid operation": {&valid.Header, 0, built(c.makeBlock(s, 1, 0, []Operation{{Kind: OpResign}}, nil))},
	} {
		e := c.followerAt(t, 1)
		e.Signer = c.keys[valid.Producer]
		e.proposal = row.requested
		e.voteState.Slot = row.promised
		e.Step(row.in)
		if sealed := len(e.voteState.Block) > 0; sealed != (name == "valid") {
			t.Errorf("%s: sealed is %v", name, sealed)
		}
	}
}

func TestSetHasOneEncoding(t *testing.T) {
	a, b := Delegate{Key: key.Public{1}}, Delegate{Key: key.Public{2}}
	known := NewSet([]Delegate{a})
	read := func(members ...Delegate) error {
		r := object.NewReader((&Set{members: members}).append(nil, &Set{}))
		readSet(r, known)
		return r.End()
	}
	must.Do(t, read(a, b))
	wantRefusal(t, "descending", read(b, a), object.ErrMalformed, "out of order")
	wantRefusal(t, "a delegate twice", read(b, b), object.ErrMalformed, "out of order")
	wantRefusal(t, "known set written out", read(a), object.ErrMalformed, "delegates equals the old one")
}
