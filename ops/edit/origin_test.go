package edit_test

import (
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
)

// A clone has pulled bob's change, and the hub then excludes that change. The clone may take the hub's head
// only if the reason is bob's revoked key: in an ordinary conflict, it keeps the value that it shows.
func TestPullFollowsOriginExceptInOpenCells(t *testing.T) {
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
			pulled, err := carol.Pull(ctx, repo.PullRequest{})
			must.Do(t, err)

			may, lost := repotest.Head(t, carol) == repotest.Head(t, hub), pulled.Excluded
			isListed := len(lost) == 1 && lost[0].Reason == object.ReasonRevoked
			if may != isRevoked || isListed != isRevoked {
				t.Errorf("followed: %t, %+v; want %t", may, lost, isRevoked)
			}
		})
	}
}
