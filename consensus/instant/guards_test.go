package instant

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

// stranger is the index of a signer that is not a delegate.
const stranger = 4

func newTestNodeWithStranger(t *testing.T) *testNode {
	b := newTestNode(t)
	b.signers = append(b.signers, key.FromSeed([key.SeedSize]byte{9}))
	return b
}

// sealedBlock returns a child of the head, sealed by signer number by. If change is not nil, it alters the
// header before it is sealed.
func (b *testNode) sealedBlock(by int, round uint64, change func(*consensus.Header)) *consensus.Block {
	h := b.Head.Template(b.signers[by].Public(), 1, object.AppendUint(nil, round))
	if change != nil {
		change(&h)
	}
	seal := b.signers[by].Sign(key.DomainBlock, h.Lineage, object.Sum(h.Encode()))
	block, err := consensus.NewBlock(h.Encode(), seal, nil)
	must.Do(b.t, err)
	return block
}

// proofBy returns a proof that holds the round 0 votes of the signers in by.
func (b *testNode) proofBy(k kind, block *consensus.Block, by ...int) *proof {
	p := &proof{kind: k, block: block}
	for _, i := range by {
		n := b.note(i, statement{k, block.Height, 0, block.ID})
		p.signed = append(p.signed, consensus.DelegateSignature{Key: n.Signer, Signature: n.Signature})
	}
	slices.SortFunc(p.signed, func(x, y consensus.DelegateSignature) int { return consensus.CompareKeys(x.Key, y.Key) })
	return p
}

func (b *testNode) storedStatements() (n int) {
	for _, votes := range b.received {
		for _, log := range votes {
			n += len(log.statements)
		}
	}
	return n
}

func TestStatementNeedsAKnownKind(t *testing.T) {
	_, _, err := decodeStatement((&consensus.Header{Extra: []byte{byte(wish)}}).Encode())
	must.Do(t, err)
	for _, extra := range [][]byte{nil, {0}, {byte(precommit) + 1}, {byte(wish), 0}} {
		_, _, err := decodeStatement((&consensus.Header{Extra: extra}).Encode())
		if !errors.Is(err, object.ErrMalformed) || !strings.Contains(err.Error(), "unknown kind") {
			t.Errorf("kind %v: %v", extra, err)
		}
	}
}

// TestInvalidStatementsAreNotStored uses the second height, so that the engine casts no vote of its own.
func TestInvalidStatementsAreNotStored(t *testing.T) {
	b := newTestNodeWithStranger(t)
	vote := statement{prevote, 2, 0, object.Hash{1}}
	badSignature := b.note(0, vote)
	badSignature.Signature[0] ^= 1
	otherBranch := *b.Genesis
	otherBranch.Branch[0]++
	signData := func(data []byte) consensus.Note { return consensus.SignNote(b.signers[0], b.Genesis.Lineage, data) }

	block, other := b.sealedBlock(0, 0, nil), b.sealedBlock(0, 1, nil)
	proposed := statement{proposal, 2, 0, block.ID}
	unsealed := *block
	unsealed.Seal[0] ^= 1

	for _, c := range []struct {
		name   string
		note   consensus.Note
		stored int
	}{
		{"valid vote", b.note(0, vote), 1},
		{"valid proposal", b.note(0, proposed, block), 1},
		{"last height that is kept", b.note(0, statement{prevote, maxHeightsAhead, 0, object.Hash{1}}), 1},
		{"too far ahead", b.note(0, statement{prevote, maxHeightsAhead + 1, 0, object.Hash{1}}), 0},
		{"final height", b.note(0, statement{prevote, 0, 0, object.Hash{1}}), 0},
		{"no delegate", b.note(stranger, vote), 0},
		{"bad signature", badSignature, 0},
		{"malformed", signData([]byte{0}), 0},
		{"another branch", signData(vote.encode(&otherBranch, b.signers[0].Public())), 0},
		{"names another signer", signData(vote.encode(b.Genesis, b.signers[1].Public())), 0},
		{"proposal without a block", b.note(0, proposed), 0},
		{"proposal with two blocks", b.note(0, proposed, block, other), 0},
		{"proposal with a nil block", b.note(0, proposed, nil), 0},
		{"proposal with another block", b.note(0, proposed, other), 0},
		{"proposal with a bad seal", b.note(0, proposed, &unsealed), 0},
	} {
		b.restart()
		b.deliver(c.note)
		if got := b.storedStatements(); got != c.stored {
			t.Errorf("%s: %d statements stored, want %d", c.name, got, c.stored)
		}
	}
}

func TestOnlyAValidProposalIsPrevoted(t *testing.T) {
	b := newTestNode(t)
	for _, c := range []struct {
		name     string
		proposer int
		block    *consensus.Block
		want     bool
	}{
		{"valid", 0, b.sealedBlock(0, 0, nil), true},
		{"not the leader", 1, b.sealedBlock(1, 0, nil), false},
		{"block of another delegate", 0, b.sealedBlock(1, 0, nil), false},
		{"block of another round", 0, b.sealedBlock(0, 4, nil), false},
		{"another parent", 0, b.sealedBlock(0, 0, func(h *consensus.Header) { h.Parent[0]++ }), false},
		{"future slot", 0, b.sealedBlock(0, 0, func(h *consensus.Header) { h.Slot, h.TimeMillis = 2, b.Genesis.StartOf(2) }), false},
	} {
		b := newTestNode(t)
		b.deliver(b.note(c.proposer, statement{proposal, 1, 0, c.block.ID}, c.block))
		if got := b.hasVoted(prevote, 0, c.block.ID); got != c.want {
			t.Errorf("%s: prevoted is %v, want %v", c.name, got, c.want)
		}
	}
}

func TestOnlyTheLeaderYieldsAndOnlyToADelegate(t *testing.T) {
	for _, c := range []struct {
		name         string
		by, to       int
		round        uint64
		wantProposer int
	}{
		{"valid", 0, 2, 0, 2},
		{"not the leader", 1, 2, 0, 0},
		{"to a stranger", 0, stranger, 0, 0},
		{"after round 0", 1, 2, 1, 1},
	} {
		b := newTestNodeWithStranger(t)
		b.startRound(c.round)
		b.deliver(b.note(c.by, statement{yield, 1, 0, object.Hash(b.signers[c.to].Public())}))
		if got := b.proposer(); got != b.signers[c.wantProposer].Public() {
			t.Errorf("%s: the proposer is %s, want delegate %d", c.name, got.Short(), c.wantProposer)
		}
	}
}

func TestInvalidProofsAreIgnored(t *testing.T) {
	b := newTestNodeWithStranger(t)
	block := b.sealedBlock(0, 0, nil)
	unsealed := *block
	unsealed.Seal[0] ^= 1
	otherDelegates := b.sealedBlock(0, 0, func(h *consensus.Header) { h.Delegates[0]++ })
	later := b.sealedBlock(0, 0, func(h *consensus.Header) { h.Height++ })

	for _, k := range []kind{prevote, precommit} {
		valid := b.proofBy(k, block, 0, 1, 2).note()
		badSignature, otherRound := b.proofBy(k, block, 0, 1, 2), b.proofBy(k, block, 0, 1, 2)
		badSignature.signed[2].Signature[0] ^= 1
		otherRound.round++

		for name, note := range map[string]consensus.Note{
			"valid":                  valid,
			"no quorum":              b.proofBy(k, block, 0, 1).note(),
			"a delegate twice":       b.proofBy(k, block, 0, 1, 1).note(),
			"a stranger":             b.proofBy(k, block, 0, 1, stranger).note(),
			"bad signature":          badSignature.note(),
			"another round":          otherRound.note(),
			"bad seal":               b.proofBy(k, &unsealed, 0, 1, 2).note(),
			"other delegates":        b.proofBy(k, otherDelegates, 0, 1, 2).note(),
			"parent not yet decided": b.proofBy(k, later, 0, 1, 2).note(),
			"wishes":                 b.proofBy(wish, block, 0, 1, 2).note(),
			"bytes left over":        {Data: slices.Concat(valid.Data, []byte{0}), Blocks: valid.Blocks},
			"nil block":              {Data: valid.Data, Blocks: []*consensus.Block{nil}},
		} {
			e := newEngine(b.p, nil)
			e.Step(consensus.Delivery{From: 1, Message: note})
			if accepted := e.polka != nil || len(e.Decided) > 0; accepted != (name == "valid") {
				t.Errorf("%s, votes of kind %d: accepted is %v", name, k, accepted)
			}
		}
	}
}

func TestInvalidEarlyAttestationsAreNotStored(t *testing.T) {
	b := newTestNodeWithStranger(t)
	attest := func(by int, height uint64) consensus.Attestation {
		return consensus.Attest(b.signers[by], b.sealedBlock(0, 0, func(h *consensus.Header) { h.Height = height }))
	}
	badSignature := attest(0, 1)
	badSignature.Signature[0] ^= 1

	for name, a := range map[string]consensus.Attestation{
		"valid":         attest(0, maxHeightsAhead),
		"too far ahead": attest(0, maxHeightsAhead+1),
		"no delegate":   attest(stranger, 1),
		"bad signature": badSignature,
	} {
		b.restart()
		b.deliver(a)
		if stored := b.received[a.Height][a.Signer] != nil; stored != (name == "valid") {
			t.Errorf("%s: stored is %v", name, stored)
		}
	}
}

func TestOnlyAProvenAccusationConvicts(t *testing.T) {
	b := newTestNodeWithStranger(t)
	doubleVote := func(by int) consensus.Evidence {
		x, y := b.note(by, statement{prevote, 1, 0, object.Hash{1}}), b.note(by, statement{prevote, 1, 0, object.Hash{2}})
		return consensus.Evidence{
			A: consensus.SealedHeader{Raw: x.Data, Seal: x.Signature}, B: consensus.SealedHeader{Raw: y.Data, Seal: y.Signature},
		}
	}
	badSignature := doubleVote(0)
	badSignature.A.Seal[0] ^= 1

	for name, e := range map[string]consensus.Evidence{
		"valid":            doubleVote(0),
		"no delegate":      doubleVote(stranger),
		"bad signature":    badSignature,
		"first malformed":  {B: doubleVote(0).B},
		"second malformed": {A: doubleVote(0).A},
	} {
		b.evidence = nil
		b.restart()
		b.deliver(consensus.Accuse{Evidence: e})
		if convicted := len(b.evidence) > 0; convicted != (name == "valid") {
			t.Errorf("%s: convicted is %v", name, convicted)
		}
	}
}

func TestTwoYieldsDoNotConvict(t *testing.T) {
	b := newTestNode(t)
	b.vote(yield, 0, object.Hash{1}, 0)
	b.vote(yield, 0, object.Hash{2}, 0)
	if len(b.evidence) > 0 {
		t.Error("the leader is convicted for statements that do not bind it")
	}
}

func TestOnlyTheBlockThatIsDueIsProposed(t *testing.T) {
	b := newTestNode(t)
	for _, c := range []struct {
		name string
		self int
		raw  []byte
		want bool
	}{
		{"valid", 0, b.sealedBlock(0, 0, nil).Raw, true},
		{"malformed", 0, []byte{0}, false},
		{"not the proposer", 1, b.sealedBlock(1, 0, nil).Raw, false},
		{"another producer", 0, b.sealedBlock(1, 0, nil).Raw, false},
		{"another round", 0, b.sealedBlock(0, 1, nil).Raw, false},
		{"another parent", 0, b.sealedBlock(0, 0, func(h *consensus.Header) { h.Parent[0]++ }).Raw, false},
	} {
		e := newEngine(b.p, b.signers[c.self])
		e.Step(consensus.BuildResult{Raw: c.raw})
		if got := e.hasSigned(proposal); got != c.want {
			t.Errorf("%s: proposed is %v, want %v", c.name, got, c.want)
		}
	}
}

func TestAProposerSignsOneBlockPerRound(t *testing.T) {
	b := newTestNode(t)
	first, second := b.sealedBlock(0, 0, nil), b.sealedBlock(0, 0, func(h *consensus.Header) { h.Content[0]++ })
	e := newEngine(b.p, b.signers[0])
	e.Step(consensus.BuildResult{Raw: first.Raw})
	e.Step(consensus.BuildResult{Raw: second.Raw})
	if got := e.voteState.signed[proposal]; got != first.ID {
		t.Errorf("proposed %s, want %s", got.Short(), first.ID.Short())
	}
}

func TestVotesWaitForTheDisk(t *testing.T) {
	b := newTestNode(t)
	e := newEngine(b.p, b.signers[0])
	e.Step(consensus.Tick{NowMillis: 1000})
	sends := func(in consensus.Input) (n int) {
		for _, out := range e.Step(in) {
			if _, ok := out.(consensus.Send); ok {
				n++
			}
		}
		return n
	}

	// The proposal is write 1, and the prevote is write 2.
	built := consensus.BuildResult{Raw: b.sealedBlock(0, 0, nil).Raw}
	got := []int{sends(built), sends(consensus.SyncResult{Write: 1}), sends(consensus.SyncResult{Write: 2})}
	if want := []int{0, 1, 1}; !slices.Equal(got, want) {
		t.Errorf("messages sent in each step: %v, want %v", got, want)
	}
}

func TestAPolkaForInvalidContentIsNotPrecommitted(t *testing.T) {
	for _, valid := range []bool{true, false} {
		b := newTestNode(t)
		block := b.sealedBlock(0, 0, nil)
		b.Step(consensus.Delivery{From: 1, Message: b.proofBy(prevote, block, 0, 1, 2).note()})
		if v := b.Examine(block); v != finalchain.Executing || b.hasSigned(precommit) {
			t.Fatalf("before the execution: verdict %d, votes %v", v, b.voteState.signed)
		}
		b.step(consensus.ExecuteResult{ID: block.ID, Valid: valid})
		if got := b.hasVoted(precommit, 0, block.ID); got != valid {
			t.Errorf("valid is %v, but precommitted is %v", valid, got)
		}
	}
}

func TestOnlyDelegatesPrevote(t *testing.T) {
	b := newTestNodeWithStranger(t)
	block := b.sealedBlock(0, 0, nil)
	for name, c := range map[string]struct {
		signer  consensus.Signer
		records []consensus.Record
	}{
		"delegate":                  {b.signers[3], nil},
		"follower":                  {nil, nil},
		"stranger":                  {b.signers[stranger], nil},
		"voted at a greater height": {b.signers[3], []consensus.Record{(&voteState{height: 2}).record()}},
	} {
		e := newEngine(b.p, c.signer)
		must.Do(t, e.load(c.records))
		e.Step(consensus.Tick{NowMillis: 1000})
		e.Step(consensus.Delivery{From: 1, Message: b.note(0, statement{proposal, 1, 0, block.ID}, block)})
		e.Step(consensus.ExecuteResult{ID: block.ID, Valid: true})
		if voted := e.hasSigned(prevote); voted != (name == "delegate") {
			t.Errorf("%s: voted is %v", name, voted)
		}
	}
}
