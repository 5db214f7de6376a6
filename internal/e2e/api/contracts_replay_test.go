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

// outdated returns a repository of ada's in which a call is excluded because its function has changed.
func outdated(t *testing.T, w *repotest.World) (r *repo.Repo, emitted []string) {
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

// Two clones sign one call anew for two versions of its function, which makes two transactions.
func TestASecondStandInWaits(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r, want := outdated(t, w)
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

// What a stolen key has signed is not signed anew along with all the rest.
func TestACallOfAnEarlierKeyHasToBeNamed(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r, want := outdated(t, w)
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
