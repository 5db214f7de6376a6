package api_test

import (
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// eraseRow erases all that a row of table t has had.
func eraseRow(t *testing.T, r *repo.Repo, key string) {
	t.Helper()
	_, err := r.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: key, Reason: "asked for " + key})
	must.Do(t, err)
}

// TestErasuresThatComeTogether has somebody with work of his own pull after two rows were erased, of which
// the same states had values.
func TestErasuresThatComeTogether(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	a := leaked(t, w)
	repotest.Apply(t, a, note("y", secret+"-y"))
	repotest.Commit(t, a, "another")
	w.Change(a, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write))
	idle := w.Clone("a", "idle", "carol")
	b := w.Clone("a", "b", "bob")
	repotest.Apply(t, b, note("w", "mine"))
	repotest.Commit(t, b, "mine")
	repotest.Apply(t, a, note("y", "nothing"))
	repotest.Commit(t, a, "taken back")
	eraseRow(t, a, "x")
	eraseRow(t, a, "y")
	soundAfterErasing(t, a, w.Paths["a"])

	for name, r := range map[string]*repo.Repo{"idle": idle, "b": b} {
		_, err := r.Pull(t.Context(), repo.PullRequest{})
		must.Do(t, err)
		soundAfterErasing(t, r, w.Paths[name])
	}
	_, err := b.Push(t.Context(), repo.PushRequest{})
	must.Do(t, err)
	soundAfterErasing(t, a, w.Paths["a"])
	soundAfterErasing(t, w.Clone("b", "c", "carol"), w.Paths["c"])
}

// TestErasuresThatCross has an administrator erase a row in a clone, while another row is erased in the
// original.
func TestErasuresThatCross(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	a := leaked(t, w)
	repotest.Apply(t, a, note("y", secret+"-y"))
	repotest.Commit(t, a, "another")
	repotest.Apply(t, a, note("y", "nothing"))
	repotest.Commit(t, a, "taken back")
	b := w.Clone("a", "b", "ada")
	eraseRow(t, b, "x")
	eraseRow(t, a, "y")
	_, err := b.Pull(t.Context(), repo.PullRequest{})
	must.Do(t, err)
	soundAfterErasing(t, b, w.Paths["b"])
	_, err = b.Push(t.Context(), repo.PushRequest{})
	must.Do(t, err)
	soundAfterErasing(t, a, w.Paths["a"])
	soundAfterErasing(t, w.Clone("a", "c", "carol"), w.Paths["c"])
}

// TestEraseWhereSomebodyIsBehind has others commit before the value is erased, and somebody pull all at once.
func TestEraseWhereSomebodyIsBehind(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	a := w.Init("a", "ada")
	for _, text := range []string{"hello", secret} {
		repotest.Apply(t, a, note("x", text))
		repotest.Commit(t, a, "c")
	}
	named, unnamed := w.Clone("a", "named", "bob"), w.Clone("a", "unnamed", "carol")
	for _, line := range []string{note("y", "later"), note("x", "call back")} {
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
	soundAfterErasing(t, named, w.Paths["named"])
	got, err = unnamed.Pull(t.Context(), repo.PullRequest{Remote: "elsewhere", Branch: "master"}) // which no ref remembers
	must.Do(t, err)
	if len(got.Fetched.Repaired) > 0 {
		t.Errorf("the pull by address had to repair %q", got.Fetched.Repaired)
	}
	soundAfterErasing(t, unnamed, w.Paths["unnamed"])
}
