package remote_test

import (
	"fmt"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// newTeamHub returns Ada's repository, in which Bob has the given permission and Carol may write. The column
// note of its table t has the given constraint.
func newTeamHub(t *testing.T, w *repotest.World, bob directory.Permission, constraint string) *repo.Repo {
	t.Helper()
	hub := w.Init("hub", "ada")
	_, err := hub.SetContract(t.Context(), "c", []byte("CREATE TABLE t (id TEXT PRIMARY KEY, note TEXT "+constraint+");"))
	must.Do(t, err)
	repotest.Commit(t, hub, "contract")
	w.Change(hub, repotest.Added("bob"), repotest.Granted("bob", "*", bob),
		repotest.Added("carol"), repotest.Granted("carol", "*", directory.Write))
	return hub
}

// refusesErasedText is a constraint under which a commit no longer executes once its value is erased.
const refusesErasedText = "CHECK (note NOT LIKE 'erased%')"

// commitNotes commits one value of the row x after the other.
func commitNotes(t *testing.T, r *repo.Repo, notes ...string) {
	t.Helper()
	for _, note := range notes {
		repotest.Apply(t, r, fmt.Sprintf(`{"op":"put","table":"t","key":"x","fields":{"note":%q}}`, note))
		repotest.Commit(t, r, "note")
	}
}

// The erasure's text breaks a rule, so the commits with erased values count only by Bob's signature.
func TestHistoryOutlivesTheAdministratorWhoErased(t *testing.T) {
	for _, author := range []string{"ada", "bob", "carol"} {
		t.Run(author, func(t *testing.T) {
			ctx, w := t.Context(), repotest.NewWorld(t)
			hub := newTeamHub(t, w, directory.Admin, refusesErasedText)
			clone := w.Clone("hub", "clone", author)
			commitNotes(t, clone, "a secret", "another secret", "call back")
			_, err := hub.Pull(ctx, repo.PullRequest{Remote: "clone"})
			must.Do(t, err)

			asBob, err := repo.Open(w.Paths["hub"], w.Options("bob", "hub"))
			must.Do(t, err)
			defer asBob.Close()
			_, err = asBob.Erase(ctx, repo.EraseRequest{Table: "t", Key: "x", Reason: "pasted"})
			must.Do(t, err)
			w.Change(asBob, repotest.Granted("bob", "*", directory.Write))

			commitNotes(t, clone, "done")
			_, err = clone.Push(ctx, repo.PushRequest{})
			must.Do(t, err)
			repotest.Verify(t, asBob)
			repotest.Verify(t, w.Clone("hub", "later", "carol"))
		})
	}
}

// Bob erases a value from commits that Carol has not pushed yet, so the hub gets the erasure before them.
func TestCommitsThatArriveAfterTheirErasure(t *testing.T) {
	for name, isDemoted := range map[string]bool{"administrator": false, "former administrator": true} {
		t.Run(name, func(t *testing.T) {
			ctx, w := t.Context(), repotest.NewWorld(t)
			hub := newTeamHub(t, w, directory.Admin, refusesErasedText)
			bob, carol := w.Clone("hub", "bob", "bob"), w.Clone("hub", "carol", "carol")
			commitNotes(t, carol, "a secret", "call back")

			repotest.CheckoutNew(t, bob, "review")
			_, err := bob.Pull(ctx, repo.PullRequest{Remote: "carol", Branch: "master"})
			must.Do(t, err)
			_, err = bob.Erase(ctx, repo.EraseRequest{Table: "t", Key: "x", Reason: "pasted"})
			must.Do(t, err)
			repotest.Checkout(t, bob, "master")
			_, err = bob.Push(ctx, repo.PushRequest{})
			must.Do(t, err)
			if isDemoted {
				w.Change(hub, repotest.Granted("bob", "*", directory.Write))
			}

			_, err = carol.Pull(ctx, repo.PullRequest{})
			must.Do(t, err)
			_, err = carol.Push(ctx, repo.PushRequest{})
			must.Do(t, err)
			repotest.Verify(t, w.Clone("hub", "later", "carol"))
		})
	}
}
