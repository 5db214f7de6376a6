package api_test

import (
	"errors"
	"slices"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// newRepoWithOutdatedCall returns a repository, owned by ada, in which a merge has excluded a call because
// its function has changed. It also returns the events that the call originally emitted.
func newRepoWithOutdatedCall(t *testing.T, w *repotest.World) (r *repo.Repo, emitted []string) {
	t.Helper()
	r = w.Init("town", "ada")
	setBell(t, r, 1)
	repotest.Commit(t, r, "A bell")
	repotest.CheckoutNew(t, r, "side")
	emitted = ring(t, r, 7)
	repotest.Commit(t, r, "Rings")
	repotest.Checkout(t, r, "master")
	setBell(t, r, 2)
	repotest.Commit(t, r, "Mended")
	_, err := r.Merge(t.Context(), repo.MergeRequest{Source: "side"})
	must.Do(t, err)
	return r, emitted
}

// Two clones replay the same call against different versions of its function, which produces two
// transactions. When the clones merge, only one of the transactions is applied.
func TestCallReplayedByTwoClonesAppliesOnce(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r, want := newRepoWithOutdatedCall(t, w)
	laptop := w.Clone("town", "laptop", "ada")
	setBell(t, laptop, 3)
	repotest.Commit(t, laptop, "Mended again")
	for _, in := range []*repo.Repo{r, laptop} {
		_, err := in.Replay(t.Context(), repo.ReplayRequest{})
		must.Do(t, err)
	}

	pulled, err := r.Pull(t.Context(), repo.PullRequest{Remote: "laptop"})
	must.Do(t, err)
	if got, _ := eventsAfter(t, r, ""); !slices.Equal(got, want) || len(pulled.Excluded) != 1 {
		t.Errorf("events are %v, want %v; excluded are %v", got, want, pulled.Excluded)
	}
	repotest.Verify(t, r)
}

// A call signed by a key that has since been rotated, and may have been stolen, is replayed only if the
// request names the call.
func TestACallOfAnEarlierKeyHasToBeNamed(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r, want := newRepoWithOutdatedCall(t, w)
	w.Change(r, directory.Change{Rotate: &directory.Rotation{Name: "ada", Key: repotest.Identity("bob").Key}})
	laptop := w.Clone("town", "laptop", "bob")

	did, err := laptop.Replay(t.Context(), repo.ReplayRequest{})
	if !errors.Is(err, repo.ErrConflict) || len(did.Calls) != 1 || did.Calls[0].IsOthers {
		t.Fatalf("error is %v, of %+v", err, did.Calls)
	}
	_, err = laptop.Replay(t.Context(), repo.ReplayRequest{Name: did.Calls[0].Original.String()})
	must.Do(t, err)
	if got, _ := eventsAfter(t, laptop, ""); !slices.Equal(got, want) {
		t.Errorf("events are %v, want %v", got, want)
	}
	repotest.Verify(t, laptop)
}
