package solo

import (
	"errors"
	"strings"
	"testing"

	"aergo/consensus"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

// firstBlock returns a block in slot 1, sealed by the given signer. If change is not nil, it alters the
// header before it is sealed.
func (l *testNetwork) firstBlock(by consensus.Signer, change func(*consensus.Header)) *consensus.Block {
	h := l.leader.base.template(&l.leader.Genesis, 1)
	if change != nil {
		change(&h)
	}
	b, err := consensus.NewBlock(h.Encode(), by.Sign(key.DomainBlock, h.Lineage, object.Sum(h.Encode())), nil)
	must.Do(l, err)
	return b
}

func TestNewRefusesIncompleteConfiguration(t *testing.T) {
	for name, change := range map[string]func(*Config){
		"empty slots":     func(cfg *Config) { cfg.Genesis.SlotMillis = 0 },
		"no certificates": func(cfg *Config) { cfg.CertifyEvery = 0 },
		"no verifier":     func(cfg *Config) { cfg.Verifier = nil },
	} {
		cfg := newTestNetwork(t).leader.Config
		change(&cfg)
		if _, err := New(cfg, nil); err == nil || !strings.Contains(err.Error(), "incomplete configuration") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestRecordOfAnotherKind(t *testing.T) {
	l := newTestNetwork(t)
	r := recordOf(l.firstBlock(l.leader.Signer, nil))
	_, err := New(l.follower.Config, []consensus.Record{r})
	must.Do(t, err)

	r.Kind = consensus.RecordVoteState
	if _, err := New(l.follower.Config, []consensus.Record{r}); !errors.Is(err, object.ErrMalformed) {
		t.Errorf("got %v, want %v", err, object.ErrMalformed)
	}
}

func TestApplyRefusesInvalidBlocks(t *testing.T) {
	l := newTestNetwork(t)
	apply := func(change func(*consensus.Header)) error {
		_, err := l.leader.head.apply(&l.leader.Genesis, l.firstBlock(l.leader.Signer, change))
		return err
	}
	must.Do(t, apply(nil))

	for _, c := range []struct {
		name   string
		change func(*consensus.Header)
		words  string
	}{
		{"the parent's slot", func(h *consensus.Header) { h.Slot, h.TimeMillis = 0, 0 }, "slot 0 after slot 0"},
		{"another parent", func(h *consensus.Header) { h.Parent[0]++ }, "not the expected header"},
		{"another producer", func(h *consensus.Header) { h.Producer[0]++ }, "not the expected header"},
		{"another next leader", func(h *consensus.Header) { h.NextDelegates[0]++ }, "not the expected header"},
	} {
		if err := apply(c.change); !errors.Is(err, consensus.ErrInvalid) || !strings.Contains(err.Error(), c.words) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.words)
		}
	}
}

func TestInvalidBlocksAreNeitherKeptNorExecuted(t *testing.T) {
	l, stranger := newTestNetwork(t), key.FromSeed([key.SeedSize]byte{2})
	leader := l.leader.Signer
	for name, b := range map[string]*consensus.Block{
		"valid":          l.firstBlock(leader, nil),
		"nil":            nil,
		"bad seal":       l.firstBlock(stranger, nil),
		"invalid header": l.firstBlock(leader, func(h *consensus.Header) { h.TimeMillis++ }),
		"final height":   l.firstBlock(leader, func(h *consensus.Header) { h.Height, h.Parent = 0, object.Hash{1} }),
		"a stranger's":   l.firstBlock(stranger, func(h *consensus.Header) { h.Producer, h.Parent = stranger.Public(), object.Hash{1} }),
	} {
		e := newTestNetwork(t).follower
		out := e.Step(consensus.Delivery{From: 1, Message: consensus.Announce{Blocks: []*consensus.Block{b}}})
		if taken := len(out)+len(e.ahead) > 0; taken != (name == "valid") {
			t.Errorf("%s: outputs %v, and %d blocks kept", name, out, len(e.ahead))
		}
	}
}

func TestOnlyTheRequestedBlockIsSealed(t *testing.T) {
	l := newTestNetwork(t)
	raw := func(change func(*consensus.Header)) []byte { return l.firstBlock(l.leader.Signer, change).Raw }
	for name, c := range map[string]struct {
		requested bool
		raw       []byte
	}{
		"valid":          {true, raw(nil)},
		"not requested":  {false, raw(nil)},
		"malformed":      {true, []byte{0}},
		"another slot":   {true, raw(func(h *consensus.Header) { h.Slot, h.TimeMillis = 2, 2000 })},
		"invalid header": {true, raw(func(h *consensus.Header) { h.Height++ })},
	} {
		e := newTestNetwork(t).leader
		if c.requested {
			e.Step(consensus.Tick{NowMillis: 1000})
		}
		if written := len(e.Step(consensus.BuildResult{Raw: c.raw})) > 0; written != (name == "valid") {
			t.Errorf("%s: written is %v", name, written)
		}
	}
}

func TestABlockWaitsForTheDisk(t *testing.T) {
	l := newTestNetwork(t)
	l.leader.Step(consensus.Tick{NowMillis: 1000})
	l.leader.Step(consensus.BuildResult{Raw: l.firstBlock(l.leader.Signer, nil).Raw})
	for write := range uint64(2) { // the block is write 1
		l.leader.Step(consensus.SyncResult{Write: write})
		if got := l.leader.Status().FinalHeight; got != write {
			t.Errorf("final height %d after write %d is synced", got, write)
		}
	}
}

func TestOnlyTheProducersAttestationCertifies(t *testing.T) {
	l := newTestNetwork(t)
	b := l.firstBlock(l.leader.Signer, nil)
	unknown := l.firstBlock(l.leader.Signer, func(h *consensus.Header) { h.Content[0]++ })
	valid, badSignature := consensus.Attest(l.leader.Signer, b), consensus.Attest(l.leader.Signer, b)
	badSignature.Signature[0] ^= 1
	e, err := New(l.follower.Config, []consensus.Record{recordOf(b)})
	must.Do(t, err)

	for _, c := range []struct {
		name        string
		attestation consensus.Attestation
		want        int
	}{
		{"unknown block", consensus.Attest(l.leader.Signer, unknown), 0},
		{"a stranger's", consensus.Attest(key.FromSeed([key.SeedSize]byte{2}), b), 0},
		{"bad signature", badSignature, 0},
		{"valid", valid, 1},
		{"repeated", valid, 0},
	} {
		if out := e.Step(consensus.Delivery{From: 1, Message: c.attestation}); len(out) != c.want {
			t.Errorf("%s: %d certificates, want %d", c.name, len(out), c.want)
		}
	}
}

// attestations counts the attestations that an engine sends during its first slots.
func attestations(e *Engine) (n int) {
	for slot := range uint64(3) {
		for _, out := range e.Step(consensus.Tick{NowMillis: (slot + 1) * 1000}) {
			send, _ := out.(consensus.Send)
			if status, ok := send.Message.(consensus.PeerStatus); ok && status.Vote != nil {
				n++
			}
		}
	}
	return n
}

func TestARefusedRecordIsNotAttested(t *testing.T) {
	l := newTestNetwork(t)
	cfg := l.leader.Config
	cfg.CertifyEvery = 1
	for name, b := range map[string]*consensus.Block{
		"valid":          l.firstBlock(cfg.Signer, nil),
		"bad seal":       l.firstBlock(key.FromSeed([key.SeedSize]byte{2}), nil),
		"another parent": l.firstBlock(cfg.Signer, func(h *consensus.Header) { h.Parent[0]++ }),
	} {
		e, err := New(cfg, []consensus.Record{recordOf(b)})
		must.Do(t, err)
		if attested := attestations(e) > 0; attested != (name == "valid") {
			t.Errorf("%s: attested is %v", name, attested)
		}
	}
}

// The leader's key has sealed a rival block on another machine. The rival becomes the head while this
// engine's own block is still being written to disk.
func TestAnOvertakenBlockIsNeitherSentNorAttested(t *testing.T) {
	l := newTestNetwork(t)
	e := l.leader
	e.CertifyEvery = 1
	rival := l.firstBlock(e.Signer, func(h *consensus.Header) { h.Content[0]++ })
	e.Step(consensus.Tick{NowMillis: 1000})
	e.Step(consensus.Delivery{From: 1, Message: consensus.Announce{Blocks: []*consensus.Block{rival}}})
	e.Step(consensus.BuildResult{Raw: l.firstBlock(e.Signer, nil).Raw})
	e.Step(consensus.ExecuteResult{ID: rival.ID, Valid: true})
	if e.unsynced == nil || e.Status().Head != rival.ID {
		t.Fatal("the rival has not overtaken an unsynced block")
	}

	if out := e.Step(consensus.SyncResult{Write: 2}); len(out) > 0 {
		t.Errorf("outputs %v, want none", out)
	}
}
