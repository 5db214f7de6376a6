package instant

import (
	"slices"
	"testing"

	"aergo/consensus"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

// testNode drives the engine of the last of four delegates. Tests sign on behalf of the other three, the
// first of which leads round 0.
type testNode struct {
	*engine
	t          testing.TB
	p          *Protocol
	signers    []key.Private // sorted by key
	disk       []consensus.Record
	statements []statement
	evidence   []consensus.Evidence
}

func newTestNode(t testing.TB) *testNode {
	t.Helper()
	b := &testNode{t: t}
	var e consensus.Electorate
	for i := range byte(4) {
		s := key.FromSeed([key.SeedSize]byte{i})
		b.signers = append(b.signers, s)
		e.Candidates = append(e.Candidates, consensus.EligibleCandidate{Key: s.Public()})
		e.Accounts = append(e.Accounts, consensus.Account{Stake: 1, For: s.Public()})
	}
	slices.SortFunc(b.signers, func(x, y key.Private) int { return consensus.CompareKeys(x.Public(), y.Public()) })

	var err error
	b.p, err = NewProtocol(consensus.Genesis{Lineage: object.Hash{1}, ID: object.Hash{2}, TimeMillis: 1000, SlotMillis: 1000}, 4, e, false)
	must.Do(t, err)
	b.restart()
	return b
}

func (b *testNode) restart() {
	b.engine = newEngine(b.p, b.signers[3])
	must.Do(b.t, b.load(b.disk))
	b.step(consensus.Tick{NowMillis: 1000})
}

// step gives the engine an input, syncs its writes, and reports every block that it executes as valid.
func (b *testNode) step(in consensus.Input) {
	for _, out := range b.Step(in) {
		switch out := out.(type) {
		case consensus.Write:
			b.disk = append(b.disk, out.Record)
			defer b.step(consensus.SyncResult{Write: out.Number})
		case consensus.Execute:
			defer b.step(consensus.ExecuteResult{ID: out.Block.ID, Valid: true})
		case consensus.ConvictionEvent:
			b.evidence = append(b.evidence, out.Evidence)
		case consensus.Send:
			if n, ok := out.Message.(consensus.Note); ok && n.Signer == b.Self {
				s, _, _ := decodeStatement(n.Data)
				b.statements = append(b.statements, s)
			}
		}
	}
}

func (b *testNode) note(by int, s statement, blocks ...*consensus.Block) consensus.Note {
	return consensus.SignNote(b.signers[by], b.Genesis.Lineage, s.encode(b.Genesis, b.signers[by].Public()), blocks...)
}

func (b *testNode) deliver(m consensus.Message) { b.step(consensus.Delivery{From: 1, Message: m}) }

// vote delivers a vote at height 1 from each delegate in by.
func (b *testNode) vote(k kind, round uint64, about object.Hash, by ...int) {
	for _, i := range by {
		b.deliver(b.note(i, statement{k, 1, round, about}))
	}
}

// propose delivers a proposal of a new block at height 1 from the leader of the round, and returns the block.
func (b *testNode) propose(round uint64) *consensus.Block {
	by := b.signers[round]
	h := b.Head.Template(by.Public(), 1, object.AppendUint(nil, round))
	block, err := consensus.NewBlock(h.Encode(), by.Sign(key.DomainBlock, h.Lineage, object.Sum(h.Encode())), nil)
	must.Do(b.t, err)
	b.deliver(b.note(int(round), statement{proposal, 1, round, block.ID}, block))
	return block
}

func (b *testNode) hasVoted(k kind, round uint64, about object.Hash) bool {
	return slices.Contains(b.statements, statement{k, 1, round, about})
}

// TestLockSurvivesACrash locks a delegate on a block. After a crash the delegate must not prevote another
// block until a quorum has prevoted it.
func TestLockSurvivesACrash(t *testing.T) {
	b := newTestNode(t)
	first := b.propose(0)
	b.vote(prevote, 0, first.ID, 0, 1)
	if !b.hasVoted(precommit, 0, first.ID) {
		t.Fatalf("it has said %v", b.statements)
	}

	b.restart()
	second := b.propose(1)
	b.vote(prevote, 1, second.ID, 1, 2)
	if b.round != 1 || b.hasVoted(prevote, 1, second.ID) {
		t.Fatalf("in round %d it has said %v", b.round, b.statements)
	}

	b.vote(prevote, 1, second.ID, 0)
	b.vote(precommit, 1, second.ID, 0, 1)
	if s := b.Status(); s.Final != second.ID {
		t.Errorf("it stands at %+v, and has said %v", s, b.statements)
	}
}

// TestPolkaReleasesALock delivers a later polka (a quorum of prevotes) for another block to a locked
// delegate, after the polka's round has ended. The delegate must then prevote that block.
func TestPolkaReleasesALock(t *testing.T) {
	b := newTestNode(t)
	b.vote(prevote, 0, b.propose(0).ID, 0, 1)
	second := b.propose(1)
	b.vote(prevote, 2, object.Hash{}, 0, 1)
	b.deliver(b.note(2, statement{proposal, 1, 2, second.ID}, second))
	if b.round != 2 || b.hasVoted(prevote, 2, second.ID) {
		t.Fatalf("in round %d it has said %v", b.round, b.statements)
	}

	b.vote(prevote, 1, second.ID, 0, 1, 2)
	if !b.hasVoted(prevote, 2, second.ID) {
		t.Errorf("it has said %v", b.statements)
	}
}

// TestLockFollowsTheLatestPrecommit has a delegate precommit two blocks in turn, and then proposes the first
// block again. The delegate must be locked on the second block, even after a crash.
//
// A delegate ignores an old block unless that block has the latest polka, and this would hide a stale lock.
// So the first block is made for round 2, where it looks new, and the other delegates prevote it ahead of
// time.
func TestLockFollowsTheLatestPrecommit(t *testing.T) {
	for name, crash := range map[string]bool{"running": false, "restarted": true} {
		t.Run(name, func(t *testing.T) {
			b := newTestNode(t)
			first := b.propose(2)
			b.vote(prevote, 0, first.ID, 0, 1, 2)
			second := b.propose(1)
			b.vote(prevote, 1, second.ID, 0, 1, 2)
			if !b.hasVoted(precommit, 0, first.ID) || !b.hasVoted(precommit, 1, second.ID) {
				t.Fatalf("the delegate has not precommitted both blocks: %v", b.statements)
			}

			if crash {
				b.restart()
			}
			if p := b.voteState; p.locked != second.ID || p.lockedRound != 1 {
				t.Errorf("locked on %s in round %d, want %s in round 1", p.locked.Short(), p.lockedRound, second.ID.Short())
			}

			b.deliver(b.note(2, statement{proposal, 1, 2, first.ID}, first))
			b.vote(prevote, 2, object.Hash{}, 0)
			if got := b.proposal(); got == nil || got.ID != first.ID {
				t.Fatalf("the first block is not the proposal of round %d", b.round)
			}
			if b.hasVoted(prevote, 2, first.ID) {
				t.Error("the delegate prevotes the first block against its lock on the second")
			}
		})
	}
}

func TestOnlyDoubleVoteCountsAsEvidence(t *testing.T) {
	b := newTestNode(t)
	b.vote(prevote, 0, object.Hash{1}, 1)
	b.vote(prevote, 1, object.Hash{2}, 1)
	b.vote(precommit, 0, object.Hash{2}, 1)
	if len(b.evidence) > 0 {
		t.Fatal("votes of other rounds or kinds are evidence")
	}
	b.vote(prevote, 0, object.Hash{2}, 1, 1)
	if len(b.evidence) != 1 {
		t.Fatalf("%d reports of a double vote", len(b.evidence))
	}
	if k, err := b.p.VerifyEvidence(b.evidence[0]); err != nil || k != b.signers[1].Public() {
		t.Errorf("the evidence convicts %s: %v", k.Short(), err)
	}

	sealed := func(by int, s statement) consensus.SealedHeader {
		n := b.note(by, s)
		return consensus.SealedHeader{Raw: n.Data, Seal: n.Signature}
	}
	a := b.evidence[0].A
	for name, e := range map[string]consensus.Evidence{
		"the same vote":    {A: a, B: a},
		"another round":    {A: a, B: sealed(1, statement{prevote, 1, 1, object.Hash{2}})},
		"another height":   {A: a, B: sealed(1, statement{prevote, 2, 0, object.Hash{2}})},
		"another kind":     {A: a, B: sealed(1, statement{precommit, 1, 0, object.Hash{2}})},
		"another delegate": {A: a, B: sealed(2, statement{prevote, 1, 0, object.Hash{2}})},
		"no signature":     {A: a, B: consensus.SealedHeader{Raw: b.evidence[0].B.Raw, Seal: a.Seal}},
		"two yields":       {A: sealed(1, statement{yield, 1, 0, object.Hash{1}}), B: sealed(1, statement{yield, 1, 0, object.Hash{2}})},
	} {
		if _, err := b.p.VerifyEvidence(e); err == nil {
			t.Errorf("%s is evidence", name)
		}
	}
}

// TestFloodIsBounded lets a delegate and a stranger vote in many rounds and at many heights. The engine must
// store only a bounded number of these votes, and still finalize a block.
func TestFloodIsBounded(t *testing.T) {
	b := newTestNode(t)
	b.signers = append(b.signers, key.FromSeed([key.SeedSize]byte{9}))
	for i := range uint64(3 * maxStatements) {
		for _, by := range []int{1, 4} {
			b.deliver(b.note(by, statement{prevote, 1, i, object.Hash{1}}))
			b.deliver(b.note(by, statement{prevote, 1 + i, 0, object.Hash{1}}))
		}
	}

	if len(b.received) != maxHeightsAhead || len(b.currentVotes()) != 1 ||
		len(b.currentVotes()[b.signers[1].Public()].statements) != maxStatements || b.round != 0 {
		t.Errorf("in round %d it keeps %d heights, and %v", b.round, len(b.received), b.currentVotes())
	}
	block := b.propose(0)
	b.vote(prevote, 0, block.ID, 0, 2)
	b.vote(precommit, 0, block.ID, 0, 2)
	if b.Status().Final != block.ID {
		t.Error("the others do not go on")
	}
}

// FuzzFormats gives its input to the engine as a note with and without a signer, and as each kind of record.
func FuzzFormats(f *testing.F) {
	seed := newTestNode(f)
	block := seed.propose(0)
	seed.vote(prevote, 0, block.ID, 0, 1)
	seed.vote(precommit, 0, block.ID, 0, 1)
	for _, r := range append(seed.Records(), seed.disk...) {
		f.Add(r.Data)
	}
	f.Add(append(object.AppendArray(nil, 1), seed.History[0].Proof...))
	f.Add(seed.note(0, statement{proposal, 1, 0, block.ID}).Data)

	f.Fuzz(func(t *testing.T, data []byte) {
		b := &testNode{t: t, p: seed.p, signers: seed.signers}
		b.restart()
		b.deliver(consensus.SignNote(b.signers[0], b.Genesis.Lineage, data, block))
		b.deliver(consensus.Note{Data: data, Blocks: []*consensus.Block{block}})

		for _, k := range []consensus.RecordKind{consensus.RecordVoteState, consensus.RecordState, consensus.RecordOwn} {
			if e, err := b.p.NewEngine(b.signers[3], []consensus.Record{{Kind: k, Data: data}}); err == nil {
				e.Step(consensus.Tick{NowMillis: 1000})
				e.View()
			}
		}
	})
}
