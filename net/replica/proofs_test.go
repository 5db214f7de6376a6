package replica

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/consensus/lightclient"
	"aergo/internal/test/chains"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// TestFailedFinalitySaveIsRetriedInFull simulates a node that fails to save a finality proof, for instance
// because the certificate of an earlier change of delegates is missing. The next attempt must include all
// blocks since the last successful save.
func TestFailedFinalitySaveIsRetriedInFull(t *testing.T) {
	c := chains.New(object.Sum([]byte("lineage")), key.FromSeed([key.SeedSize]byte{1}))
	var p proofStore
	var past []*blockState
	var last lightclient.CertifiedHeader
	contents := newContentCache()
	final := func(want ...int) {
		t.Helper()
		height := uint64(len(past) + 1)
		f := c.Add(directorytree.NewTree(object.Hash{1}, "master",
			[]ref.Branch{{Name: "master", Head: object.Sum(fmt.Append(nil, height))}}, nil))
		contents.add(f.Content.Encode())
		past = append(past, &blockState{
			id: f.ID(), height: height, tree: f.Tree, parentSnapshot: &snapshot{journalBase: journalBase{history: f.History}},
		})
		last = f.Last
		p.add(past[height-1], last, contents)
		s, ids := p.takeUnsaved(past)
		if s == nil || s.finality.Height() != height {
			t.Fatalf("height %d: a snapshot of %+v", height, s)
		}
		var heights []int
		for _, id := range ids {
			heights = append(heights, 1+slices.Index(c.Blocks, id))
		}
		if !slices.Equal(heights, want) {
			t.Errorf("after block %d these are to be kept: %d, want %d", height, heights, want)
		}
	}
	final(1)
	final(1, 2)
	p.savedHeight = 2 // the save has succeeded
	final(3)
	final(3, 4)
	if again, _ := p.takeUnsaved(past); again != nil {
		t.Error("what is no news is kept again")
	}
	p = proofStore{savedHeight: 4} // after a restart the last certificate arrives again
	p.add(past[3], last, contents)
	if s, ids := p.takeUnsaved(past); s == nil || !slices.Equal(ids, c.Blocks[3:]) {
		t.Errorf("after it has come back these are to be kept: %v of %+v", ids, s)
	}
	p = proofStore{savedHeight: 5}
	p.add(past[3], last, contents)
	if again, _ := p.takeUnsaved(past); again != nil {
		t.Error("something older is kept in place of what is known")
	}
}

// TestWriteOfAStalledChainIsProven lets one delegate build many idle blocks on a write while the others are
// away. All of them then become final at once, and no later write brings a new certificate.
func TestWriteOfAStalledChainIsProven(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorldWithEngine(t, directory.DPoS, 4)
		alone := w.member("d0")
		alone.start()
		alone.submit("a")
		must.Become(t, "twelve blocks wait", func() bool { return alone.status().HeadHeight >= 12 })

		for _, name := range w.names[1:] {
			w.member(name).start()
		}
		w.awaitAgreement(2)
		alone.awaitProof()
	})
}

// A node that restarts reads its last blocks from the journal, and does not execute them again. It must still
// get their proof, since a network at rest makes no later block.
func TestRestartedNodeProvesTheLastWrite(t *testing.T) {
	for _, engine := range []string{directory.DPoS, directory.Instant, directory.Raft} {
		t.Run(engine, func(t *testing.T) {
			withSimulatedTime(t, func(t *testing.T) {
				w := newWorldWithEngine(t, engine, 4)
				w.startAll()
				first, crashed := w.member("d0"), w.member("d2")
				for at, rows := 0, 2; ; at, rows = at+tier.Stride(t), rows+1 {
					crashAt := crashed.disk.Ops() + at
					crashed.disk.SetPlan(faultfs.CrashAt(crashAt))
					first.submitFinal("d0", repotest.PutLine(fmt.Sprint("row ", at), 1))
					first.awaitProof()
					<-time.After(slot) // simulated time, in which the others finish
					isPastLastWrite := crashed.disk.Ops() < crashAt

					crashed.kill(nil)
					crashed.start()
					w.awaitAgreement(rows)
					crashed.awaitProof()
					if isPastLastWrite {
						return
					}
				}
			})
		})
	}
}
