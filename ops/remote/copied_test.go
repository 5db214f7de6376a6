package remote_test

import (
	"os"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/backup"
	"aergo/repo"
)

// newCopiedClone returns a repository, and a clone that has copied its objects without executing any block.
func newCopiedClone(t *testing.T, w *repotest.World) (up, r *repo.Repo) {
	t.Helper()
	up = w.Init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	repotest.CheckoutNew(t, up, "feature")
	repotest.Put(t, up, "b", "n", 2)
	repotest.Checkout(t, up, "master")
	repotest.Put(t, up, "c", "n", 3)
	r, c := w.CloneOf("down", "bob", repo.CloneRequest{From: "up", CopyFromBytes: 1})
	if c.Unexecuted == nil || c.Unexecuted.Remote != "origin" || c.Transfer.Objects == 0 || c.Transfer.Bytes == 0 || c.Transfer.Blocks == 0 {
		t.Fatalf("cloned %+v", c)
	}
	if heads := c.Unexecuted.Heads; len(heads) != 2 {
		t.Errorf("two branches have the heads %v", heads)
	}
	return up, r
}

// hasUnexecuted reports whether r has blocks that it has not executed.
func hasUnexecuted(t *testing.T, r *repo.Repo) bool {
	t.Helper()
	st, err := r.Status(t.Context())
	must.Do(t, err)
	return st.Unexecuted != nil
}

func TestCopiedCloneIsExecutedByTheFirstVerify(t *testing.T) {
	w := repotest.NewWorldOnDisk(t)
	_, r := newCopiedClone(t, w)
	repotest.WantField(t, r, "c", "n", "3")
	repotest.Put(t, r, "d", "n", 4) // a local commit on top of the copied history
	if !hasUnexecuted(t, r) {
		t.Fatal("everything is said to have been executed")
	}
	f, err := r.Fsck(t.Context())
	must.Do(t, err)
	if len(f.Problems) > 0 {
		t.Fatalf("fsck: %v", f.Problems)
	}
	v, err := r.Verify(t.Context(), repo.VerifyRequest{})
	must.Do(t, err)
	if v.Blocks != 5 || hasUnexecuted(t, r) {
		t.Errorf("verified %+v, want the 5 blocks of both branches; unexecuted: %t", v, hasUnexecuted(t, r))
	}
	repotest.Sound(t, r)
}

// Every operation that hands out a clone's data executes the history first.
func TestCopiedCloneIsExecutedBeforeOthersGetIt(t *testing.T) {
	for name, give := range map[string]func(t *testing.T, w *repotest.World, up, r *repo.Repo) error{
		"clone": func(t *testing.T, w *repotest.World, _, _ *repo.Repo) error {
			again, c := w.CloneOf("again", "carol", repo.CloneRequest{From: "down"})
			repotest.Sound(t, again)
			if c.Unexecuted != nil {
				t.Error("the clone of the clone is not executed")
			}
			return nil
		},
		"push": func(t *testing.T, _ *repotest.World, up, r *repo.Repo) error {
			repotest.Put(t, r, "d", "n", 4)
			_, err := r.Push(t.Context(), repo.PushRequest{})
			repotest.Sound(t, up)
			return err
		},
		"bundle": func(t *testing.T, w *repotest.World, _, r *repo.Repo) error {
			_, err := backup.BundleFor(t.Context(), r.Inside(), w.Folder(), "all.bundle", nil)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := repotest.NewWorldOnDisk(t)
			up, r := newCopiedClone(t, w)
			must.Do(t, give(t, w, up, r))
			if hasUnexecuted(t, r) {
				t.Error("it has been given away, and not executed")
			}
		})
	}
}

func TestCopiedClonePullsMergesAndCollects(t *testing.T) {
	w := repotest.NewWorldOnDisk(t)
	up, r := newCopiedClone(t, w)
	ctx := t.Context()
	repotest.Put(t, up, "e", "n", 5)
	repotest.Put(t, r, "d", "n", 4)
	_, err := r.Pull(ctx, repo.PullRequest{})
	must.Do(t, err)
	_, err = r.Merge(ctx, repo.MergeRequest{Source: "origin/feature"})
	must.Do(t, err)
	for key, n := range map[string]string{"a": "1", "b": "2", "c": "3", "d": "4", "e": "5"} {
		repotest.WantField(t, r, key, "n", n)
	}
	_, err = r.GC(ctx)
	must.Do(t, err)
	if !hasUnexecuted(t, r) {
		t.Error("a merge or a garbage collection has made it executed")
	}
	repotest.Sound(t, r)
	if hasUnexecuted(t, r) {
		t.Error("it has been verified, and is not said to be executed")
	}
}

// Partial clones and clones of small histories are not merely copied: they are executed or proved during the
// clone.
func TestClonesThatAreNotCopied(t *testing.T) {
	w := repotest.NewWorldOnDisk(t)
	up := w.Init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	repotest.Put(t, up, "b", "n", 2)
	for name, req := range map[string]repo.CloneRequest{
		"depth": {CopyFromBytes: 1, Depth: 1}, "at": {CopyFromBytes: 1, At: "master~1"}, "filter": {CopyFromBytes: 1, Tables: []string{"t"}},
		"small": {CopyFromBytes: 1 << 30}, "verified": {},
	} {
		req.From = "up"
		if _, c := w.CloneOf(name, "bob", req); c.Unexecuted != nil {
			t.Errorf("%s: it is not executed", name)
		}
	}
}

// Others may have written the states in a folder that is not the user's alone.
func TestOnlyAnOwnFolderIsTrusted(t *testing.T) {
	for mode, isTrusted := range map[os.FileMode]bool{0o700: true, 0o755: true, 0o770: false, 0o707: false} {
		w := repotest.NewWorldOnDisk(t)
		repotest.Put(t, w.Init("up", "ada"), "a", "n", 1)
		must.Do(t, os.Chmod(w.Paths["up"].Root(), mode))
		if _, c := w.CloneOf("down", "bob", repo.CloneRequest{From: "up", CopyFromBytes: 1}); (c.Unexecuted != nil) != isTrusted {
			t.Errorf("mode %o: unexecuted blocks %+v", mode, c.Unexecuted)
		}
	}

	w := repotest.NewWorld(t) // no folder on a disk, like a bundle or a bucket
	repotest.Put(t, w.Init("up", "ada"), "a", "n", 1)
	if _, c := w.CloneOf("down", "bob", repo.CloneRequest{From: "up", CopyFromBytes: 1}); c.Unexecuted != nil {
		t.Errorf("unexecuted blocks %+v", c.Unexecuted)
	}
}
