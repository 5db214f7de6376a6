package edit_test

import (
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/merge"
	"aergo/ops/edit"
	"aergo/repo"
	"aergo/repo/object"
)

// A clone has pulled bob's change, and the hub then excludes that change. The clone may take the hub's head
// only if the reason is bob's revoked key: in an ordinary conflict, it keeps the value that it shows.
func TestMayFollow(t *testing.T) {
	for name, isRevoked := range map[string]bool{"revoked key": true, "conflict": false} {
		t.Run(name, func(t *testing.T) {
			ctx, w := t.Context(), repotest.NewWorld(t)
			hub := w.Init("hub", "ada")
			repotest.Put(t, hub, "a", "n", 1)
			w.Change(hub, repotest.Added("bob"), repotest.Added("carol"), repotest.Granted("carol", "*", directory.Write))
			bob, carol := w.Clone("hub", "bob", "bob"), w.Clone("hub", "carol", "carol")
			repotest.Put(t, bob, "a", "n", 2)
			_, err := carol.Pull(ctx, repo.PullRequest{Remote: "bob"})
			must.Do(t, err)
			if isRevoked {
				w.Change(hub, directory.Change{Revoke: "bob"})
			} else {
				repotest.Put(t, hub, "a", "n", 3)
			}
			_, err = hub.Pull(ctx, repo.PullRequest{Remote: "carol"})
			must.Do(t, err)
			_, err = carol.Fetch(ctx, "origin", "")
			must.Do(t, err)

			l, err := carol.Inside().Ledger(ctx)
			must.Do(t, err)
			ours, err := l.Block(ctx, repotest.Head(t, carol))
			must.Do(t, err)
			theirs, err := l.Block(ctx, repotest.Head(t, hub))
			must.Do(t, err)
			plan, err := merge.NewPlan(ctx, l.Chain, l.Edition, ours, theirs)
			if err != nil || !plan.FastForward {
				t.Fatalf("the hub's head does not descend from the clone's: %v", err)
			}

			may, lost, err := edit.MayFollow(ctx, l, plan, repotest.Branch(t, carol, "master"))
			must.Do(t, err)
			isListed := len(lost) == 1 && lost[0].Reason == object.ReasonRevoked
			if may != isRevoked || isListed != isRevoked {
				t.Errorf("MayFollow = %t, %+v; want %t", may, lost, isRevoked)
			}
		})
	}
}
