package api_test

import (
	"slices"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/walk"
	"aergo/repo"
	"aergo/repo/object"
)

func TestAncestorsComeOnceAndBeforeTheirDescendants(t *testing.T) {
	t.Parallel()
	ctx, r := t.Context(), repotest.New(t)
	base := repotest.Put(t, r, "a", "n", 1)
	repotest.CheckoutNew(t, r, "side")
	merged := repotest.Put(t, r, "b", "n", 1)
	later := repotest.Put(t, r, "b", "n", 2)
	repotest.Checkout(t, r, "master")
	repotest.Put(t, r, "c", "n", 1)
	_, err := r.Merge(ctx, repo.MergeRequest{Source: merged.String()})
	must.Do(t, err)

	head := repotest.Head(t, r)
	all, err := walk.Ancestors(ctx, repotest.Chain(r), []object.Hash{head, base})
	must.Do(t, err)
	if !slices.Contains(all, head) || slices.Contains(all, later) {
		t.Errorf("the ancestors of %s are %v", head.Short(), all)
	}
	for i, id := range all {
		b, err := repotest.Chain(r).Block(ctx, id)
		must.Do(t, err)
		for _, before := range []object.Hash{b.Parent, b.Absorbed, b.Directory} {
			if !before.IsZero() && !slices.Contains(all[:i], before) || slices.Contains(all[:i], id) {
				t.Errorf("%s comes twice, or before %s", id.Short(), before.Short())
			}
		}
	}
}
