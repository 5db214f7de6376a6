package api_test

import (
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/erase"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/store"
)

// Two erasures change the same states, so the second must start from the replacements of the first.
func TestReproduce(t *testing.T) {
	ctx, w := t.Context(), repotest.NewWorld(t)
	origin := w.Init("origin", "ada")
	unnamed := w.Clone("origin", "unnamed", "bob")
	for n := range 2 {
		repotest.Apply(t, origin, repotest.PutLine("x", 10+n), repotest.PutLine("y", 20+n))
		repotest.Commit(t, origin, "both rows")
	}
	cloned := w.Clone("origin", "cloned", "bob")
	w.Paths["elsewhere"] = w.Paths["origin"]
	_, err := unnamed.Fetch(ctx, "elsewhere", "") // no ref leads to these commits
	must.Do(t, err)

	for _, key := range []string{"x", "y"} {
		_, err := origin.Erase(ctx, repo.EraseRequest{Table: "t", Key: key, Reason: "asked for " + key})
		must.Do(t, err)
	}
	erasures, err := plumbing.ReadErasures(ctx, origin.Inside())
	must.Do(t, err)
	replaced := origin.Inside().Erasures().Replaced()
	if len(erasures) != 2 || len(replaced) == 0 {
		t.Fatalf("%d erasures replace %d objects", len(erasures), len(replaced))
	}

	for name, r := range map[string]*repo.Repo{"cloned": cloned, "unnamed": unnamed} {
		l, err := r.Inside().Ledger(ctx)
		must.Do(t, err)
		scratch, err := store.NewScratch(ctx, l.Objects)
		must.Do(t, err)
		must.Do(t, erase.Reproduce(ctx, r.Inside(), l, scratch, erasures))

		for original := range replaced {
			if has, err := scratch.Has(ctx, origin.Inside().Erasures().Resolve(original)); err != nil || !has {
				t.Errorf("%s lacks the replacement of %s: %v", name, original.Short(), err)
			}
		}
	}
}
