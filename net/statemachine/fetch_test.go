package statemachine_test

import (
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/repo/store"
)

// A crash between two packs leaves blocks without their batches, which the next fetch must not take for
// complete.
func TestFetchThatFillsPacksSurvivesACrashAtEveryWrite(t *testing.T) {
	t.Parallel()
	ctx, rng, x := t.Context(), random.New(t), newTestNetwork(t)
	start, opts := faultfs.New(), x.w.Options("bob", "joined")
	opts.Packs = store.Options{SealPackBytes: 1024, FrameBytes: 256}
	joined, _, err := repo.Replicate(ctx, start, opts, "ada", 0)
	must.Do(t, err)
	must.Do(t, joined.Close())
	next := x.at
	for i := range 3 {
		next = x.turn(next, func(r *repo.Repo) { repotest.Put(t, r, "a", "n", 4+i) })
	}
	fetch := func(disk *faultfs.FS, plan faultfs.Plan) (*repo.Repo, error) {
		r, err := repo.Open(disk, opts)
		must.Do(t, err)
		t.Cleanup(func() { _ = r.Close() })
		disk.SetPlan(plan)
		return r, machine(r).FetchTree(ctx, next, repo.AsRemote(x.ada).Objects())
	}

	wasMarked := false
	for n, isDone := 0, false; !isDone; n += tier.Stride(t) {
		disk := start.Clone()
		_, err := fetch(disk, faultfs.CrashAt(n))
		isDone = err == nil

		disk = disk.CrashClone(rng)
		_, err = disk.Stat("incoming")
		wasMarked = wasMarked || err == nil
		r, err := fetch(disk, nil)
		must.Do(t, err)
		must.Do(t, machine(r).FinalizeBlock(ctx, next, next))
		if f, err := r.Fsck(ctx); err != nil || len(f.Problems) > 0 {
			t.Fatalf("write %d: %v, %+v", n, err, f.Problems)
		}
	}
	if !wasMarked {
		t.Error("no crash has left the mark of an incomplete transfer")
	}
}
