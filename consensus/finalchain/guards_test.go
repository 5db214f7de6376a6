package finalchain

import (
	"errors"
	"strings"
	"testing"

	"aergo/consensus"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

func TestNewChainRefusesInvalidGenesis(t *testing.T) {
	for _, c := range []struct {
		name              string
		seats             int
		slotMillis, stake uint64
		words             string // empty if the genesis is valid
	}{
		{"valid", consensus.MaxDelegates, 1, 1, ""},
		{"no seats", 0, 1, 1, "0 seats"},
		{"too many seats", consensus.MaxDelegates + 1, 1, 1, "129 seats"},
		{"empty slots", 1, 0, 1, "slots of 0 ms"},
		{"no votes", 1, 1, 0, "no candidate has a vote"},
	} {
		k := key.Public{1}
		e := consensus.Electorate{Candidates: []consensus.EligibleCandidate{{Key: k}}, Accounts: []consensus.Account{{Stake: c.stake, For: k}}}
		_, err := NewChain(consensus.Genesis{SlotMillis: c.slotMillis}, c.seats, e, consensus.Quorum)
		if c.words == "" {
			must.Do(t, err)
		} else if !errors.Is(err, consensus.ErrInvalid) || !strings.Contains(err.Error(), c.words) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.words)
		}
	}
}

func TestSlotsNeverGoBack(t *testing.T) {
	b := newTestNode(t)
	for _, c := range []struct {
		parent, slot uint64
		want         error
	}{{0, 1, nil}, {0, 0, consensus.ErrInvalid}, {5, 5, nil}, {5, 4, consensus.ErrInvalid}} {
		b.Head.Slot = c.parent
		block := b.nextBlock(nil, func(h *consensus.Header) { h.Slot, h.TimeMillis = c.slot, b.Genesis.StartOf(c.slot) })
		if _, err := b.Head.Apply(block); !errors.Is(err, c.want) {
			t.Errorf("slot %d after slot %d: got %v, want %v", c.slot, c.parent, err, c.want)
		}
	}
}

func TestOnlyPlausibleBlocksAreCopied(t *testing.T) {
	b := newTestNode(t)
	otherBody := b.nextBlock(nil, nil)
	otherBody.Body = []byte{1}
	for name, block := range map[string]*consensus.Block{
		"valid":        b.nextBlock(consensus.AppendKeys(nil, make([]key.Public, consensus.MaxDelegates)), nil),
		"nil":          nil,
		"too large":    b.nextBlock(make([]byte, consensus.MaxBodyBytes), func(h *consensus.Header) { h.Extra = make([]byte, 512) }),
		"another body": otherBody,
	} {
		if copied := CopyBlock(block) != nil; copied != (name == "valid") {
			t.Errorf("%s: copied is %v", name, copied)
		}
	}
}

func TestInvalidAttestationsDoNotCount(t *testing.T) {
	for name, change := range map[string]func(*consensus.Block){
		"valid":           func(*consensus.Block) {},
		"another block":   func(b *consensus.Block) { b.ID[0]++ },
		"other delegates": func(b *consensus.Block) { b.Delegates[0]++ },
		"another lineage": func(b *consensus.Block) { b.Lineage[0]++ },
		"future height":   func(b *consensus.Block) { b.Height++ },
		"genesis height":  func(b *consensus.Block) { b.Height-- },
	} {
		b := newTestNode(t)
		d := b.grow(nil)
		attested := *d.Block
		change(&attested)
		b.Collect(consensus.Attest(b.signers[1], &attested))
		if counted := len(d.Attested) > 0; counted != (name == "valid") {
			t.Errorf("%s: counted is %v", name, counted)
		}
	}
}

func TestAStrangerAttestsNothing(t *testing.T) {
	b := newTestNode(t)
	d := b.grow(nil)
	b.Signer, b.Self = b.signers[4], b.signers[4].Public()
	b.Attest(d)
	if out := b.Take(); len(out) > 0 {
		t.Errorf("outputs: %v", out)
	}
}

func TestTheFirstVerdictStands(t *testing.T) {
	b := newTestNode(t)
	block := b.nextBlock(nil, nil)
	b.HandleExecuted(consensus.ExecuteResult{ID: block.ID, Valid: true}) // ignored: no execution was requested yet
	b.Examine(block)
	b.HandleExecuted(consensus.ExecuteResult{ID: block.ID})
	b.HandleExecuted(consensus.ExecuteResult{ID: block.ID, Valid: true})
	if _, known := b.State(block.ID); known || b.Examine(block) != Invalid {
		t.Errorf("verdict %d; has a state: %v", b.Examine(block), known)
	}
}

func TestInvalidRecordsAreNotLoaded(t *testing.T) {
	b := newTestNode(t)
	first := b.HistoryRecords()[0]
	final := func(change func(*consensus.Header)) consensus.Record {
		return (&Decision{Block: b.nextBlock(nil, change)}).record()
	}
	for _, c := range []struct {
		name   string
		second consensus.Record
		want   error
	}{
		{"valid", final(nil), nil},
		{"a second state", first, object.ErrMalformed},
		{"a kind of other engines", consensus.Record{Kind: consensus.RecordBlock}, object.ErrMalformed},
		{"empty decision", consensus.Record{Kind: consensus.RecordOwn}, object.ErrMalformed},
		{"block of another fork", final(func(h *consensus.Header) { h.Parent[0]++ }), consensus.ErrInvalid},
	} {
		n := NewNode(b.Head, nil)
		err := n.Load([]consensus.Record{first, c.second}, Loader[tipState]{State: decodeTipState, Extend: n.Extend})
		if !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, err, c.want)
		}
	}
}
