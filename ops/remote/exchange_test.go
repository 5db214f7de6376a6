package remote_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"aergo/branch"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/merge"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

func TestCloneCopiesRefsAndVerifies(t *testing.T) {
	repotest.Everywhere(t, func(t *testing.T, w *repotest.World) {
		ctx := t.Context()
		up := w.Init("up", "ada")
		repotest.Put(t, up, "a", "n", 1)
		if _, err := up.CheckoutNew(ctx, "feature", ""); err != nil {
			t.Fatal(err)
		}
		tip := repotest.Put(t, up, "b", "n", 2)
		_, err := up.CreateTag(ctx, "v1", "", "first")
		must.Do(t, err)
		_, err = up.Checkout(ctx, "master")
		must.Do(t, err)
		repotest.Put(t, up, "c", "n", 3)

		r, c, err := w.TryClone("down", "bob", repo.CloneRequest{From: "up"})
		must.Do(t, err)
		if c.Branch != "master" || c.Head != repotest.Head(t, up) || len(c.Branches) != 2 || len(c.Tags) != 1 {
			t.Errorf("cloned %+v", c)
		}
		repotest.WantField(t, r, "c", "n", "3")
		for rev, want := range map[string]object.Hash{"origin/feature": tip, "origin/master": repotest.Head(t, up), "v1": tip} {
			if b, err := r.Resolve(ctx, rev); err != nil || b.ID != want {
				t.Errorf("%s is %s, %v", rev, b.ID.Short(), err)
			}
		}
		if v := repotest.Sound(t, r); v.Foreign != 0 || v.Tags != 1 {
			t.Errorf("verified %+v", v)
		}
		// Bob's own commits build on ada's.
		repotest.Put(t, r, "d", "n", 4)
		repotest.Sound(t, r)
		remotes, err := r.Remotes(ctx)
		must.Do(t, err)
		if len(remotes) != 1 || remotes[0].Name != "origin" || remotes[0].URL != "up" || len(remotes[0].Branches) != 2 {
			t.Errorf("remotes %+v", remotes)
		}
	})
}

func TestFailedCloneLeavesNothing(t *testing.T) {
	w := repotest.NewWorld(t)
	fs := faultfs.New()
	w.Paths["empty"] = faultfs.New()
	for _, from := range []string{"nowhere", "empty"} {
		_, _, err := repo.Clone(t.Context(), fs, w.Options("bob"), repo.CloneRequest{From: from})
		if !errors.Is(err, repo.ErrNoRemote) && !errors.Is(err, repo.ErrNoRepository) {
			t.Errorf("clone of %s: %v", from, err)
		}
	}
	if infos, _ := fs.ReadDir(""); len(infos) != 0 {
		t.Errorf("left behind: %v", infos)
	}
	w.Init("up", "ada")
	f, err := fs.Create("precious")
	must.Do(t, err)
	must.Do(t, f.Close())
	if _, _, err := repo.Clone(t.Context(), fs, w.Options("bob"), repo.CloneRequest{From: "up"}); !errors.Is(err, repo.ErrExists) {
		t.Errorf("clone into a folder with something in it: %v", err)
	}
	if _, err := fs.Stat("precious"); err != nil {
		t.Error("what was there is gone")
	}
}

func TestPushMakesBothEqual(t *testing.T) {
	repotest.Everywhere(t, func(t *testing.T, w *repotest.World) {
		ctx := t.Context()
		up := w.Init("up", "ada")
		repotest.Put(t, up, "a", "n", 1)
		own := w.Clone("up", "own", "ada")
		bobs := w.Clone("up", "bobs", "bob")

		// A push by the same owner fast-forwards, and brings its tags.
		tip := repotest.Put(t, own, "a", "n", 2)
		_, err := own.CreateTag(ctx, "v1", "", "")
		must.Do(t, err)
		p, err := own.Push(ctx, repo.PushRequest{})
		must.Do(t, err)
		if !p.FastForward || p.Block != tip || repotest.Head(t, up) != tip || len(p.Tags) != 1 || p.Behind != nil {
			t.Errorf("pushed %+v", p)
		}
		// A push by another owner makes a merge, signed by ada, and bob fast-forwards to it.
		repotest.Put(t, bobs, "b", "n", 3)
		p, err = bobs.Push(ctx, repo.PushRequest{})
		must.Do(t, err)
		if p.FastForward || p.Applied != 1 || !p.LocalMoved || repotest.Head(t, up) != p.Block ||
			repotest.Head(t, bobs) != p.Block || p.Behind != nil {
			t.Errorf("pushed %+v", p)
		}
		repotest.WantField(t, bobs, "a", "n", "2")
		repotest.WantField(t, up, "b", "n", "3")
		if rb, err := bobs.Resolve(ctx, "origin/master"); err != nil || rb.ID != p.Block {
			t.Errorf("origin/master is %s, %v", rb.ID.Short(), err)
		}
		// A second push has nothing to do.
		if p, err = bobs.Push(ctx, repo.PushRequest{}); err != nil || !p.UpToDate || p.Transfer.Objects != 0 {
			t.Errorf("pushed again: %+v, %v", p, err)
		}
		pulled, err := own.Pull(ctx, repo.PullRequest{})
		must.Do(t, err)
		if !pulled.FastForward || repotest.Head(t, own) != repotest.Head(t, up) {
			t.Errorf("pulled %+v", pulled)
		}
		for _, r := range []*repo.Repo{up, own, bobs} {
			repotest.Sound(t, r)
		}
	})
}

func TestPushToNewBranch(t *testing.T) {
	w := repotest.NewWorld(t)
	ctx := t.Context()
	up := w.Init("up", "ada")
	base := repotest.Put(t, up, "a", "n", 1)
	bobs := w.Clone("up", "bobs", "bob")
	tip := repotest.Put(t, bobs, "b", "n", 2)
	p, err := bobs.Push(ctx, repo.PushRequest{Branch: "review"})
	must.Do(t, err)
	b := repotest.Branch(t, up, "review")
	if !p.Created || p.Applied != 1 || b.Root != base || b.Head != p.Block || p.LocalMoved || repotest.Head(t, bobs) != tip {
		t.Errorf("pushed %+v to %+v", p, b)
	}
	if repotest.Head(t, up) != base {
		t.Error("master moved")
	}
	repotest.Sound(t, up)
	own := w.Clone("up", "own", "ada")
	tip = repotest.Put(t, own, "c", "n", 3)
	if p, err = own.Push(ctx, repo.PushRequest{Branch: "mine"}); err != nil || !p.Created || p.Block != tip {
		t.Errorf("pushed %+v, %v", p, err)
	}
	repotest.Sound(t, up)
}

func TestPushKeepsRemotesUncommittedChanges(t *testing.T) {
	w := repotest.NewWorld(t)
	ctx := t.Context()
	up := w.Init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	bobs := w.Clone("up", "bobs", "bob")
	repotest.Apply(t, up, `{"op":"put","table":"t","key":"p","fields":{"n":7}}`)
	repotest.Put(t, bobs, "b", "n", 2)
	_, err := bobs.Push(ctx, repo.PushRequest{})
	must.Do(t, err)
	if st, err := up.Status(ctx); err != nil || st.Pending != 1 {
		t.Errorf("status %+v, %v", st, err)
	}
	repotest.WantField(t, up, "p", "n", "7")
	repotest.Commit(t, up, "pending")
	// Pending transactions survive a fast-forward as well.
	repotest.Apply(t, bobs, `{"op":"put","table":"t","key":"q","fields":{"n":8}}`)
	if p, err := bobs.Pull(ctx, repo.PullRequest{}); err != nil || !p.FastForward {
		t.Errorf("pulled %+v, %v", p, err)
	}
	repotest.WantField(t, bobs, "q", "n", "8")
	repotest.WantField(t, bobs, "p", "n", "7")
}

func TestCrissCrossMergesCountEachIncrementOnce(t *testing.T) {
	repotest.Everywhere(t, func(t *testing.T, w *repotest.World) {
		ctx := t.Context()
		up := w.Init("up", "ada")
		repotest.Apply(t, up, `{"op":"put","table":"t","key":"a","fields":{"n":0}}`)
		repotest.Commit(t, up, "first")
		clones := []*repo.Repo{w.Clone("up", "one", "bob"), w.Clone("up", "two", "mallory")}
		must.Do(t, clones[0].AddRemote(ctx, "other", "two"))
		must.Do(t, clones[1].AddRemote(ctx, "other", "one"))
		total := 0
		for round := range 4 {
			for i, r := range clones {
				n := 1 + round*2 + i
				total += n
				repotest.Apply(t, r, fmt.Sprintf(`{"op":"incr","table":"t","key":"a","fields":{"n":%d}}`, n))
				repotest.Commit(t, r, "add")
			}
			// Each side merges the head that the other had before either merged.
			heads := []object.Hash{repotest.Head(t, clones[0]), repotest.Head(t, clones[1])}
			for i, r := range clones {
				_, err := r.Fetch(ctx, "other", "")
				must.Do(t, err)
				m, err := r.Merge(ctx, repo.MergeRequest{Source: heads[1-i].String()})
				must.Do(t, err)
				if m.Applied == 0 || len(m.Excluded) != 0 {
					t.Errorf("round %d: merged %+v", round, m)
				}
			}
			for _, r := range clones {
				repotest.WantField(t, r, "a", "n", fmt.Sprint(total))
			}
		}
		for _, r := range clones {
			p, err := r.Push(ctx, repo.PushRequest{})
			must.Do(t, err)
			if !p.LocalMoved || p.Behind != nil {
				t.Errorf("pushed %+v", p)
			}
		}
		repotest.WantField(t, up, "a", "n", fmt.Sprint(total))
		for _, r := range append(clones, up) {
			repotest.Sound(t, r)
		}
	})
}

// TestForeignParentIsNotAdopted checks that a push by ada does not fast-forward her upstream to a chain that
// contains bob's blocks, which the upstream has never executed.
func TestForeignParentIsNotAdopted(t *testing.T) {
	w := repotest.NewWorld(t)
	ctx := t.Context()
	up := w.Init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	bobs := w.Clone("up", "bobs", "bob")
	repotest.Put(t, bobs, "b", "n", 2)
	adas := w.Clone("bobs", "adas", "ada") // bob's blocks are part of this clone's own chain
	must.Do(t, adas.AddRemote(ctx, "first", "up"))
	repotest.Put(t, up, "c", "n", 3)
	_, err := adas.Pull(ctx, repo.PullRequest{Remote: "first"})
	must.Do(t, err)
	p, err := adas.Push(ctx, repo.PushRequest{Remote: "first"})
	must.Do(t, err)
	if p.FastForward {
		t.Errorf("pushed %+v: bob's blocks are in ada's chain", p)
	}
	repotest.WantField(t, up, "b", "n", "2")
	for _, r := range []*repo.Repo{up, bobs, adas} {
		repotest.Sound(t, r)
	}
}

// TestCloneOfClones checks that blocks which the owner of an upstream repository made in another clone are
// valid in a third party's clone.
func TestCloneOfClones(t *testing.T) {
	w := repotest.NewWorld(t)
	ctx := t.Context()
	up := w.Init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	own := w.Clone("up", "own", "ada")
	repotest.Put(t, own, "b", "n", 2)
	if p, err := own.Push(ctx, repo.PushRequest{}); err != nil || !p.FastForward {
		t.Fatalf("pushed %+v, %v", p, err)
	}
	bobs := w.Clone("up", "bobs", "bob")
	if v := repotest.Sound(t, bobs); v.Foreign != 0 {
		t.Errorf("verified %+v", v)
	}
	thirds := w.Clone("bobs", "thirds", "mallory")
	repotest.Put(t, thirds, "c", "n", 3)
	_, err := thirds.Push(ctx, repo.PushRequest{})
	must.Do(t, err)
	_, err = bobs.Push(ctx, repo.PushRequest{})
	must.Do(t, err)
	repotest.WantField(t, up, "c", "n", "3")
	repotest.Sound(t, thirds)
	repotest.Sound(t, up)
}

func TestOwnersKeyIsNeededToMergeThere(t *testing.T) {
	w := repotest.NewWorld(t)
	up := w.Init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	bobs := w.Clone("up", "bobs", "bob")
	repotest.Put(t, bobs, "b", "n", 2)
	before := repotest.Snapshot(t, w.Paths["up"])
	opts := w.Options("bob")
	opts.OpenPath = func(ctx context.Context, path string) (*repo.Repo, error) {
		o := w.Options("bob")
		o.Keys = repotest.Keyring(t)
		return repo.Open(w.Paths[path], o)
	}
	r, err := repo.Open(w.Paths["bobs"], opts)
	must.Do(t, err)
	defer r.Close()
	if _, err := r.Push(t.Context(), repo.PushRequest{}); !errors.Is(err, repo.ErrNotPermitted) {
		t.Errorf("push without the owner's key: %v", err)
	}
	if repotest.Snapshot(t, w.Paths["up"]) != before {
		t.Error("the refused push changed something")
	}
}

func TestForeignLineageIsRefused(t *testing.T) {
	w := repotest.NewWorld(t)
	ctx := t.Context()
	r := w.Init("one", "ada")
	w.Init("two", "ada")
	must.Do(t, r.AddRemote(ctx, "two", "two"))
	before := repotest.Snapshot(t, w.Paths["one"])
	_, err := r.Fetch(ctx, "two", "")
	if !errors.Is(err, branch.ErrForeign) {
		t.Errorf("fetch: %v", err)
	}
	if _, err = r.Pull(ctx, repo.PullRequest{Remote: "two"}); !errors.Is(err, branch.ErrForeign) {
		t.Errorf("pull: %v", err)
	}
	if _, err = r.Push(ctx, repo.PushRequest{Remote: "two"}); !errors.Is(err, branch.ErrForeign) {
		t.Errorf("push: %v", err)
	}
	if repotest.Snapshot(t, w.Paths["one"]) != before {
		t.Error("refused exchanges changed something")
	}
}

func TestFetchIsIncremental(t *testing.T) {
	w := repotest.NewWorld(t)
	ctx := t.Context()
	up := w.Init("up", "ada")
	for i := range 300 {
		repotest.Apply(t, up, fmt.Sprintf(`{"op":"put","table":"t","key":"row %d","fields":{"n":%d,"text":"some words that take room %d"}}`,
			i, i, i))
	}
	repotest.Commit(t, up, "many rows")
	r := w.Clone("up", "down", "bob")
	f, err := r.Fetch(ctx, "origin", "")
	must.Do(t, err)
	if f.Transfer != (repo.Transfer{}) || len(f.Branches) != 1 || f.Branches[0].Before != f.Branches[0].Head {
		t.Errorf("fetched %+v", f)
	}
	tip := repotest.Put(t, up, "row 7", "n", 8)
	var seen []repo.Progress
	opts := w.Options("bob", "down")
	opts.Progress = func(p repo.Progress) { seen = append(seen, p) }
	r, err = r.As(ctx, opts)
	must.Do(t, err)
	f, err = r.Fetch(ctx, "origin", "master")
	must.Do(t, err)
	// The fetch needs only the header, the body, the transaction tree, the batch, its chunk, and one path of
	// nodes in each Merkle tree.
	if f.Transfer.Blocks != 1 || f.Transfer.Objects > 16 || f.Branches[0].Head != tip {
		t.Errorf("fetched %+v", f)
	}
	if len(seen) == 0 {
		t.Error("no progress was reported")
	}
	if f, err = r.Fetch(ctx, "origin", ""); err != nil || f.Transfer.Objects != 0 {
		t.Errorf("fetched again: %+v, %v", f, err)
	}
}

func TestFetchOfTags(t *testing.T) {
	w := repotest.NewWorld(t)
	ctx := t.Context()
	up := w.Init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	r := w.Clone("up", "down", "bob")
	_, err := up.CreateTag(ctx, "v1", "", "theirs")
	must.Do(t, err)
	_, err = up.CreateTag(ctx, "v2", "", "theirs too")
	must.Do(t, err)
	repotest.Put(t, r, "b", "n", 1)
	ours, err := r.CreateTag(ctx, "v1", "", "ours")
	must.Do(t, err)
	f, err := r.Fetch(ctx, "origin", "")
	must.Do(t, err)
	if len(f.Tags) != 1 || f.Tags[0].Name != "v2" || len(f.Conflicts) != 1 || f.Conflicts[0].Ours != ours.Block {
		t.Errorf("fetched %+v", f)
	}
	if tags, err := r.Tags(ctx); err != nil || len(tags) != 2 || tags[0] != ours {
		t.Errorf("the tags are %+v, %v", tags, err)
	}
	repotest.Sound(t, r)
}

func TestUnknownRemotesAndBranches(t *testing.T) {
	w := repotest.NewWorld(t)
	ctx := t.Context()
	up := w.Init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	r := w.Clone("up", "down", "bob")
	if _, err := r.Fetch(ctx, "nobody", ""); !errors.Is(err, repo.ErrNoRemote) {
		t.Errorf("fetch: %v", err)
	}
	if _, err := r.Fetch(ctx, "origin", "no-such"); !errors.Is(err, ref.ErrNotFound) {
		t.Errorf("fetch: %v", err)
	}
	if err := r.AddRemote(ctx, "origin", "elsewhere"); !errors.Is(err, repo.ErrRemoteExists) {
		t.Errorf("add: %v", err)
	}
	if err := r.AddRemote(ctx, "../x", "elsewhere"); !errors.Is(err, ref.ErrBadName) {
		t.Errorf("add: %v", err)
	}
	if _, err := r.RemoveRemote(ctx, "nobody"); !errors.Is(err, repo.ErrNoRemote) {
		t.Errorf("remove: %v", err)
	}
	gone, err := r.RemoveRemote(ctx, "origin")
	must.Do(t, err)
	if gone.URL != "up" || len(gone.Branches) != 1 {
		t.Errorf("removed %+v", gone)
	}
	if _, err := r.Resolve(ctx, "origin/master"); !errors.Is(err, repo.ErrNoRevision) {
		t.Errorf("origin/master: %v", err)
	}
	// A pull can name a path instead of a configured remote.
	repotest.Put(t, up, "a", "n", 2)
	if p, err := r.Pull(ctx, repo.PullRequest{Remote: "up", Branch: "master"}); err != nil || !p.FastForward {
		t.Errorf("pull by path: %+v, %v", p, err)
	}
	_, err = r.Undo(ctx)
	must.Do(t, err)
	repotest.WantField(t, r, "a", "n", "1")
}

// TestPushToEachOther has two repositories push to each other concurrently, and checks that they do not
// deadlock and that no change is lost.
func TestPushToEachOther(t *testing.T) {
	w := repotest.NewWorldOnDisk(t)
	var ticks sync.Mutex
	tick := w.Opts.Clock
	w.Opts.Clock = func() time.Time {
		ticks.Lock()
		defer ticks.Unlock()
		return tick()
	}
	ctx := t.Context()
	one := w.Init("one", "ada")
	repotest.Apply(t, one, `{"op":"put","table":"t","key":"a","fields":{"n":0}}`)
	repotest.Commit(t, one, "first")
	two := w.Clone("one", "two", "bob")
	must.Do(t, one.AddRemote(ctx, "origin", "two"))
	const rounds = 8
	work := func(r *repo.Repo) error {
		for range rounds {
			if _, err := r.ApplyLines(ctx, strings.NewReader(`{"op":"incr","table":"t","key":"a","fields":{"n":1}}`)); err != nil {
				return err
			}
			if _, err := r.Commit(ctx, repo.CommitRequest{Message: "add one"}); err != nil {
				return err
			}
			if _, err := r.Push(ctx, repo.PushRequest{}); err != nil {
				return err
			}
		}
		return nil
	}
	done := make(chan error)
	for _, r := range []*repo.Repo{one, two} {
		go func() { done <- work(r) }()
	}
	must.Do(t, errors.Join(<-done, <-done))
	_, err := two.Push(ctx, repo.PushRequest{})
	must.Do(t, err)
	repotest.WantField(t, one, "a", "n", fmt.Sprint(2*rounds))
	_, err = two.Pull(ctx, repo.PullRequest{})
	must.Do(t, err)
	repotest.WantField(t, two, "a", "n", fmt.Sprint(2*rounds))
	repotest.Sound(t, one)
	repotest.Sound(t, two)
}

// TestManyExchanges runs random commits, pushes and pulls among two clones and their upstream. In the end all
// three must have the same head, and the counter must include every increment.
func TestManyExchanges(t *testing.T) {
	w := repotest.NewWorld(t)
	ctx := t.Context()
	rng := random.New(t)
	up := w.Init("up", "ada")
	repotest.Apply(t, up, `{"op":"put","table":"t","key":"a","fields":{"n":0}}`)
	repotest.Commit(t, up, "first")
	all := []*repo.Repo{up, w.Clone("up", "one", "bob"), w.Clone("up", "two", "ada")}
	total := 0
	for range 40 {
		r := all[rng.IntN(3)]
		switch n := rng.IntN(4); {
		case n < 2:
			repotest.Apply(t, r, `{"op":"incr","table":"t","key":"a","fields":{"n":1}}`)
			repotest.Commit(t, r, "add one")
			total++
		case r == up:
		case n == 2:
			_, err := r.Push(ctx, repo.PushRequest{})
			must.Do(t, err)
		default:
			_, err := r.Pull(ctx, repo.PullRequest{})
			must.Do(t, err)
		}
	}
	for _, r := range all[1:] {
		_, err := r.Push(ctx, repo.PushRequest{})
		must.Do(t, err)
	}
	_, err := all[1].Pull(ctx, repo.PullRequest{})
	must.Do(t, err)
	for i, r := range all {
		repotest.WantField(t, r, "a", "n", fmt.Sprint(total))
		repotest.Sound(t, r)
		if repotest.Head(t, r) != repotest.Head(t, up) {
			t.Errorf("repository %d stands elsewhere", i)
		}
	}
	// In the resulting graph, the head must have exactly one merge base with itself.
	chain := repotest.Chain(up)
	b, err := chain.Block(ctx, repotest.Head(t, up))
	must.Do(t, err)
	if bases, err := merge.Base(ctx, chain, b, b); err != nil || len(bases) != 1 {
		t.Errorf("bases %v, %v", bases, err)
	}
}
