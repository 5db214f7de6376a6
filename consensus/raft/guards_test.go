package raft

import (
	"errors"
	"strings"
	"testing"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

// blockAt returns a child of head that the first delegate has sealed, made for the given position in the log.
func blockAt(t *testing.T, head state, at logPosition) *consensus.Block {
	t.Helper()
	h := head.Template(key.Public{1}, 1, at.appendTo(nil))
	b, err := consensus.NewBlock(h.Encode(),
		fakeSigner{1}.Sign(key.DomainBlock, h.Lineage, object.Sum(h.Encode())), nil)
	must.Do(t, err)
	return b
}

func withBadSeal(b *consensus.Block) *consensus.Block {
	c := *b
	c.Seal[0] ^= 1
	return &c
}

func TestABlockFollowsItsParentInTheLog(t *testing.T) {
	head := newCluster(t).nodes[0].Head
	head.logPosition = logPosition{term: 3, index: 5}
	_, err := head.Apply(blockAt(t, head, logPosition{3, 6}))
	must.Do(t, err)

	for name, at := range map[string]logPosition{"earlier term": {2, 6}, "same index": {4, 5}} {
		_, err := head.Apply(blockAt(t, head, at))
		if !errors.Is(err, consensus.ErrInvalid) || !strings.Contains(err.Error(), "not after its parent") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestDecodeStateRejectsInvalidLogPosition(t *testing.T) {
	b := newCluster(t)
	s := b.nodes[0].Head
	for at, want := range map[logPosition]error{
		{1, 1}: nil, {0, 1}: object.ErrMalformed, {1, 0}: object.ErrMalformed,
		{maxCount + 1, 1}: object.ErrMalformed, {1, maxCount + 1}: object.ErrMalformed,
	} {
		s.logPosition = at
		if _, err := decodeState(b.p.Chain, s.Encode()); !errors.Is(err, want) {
			t.Errorf("%+v: got %v, want %v", at, err, want)
		}
	}
}

func TestReadMessageRejectsMalformedMessages(t *testing.T) {
	n := newCluster(t).nodes[0]
	block, other := blockAt(t, n.Head, logPosition{2, 2}), blockAt(t, n.Head, logPosition{2, 3})
	twin := blockAt(t, n.Head, logPosition{2, 2})
	twin.Content[0]++
	twin.Raw = twin.Header.Encode()

	type parts struct {
		message
		genesis  consensus.Genesis
		attached []*consensus.Block
	}
	for name, change := range map[string]func(*parts){
		"valid":                     func(*parts) {},
		"another chain":             func(p *parts) { p.genesis.ID[0]++ },
		"term 0":                    func(p *parts) { p.term, p.entries, p.attached = 0, nil, nil },
		"unknown kind":              func(p *parts) { p.kind, p.entries, p.attached = msgRequestLead+1, nil, nil },
		"entries in a heartbeat":    func(p *parts) { p.kind = msgHeartbeat },
		"entry of a later term":     func(p *parts) { p.term = 1 },
		"entry of an earlier term":  func(p *parts) { p.entries = append(p.entries, entry{term: 1}) },
		"missing block":             func(p *parts) { p.attached = nil },
		"another block":             func(p *parts) { p.attached[0] = twin },
		"block of another position": func(p *parts) { p.entries[0].block, p.attached[0] = other, other },
		"block without an entry":    func(p *parts) { p.attached = append(p.attached, other) },
	} {
		valid := message{kind: msgAppend, to: 2, term: 2, at: origin(), entries: []entry{{2, block}}}
		p := parts{valid, *n.Genesis, []*consensus.Block{block}}
		change(&p)
		l := readMessage(n.Genesis, consensus.Note{Data: p.encode(&p.genesis), Blocks: p.attached})
		if read := l != nil; read != (name == "valid") {
			t.Errorf("%s: read is %v", name, read)
		}
	}
}

func TestOnlyADelegatesMessageToThisNodeCounts(t *testing.T) {
	p := newCluster(t).p
	g := p.Genesis()
	beat := func(by fakeSigner, to, era uint64) consensus.Note {
		return consensus.SignNote(by, g.Lineage, (&message{kind: msgHeartbeat, era: era, to: to, term: 5}).encode(&g))
	}
	badSignature := beat(fakeSigner{1}, 2, 0)
	badSignature.Signature[0] ^= 1

	for name, note := range map[string]consensus.Note{
		"valid":               beat(fakeSigner{1}, 2, 0),
		"malformed":           consensus.SignNote(fakeSigner{1}, g.Lineage, []byte{0}),
		"another era":         beat(fakeSigner{1}, 2, 1),
		"to another delegate": beat(fakeSigner{1}, 3, 0),
		"from a stranger":     beat(fakeSigner{9}, 2, 0),
		"from itself":         beat(fakeSigner{2}, 2, 0),
		"bad signature":       badSignature,
	} {
		e, err := p.NewEngine(fakeSigner{2}, nil)
		must.Do(t, err)
		e.Step(consensus.Delivery{From: 1, Message: note})
		if follows := e.(*engine).group.term() == 5; follows != (name == "valid") {
			t.Errorf("%s: follows is %v", name, follows)
		}
	}
}

func TestAnAppendNeedsSealedBlocks(t *testing.T) {
	b := newCluster(t)
	valid := blockAt(t, b.nodes[0].Head, logPosition{2, 2})
	for _, block := range []*consensus.Block{valid, withBadSeal(valid)} {
		b.start(1)
		e := b.nodes[1]
		l := message{kind: msgAppend, to: 2, term: 2, at: origin(), commit: 2, entries: []entry{{2, block}}}
		e.Step(consensus.Delivery{From: 1, Message: consensus.SignNote(fakeSigner{1}, e.Genesis.Lineage, l.encode(e.Genesis), block)})
		if decided := len(e.Decided) > 0; decided != (block == valid) {
			t.Errorf("sealed is %v, but decided is %v", block == valid, decided)
		}
	}
}

func TestFinalBlocksNeedADelegatesAttestation(t *testing.T) {
	b := newCluster(t)
	head := b.nodes[0].Head
	valid, misplaced := blockAt(t, head, logPosition{2, 2}), blockAt(t, head, origin())
	signed := func(by fakeSigner, block *consensus.Block) []consensus.DelegateSignature {
		return []consensus.DelegateSignature{{Key: by.Public(), Signature: consensus.Attest(by, block).Signature}}
	}

	for name, c := range map[string]struct {
		block  *consensus.Block
		signed []consensus.DelegateSignature
	}{
		"valid":          {valid, signed(fakeSigner{1}, valid)},
		"nil block":      {nil, signed(fakeSigner{1}, valid)},
		"invalid header": {misplaced, signed(fakeSigner{1}, misplaced)},
		"bad seal":       {withBadSeal(valid), signed(fakeSigner{1}, valid)},
		"no attestation": {valid, nil},
		"a stranger's":   {valid, signed(fakeSigner{9}, valid)},
		"bad signature":  {valid, signed(fakeSigner{1}, misplaced)},
	} {
		e := newEngine(b.p, nil)
		note := consensus.Note{Data: consensus.AppendSigned(object.AppendArray(nil, 1), c.signed), Blocks: []*consensus.Block{c.block}}
		e.Step(consensus.Delivery{From: 1, Message: note})
		if decided := len(e.Decided) > 0; decided != (name == "valid") {
			t.Errorf("%s: decided is %v", name, decided)
		}
	}
}

func TestInvalidEarlyAttestationsAreNotStored(t *testing.T) {
	p := newCluster(t).p
	attest := func(by fakeSigner, height uint64) consensus.Attestation {
		return consensus.Attest(by, &consensus.Block{Header: consensus.Header{Height: height}})
	}
	badSignature := attest(fakeSigner{1}, 1)
	badSignature.Signature[0] ^= 1

	for name, c := range map[string]struct {
		attestation consensus.Attestation
		want        int
	}{
		"valid":         {attest(fakeSigner{1}, finalchain.MaxAhead), 1},
		"too far ahead": {attest(fakeSigner{1}, finalchain.MaxAhead+1), 0},
		"a stranger's":  {attest(fakeSigner{9}, 1), 0},
		"bad signature": {badSignature, 0},
	} {
		e := newEngine(p, nil)
		for range 2 { // a repeated attestation is stored once
			e.Step(consensus.Delivery{From: 1, Message: c.attestation})
		}
		if got := len(e.earlyAttestations[c.attestation.Height]); got != c.want {
			t.Errorf("%s: %d stored, want %d", name, got, c.want)
		}
	}
}
