package simulation

import (
	"math/rand/v2"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/test/objectstore"
	"aergo/repo/store/backend"
)

// drawsStore reports whether the history with the given seed keeps its hub in an object store.
func drawsStore(seed uint64) bool { return rand.New(rand.NewPCG(seed, 5)).IntN(6) == 0 }

// shareHub creates the hub from the actor's repository, and returns the address from which people clone it.
// The folder of a hub in an object store holds only that address and a cache.
func (a *actor) shareHub() (address string) {
	if !a.plan.IsInStore {
		a.prepare("share ../" + hubFolder)
		return "../" + hubFolder
	}

	a.store = objectstore.Start()
	const place = "s3://" + objectstore.Bucket + "/hub?endpoint="
	a.setVariable("store", `echo "`+place+`${AWS_ENDPOINT_URL:?must name a store with an empty bucket}"`, place+a.store.URL)
	a.prepare("share $store")
	a.prepare("init --store $store ../" + hubFolder)
	return "$store"
}

// isInStore reports whether a site's repository is in an object store.
func (w *world) isInStore(s *site) bool { return s == w.hub && w.plan.IsInStore }

// filesOf returns the files of a site's repository, wherever they are stored.
func (w *world) filesOf(s *site) (billy.Filesystem, error) {
	return backend.Open(w.repositoryPath(s), nil)
}
