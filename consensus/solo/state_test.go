package solo

import (
	"errors"
	"testing"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

func TestElectLeaderPicksMostVotesAndKeepsLeaderOnTie(t *testing.T) {
	a, b, c, voter := key.Public{1}, key.Public{2}, key.Public{3}, key.Public{9}
	candidates := []consensus.EligibleCandidate{{Key: a}, {Key: b}, {Key: c, Resigned: true}}
	for _, test := range []struct {
		name     string
		accounts []consensus.Account
		now      key.Public
		want     key.Public
	}{
		{"nobody has votes", nil, b, b},
		{"the most votes", []consensus.Account{{Key: a, Stake: 5, For: a}, {Key: b, Stake: 3, For: b}, {Key: voter, Stake: 3, For: b}}, a, b},
		{"equal votes for the leader", []consensus.Account{{Key: a, Stake: 5, For: a}, {Key: b, Stake: 5, For: b}}, b, b},
		{"equal votes for others", []consensus.Account{{Key: a, Stake: 5, For: a}, {Key: b, Stake: 5, For: b}}, c, a},
		{"votes for a candidate that has resigned", []consensus.Account{{Key: a, Stake: 1, For: a}, {Key: c, Stake: 5, For: c}}, c, a},
		{"votes for nobody", []consensus.Account{{Key: voter, Stake: 9}}, a, a},
	} {
		if got := ElectLeader(consensus.Electorate{Candidates: candidates, Accounts: test.accounts}, test.now); got != test.want {
			t.Errorf("%s: %s leads, want %s", test.name, got.Short(), test.want.Short())
		}
	}
}

// testNetwork has two engines: a leader, whose disk never fails, and a follower.
type testNetwork struct {
	*testing.T
	leader, follower *Engine
	executed         []object.Hash
	invalid          object.Hash // content that the follower refuses
}

func newTestNetwork(t *testing.T) *testNetwork {
	owner := key.FromSeed([key.SeedSize]byte{1})
	l := &testNetwork{T: t}
	cfg := Config{
		Genesis: consensus.Genesis{Lineage: object.Hash{1}, TimeMillis: 1000, SlotMillis: 1000}, Leader: owner.Public(), CertifyEvery: 1,
		Verifier: key.NewCache(4),
	}
	var err error
	if l.follower, err = New(cfg, nil); err != nil {
		t.Fatal(err)
	}
	cfg.Signer = owner
	if l.leader, err = New(cfg, nil); err != nil {
		t.Fatal(err)
	}
	return l
}

// step gives an engine an input and handles all the outputs that result. If the engine asks for a block, the
// block gets the given content and body.
func (l *testNetwork) step(e *Engine, in consensus.Input, content object.Hash, body []byte) {
	for _, out := range e.Step(in) {
		switch out := out.(type) {
		case consensus.Write:
			l.step(e, consensus.SyncResult{Write: out.Number}, content, body)
		case consensus.Produce:
			if content.IsZero() && out.Rests {
				continue
			}
			out.Header.Content, out.Header.Operations = content, consensus.HashBody(body)
			l.step(e, consensus.BuildResult{Raw: out.Header.Encode(), Body: body}, content, body)
		case consensus.Execute:
			l.executed = append(l.executed, out.Block.Content)
			l.step(e, consensus.ExecuteResult{ID: out.Block.ID, Valid: out.Block.Content.IsZero() || out.Block.Content != l.invalid}, content, body)
		case consensus.Send:
			if other := l.follower; e != other {
				l.step(other, consensus.Delivery{From: 1, Message: out.Message}, content, body)
			} else if out.To != consensus.Everyone {
				l.step(l.leader, consensus.Delivery{From: 2, Message: out.Message}, content, body)
			}
		}
	}
}

// TestHandoverEndsWithOldLeadersBlockNamingNewLeader has the leader elect another leader. The old leader must
// make one more block, which announces the change to light clients.
func TestHandoverEndsWithOldLeadersBlockNamingNewLeader(t *testing.T) {
	l, next := newTestNetwork(t), key.Public{7}
	first := l.leader.head.leader
	l.step(l.leader, consensus.Tick{NowMillis: 1000}, object.Hash{1}, encodeBody(next))
	if v := l.follower.View(); v.Rests || !v.Handover || !v.HasSeat(first) || !v.HasSeat(next) || l.follower.head.height != 1 {
		t.Errorf("after the election: %+v", v)
	}
	l.step(l.leader, consensus.Tick{NowMillis: 2000}, object.Hash{}, nil)
	l.step(l.leader, consensus.Tick{NowMillis: 3000}, object.Hash{2}, nil)
	if v := l.follower.View(); !v.Rests || v.HasSeat(first) || !v.HasSeat(next) || l.follower.head.height != 2 {
		t.Errorf("after the handover: height %d, %+v", l.follower.head.height, v)
	}
	change := l.follower.history[1]
	if change.Delegates != consensus.HashKeys([]key.Public{first}) || change.NextDelegates != consensus.HashKeys([]key.Public{next}) {
		t.Error("the last block of the old leader does not name the new one")
	}
}

// TestFollowerExecutesInvalidBlockOnceAndDoesNotAdvance checks that a follower executes an invalid block only
// once, and does not advance past it.
func TestFollowerExecutesInvalidBlockOnceAndDoesNotAdvance(t *testing.T) {
	l := newTestNetwork(t)
	l.invalid = object.Hash{2}
	l.step(l.leader, consensus.Tick{NowMillis: 1000}, object.Hash{1}, nil)
	for slot := range uint64(5) {
		l.step(l.leader, consensus.Tick{NowMillis: 2000 + 1000*slot}, object.Hash{byte(2 + slot)}, nil)
	}
	if len(l.executed) != 2 || l.follower.Status().HeadHeight != 1 {
		t.Errorf("the follower executes %d blocks and stands at height %d", len(l.executed), l.follower.Status().HeadHeight)
	}
}

func FuzzState(f *testing.F) {
	g := &consensus.Genesis{Lineage: object.Hash{1}}
	s := state{id: object.Hash{2}, height: 3, slot: 4, leader: key.Public{5}, next: key.Public{6}}
	f.Add(s.encode(g))
	f.Fuzz(func(t *testing.T, data []byte) {
		s, err := decodeState(g, data)
		switch {
		case err != nil && !errors.Is(err, object.ErrMalformed) && !errors.Is(err, consensus.ErrInvalid):
			t.Fatalf("error %q wraps neither ErrMalformed nor ErrInvalid", err)
		case err == nil && string(s.encode(g)) != string(data):
			t.Fatal("a state has two encodings")
		}
	})
}
