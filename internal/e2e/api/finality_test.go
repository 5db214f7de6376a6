package api_test

import (
	"errors"
	"slices"
	"syscall"
	"testing"

	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/consensus/lightclient"
	"aergo/internal/test/chains"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/finality"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// node pairs a repository with the consensus chain of its network.
type node struct {
	*chains.Chain
	t    *testing.T
	disk *faultfs.FS
	r    *plumbing.Repository
}

// newNode returns a node that has stored the proof of the third block.
func newNode(t *testing.T) *node {
	t.Helper()
	n := &node{t: t, disk: faultfs.New()}
	n.r = repotest.Init(t, n.disk, repotest.Options(t)).Inside()
	n.Chain = chains.New(n.r.Config().Directory, repotest.Key("ada"))
	n.Skip(2)
	must.Do(t, n.setFinality(addFinalBlock(n.Chain), n.Blocks))
	return n
}

func addFinalBlock(c *chains.Chain) *lightclient.Finality {
	return c.Add(directorytree.NewTree(object.Hash{1}, "master", []ref.Branch{{Name: "master"}}, nil))
}

func (n *node) setFinality(f *lightclient.Finality, blocks []object.Hash) error {
	return finality.Of(n.r).SetFinality(n.t.Context(), f, blocks)
}

// wantHeight checks that the node has stored the ids of the chain's first height blocks, and the finality
// proof of the last of them.
func (n *node) wantHeight(height int, when string) {
	n.t.Helper()
	f, err := finality.Read(n.disk, finality.File)
	must.Do(n.t, err)
	ids, err := finality.Blocks(n.t.Context(), n.r)
	must.Do(n.t, err)
	if f.ID() != n.Blocks[height-1] || !slices.Equal(ids, n.Blocks[:height]) {
		n.t.Errorf("%s: a proof of height %d and %d blocks, want %d", when, f.Height(), len(ids), height)
	}
}

func TestAStoredProofNeedsOnlyTheLineage(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	f, err := finality.Read(n.disk, finality.File)
	must.Do(t, err)
	_, err = f.Verify(lightclient.Trust{Lineage: n.Lineage})
	must.Do(t, err)

	if some, err := finality.BlocksFrom(t.Context(), n.r, 2, 1); err != nil || !slices.Equal(some, n.Blocks[1:2]) {
		t.Errorf("one block from the second on: %v, %v", some, err)
	}
}

func TestFinalityNeverRewindsOrForks(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	other := chains.New(n.Lineage, repotest.Key("ada"))
	older := addFinalBlock(other)
	if err := n.setFinality(older, other.Blocks); !errors.Is(err, lightclient.ErrRolledBack) {
		t.Errorf("an older proof: %v", err)
	}
	other.Skip(2)
	if err := n.setFinality(addFinalBlock(other), other.Blocks); !errors.Is(err, lightclient.ErrSplit) {
		t.Errorf("another history: %v", err)
	}

	n.Skip(1)
	next := addFinalBlock(n.Chain)
	for name, blocks := range map[string][]object.Hash{"none": nil, "a gap": n.Blocks[4:], "another end": {n.Blocks[3], {9}}} {
		if n.setFinality(next, blocks) == nil {
			t.Errorf("blocks with %s are taken", name)
		}
	}
	n.wantHeight(3, "after refusals")
}

func TestATornIDIsWrittenAgain(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	repotest.WriteFile(t, n.disk, finality.BlocksFile, append(repotest.ReadFile(t, n.disk, finality.BlocksFile), "torn"...))
	n.wantHeight(3, "with a torn id")

	must.Do(t, n.setFinality(addFinalBlock(n.Chain), n.Blocks[1:]))
	n.wantHeight(4, "afterwards")
}

// Whichever write fails, the stored proof never names a block that the list lacks, and the same call can be
// repeated.
func TestEveryWriteMayFail(t *testing.T) {
	t.Parallel()
	for write, done := 0, false; !done; write++ {
		n := newNode(t)
		n.Skip(1)
		next, at := addFinalBlock(n.Chain), n.disk.Ops()+write
		n.disk.SetPlan(faultfs.FailAt(at, syscall.EIO, 7))
		err := n.setFinality(next, n.Blocks[3:])
		done = n.disk.Ops() <= at
		n.disk.SetPlan(nil)

		stored, readErr := finality.Read(n.disk, finality.File)
		must.Do(t, readErr)
		ids, readErr := finality.Blocks(t.Context(), n.r)
		must.Do(t, readErr)
		if (err == nil) != done || stored.Height() > uint64(len(ids)) {
			t.Errorf("a fault at write %d: %v; a proof of height %d, and %d blocks", write, err, stored.Height(), len(ids))
		}

		must.Do(t, n.setFinality(next, n.Blocks[3:]))
		n.wantHeight(5, "repeated")
	}
}

func TestAttestProvesThatTheLogHasOnlyGrown(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	first, err := finality.Newest(t.Context(), n.r)
	must.Do(t, err)
	n.Skip(3)
	must.Do(t, n.setFinality(addFinalBlock(n.Chain), n.Blocks))

	got, err := finality.Attest(t.Context(), n.r, finality.AttestRequest{Size: first.Height()})
	must.Do(t, err)
	must.Do(t, lightclient.Compare(first.Log(), got.Finality.Log(), got.Then))

	if got, err := finality.Attest(t.Context(), n.r, finality.AttestRequest{Size: 99}); err != nil || got.Then.Then.Size != 0 {
		t.Errorf("for a caller that is ahead: %+v, %v", got.Then, err)
	}
	if _, err := finality.ProveConsistency(t.Context(), n.r, 1, 99); !errors.Is(err, finality.ErrNoFinality) {
		t.Errorf("beyond the stored blocks: %v", err)
	}
}

func TestBlocksAreFinalOnlyInANetwork(t *testing.T) {
	t.Parallel()
	ctx, w := t.Context(), repotest.NewWorld(t)
	r := w.Init("origin", "ada")
	below := repotest.Put(t, r, "a", "n", 1)
	repotest.Put(t, r, "a", "n", 2)
	got, err := finality.Attest(ctx, r.Inside(), finality.AttestRequest{})
	must.Do(t, err)
	if a, err := finality.NewAncestry(ctx, r.Inside()); a != nil || err != nil || got.Finality != nil {
		t.Fatalf("without a network: %v, %v, %v", a, err, got)
	}

	settings := directory.Network{SlotMillis: 1000, Seats: 1, TermRounds: 1, WindowRounds: 1, CertifyEvery: 1}
	w.Change(r, directory.Change{Found: &directory.NetworkSpec{Network: settings, Anchor: object.Hash{1}, Tokens: 1}})
	block, err := repotest.Chain(r).Block(ctx, below)
	must.Do(t, err)
	fork := block
	fork.ID[0]++

	a, err := finality.NewAncestry(ctx, r.Inside())
	must.Do(t, err)
	ofFork, err := a.IsFinal(ctx, fork)
	must.Do(t, err)
	if final, err := a.IsFinal(ctx, block); err != nil || !*final || *ofFork {
		t.Errorf("an ancestor of the head is final: %t; a fork: %t; %v", *final, *ofFork, err)
	}
}
