package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/gitcmd"
	"aergo/internal/test/objectstore"
	"aergo/repo/store/backend"
)

// drawsStore reports whether the history with the given seed keeps its hub in an object store.
func drawsStore(seed uint64) bool { return rand.New(rand.NewPCG(seed, 5)).IntN(6) == 0 }

// storeFamily returns the operation that extends the hub to another place. It is not among the families that
// plans draw from, since only a hub in an object store can play it.
func storeFamily() family {
	return family{operations: []operation{{"extend-store", 1, (*actor).extendStore}}}
}

// withExtension returns steps with an extension of the hub's store at a random position.
func withExtension(seed uint64, steps []Step) []Step {
	random := rand.New(rand.NewPCG(seed, 6))
	at := random.IntN(len(steps))
	return slices.Insert(steps, at, Step{steps[at].Person, "extend-store", random.Uint64()})
}

// extendStore extends the hub to a second place. People keep the first address, but a large file that they
// push must be stored in the second place. Small changes fit into the root object, which never moves.
func (a *actor) extendStore() bool {
	if a.store == nil { // Shrink has moved the hub to a folder
		return false
	}
	defer a.suspendCrash()()
	prefix := a.newWord("more")
	a.setStoreVariable("more", prefix)
	if !a.actor(a.hub, 0).must("store extend $more") {
		return false
	}

	const sizeBytes = 100_000
	file := a.newFile()
	a.appendNoise("content", sizeBytes)
	if a.change("file put ../content --to "+file.row, file) && a.sync() && a.bytesUnder(prefix) < sizeBytes {
		a.report(violationf("extended", "", "the file that %s has pushed is not in the new place", a.name))
	}
	return a.violation == nil
}

// appendNoise appends bytes that do not compress to a file, whose name is relative to the world's root.
func (a *actor) appendNoise(name string, sizeBytes int) {
	a.script.add(fmt.Sprintf("head -c %d /dev/urandom >>%s", sizeBytes, name))
	data, err := os.ReadFile(a.path(name))
	a.check(err)
	for range sizeBytes {
		data = append(data, byte(a.random.Uint32()))
	}
	a.check(os.WriteFile(a.path(name), data, 0o666))
}

// bytesUnder returns the total size of the store's objects in a folder of the bucket.
func (w *world) bytesUnder(folder string) (total int) {
	for _, name := range w.store.Names() {
		if strings.HasPrefix(name, folder+"/") {
			total += len(w.store.Content(name))
		}
	}
	return total
}

// setStoreVariable sets $name to the address of a folder in the store's bucket.
func (w *world) setStoreVariable(name, folder string) {
	place := "s3://" + objectstore.Bucket + "/" + folder + "?endpoint="
	w.setVariable(name, `echo "`+place+`${AWS_ENDPOINT_URL:?must name a store with an empty bucket}"`, place+w.store.URL)
}

// shareHub creates the hub from the actor's repository, and returns the address from which people clone it.
// The folder of a hub in an object store holds only that address and a cache.
func (a *actor) shareHub() (address string) {
	if !a.plan.IsInStore {
		a.prepare("share ../" + hubFolder)
		return "../" + hubFolder
	}

	if a.plan.Carrier == "git+" {
		a.script.add("git init -q --bare carrier")
		a.check(gitcmd.Command(context.Background(), "init", "-q", "--bare", a.path("carrier")).Run())
	}
	if a.plan.Carrier != "" {
		a.setVariable("store", `echo "`+a.plan.Carrier+`$PWD/carrier"`, a.plan.Carrier+a.path("carrier"))
	} else {
		a.store = objectstore.Start()
		a.setStoreVariable("store", "hub")
	}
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
