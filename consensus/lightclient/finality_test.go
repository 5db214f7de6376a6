package lightclient_test

import (
	"errors"
	"fmt"
	"testing"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/consensus/lightclient"
	"aergo/internal/test/chains"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

func privateKeys(from, n int) []key.Private {
	var all []key.Private
	for i := range n {
		all = append(all, key.FromSeed([key.SeedSize]byte{byte(from + i), 7}))
	}
	return all
}

func treeAt(n int) *directorytree.Tree {
	head := object.Sum(fmt.Appendf(nil, "head %d", n))
	return directorytree.NewTree(object.Sum([]byte("service")), "master",
		[]ref.Branch{{Name: "master", ID: object.Sum([]byte("id")), Head: head}}, nil)
}

// sampleChain returns a chain whose delegates change several times, and the Finality of each block that has
// content.
func sampleChain(founders []key.Private) (*chains.Chain, []*lightclient.Finality) {
	c := chains.New(object.Sum([]byte("lineage")), founders...)
	c.Branch = object.Sum([]byte("chain"))
	all := []*lightclient.Finality{c.Add(treeAt(1)), c.Add(treeAt(2), privateKeys(3, 4)...)}
	c.Idle()
	all = append(all, c.Add(treeAt(3), privateKeys(5, 7)...), c.Add(treeAt(4), founders...))
	c.Idle()
	return c, append(all, c.Add(treeAt(5)))
}

func roundTrip(t *testing.T, f *lightclient.Finality) *lightclient.Finality {
	t.Helper()
	out, err := lightclient.DecodeFinality(f.Encode())
	must.Do(t, err)
	return out
}

func TestFoundersAreEnoughToKnowTheTree(t *testing.T) {
	founders := privateKeys(0, 4)
	c, all := sampleChain(founders)
	founding := lightclient.TrustKeys(c.Lineage, chains.Keys(founders)...)
	follow := founding
	for i, f := range all {
		final, err := roundTrip(t, f).Verify(founding)
		if err != nil {
			t.Fatalf("record %d: %v", i, err)
		}
		if final.Tree.Hash() != treeAt(i+1).Hash() || final.ID != c.Blocks[final.Height-1] ||
			final.Log != f.Log() || final.Log.Size != final.Height {
			t.Errorf("record %d shows %+v", i, final)
		}
		if i > 0 && len(all[i-1].Changed()) != len(f.Changes) {
			t.Errorf("record %d has %d changes, the one before leads to %d", i, len(f.Changes), len(all[i-1].Changed()))
		}
		// A verifier that follows the chain needs only the new changes of delegates, and can rebuild the
		// whole record from them.
		short := roundTrip(t, f.Since(follow.Height))
		later, err := short.Verify(follow)
		if err != nil || later.ID != final.ID {
			t.Fatalf("record %d for who has followed: %v", i, err)
		}
		whole := short.After(all[max(i-1, 0)])
		if final, err := whole.Verify(founding); err != nil || final.ID != later.ID {
			t.Errorf("record %d, put together again: %v", i, err)
		}
		follow = whole.Follow()
	}
}

func TestVerifyRejectsForgedFinality(t *testing.T) {
	founders := privateKeys(0, 4)
	c, all := sampleChain(founders)
	founding := lightclient.TrustKeys(c.Lineage, chains.Keys(founders)...)
	last := all[len(all)-1]
	for name, change := range map[string]func(f *lightclient.Finality, t *lightclient.Trust){
		"other founders":              func(_ *lightclient.Finality, t *lightclient.Trust) { t.Delegates[0] ^= 1 },
		"another lineage":             func(_ *lightclient.Finality, t *lightclient.Trust) { t.Lineage[0] ^= 1 },
		"another chain":               func(_ *lightclient.Finality, t *lightclient.Trust) { t.Chain = object.Sum(nil) },
		"nobody trusted":              func(_ *lightclient.Finality, t *lightclient.Trust) { *t = lightclient.Trust{} },
		"a lineage without a genesis": func(_ *lightclient.Finality, t *lightclient.Trust) { *t = lightclient.Trust{Lineage: t.Lineage} },
		"a change left out":           func(f *lightclient.Finality, _ *lightclient.Trust) { f.Changes = f.Changes[1:] },
		"another tree":                func(f *lightclient.Finality, _ *lightclient.Trust) { f.Tree = treeAt(9) },
		"another content":             func(f *lightclient.Finality, _ *lightclient.Trust) { f.Content = all[0].Content },
		"another history":             func(f *lightclient.Finality, _ *lightclient.Trust) { f.History = f.History.Append(c.Blocks[0]) },
		"another block's certificate": func(f *lightclient.Finality, _ *lightclient.Trust) { f.Last.Certificate = all[0].Last.Certificate },
		"too few signatures": func(f *lightclient.Finality, _ *lightclient.Trust) {
			f.Last.Certificate.Signed = f.Last.Certificate.Signed[1:]
		},
		"an older block than known": func(f *lightclient.Finality, t *lightclient.Trust) { t.Height = f.Height() },
		"a change that changes nobody": func(f *lightclient.Finality, _ *lightclient.Trust) {
			f.Changes = []lightclient.CertifiedHeader{all[0].Last}
		},
	} {
		f, trust := roundTrip(t, last), founding
		change(f, &trust)
		if _, err := f.Verify(trust); !errors.Is(err, lightclient.ErrUnproven) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestTheLineageNamesTheFounder verifies a Finality with the lineage as the only trusted input.
func TestTheLineageNamesTheFounder(t *testing.T) {
	owner := privateKeys(0, 1)
	genesis := &object.Header{Producer: object.Identity{Key: owner[0].Public()}}
	genesis.Delegates = lightclient.TrustKeys(object.Hash{}, owner[0].Public()).Delegates
	c := chains.New(object.Sum(genesis.Encode()), owner...)
	c.Genesis = genesis.Encode()
	c.Add(treeAt(1), privateKeys(3, 4)...)
	f := roundTrip(t, c.Add(treeAt(2)))
	for _, trust := range []lightclient.Trust{{Lineage: c.Lineage}, {Owner: owner[0].Public()}} {
		if final, err := f.Verify(trust); err != nil || final.Height != 2 {
			t.Errorf("%+v: %v", trust, err)
		}
	}
	f.Genesis = nil
	if _, err := f.Verify(lightclient.Trust{Lineage: c.Lineage}); !errors.Is(err, lightclient.ErrUnproven) {
		t.Errorf("without a genesis: %v", err)
	}
	if _, err := consensus.DecodeHeader(f.Last.Raw); err != nil {
		t.Error(err)
	}
}

// TestLineageCannotVerifySeveralFounders checks that the lineage is not enough to verify a network that the
// ledger's founder has founded together with other delegates.
func TestLineageCannotVerifySeveralFounders(t *testing.T) {
	founders := privateKeys(0, 4)
	genesis := &object.Header{Producer: object.Identity{Key: founders[0].Public()}}
	genesis.Delegates = lightclient.TrustKeys(object.Hash{}, founders[0].Public()).Delegates
	c := chains.New(object.Sum(genesis.Encode()), founders...)
	c.Genesis = genesis.Encode()
	f := roundTrip(t, c.Add(treeAt(1)))
	if _, err := f.Verify(lightclient.Trust{Lineage: c.Lineage}); !errors.Is(err, lightclient.ErrFounders) ||
		!errors.Is(err, lightclient.ErrUnproven) {
		t.Errorf("by the lineage: %v", err)
	}
	if _, err := f.Verify(lightclient.TrustKeys(c.Lineage, chains.Keys(founders)...)); err != nil {
		t.Errorf("by the founders: %v", err)
	}
}
