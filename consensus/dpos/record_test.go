package dpos

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"testing"

	"aergo/consensus"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

// codec decodes a record and encodes it again.
type codec func(data []byte) ([]byte, error)

func fuzz(f *testing.F, decode codec, seeds ...[]byte) {
	for _, s := range seeds {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		again, err := decode(data)
		if err != nil {
			if !errors.Is(err, object.ErrMalformed) {
				t.Fatalf("error %q does not wrap ErrMalformed", err)
			}
			return
		}
		if !bytes.Equal(again, data) {
			t.Fatalf("two encodings of one record\n%x\n%x", data, again)
		}
	})
}

func extraCodec(data []byte) ([]byte, error) {
	x, err := DecodeExtra(data)
	return x.Encode(), err
}

func voteStateCodec(data []byte) ([]byte, error) {
	p, err := DecodeVoteState(data)
	return p.Encode(), err
}

func operationsCodec(data []byte) ([]byte, error) {
	ops, err := DecodeOperations(data)
	return EncodeOperations(ops), err
}

func sampleOperations() []Operation {
	e := consensus.Evidence{A: consensus.SealedHeader{Raw: []byte("a")}, B: consensus.SealedHeader{Raw: []byte("b")}}
	return []Operation{
		{Kind: OpRegister, Key: key.Public{1}, Anchor: object.Hash{2}}, {Kind: OpStake, Key: key.Public{1}, Amount: 1 << 50},
		{Kind: OpUnstake, Key: key.Public{1}, Amount: 3}, {Kind: OpVote, Key: key.Public{4}, Candidate: key.Public{1}},
		{Kind: OpResign, Key: key.Public{1}}, Convict(key.Public{1}, e),
	}
}

func sampleExtra() Extra {
	return Extra{Round: 300, In: object.Hash{1}, Signature: object.Hash{2}, MaxProduced: 70, Era: 1, MaxPrevoted: 69}
}

func FuzzExtra(f *testing.F) {
	x := sampleExtra()
	fuzz(f, extraCodec, x.Encode(), (&Extra{}).Encode())
}

func FuzzPromise(f *testing.F) {
	fuzz(f, voteStateCodec, VoteState{Slot: 9, Era: 1, Prevoted: 8}.Encode())
}

// stateCodec returns the codec of states. It also advances each decoded state as an engine would, which must
// not panic.
func stateCodec(g *Genesis) codec {
	return func(data []byte) ([]byte, error) {
		s, err := decodeState(g, data)
		if errors.Is(err, consensus.ErrInvalid) {
			return nil, fmt.Errorf("%w: %w", object.ErrMalformed, err)
		}
		if err != nil {
			return nil, err
		}
		if s.slot < math.MaxUint64/2 {
			_, _ = s.advanceTo(s.slot+1).template(), s.advanceTo(s.slot+1000).template()
		}
		if r := object.NewReader(data); r.Skip(4) == nil || r.End() != nil {
			return nil, errors.New("a state is not one item")
		}
		return s.encode(), nil
	}
}

func FuzzState(f *testing.F) {
	c, first := newChain(f, 4, 5)
	c.Params.TermRounds = 2
	worked := c.grow(f, first, 1, 8)
	vote := []Operation{{Kind: OpStake, Key: c.Candidates[4].Key, Amount: 50}}
	voted, err := worked.apply(c.makeBlock(worked, 9, worked.votes.lastSlotOf(worked.advanceTo(9).template().Producer), vote, nil))
	must.Do(f, err)
	handed := c.grow(f, voted, 10, 22)
	if !handed.votes.inHandover() {
		f.Fatal("no handover is under way")
	}
	fuzz(f, stateCodec(c.Genesis), first.encode(), worked.encode(), voted.encode(), handed.encode())
}

func FuzzOperations(f *testing.F) { fuzz(f, operationsCodec, EncodeOperations(sampleOperations())) }

func TestRecordsRoundTrip(t *testing.T) {
	x := sampleExtra()
	for name, r := range map[string]struct {
		codec codec
		data  []byte
	}{
		"extra": {extraCodec, x.Encode()}, "first extra": {extraCodec, (&Extra{}).Encode()},
		"promise":    {voteStateCodec, VoteState{Slot: 1 << 33}.Encode()},
		"operations": {operationsCodec, EncodeOperations(sampleOperations())}, "no operations": {operationsCodec, nil},
	} {
		again, err := r.codec(r.data)
		if err != nil || !bytes.Equal(again, r.data) {
			t.Errorf("%s: %x, %v; want %x", name, again, err, r.data)
		}
		if _, err := r.codec(append(bytes.Clone(r.data), 0x80)); !errors.Is(err, object.ErrMalformed) {
			t.Errorf("%s with a byte too many: %v", name, err)
		}
	}
	if len(x.Encode()) > 128 {
		t.Errorf("a header carries %d bytes of consensus", len(x.Encode()))
	}
}

func TestLedgerRanksCandidatesByVotedStake(t *testing.T) {
	a, b, who := key.Public{1}, key.Public{2}, key.Public{9}
	first, err := newLedger([]Registration{{Key: a, Stake: 10}, {Key: b, Stake: 10}}, consensus.Electorate{})
	must.Do(t, err)
	names := func(l *Ledger) (keys string) {
		for _, d := range l.ranking() {
			keys += string('0' + rune(d.Key[0]))
		}
		return keys
	}
	for _, c := range []struct {
		name string
		ops  []Operation
		want string // the ranking; empty if the operations are refused
	}{
		{"ties go to the lower key", nil, "12"},
		{"stake of its own", []Operation{{Kind: OpStake, Key: b, Amount: 1}}, "21"},
		{"stake without a vote", []Operation{{Kind: OpStake, Key: who, Amount: 5}}, "12"},
		{"a vote", []Operation{{Kind: OpStake, Key: who, Amount: 5}, {Kind: OpVote, Key: who, Candidate: b}}, "21"},
		{"a vote for another", []Operation{{Kind: OpVote, Key: a, Candidate: b}}, "2"},
		{"withdrawn", []Operation{{Kind: OpUnstake, Key: a, Amount: 10}}, "2"},
		{"more than there is", []Operation{{Kind: OpUnstake, Key: a, Amount: 11}}, ""},
		{"more than can be counted", []Operation{{Kind: OpStake, Key: a, Amount: 1<<64 - 1}}, ""},
		{"resigned", []Operation{{Kind: OpResign, Key: a}}, "2"},
		{"resigned, and back", []Operation{{Kind: OpResign, Key: a}, {Kind: OpRegister, Key: a}}, "12"},
		{"a stranger resigns", []Operation{{Kind: OpResign, Key: who}}, ""},
		{"a vote for a stranger", []Operation{{Kind: OpVote, Key: a, Candidate: who}}, ""},
		{"convicted", []Operation{{Kind: OpConvict, Key: a}}, "2"},
		{"convicted, and back", []Operation{{Kind: OpConvict, Key: a}, {Kind: OpRegister, Key: a}}, ""},
		{"a vote for the convicted", []Operation{{Kind: OpConvict, Key: a}, {Kind: OpVote, Key: who, Candidate: a}}, ""},
		{"the stake of the convicted", []Operation{{Kind: OpConvict, Key: a}, {Kind: OpUnstake, Key: a, Amount: 1}}, ""},
		{"nothing known", []Operation{{Kind: 77, Key: a}}, ""},
	} {
		l, err := first.Apply(c.ops)
		switch {
		case c.want == "" && !errors.Is(err, consensus.ErrInvalid):
			t.Errorf("%s: %v", c.name, err)
		case c.want != "" && (err != nil || names(l) != c.want):
			t.Errorf("%s: %v, ranking %q, want %q", c.name, err, names(l), c.want)
		}
	}
	if names(first) != "12" {
		t.Error("Apply changed the ledger that it was called on")
	}
}

func TestGenesisIsChecked(t *testing.T) {
	good := Params{SlotMillis: 10, ToleranceMillis: 1, Seats: 4, TermRounds: 1, WindowRounds: 1, CertifyEvery: 1}
	one := []Registration{{Key: key.Public{1}, Stake: 1}}
	for name, change := range map[string]func(g *Genesis){
		"no seats":                 func(g *Genesis) { g.Params.Seats = 0 },
		"more seats than bits":     func(g *Genesis) { g.Params.Seats = consensus.MaxDelegates + 1 },
		"no slots":                 func(g *Genesis) { g.Params.SlotMillis = 0 },
		"more tolerance than slot": func(g *Genesis) { g.Params.ToleranceMillis = 10 },
		"no terms":                 func(g *Genesis) { g.Params.TermRounds = 0 },
		"no window":                func(g *Genesis) { g.Params.WindowRounds = 0 },
		"no certificates":          func(g *Genesis) { g.Params.CertifyEvery = 0 },
		"no candidates":            func(g *Genesis) { g.Candidates = nil },
		"no stake":                 func(g *Genesis) { g.Candidates = []Registration{{Key: key.Public{1}}} },
		"one candidate twice":      func(g *Genesis) { g.Candidates = append(one, one...) },
	} {
		g := &Genesis{Params: good, Candidates: one}
		if _, err := newState(g); err != nil {
			t.Fatal(err)
		}
		change(g)
		if g.Check() == nil {
			if _, err := newState(g); !errors.Is(err, consensus.ErrInvalid) {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}
