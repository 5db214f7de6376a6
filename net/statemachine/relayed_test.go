package statemachine_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/statemachine"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/object"
)

// partialSource is a source that lacks some objects.
type partialSource struct {
	repo.Source
	lacks map[object.Hash]bool
}

// Get implements Source.
func (s partialSource) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	if s.lacks[h] {
		return nil, fmt.Errorf("%s was asked for, and had been relayed", h.Short())
	}
	return s.Source.Get(ctx, h)
}

// newSoleDelegate founds a network in which ada is the only delegate, and returns its repository and a
// sandbox on it.
func newSoleDelegate(w *repotest.World, path string) (*repo.Repo, *statemachine.Sandbox) {
	w.T.Helper()
	r := w.Init(path, "ada")
	repotest.Apply(w.T, r, repotest.PutLine("first", 1))
	repotest.Commit(w.T, r, "first")
	w.Change(r, founding(directory.Network{SlotMillis: 1000, Seats: 1, TermRounds: 1, WindowRounds: 1, CertifyEvery: 1}, 1))
	at, err := machine(r).Tree(w.T.Context())
	must.Do(w.T, err)
	sandbox, err := machine(r).Sandbox(w.T.Context(), at)
	must.Do(w.T, err)
	return r, sandbox
}

// TestRelayedBatchesAreIncludedOnceAndNotRefetched checks that a delegate includes each batch that other
// nodes have relayed exactly once, and that another node can execute the block without fetching the batches
// that were relayed to it.
func TestRelayedBatchesAreIncludedOnceAndNotRefetched(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r, sandbox := newSoleDelegate(w, "origin")
	ours, theirs, bad := repotest.Draft(t, r, "master", repotest.PutLine("ours", 1)),
		repotest.Draft(t, r, "master", repotest.PutLine("theirs", 1)), repotest.Draft(t, r, "master", repotest.PutLine("bad", 1))
	bad.Seal = theirs.Seal
	other, _, err := repo.Replicate(t.Context(), w.Folder(), w.Options("bob", "other"), "origin", 0)
	must.Do(t, err)
	defer other.Close()
	before := sandbox.Tree()

	_, err = r.Submit(t.Context(), ours)
	must.Do(t, err)
	mempool.RelayedTo(r.Inside()).Add([]repo.Submission{ours, theirs, bad, theirs, {Branch: "master"}})
	n, err := sandbox.SealBatches(t.Context(), time.Minute)
	must.Do(t, err)
	if n != 2 || !mempool.RelayedTo(r.Inside()).IsEmpty() {
		t.Errorf("%d batches are in a block, and there are more: %v", n, !mempool.RelayedTo(r.Inside()).IsEmpty())
	}
	after, err := sandbox.Commit(t.Context())
	must.Do(t, err)

	lacks := map[object.Hash]bool{}
	for _, s := range []repo.Submission{ours, theirs} {
		lacks[object.Sum(s.Batch)], lacks[object.Sum(s.Chunks[0])] = true, true
	}
	mempool.RelayedTo(other.Inside()).Add([]repo.Submission{theirs, bad, ours})
	there, err := machine(other).Sandbox(t.Context(), before)
	must.Do(t, err)
	must.Do(t, there.ProcessProposal(t.Context(), after, repotest.Key("ada").Public(), partialSource{repo.AsRemote(r).Objects(), lacks}))
}

// The memory for relayed batches is bounded. The newest batches that fit are kept, and a batch that is too
// large to be submitted evicts none.
func TestRelayedBatchesHaveALimit(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	w.Opts.Limits = repo.Limits{RelayedBytes: 5000}
	r, sandbox := newSoleDelegate(w, "origin")
	large := repotest.Draft(t, r, "master", repotest.PutLine("large", 1))
	large.Chunks = [][]byte{make([]byte, repo.MaxSubmissionBytes)}
	mempool.RelayedTo(r.Inside()).Add([]repo.Submission{repotest.Draft(t, r, "master", repotest.PutLine("small", 1)), large})
	if mempool.RelayedTo(r.Inside()).IsEmpty() {
		t.Error("a batch that is too large has taken the place of another one")
	}
	for i := range 6 {
		mempool.RelayedTo(r.Inside()).Add([]repo.Submission{
			repotest.Draft(t, r, "master", fmt.Sprintf(`{"op":"put","table":"t","key":"%d","fields":{"text":%q}}`, i, strings.Repeat("x", 2000))),
		})
	}
	if n, err := sandbox.SealBatches(t.Context(), time.Minute); err != nil || n != 2 {
		t.Errorf("%d batches of some 2,000 bytes are in a block, %v", n, err)
	}
	next, err := sandbox.Commit(t.Context())
	must.Do(t, err)
	must.Do(t, machine(r).FinalizeBlock(t.Context(), next, next))
	repotest.WantField(t, r, "5", "text", fmt.Sprintf("%q", strings.Repeat("x", 2000)))
}

// Relayed batches that were signed for another repository must not use up a turn's capacity.
func TestRelayedBatchesOfAnotherRepository(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	elsewhere, _ := newSoleDelegate(w, "elsewhere")
	r, sandbox := newSoleDelegate(w, "origin")
	var lines []string
	for i := range 1 << 10 {
		lines = append(lines, repotest.PutLine(fmt.Sprint(i), i))
	}
	mempool.RelayedTo(r.Inside()).Add([]repo.Submission{
		repotest.Draft(t, elsewhere, "master", lines...), repotest.Draft(t, r, "master", repotest.PutLine("ours", 1)),
	})
	if n, err := sandbox.SealBatches(t.Context(), time.Minute); err != nil || n != 1 || !mempool.RelayedTo(r.Inside()).IsEmpty() {
		t.Errorf("%d batches are in a block, and there are more: %v, %v", n, !mempool.RelayedTo(r.Inside()).IsEmpty(), err)
	}
}

// Finalizing a block drops the relayed batches that it contains, and no others. If the relayed copy of a
// batch has a wrong chunk or signature, the node stores the proposer's copy instead.
func TestFinalBlocksDropRelayedBatches(t *testing.T) {
	t.Parallel()
	w, ctx := repotest.NewWorld(t), t.Context()
	r, sandbox := newSoleDelegate(w, "origin")
	draft := func(key string) repo.Submission { return repotest.Draft(t, r, "master", repotest.PutLine(key, 1)) }
	whole, chunk, seal, later := draft("whole"), draft("chunk"), draft("seal"), draft("later")
	other, _, err := repo.Replicate(ctx, w.Folder(), w.Options("bob", "other"), "origin", 0)
	must.Do(t, err)
	defer other.Close()
	there, err := machine(other).Sandbox(ctx, sandbox.Tree())
	must.Do(t, err)

	mempool.RelayedTo(r.Inside()).Add([]repo.Submission{whole, chunk, seal})
	next, err := sandbox.PrepareProposal(ctx, nil, time.Minute)
	must.Do(t, err)

	chunk.Chunks, seal.Seal = later.Chunks, later.Seal
	mempool.RelayedTo(other.Inside()).Add([]repo.Submission{whole, chunk, seal})
	if mempool.RelayedTo(other.Inside()).IsNewestOpen(ctx, other.Inside()) {
		t.Error("a batch with a bad signature needs a block")
	}
	must.Do(t, there.ProcessProposal(ctx, next, repotest.Key("ada").Public(), repo.AsRemote(r).Objects()))
	must.Do(t, machine(other).FinalizeBlock(ctx, next, next))
	for _, key := range []string{"whole", "chunk", "seal"} {
		repotest.WantField(t, other, key, "n", "1")
	}
	if !mempool.RelayedTo(other.Inside()).IsEmpty() {
		t.Error("batches of a final block are still held")
	}

	mempool.RelayedTo(other.Inside()).Add([]repo.Submission{whole})
	if mempool.RelayedTo(other.Inside()).IsNewestOpen(ctx, other.Inside()) {
		t.Error("a batch that came after its block needs another one")
	}

	mempool.RelayedTo(r.Inside()).Add([]repo.Submission{whole, later})
	must.Do(t, machine(r).FinalizeBlock(ctx, next, next))
	if !mempool.RelayedTo(r.Inside()).IsNewestOpen(ctx, r.Inside()) {
		t.Error("a batch that no block holds needs none")
	}
}
