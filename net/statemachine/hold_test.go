package statemachine_test

import (
	"errors"
	"testing"

	"aergo/consensus/directorytree"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// Clean-ups leave the blocks of a tree that delegates may come to agree on, until it is an old one.
func TestHeldTreesOutliveCleanUps(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	x := newLeagueWithin(t, repo.Limits{HeldTrees: 4})
	next := x.turn(x.at, func(r *repo.Repo) { repotest.Put(t, r, "a", "n", 4) })
	block := x.head(next, "master")
	hold := func(trees int) {
		for range trees {
			machine(x.ada).Hold(directorytree.NewTree(x.at.Service, x.at.Default, nil, nil))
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
