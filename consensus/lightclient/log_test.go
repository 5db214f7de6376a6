package lightclient_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"aergo/consensus/directorytree"
	"aergo/consensus/lightclient"
	"aergo/internal/test/chains"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
)

func ids(prefix string, n int) []object.Hash {
	var all []object.Hash
	for i := range n {
		all = append(all, object.Sum(fmt.Appendf(nil, "%s %d", prefix, i)))
	}
	return all
}

func headAt(blocks []object.Hash) lightclient.LogHead {
	var h directorytree.History
	for _, id := range blocks {
		h = h.Append(id)
	}
	return lightclient.LogHead{Size: h.Size(), Root: h.Root()}
}

// TestLogsThatGrowSplitAndShrink compares random pairs of logs that have a common prefix.
func TestLogsThatGrowSplitAndShrink(t *testing.T) {
	seed := random.Seed(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	for range 400 {
		ours := ids("ours", 1+rng.IntN(70))
		common := rng.IntN(len(ours))
		theirs := append(append([]object.Hash{}, ours[:common]...), ids("theirs", len(ours))...)
		was := 1 + rng.IntN(len(ours))
		old := headAt(ours[:was])
		check := func(what string, now []object.Hash, want error) {
			t.Helper()
			longer, shorter := now, was
			if len(now) < was {
				longer, shorter = ours[:was], len(now)
			}
			c, err := lightclient.ProveConsistency(longer, uint64(shorter))
			if err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
			err = lightclient.Compare(old, headAt(now), c)
			var evidence *lightclient.Contradiction
			if !errors.Is(err, want) || want != nil && !errors.As(err, &evidence) {
				t.Fatalf("seed %d: %s: %d blocks after %d, %d in common: %v, want %v", seed, what, len(now), was, common, err, want)
			}
		}
		check("it grows", ours, nil)
		if was > 1 {
			check("it shrinks", ours[:1+rng.IntN(was-1)], lightclient.ErrRolledBack)
		}
		if common < was {
			check("it is split", theirs[:common+1+rng.IntN(len(ours))], lightclient.ErrSplit)
		}
	}
}

func TestInvalidConsistencyProofsAreRejected(t *testing.T) {
	blocks := ids("block", 20)
	old, now := headAt(blocks[:7]), headAt(blocks)
	good, err := lightclient.ProveConsistency(blocks, 7)
	must.Do(t, err)
	other, _ := lightclient.ProveConsistency(blocks, 8)
	lie := good
	lie.Then.Root[0] ^= 1
	short := good
	short.Path = short.Path[1:]
	for name, c := range map[string]lightclient.Consistency{"none": {}, "of another size": other, "a false root": lie, "a short path": short} {
		var evidence *lightclient.Contradiction
		if err := lightclient.Compare(old, now, c); !errors.Is(err, lightclient.ErrUnproven) || errors.As(err, &evidence) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := lightclient.Compare(now, old, lightclient.Consistency{}); !errors.Is(err, lightclient.ErrRolledBack) {
		t.Errorf("a shorter log: %v", err)
	}
	for _, size := range []uint64{0, 21} {
		if _, err := lightclient.ProveConsistency(blocks, size); !errors.Is(err, lightclient.ErrUnproven) {
			t.Errorf("%d of 20 blocks: %v", size, err)
		}
	}
}

func TestEvidenceVerifiesOnlyForProvenFork(t *testing.T) {
	founders := privateKeys(0, 4)
	c := chains.New(object.Sum([]byte("lineage")), founders...)
	c.Add(treeAt(1), privateKeys(3, 4)...)
	fork := c.Fork()
	old := c.Add(treeAt(2))
	fork.Idle()
	other := fork.Add(treeAt(2))
	c.Idle()
	later := c.Add(treeAt(3))
	founding := lightclient.TrustKeys(c.Lineage, chains.Keys(founders)...)
	split, err := lightclient.ProveConsistency(fork.Blocks, old.Height())
	must.Do(t, err)
	grown, err := lightclient.ProveConsistency(c.Blocks, old.Height())
	must.Do(t, err)
	e, err := lightclient.DecodeEvidence((&lightclient.Evidence{Old: old.WithoutTree(), New: other.WithoutTree(), Then: split}).Encode())
	must.Do(t, err)
	if a, b, err := e.Verify(founding); err != nil || a.ID != old.ID() || b.ID != other.ID() {
		t.Errorf("%+v, %+v, %v", a, b, err)
	}
	for name, e := range map[string]*lightclient.Evidence{
		"one goes on":      {Old: old, New: later, Then: grown},
		"no consistency":   {Old: old, New: other},
		"one and the same": {Old: old, New: old},
		"one shrinks":      {Old: later, New: old},
	} {
		if _, _, err := e.Verify(founding); !errors.Is(err, lightclient.ErrUnproven) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
