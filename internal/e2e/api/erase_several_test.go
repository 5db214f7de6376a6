package api_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/erase"
	"aergo/repo"
)

// eraseRow erases the past values of a row of table t.
func eraseRow(t *testing.T, r *repo.Repo, key string) {
	t.Helper()
	_, err := r.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: key, Reason: "asked for " + key})
	must.Do(t, err)
}

// TestErasuresThatComeTogether erases two rows whose values appear in the same states. Clones with and
// without commits of their own then pull both erasures at once.
func TestErasuresThatComeTogether(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	a := newRepoWithLeak(t, w)
	repotest.Apply(t, a, noteLine("y", secret+"-y"))
	repotest.Commit(t, a, "another")
	w.Change(a, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write))
	idle := w.Clone("a", "idle", "carol")
	b := w.Clone("a", "b", "bob")
	repotest.Apply(t, b, noteLine("w", "mine"))
	repotest.Commit(t, b, "mine")
	repotest.Apply(t, a, noteLine("y", "nothing"))
	repotest.Commit(t, a, "taken back")
	if _, err := a.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "x", Reason: "asked"}); !errors.Is(err, repo.ErrRemains) {
		t.Errorf("the erasure passes over the other row: %v", err)
	}
	eraseRow(t, a, "y")
	checkErased(t, a, w.Paths["a"])

	for name, r := range map[string]*repo.Repo{"idle": idle, "b": b} {
		_, err := r.Pull(t.Context(), repo.PullRequest{})
		must.Do(t, err)
		checkErased(t, r, w.Paths[name])
	}
	_, err := b.Push(t.Context(), repo.PushRequest{})
	must.Do(t, err)
	checkErased(t, a, w.Paths["a"])
	checkErased(t, w.Clone("b", "c", "carol"), w.Paths["c"])
}

// TestErasuresThatCross erases one row in an administrator's clone and another in the original, and then
// synchronizes the two.
func TestErasuresThatCross(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	a := newRepoWithLeak(t, w)
	repotest.Apply(t, a, noteLine("y", secret+"y"))
	repotest.Commit(t, a, "another")
	repotest.Apply(t, a, noteLine("y", "nothing"))
	repotest.Commit(t, a, "taken back")
	b := w.Clone("a", "b", "ada")
	eraseRow(t, b, "x")
	eraseRow(t, a, "y")
	if _, err := b.Pull(t.Context(), repo.PullRequest{}); !errors.Is(err, erase.ErrNeedsSignature) {
		t.Fatalf("a plain pull ends with %v", err)
	}
	_, err := b.Pull(t.Context(), repo.PullRequest{ExtendsErasures: true})
	must.Do(t, err)
	checkErased(t, b, w.Paths["b"])
	_, err = b.Push(t.Context(), repo.PushRequest{})
	must.Do(t, err)
	checkErased(t, a, w.Paths["a"])
	checkErased(t, w.Clone("a", "c", "carol"), w.Paths["c"])
}

// TestEraseWhereSomebodyIsBehind adds commits and then erases a value. Clones that pull the commits and the
// erasure together must not need a repair.
func TestEraseWhereSomebodyIsBehind(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	a := w.Init("a", "ada")
	for _, text := range []string{"hello", secret} {
		repotest.Apply(t, a, noteLine("x", text))
		repotest.Commit(t, a, "c")
	}
	named, unnamed := w.Clone("a", "named", "bob"), w.Clone("a", "unnamed", "carol")
	for _, line := range []string{noteLine("y", "later"), noteLine("x", "call back")} {
		repotest.Apply(t, a, line)
		repotest.Commit(t, a, "c")
	}
	w.Paths["elsewhere"] = w.Paths["a"]
	eraseRow(t, a, "x")
	got, err := named.Pull(t.Context(), repo.PullRequest{})
	must.Do(t, err)
	if len(got.Fetched.Repaired) > 0 {
		t.Errorf("the pull had to repair %q", got.Fetched.Repaired)
	}
	checkErased(t, named, w.Paths["named"])
	got, err = unnamed.Pull(t.Context(), repo.PullRequest{Remote: "elsewhere", Branch: "master"}) // no ref tracks this remote
	must.Do(t, err)
	if len(got.Fetched.Repaired) > 0 {
		t.Errorf("the pull by address had to repair %q", got.Fetched.Repaired)
	}
	checkErased(t, unnamed, w.Paths["unnamed"])
}

// TestErasureFromAPrunedRepository prunes the commits that two erasures have changed. A clone that still has
// these commits must compute their replacements itself, and the pruned repository must get them back whole.
func TestErasureFromAPrunedRepository(t *testing.T) {
	t.Parallel()
	ctx, w := t.Context(), repotest.NewWorld(t)
	a := newRepoWithLeak(t, w)
	lines := []string{noteLine("x", secret), noteLine("y", secret+"y")}
	for i := range 600 { // enough rows for a state of several nodes
		lines = append(lines, noteLine(fmt.Sprint("row", i), "filler"))
	}
	unnamed := w.Clone("a", "unnamed", "bob")
	for _, lines := range [][]string{lines, {noteLine("x", "done"), noteLine("y", "done")}, {noteLine("z", "1")}, {noteLine("z", "2")}} {
		repotest.Apply(t, a, lines...)
		repotest.Commit(t, a, "c")
	}
	full := w.Clone("a", "full", "bob")
	shallow, _ := w.CloneOf("shallow", "bob", repo.CloneRequest{From: "a", Depth: 4})
	w.Paths["elsewhere"] = w.Paths["a"]
	_, err := unnamed.Fetch(ctx, "elsewhere", "") // no ref leads to these commits
	must.Do(t, err)
	eraseRow(t, a, "x")
	eraseRow(t, a, "y")
	w.Clone("a", "archive", "ada")
	_, err = a.DeleteBranch(ctx, "feature", true) // an unmerged branch would hold the history back
	must.Do(t, err)
	_, err = a.Prune(ctx, repo.PruneRequest{Keep: repo.Retention{Commits: 1}})
	must.Do(t, err)

	for name, r := range map[string]*repo.Repo{"full": full, "shallow": shallow, "unnamed": unnamed} {
		_, err = r.Pull(ctx, repo.PullRequest{})
		must.Do(t, err)
		checkErased(t, r, w.Paths[name])
	}
	_, err = a.Deepen(ctx, repo.DeepenRequest{Remote: "archive", Depth: repo.Unshallow})
	must.Do(t, err)
	checkErased(t, a, w.Paths["a"])
}

// TestFetchFromACloneThatLacksAnErasure fetches an erased commit from a clone that still has the value. The
// error must name the missed erasure rather than damage, and following its hint must help.
func TestFetchFromACloneThatLacksAnErasure(t *testing.T) {
	t.Parallel()
	ctx, w := t.Context(), repotest.NewWorld(t)
	a := newRepoWithLeak(t, w)
	informed := w.Clone("a", "informed", "bob")
	repotest.CheckoutNew(t, a, "side")
	repotest.Apply(t, a, noteLine("x", secret))
	repotest.Commit(t, a, "again")
	stale, _ := w.CloneOf("stale", "carol", repo.CloneRequest{From: "a", Branch: "side"})
	repotest.Checkout(t, a, "master")
	eraseRow(t, a, "x")
	_, err := informed.Fetch(ctx, "", "master")
	must.Do(t, err)

	_, err = informed.Fetch(ctx, "stale", "side")
	if err == nil || !strings.Contains(err.Error(), "has not received an erasure") {
		t.Fatalf("fetch from the stale clone: %v", err)
	}
	_, err = stale.Fetch(ctx, "", "")
	must.Do(t, err)
	_, err = informed.Fetch(ctx, "stale", "side")
	must.Do(t, err)
	checkErased(t, informed, w.Paths["informed"])
}

// Two administrators erase one value at once, for different reasons. Either side may learn of the other
// first.
func TestErasuresOfOneValueCross(t *testing.T) {
	t.Parallel()
	for _, pullsFirst := range []bool{false, true} {
		ctx, w := t.Context(), repotest.NewWorld(t)
		a := newRepoWithLeak(t, w)
		b, idle := w.Clone("a", "b", "ada"), w.Clone("a", "idle", "bob")
		eraseSecret(t, b)
		eraseRow(t, a, "x")
		if pullsFirst {
			_, err := b.Pull(ctx, repo.PullRequest{ExtendsErasures: true})
			must.Do(t, err)
		}
		_, err := b.Push(ctx, repo.PushRequest{})
		must.Do(t, err)

		checkErased(t, a, w.Paths["a"])
		for name, r := range map[string]*repo.Repo{"b": b, "idle": idle} {
			_, err = r.Pull(ctx, repo.PullRequest{})
			must.Do(t, err)
			checkErased(t, r, w.Paths[name])
		}
	}
}

// A fetch that commits work again crashes at each write in turn. The work must then arrive exactly once.
func TestFetchOfAnErasureSurvivesCrashes(t *testing.T) {
	t.Parallel()
	ctx, w := t.Context(), repotest.NewWorld(t)
	a := newRepoWithLeak(t, w)
	b, _ := w.CloneOf("b", "bob", repo.CloneRequest{From: "a", Branch: "feature"})
	for range 2 {
		repotest.Apply(t, b, `{"op":"incr","table":"t","key":"w","fields":{"n":1}}`)
		repotest.Commit(t, b, "mine")
	}
	must.Do(t, b.Close())
	eraseSecret(t, a)

	for crash, isDone := 1, false; !isDone; crash++ {
		image := w.Paths["b"].(*faultfs.FS).Clone()
		r, err := repo.Open(image, w.Options("bob"))
		must.Do(t, err)
		image.SetPlan(faultfs.CrashAt(crash))
		_, err = r.Fetch(ctx, "", "")
		isDone = err == nil
		_ = r.Close()

		after := image.SyncedClone()
		r, err = repo.Open(after, w.Options("bob"))
		must.Do(t, err)
		_, err = r.Fetch(ctx, "", "")
		must.Do(t, err)
		repotest.WantField(t, r, "w", "n", "2")
		checkErased(t, r, after)
		must.Do(t, r.Close())
	}
}
