package finalchain

import (
	"errors"
	"reflect"
	"slices"
	"testing"

	"aergo/consensus"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

// tipState is the state of an engine that stores nothing but the tip.
type tipState struct{ Tip }

const tipStateItems = 8

func (s tipState) Apply(b *consensus.Block) (tipState, error) {
	tip, err := s.After(b, nil)
	return tipState{tip}, err
}

func (s tipState) Encode() []byte { return s.BeginState(tipStateItems) }

func decodeTipState(c *Chain, data []byte) (s tipState, err error) {
	err = c.Genesis().DecodeState(data, tipStateItems, func(r *object.Reader) { s.Tip = c.ReadTip(r) })
	return s, err
}

// testNode is the node of the first of four delegates, three of whom are a quorum. The fifth signer is not a
// delegate.
type testNode struct {
	*Node[tipState]
	t       *testing.T
	signers []key.Private
}

func newTestNode(t *testing.T) *testNode {
	t.Helper()
	b := &testNode{t: t}
	var e consensus.Electorate
	for i := range byte(5) {
		b.signers = append(b.signers, key.FromSeed([key.SeedSize]byte{i}))
	}
	for _, s := range b.signers[:4] {
		e.Candidates = append(e.Candidates, consensus.EligibleCandidate{Key: s.Public()})
		e.Accounts = append(e.Accounts, consensus.Account{Stake: 1, For: s.Public()})
	}

	c, err := NewChain(consensus.Genesis{Lineage: object.Hash{1}, ID: object.Hash{2}, TimeMillis: 1000, SlotMillis: 1000},
		4, e, consensus.Quorum)
	must.Do(t, err)
	b.Node = NewNode(tipState{c.Origin()}, b.signers[0])
	return b
}

// nextBlock returns the block that follows the head, with content and the given body. If change is not nil,
// it alters the header first.
func (b *testNode) nextBlock(body []byte, change func(*consensus.Header)) *consensus.Block {
	h := b.Head.Template(b.Self, 1, nil)
	h.Content, h.Operations = object.Hash{3}, consensus.HashBody(body)
	if change != nil {
		change(&h)
	}
	block, err := consensus.NewBlock(h.Encode(), key.Signature{}, body)
	must.Do(b.t, err)
	return block
}

// grow makes the next block final, without producing any output.
func (b *testNode) grow(body []byte) *Decision {
	d := &Decision{Block: b.nextBlock(body, nil)}
	after, err := b.Head.Apply(d.Block)
	must.Do(b.t, err)
	b.Extend(d, after)
	return d
}

// takeOutputs returns the node's outputs of type T, and discards all other outputs.
func takeOutputs[T consensus.Output](b *testNode) (all []T) {
	for _, out := range b.Take() {
		if out, ok := out.(T); ok {
			all = append(all, out)
		}
	}
	return all
}

func TestOnlyTheHeaderThatIsDueIsAdmitted(t *testing.T) {
	b := newTestNode(t)
	descending := slices.Clone(b.Head.Delegates)
	slices.Reverse(descending)

	for name, block := range map[string]*consensus.Block{
		"a stranger's":      b.nextBlock(nil, func(h *consensus.Header) { h.Producer = b.signers[4].Public() }),
		"another parent":    b.nextBlock(nil, func(h *consensus.Header) { h.Parent[0]++ }),
		"another time":      b.nextBlock(nil, func(h *consensus.Header) { h.TimeMillis++ }),
		"other delegates":   b.nextBlock(nil, func(h *consensus.Header) { h.NextDelegates[0]++ }),
		"no next delegates": b.nextBlock(consensus.AppendKeys(nil, nil), nil),
		"unsorted ones":     b.nextBlock(consensus.AppendKeys(nil, descending), nil),
		"one of them twice": b.nextBlock(consensus.AppendKeys(nil, []key.Public{b.Self, b.Self}), nil),
	} {
		if v := b.Examine(block); v != Invalid || len(b.Take()) > 0 {
			t.Errorf("%s: verdict %d", name, v)
		}
	}
}

func TestAFinalBlockWaitsForItsExecution(t *testing.T) {
	for _, valid := range []bool{true, false} {
		b := newTestNode(t)
		block := b.nextBlock(nil, nil)
		b.Decided[1] = &Decision{Block: block}

		first, _ := b.NextFinal()
		second, _ := b.NextFinal()
		if asked := takeOutputs[consensus.Execute](b); first != nil || second != nil || len(asked) != 1 {
			t.Fatalf("it is final at once, or executed %d times", len(asked))
		}

		b.HandleExecuted(consensus.ExecuteResult{ID: block.ID, Valid: valid})
		b.HandleExecuted(consensus.ExecuteResult{ID: block.ID, Valid: !valid}) // the first verdict is kept
		_, hasState := b.State(block.ID)
		if d, _ := b.NextFinal(); (d != nil) != valid || hasState != valid {
			t.Errorf("valid %t: final %t, has a state %t", valid, d != nil, hasState)
		}
	}
}

func TestACertificateTakesAQuorumOfDelegates(t *testing.T) {
	b := newTestNode(t)
	d := b.grow(nil)
	b.Attest(d)

	forged := consensus.Attest(b.signers[4], d.Block)
	forged.Signer = b.signers[2].Public()
	second := consensus.Attest(b.signers[1], d.Block)
	another := *d.Block
	another.ID[0]++
	for _, a := range []consensus.Attestation{
		second, second, forged, consensus.Attest(b.signers[4], d.Block), consensus.Attest(b.signers[2], &another),
	} {
		b.Collect(a)
	}
	if len(takeOutputs[consensus.CertificateEvent](b)) > 0 {
		t.Fatalf("certified by %d", len(d.Attested))
	}

	b.Collect(consensus.Attest(b.signers[2], d.Block))
	got := takeOutputs[consensus.CertificateEvent](b)
	if len(got) != 1 {
		t.Fatalf("%d certificates", len(got))
	}
	must.Do(t, got[0].Certificate.Verify(b.Genesis.Lineage, got[0].Delegates, b.Verifier))

	b.Collect(consensus.Attest(b.signers[3], d.Block))
	if len(takeOutputs[consensus.CertificateEvent](b)) > 0 {
		t.Error("a late attestation certified the block again")
	}
}

func TestTheHistoryIsBoundedAndLoadsAgain(t *testing.T) {
	b := newTestNode(t)
	b.grow(consensus.AppendKeys(nil, slices.DeleteFunc(slices.Clone(b.Head.Delegates), func(k key.Public) bool { return k != b.Self })))
	for range MaxHistory + 1 {
		b.grow(nil)
	}
	b.Attest(b.DecisionAt(b.Head.Height))
	records := b.HistoryRecords()
	if len(records) != 1+MaxHistory || b.DecisionAt(2) != nil || b.DecisionAt(3).Block.Height != 3 || b.DecisionAt(b.Height()) != nil {
		t.Fatalf("%d records", len(records))
	}

	again := newTestNode(t)
	must.Do(t, again.Load(records, Loader[tipState]{State: decodeTipState, Extend: again.Extend}))
	if again.Status() != b.Status() || len(again.Head.Delegates) != 1 || !reflect.DeepEqual(again.HistoryRecords(), records) {
		t.Errorf("loaded, it stands at %+v", again.Status())
	}

	foreign := newTestNode(t)
	foreign.Genesis.Lineage[0]++
	if err := foreign.Load(records, Loader[tipState]{State: decodeTipState}); !errors.Is(err, consensus.ErrInvalid) {
		t.Errorf("the records of another chain: %v", err)
	}
}

func TestLaggingNodeAsksOncePerSlotAndGetsBoundedRunOfBlocks(t *testing.T) {
	behind, ahead := newTestNode(t), newTestNode(t)
	for range consensus.MaxRun + 1 {
		ahead.grow(nil)
	}

	behind.ReceiveStatus(7, ahead.peerStatus())
	behind.ReceiveStatus(7, ahead.peerStatus())
	asked := takeOutputs[consensus.Send](behind)
	if len(asked) != 1 || asked[0].To != 7 {
		t.Fatalf("within one slot it asks %+v", asked)
	}

	ahead.Serve(8, asked[0].Message.(consensus.Want))
	run := consensus.BlocksIn(takeOutputs[consensus.Send](ahead)[0].Message)
	if len(run) != consensus.MaxRun || run[0].Parent != behind.Head.ID {
		t.Errorf("the answer has %d blocks", len(run))
	}
}

// An idle node broadcasts its status once per round of slots. A jump of the clock counts as only a quarter of
// a slot.
func TestIdleNodeBroadcastsStatusOncePerRound(t *testing.T) {
	for rests, want := range map[bool]int{false: 8, true: 2} {
		b := newTestNode(t)
		for tick := range uint64(8 * 4) {
			b.Tick(1 + tick*3_600_000)
			b.BroadcastStatus(rests)
		}
		if got := len(b.Take()); got != want {
			t.Errorf("rests %t: %d standings in eight slots", rests, got)
		}
	}
}
