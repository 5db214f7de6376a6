package remote_test

import (
	"errors"
	"fmt"
	"testing"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// The erasure's text breaks a rule, so the commits with erased values count only by Bob's signature.
func TestHistoryOutlivesTheAdministratorWhoErased(t *testing.T) {
	for _, author := range []string{"ada", "bob", "carol"} {
		t.Run(author, func(t *testing.T) {
			ctx, w := t.Context(), repotest.NewWorld(t)
			hub := w.Init("hub", "ada")
			_, err := hub.SetContract(ctx, "c", []byte("CREATE TABLE t (id TEXT PRIMARY KEY, note TEXT CHECK (note NOT LIKE 'erased%'));"))
			must.Do(t, err)
			repotest.Commit(t, hub, "contract")
			w.Change(hub, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Admin),
				repotest.Added("carol"), repotest.Granted("carol", "*", directory.Write))

			clone := w.Clone("hub", "clone", author)
			for _, note := range []string{"a secret", "another secret", "call back"} {
				repotest.Apply(t, clone, fmt.Sprintf(`{"op":"put","table":"t","key":"x","fields":{"note":%q}}`, note))
				repotest.Commit(t, clone, "note")
			}
			_, err = hub.Pull(ctx, repo.PullRequest{Remote: "clone"})
			must.Do(t, err)

			asBob, err := repo.Open(w.Paths["hub"], w.Options("bob", "hub"))
			must.Do(t, err)
			defer asBob.Close()
			_, err = asBob.Erase(ctx, repo.EraseRequest{Table: "t", Key: "x", Reason: "pasted"})
			must.Do(t, err)
			w.Change(asBob, repotest.Granted("bob", "*", directory.Write))

			repotest.Apply(t, clone, `{"op":"put","table":"t","key":"x","fields":{"note":"done"}}`)
			repotest.Commit(t, clone, "note")
			// Bob must not vouch for his own clone, since he could still sign erasures there.
			_, err = clone.Push(ctx, repo.PushRequest{})
			if author != "bob" {
				must.Do(t, err)
			} else if !errors.Is(err, branch.FaultSource) {
				t.Errorf("the push on top of Bob's erased commits ends with %v", err)
			}
			repotest.Verify(t, asBob)
			repotest.Verify(t, w.Clone("hub", "later", "carol"))
		})
	}
}
