package api_test

import (
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
)

func TestErasedValuesLeaveTheCutsOfTrees(t *testing.T) {
	t.Parallel()
	const secret = "hunter2-hunter2"
	w := repotest.NewWorld(t)
	r := w.Init("firm", "ada")
	_, err := r.Execute(t.Context(), repo.ExecuteRequest{SQL: `CREATE TABLE a (id TEXT PRIMARY KEY, n INT CHECK (n >= 0), note TEXT);
		INSERT INTO a VALUES ('x', 100, '` + secret + `'), ('y', 0, '')`}, nil)
	must.Do(t, err)
	repotest.Commit(t, r, "Pasted")
	const transfer = `{"tx":[{"op":"incr","table":"a","key":"x","fields":{"n":-1}},{"op":"incr","table":"a","key":"y","fields":{"n":1}}]}`
	repotest.Apply(t, r, slices.Repeat([]string{transfer}, 100)...)
	repotest.Commit(t, r, "Paid")
	repotest.Apply(t, r, `{"op":"put","table":"a","key":"x","fields":{"note":""}}`)
	repotest.Commit(t, r, "Mended")
	old := w.Clone("firm", "old", "bob")
	inTree := func(holder string) bool { return strings.HasPrefix(holder, object.KindTree.String()) }
	if !slices.ContainsFunc(repotest.Holders(t, w.Paths["firm"], secret), inTree) {
		t.Fatal("the secret is in no tree")
	}

	_, err = r.Erase(t.Context(), repo.EraseRequest{Table: "a", Key: "x", Fields: []string{"note"}, Reason: "pasted"})
	must.Do(t, err)
	_, err = old.Pull(t.Context(), repo.PullRequest{})
	must.Do(t, err)
	for path, other := range map[string]*repo.Repo{"firm": r, "old": old, "fresh": w.Clone("firm", "fresh", "carol")} {
		_, err := other.GC(t.Context())
		must.Do(t, err)
		repotest.Sound(t, other)
		if in := repotest.Holders(t, w.Paths[path], secret); len(in) > 0 {
			t.Errorf("%s has the secret in %v", path, in)
		}
		_, err = other.Schedule(t.Context(), "HEAD~1")
		must.Do(t, err)
		paid, err := other.Resolve(t.Context(), "HEAD~1")
		must.Do(t, err)
		must.Do(t, other.Inside().Loaded().Validate(t.Context(), paid))
	}
}
