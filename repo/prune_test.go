package repo_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/ops/filetable"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

func prune(t testing.TB, r repo.API, commits uint64) repo.PruneReport {
	t.Helper()
	p, err := r.Prune(t.Context(), repo.PruneRequest{Keep: repo.Retention{Commits: commits}})
	must.Do(t, err)
	repotest.Sound(t, r)
	return p
}

// countUp sets field n of the row key to each number from from to to, with one commit each.
func countUp(t testing.TB, r repo.API, key string, from, to int) {
	t.Helper()
	for n := from; n <= to; n++ {
		repotest.Put(t, r, key, "n", n)
	}
}

func wantError(t testing.TB, what string, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("%s: got %v, want %v", what, err, want)
	}
}

func TestParseRetention(t *testing.T) {
	const day = 24 * time.Hour
	for text, want := range map[string]repo.Retention{
		"12h": {Age: 12 * time.Hour}, "90d": {Age: 90 * day}, "2w": {Age: 14 * day}, "7y": {Age: 7 * 365 * day}, "1000": {Commits: 1000},
		"": {}, "0": {}, "0d": {}, "d": {}, "-1": {}, "3m": {}, "1.5d": {}, "1dd": {}, "1d ": {}, "999y": {}, "99999999999999999999": {},
	} {
		if got, err := repo.ParseRetention(text); got != want || (err == nil) != (want != repo.Retention{}) {
			t.Errorf("%q is %+v, %v", text, got, err)
		}
	}
}

func TestPruneByAge(t *testing.T) {
	w := repotest.NewWorld(t)
	tick, passed := w.Opts.Clock, time.Duration(0)
	w.Opts.Clock = func() time.Time { return tick().Add(passed) }
	r := w.Init("up", "ada")
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"secret":"long ago"}}`)
	repotest.Commit(t, r, "first")
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"secret":"gone"}}`)
	countUp(t, r, "a", 2, 6)
	archive := w.Clone("up", "archive", "ada")
	passed = 48 * time.Hour
	countUp(t, r, "a", 7, 8)

	req := repo.PruneRequest{Keep: repo.Retention{Age: 72 * time.Hour}}
	if p, err := r.Prune(t.Context(), req); err != nil || p.Commits != 0 || r.Inside().Partial() != nil {
		t.Fatalf("nothing is that old: %+v, %v", p, err)
	}
	_, err := r.Prune(t.Context(), repo.PruneRequest{})
	if err == nil {
		t.Error("an empty request prunes")
	}
	req.Keep.Age, req.DryRun = 24*time.Hour, true
	if p, err := r.Prune(t.Context(), req); err != nil || p.Commits != 7 || r.Inside().Partial() != nil {
		t.Fatalf("dry run: %+v, %v", p, err)
	}

	req.DryRun = false
	p, err := r.Prune(t.Context(), req)
	must.Do(t, err)
	if p.Commits != 7 || p.FreedBytes() == 0 || heights(t, r, "") != "8 7" || repotest.Sound(t, r).Blocks != 2 {
		t.Errorf("pruned %+v, and the log has %s", p, heights(t, r, ""))
	}
	if in := repotest.Holders(t, w.Paths["up"], "long ago"); len(in) > 0 {
		t.Errorf("a pruned value is in %v", in)
	}
	_, err = r.Get(t.Context(), "t", "a", "master@3")
	wantError(t, "a pruned row", err, repo.ErrBeyond)
	_, err = r.Undo(t.Context())
	wantError(t, "undo", err, plumbing.ErrCannotUndo)
	_, err = r.Reset(t.Context(), repo.ResetRequest{To: "master@3", Hard: true, Force: true})
	wantError(t, "reset", err, repo.ErrBeyond)
	_, err = r.CreateTag(t.Context(), "late", "master@3", "")
	wantError(t, "tag", err, repo.ErrBeyond)

	// The archive can verify the history up to the boundary, and can restore the pruned commits.
	if v, err := archive.Verify(t.Context(), repo.VerifyRequest{Rev: p.Boundary[0].String()}); err != nil || v.Blocks != 7 {
		t.Errorf("the archive verifies %+v, %v", v, err)
	}
	_, err = r.Deepen(t.Context(), repo.DeepenRequest{Remote: "archive", Depth: repo.Unshallow})
	must.Do(t, err)
	if r.Inside().Partial() != nil || repotest.Sound(t, r).Blocks != 9 {
		t.Errorf("it still lacks %+v", r.Inside().Partial())
	}
}

func TestPruneKeepsWhatIsInUse(t *testing.T) {
	w := repotest.NewWorld(t)
	ctx, r := t.Context(), w.Init("up", "ada")
	countUp(t, r, "a", 1, 2)
	_, err := r.CreateTag(ctx, "v1", "", "")
	must.Do(t, err)
	replayed := repotest.Draft(t, r, "master", `{"op":"incr","table":"t","key":"a","fields":{"sold":1}}`)
	repotest.Submit(t, r, replayed)
	_, err = r.Submission(ctx, "master", object.Sum(replayed.Batch), repo.UntilBlock)
	must.Do(t, err)
	repotest.Apply(t, r, repotest.PutLine("stashed", 1))
	_, err = r.StashPending(ctx)
	must.Do(t, err)

	repotest.CheckoutNew(t, r, "rival")
	repotest.Put(t, r, "open", "n", 1)
	repotest.Checkout(t, r, "master")
	repotest.Put(t, r, "open", "n", 2)
	_, err = r.Merge(ctx, repo.MergeRequest{Source: "rival"})
	must.Do(t, err)
	countUp(t, r, "a", 3, 5)

	repotest.CheckoutNew(t, r, "side")
	countUp(t, r, "a", 10, 12)
	repotest.Checkout(t, r, "master")
	countUp(t, r, "a", 20, 23)

	p := prune(t, r, 1)
	if !slices.Equal(p.Holds, []repo.Hold{{Source: "side", Target: "master", Commits: 5}}) || p.Commits == 0 {
		t.Errorf("pruned %+v", p)
	}
	if _, err := r.Get(ctx, "t", "a", "v1"); err != nil {
		t.Errorf("the rows of a tag: %v", err)
	}
	if m, err := r.Merge(ctx, repo.MergeRequest{Source: "side"}); err != nil || len(m.Excluded) == 0 {
		t.Errorf("the merge of an old branch: %+v, %v", m, err)
	}

	countUp(t, r, "b", 1, 2)
	if p := prune(t, r, 1); len(p.Holds) > 0 || heights(t, r, "") != "15" {
		t.Errorf("after the merge: %+v, log %s", p, heights(t, r, ""))
	}
	_, err = r.PopStash(ctx, 0)
	must.Do(t, err)
	repotest.Commit(t, r, "from the stash")
	_, err = r.DropExcluded(ctx, "", "")
	must.Do(t, err)

	if _, err := r.Submit(ctx, replayed); err == nil {
		_, _ = r.Submission(ctx, "master", object.Sum(replayed.Batch), repo.UntilBlock)
	}
	repotest.WantField(t, r, "a", "sold", "1")
	repotest.Sound(t, r)
}

func storeFile(t testing.TB, r repo.API, path, text string) {
	t.Helper()
	var in bytes.Buffer
	p := filetable.NewPacker(&in)
	must.Do(t, p.Add(filetable.Header{Path: path}, strings.NewReader(text)))
	must.Do(t, p.Close())
	_, err := r.PutFiles(t.Context(), &in, filetable.PutRequest{})
	must.Do(t, err)
	repotest.Commit(t, r, "Put "+path)
}

func wantAllFiles(t testing.TB, r repo.API, want uint64) {
	t.Helper()
	if f, err := r.Fsck(t.Context()); err != nil || f.Files != want || f.FilesElsewhere > 0 {
		t.Errorf("%d files, %d of them elsewhere, want %d: %v", f.Files, f.FilesElsewhere, want, err)
	}
}

func TestAPrunedHostServes(t *testing.T) {
	w := repotest.NewWorld(t)
	ctx, up := t.Context(), w.Init("up", "ada")
	storeFile(t, up, "f", "the first version")
	away, stale := w.Clone("up", "away", "ada"), w.Clone("up", "stale", "ada")
	storeFile(t, up, "f", "the second version")
	_, err := up.CreateTag(ctx, "v1", "", "")
	must.Do(t, err)
	countUp(t, up, "a", 1, 5)
	near := w.Clone("up", "near", "ada")
	prune(t, up, 2)
	wantAllFiles(t, up, 1)

	fresh, c := w.CloneOf("fresh", "ada", repo.CloneRequest{From: "up"})
	if c.Lacking == nil || len(c.Tags) != 1 || repotest.Sound(t, fresh).Blocks != 2 {
		t.Errorf("a new clone: %+v", c)
	}

	// Commits that are not pushed stay, however old they are.
	countUp(t, near, "near", 1, 3)
	storeFile(t, near, "g", "pushed to a pruned host")
	if p := prune(t, near, 1); !slices.Equal(p.Holds, []repo.Hold{{Source: "origin/master", Target: "master", Commits: 3}}) {
		t.Errorf("the clone has pruned %+v", p)
	}
	repotest.Put(t, up, "up", "n", 1)
	if p, err := near.Push(ctx, repo.PushRequest{}); err != nil || p.Behind != nil {
		t.Fatalf("push: %+v, %v", p, err)
	}
	wantAllFiles(t, up, 2)
	_, err = fresh.Pull(ctx, repo.PullRequest{})
	must.Do(t, err)
	repotest.WantField(t, fresh, "near", "n", "3")

	// Pushing a branch that is based on a pruned commit brings back that commit's rows and files.
	repotest.Put(t, stale, "stale", "n", 1)
	_, err = stale.Push(ctx, repo.PushRequest{Branch: "stale"})
	must.Do(t, err)
	wantAllFiles(t, up, 3)

	// A clone that has missed pruned commits skips them only after an explicit Deepen.
	_, err = away.Pull(ctx, repo.PullRequest{})
	wantError(t, "a pull over a gap", err, repo.ErrRemotePartial)
	_, err = away.Deepen(ctx, repo.DeepenRequest{Depth: 1})
	must.Do(t, err)
	_, err = away.Pull(ctx, repo.PullRequest{})
	must.Do(t, err)
	repotest.WantField(t, away, "near", "n", "3")

	for _, r := range []*repo.Repo{up, away, near, fresh} {
		_, err = r.GC(ctx)
		must.Do(t, err)
		repotest.Sound(t, r)
	}
}

func TestEraseAfterPruning(t *testing.T) {
	w := repotest.NewWorld(t)
	r := w.Init("up", "ada")
	countUp(t, r, "old", 1, 2)
	countUp(t, r, "new", 1, 3)
	repotest.Put(t, r, "old", "n", 3)
	archive := w.Clone("up", "archive", "ada")
	prune(t, r, 4)

	_, err := r.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "old", Reason: "asked"})
	wantError(t, "a value on the boundary", err, repo.ErrBeyond)
	if e, err := r.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "new", Reason: "asked"}); err != nil || e.Values != 2 {
		t.Errorf("erased %+v, %v", e, err)
	}
	_, err = archive.Fetch(t.Context(), "", "")
	must.Do(t, err)
	repotest.Sound(t, r)
	repotest.Sound(t, archive)
}

// bulkyHistory commits rows that do not compress, so that they fill many small packs.
func bulkyHistory(t testing.TB, r repo.API, commits int) {
	t.Helper()
	rng := rand.New(rand.NewPCG(1, 2))
	for i := range commits {
		var lines []string
		for k := range 8 {
			lines = append(lines, fmt.Sprintf(`{"op":"put","table":"t","key":"k%d","fields":{"v":"%x%x"}}`, k, rng.Uint64(), rng.Uint64()))
		}
		repotest.Apply(t, r, append(lines, repotest.PutLine("a", i+1))...)
		repotest.Commit(t, r, "bulk")
	}
}

// yieldingLock calls before ahead of each acquisition, so that a test can act while the lock is free.
type yieldingLock struct {
	lock.Lock
	before func()
}

func (l yieldingLock) Acquire(ctx context.Context, wait func(string)) (func(), error) {
	l.before()
	return l.Lock.Acquire(ctx, wait)
}

// Writes must succeed while Prune runs. The test makes each kind of change in each of the gaps in which Prune
// does not hold the lock.
func TestWritesContinueWhilePruning(t *testing.T) {
	ctx := t.Context()
	changes := map[string]func(t *testing.T, r *repo.Repo) error{
		"commit": func(t *testing.T, r *repo.Repo) error {
			bulkyHistory(t, r, 1) // recreates objects of the first commit
			return nil
		},
		"branch": func(t *testing.T, r *repo.Repo) error {
			_, err := r.CreateBranch(ctx, "old", "master@2")
			return plumbing.Ignore(err, repo.ErrBeyond)
		},
		"unshallow": func(t *testing.T, r *repo.Repo) error {
			_, err := r.Deepen(ctx, repo.DeepenRequest{Remote: "archive", Depth: repo.Unshallow})
			return err
		},
		"erase": func(t *testing.T, r *repo.Repo) error {
			_, err := r.Erase(ctx, repo.EraseRequest{Table: "t", Key: "late", Reason: "asked"})
			return err
		},
		"prune": func(t *testing.T, r *repo.Repo) error {
			_, err := r.Prune(ctx, repo.PruneRequest{Keep: repo.Retention{Commits: 1}})
			return err
		},
	}

	w := repotest.NewWorld(t)
	w.Opts.Packs = store.Options{FrameBytes: 512, SealPackBytes: 4 << 10}
	base := w.Init("up", "ada")
	bulkyHistory(t, base, 10)
	countUp(t, base, "late", 1, 2)
	w.Clone("up", "archive", "ada")

	for name, change := range changes {
		gaps := 1
		for at := 0; at < gaps; at++ {
			t.Run(fmt.Sprint(name, at), func(t *testing.T) {
				disk := w.Paths["up"].(*faultfs.FS).SyncedClone()
				opts := w.Options("ada")
				opts.Lock = lock.NewMemory("writer")
				writer, err := repo.Open(disk, opts)
				must.Do(t, err)
				defer writer.Close()

				gaps = 0
				opts.Lock = yieldingLock{opts.Lock, func() {
					gaps++
					if gaps == at+1 {
						must.Do(t, change(t, writer))
					}
				}}
				pruner, err := repo.Open(disk, opts)
				must.Do(t, err)
				defer pruner.Close()
				_, err = pruner.Prune(ctx, repo.PruneRequest{Keep: repo.Retention{Commits: 6}})
				must.Do(t, err)

				repotest.Sound(t, writer)
				repotest.WantField(t, writer, "late", "n", "2")
				if at == 0 && name == "commit" && gaps < 6 {
					t.Errorf("the lock was taken %d times: the copying has no steps", gaps)
				}
			})
		}
	}
}

func TestPruneCrashesAtEveryOperation(t *testing.T) {
	w := repotest.NewWorld(t)
	w.Opts.Packs = store.Options{FrameBytes: 512, SealPackBytes: 4 << 10}
	base := w.Init("up", "ada")
	storeFile(t, base, "f", "the first version")
	storeFile(t, base, "f", "the second version")
	bulkyHistory(t, base, 8)
	repotest.Apply(t, base, repotest.PutLine("pending", 1))
	w.Clone("up", "archive", "ada")
	open := func(disk *faultfs.FS) *repo.Repo {
		r, err := repo.Open(disk, w.Options("ada"))
		must.Do(t, err)
		return r
	}

	rng := rand.New(rand.NewPCG(3, 4))
	for n, isDone := 0, false; !isDone; n += tier.Stride(t) {
		disk := w.Paths["up"].(*faultfs.FS).SyncedClone()
		r := open(disk)
		disk.SetPlan(faultfs.CrashAt(n))
		_, err := r.Prune(t.Context(), repo.PruneRequest{Keep: repo.Retention{Commits: 4}})
		isDone = err == nil
		_ = r.Close()

		// The state left by the crash must not be mistaken for a full history, and must not block the next
		// attempt.
		for i, crashed := range []*faultfs.FS{disk.CrashClone(rng), disk.CrashClone(rng)} {
			r := open(crashed)
			repotest.WantField(t, r, "pending", "n", "1")
			if i == 0 {
				prune(t, r, 4)
			} else {
				_, err := r.Deepen(t.Context(), repo.DeepenRequest{Remote: "archive", Depth: repo.Unshallow})
				must.Do(t, err)
			}
			if v := repotest.Sound(t, r); v.Blocks != []uint64{4, 11}[i] {
				t.Fatalf("after a crash at operation %d: %+v", n, v)
			}
			must.Do(t, r.Close())
		}
	}
}

func TestEditRemoteBranch(t *testing.T) {
	w := repotest.NewWorld(t)
	ctx, up := t.Context(), w.Init("up", "ada")
	w.Change(up, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write),
		repotest.Added("carol"), repotest.Granted("carol", "*", directory.Propose))
	for _, name := range []ref.Name{"merged", "unmerged", "carol+fix"} {
		repotest.CheckoutNew(t, up, name)
		if name != "merged" {
			repotest.Put(t, up, string(name), "n", 1)
		}
		repotest.Checkout(t, up, "master")
	}
	ada, bob, carol := w.Clone("up", "a", "ada"), w.Clone("up", "b", "bob"), w.Clone("up", "c", "carol")

	for _, test := range []struct {
		by   *repo.Repo
		req  repo.BranchEdit
		want error
	}{
		{carol, repo.BranchEdit{Branch: "merged"}, repo.ErrNotPermitted},
		{carol, repo.BranchEdit{Branch: "carol+fix", NewName: "fix"}, repo.ErrNotPermitted},
		{carol, repo.BranchEdit{Branch: "carol+fix", Force: true}, nil},
		{bob, repo.BranchEdit{Branch: "master", NewName: "main"}, repo.ErrShared},
		{bob, repo.BranchEdit{Branch: "unmerged"}, repo.ErrUnmerged},
		{bob, repo.BranchEdit{Branch: "unmerged", Force: true}, repo.ErrNotPermitted},
		{bob, repo.BranchEdit{Branch: "unmerged", NewName: "merged"}, ref.ErrExists},
		{bob, repo.BranchEdit{Branch: "unmerged", NewName: "a b"}, ref.ErrBadName},
		{bob, repo.BranchEdit{Branch: "none"}, ref.ErrNotFound},
		{bob, repo.BranchEdit{Branch: "merged"}, nil},
		{bob, repo.BranchEdit{Branch: "unmerged", NewName: "kept"}, nil},
		{ada, repo.BranchEdit{Branch: "kept", Force: true}, nil},
	} {
		_, err := test.by.EditRemoteBranch(ctx, "", test.req)
		wantError(t, fmt.Sprint(test.req), err, test.want)
	}
	if left, _, err := up.Branches(ctx); err != nil || len(left) != 1 {
		t.Errorf("the remote has %v, %v", left, err)
	}
	_, err := bob.Resolve(ctx, "origin/kept")
	must.Do(t, err)
	if _, err := bob.Resolve(ctx, "origin/merged"); err == nil {
		t.Error("the clone still lists the deleted branch")
	}
}
