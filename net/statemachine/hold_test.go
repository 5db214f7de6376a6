package statemachine_test

import (
	"errors"
	"testing"

	"aergo/consensus/directorytree"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/walk"
	"aergo/repo"
)

// Garbage collection keeps the blocks of a proposed tree, on which the delegates may still agree, until
// enough newer trees have displaced it.
func TestHeldTreesOutliveCleanUps(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	x := newTestNetworkWithLimits(t, repo.Limits{HeldTrees: 4})
	next := x.turn(x.at, func(r *repo.Repo) { repotest.Put(t, r, "a", "n", 4) })
	block := x.head(next, "master")
	hold := func(trees int) {
		for range trees {
			walk.Retain(x.ada.Inside(), directorytree.NewTree(x.at.Service, x.at.Default, nil, nil))
		}
		_, err := x.ada.GC(ctx)
		must.Do(t, err)
	}
	hold(2)
	if _, err := x.ada.Resolve(ctx, block.String()); err != nil {
		t.Errorf("it is gone: %v", err)
	}
	hold(4)
	if _, err := x.ada.Resolve(ctx, block.String()); !errors.Is(err, repo.ErrNoRevision) {
		t.Errorf("it is here for good: %v", err)
	}
}
