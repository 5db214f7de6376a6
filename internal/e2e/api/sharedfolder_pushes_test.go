package api_test

import (
	"sync"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/lock"
)

// The test holds the shared folder's lock until both pushes wait for it, so both have seen the same head
// before either can change it.
func TestTwoPushesAtOnceBothArrive(t *testing.T) {
	t.Parallel()
	w := newTeam(t, "bob", "carol")
	clones := []*repo.Repo{w.clone("bob"), w.clone("carol")}
	repotest.Put(t, clones[0], "b", "n", 2)
	repotest.Put(t, clones[1], "c", "n", 3)

	waits := make(chan string, 100)
	w.lock, w.onWait = lock.NewMemory("the test"), func(holder string) { waits <- holder }
	unlock, err := w.lock.Acquire(t.Context(), nil)
	must.Do(t, err)

	var pushes sync.WaitGroup
	for _, r := range clones {
		pushes.Go(func() {
			if pushed, err := r.Push(t.Context(), repo.PushRequest{}); err != nil || pushed.Left != "" {
				t.Errorf("pushed %+v: %v", pushed, err)
			}
			waits <- "nobody"
		})
		if <-waits == "nobody" {
			t.Error("a push has not waited for the lock")
		}
	}
	unlock()
	pushes.Wait()

	place := w.open("place", "ada")
	repotest.WantField(t, place, "b", "n", "2")
	repotest.WantField(t, place, "c", "n", "3")
	repotest.Sound(t, place)
}

// Bob's push needs a merge, and is crashed at each operation on the shared folder's files in turn. Later
// pushes must still succeed.
func TestKilledPushBlocksNoLaterPush(t *testing.T) {
	t.Parallel()
	w := newTeam(t, "bob", "carol")
	bob, carol := w.clone("bob"), w.clone("carol")
	repotest.Put(t, bob, "b", "n", 2)
	repotest.Put(t, carol, "c", "n", 3)
	before := w.push(carol).Block
	repotest.Put(t, carol, "c", "n", 4)

	folders := map[string]*faultfs.FS{}
	for _, path := range []string{"place", "bob", "carol"} {
		folders[path] = w.Paths[path].(*faultfs.FS)
	}

	for n, killed := 0, true; killed; n++ {
		for path, files := range folders {
			w.Paths[path] = files.Clone()
		}
		place := w.Paths["place"].(*faultfs.FS)
		place.SetPlan(faultfs.CrashAt(place.Ops() + n))
		_, err := w.open("bob", "bob").Push(t.Context(), repo.PushRequest{})
		killed, w.Paths["place"] = err != nil, place.Clone()
		if !killed && n == 0 {
			t.Fatal("no push is killed")
		}

		if left := w.open("place", "ada"); !killed || repotest.Head(t, left) != before {
			repotest.WantField(t, left, "b", "n", "2")
		}
		w.push(w.open("carol", "carol"))
		w.push(w.open("bob", "bob"))

		after := w.open("place", "ada")
		repotest.WantField(t, after, "b", "n", "2")
		repotest.WantField(t, after, "c", "n", "4")
		repotest.Sound(t, after)
	}
}
