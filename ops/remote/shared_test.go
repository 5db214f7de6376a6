package remote_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/repo/store"
)

// fill commits enough data to close the first pack, and then one small block.
func fill(t *testing.T, up *repo.Repo) {
	t.Helper()
	rng := rand.New(rand.NewPCG(1, 1))
	var lines []string
	for i := range 800 {
		value := make([]byte, 4000)
		for k := range value {
			value[k] = 'a' + byte(rng.IntN(26))
		}
		lines = append(lines, fmt.Sprintf(`{"op":"put","table":"t","key":"r%d","fields":{"text":%q}}`, i, value))
	}
	repotest.Apply(t, up, lines...)
	repotest.Commit(t, up, "large")
	repotest.Put(t, up, "a", "n", 1)
}

// sharesPacks reports whether two repositories have the same file for their first pack.
func sharesPacks(t *testing.T, w *repotest.World, a, b string) bool {
	t.Helper()
	var infos []os.FileInfo
	for _, path := range []string{a, b} {
		info, err := os.Stat(filepath.Join(w.Paths[path].Root(), "packs", "pack-00000001.aergo"))
		must.Do(t, err)
		infos = append(infos, info)
	}
	return os.SameFile(infos[0], infos[1])
}

func TestClonesInOneFileSystemSharePacks(t *testing.T) {
	w := repotest.NewWorldOnDisk(t)
	up := w.Init("up", "ada")
	fill(t, up)
	r, c := w.CloneOf("down", "bob", repo.CloneRequest{From: "up", CopyFromBytes: 1})
	if !sharesPacks(t, w, "up", "down") || c.Unexecuted == nil || !c.Unexecuted.Unchecked {
		t.Fatalf("the packs are copied: %+v", c.Unexecuted)
	}
	if c.Transfer.Objects == 0 || c.Transfer.Bytes < 2<<20 || c.Transfer.Blocks == 0 {
		t.Errorf("transfer %+v", c.Transfer)
	}
	w.CloneOf("own", "bob", repo.CloneRequest{From: "up"})
	if sharesPacks(t, w, "up", "own") {
		t.Error("a clone that is verified at once shares packs")
	}
	for _, r := range []*repo.Repo{r, up} { // the two must be able to change independently
		repotest.Put(t, r, "b", "n", 2)
		_, err := r.GC(t.Context())
		must.Do(t, err)
	}
	repotest.Sound(t, up)
	repotest.Sound(t, r)
	if hasUnexecuted(t, r) {
		t.Error("it has been verified, and is not said to be executed")
	}
}

func TestCloneGetsNoUnpublishedValueWithSharedPacks(t *testing.T) {
	for _, count := range []int{1, 300} { // the result of many uncommitted transactions is stored
		w := repotest.NewWorldOnDisk(t)
		up := w.Init("up", "ada")
		fill(t, up)
		var lines []string
		for i := range count {
			lines = append(lines, fmt.Sprintf(`{"op":"put","table":"t","key":"p%d","fields":{"text":"hunter2"}}`, i))
		}
		repotest.Apply(t, up, lines...)
		if count == 1 {
			repotest.Commit(t, up, "pasted")
			repotest.Apply(t, up, strings.Replace(lines[0], "hunter2", "corrected", 1))
			_, err := up.Amend(t.Context(), repo.CommitRequest{Squashes: true}, false)
			must.Do(t, err)
		}

		r, _ := w.CloneOf("down", "bob", repo.CloneRequest{From: "up", CopyFromBytes: 1})
		objects, err := r.Inside().OpenStore()
		must.Do(t, err)
		must.Do(t, objects.Each(t.Context(), func(o store.Info) error {
			data, err := objects.Get(t.Context(), o.Hash)
			if strings.Contains(string(data), "hunter2") {
				t.Errorf("after %d transactions, the clone has the value in %+v", count, o)
			}
			return err
		}))
	}
}

// Several goroutines look through a state of four levels. They must miss no leaf, and excuse none.
func TestPacksOfATallStateAreSharedUntilALeafIsUnpublished(t *testing.T) {
	w := repotest.NewWorldOnDisk(t)
	up := w.Init("up", "ada")
	fill(t, up)
	for _, letter := range []string{"x", "y"} { // the leaves of the first round stay only in the history
		var lines []string
		for i := range 3000 {
			lines = append(lines, fmt.Sprintf(`{"op":"put","table":"t","key":"w%d","fields":{"text":%q}}`, i, strings.Repeat(letter, 3200)))
		}
		repotest.Apply(t, up, lines...)
		repotest.Commit(t, up, "a leaf for each row")
	}
	head, err := up.Resolve(t.Context(), "HEAD")
	must.Do(t, err)
	objects, err := up.Inside().OpenStore()
	must.Do(t, err)
	root, err := objects.Get(t.Context(), head.Header.State)
	must.Do(t, err)
	if level, _, err := state.ChildrenWithin(root, nil); err != nil || level < 3 {
		t.Fatalf("the root has level %d: %v", level, err)
	}
	w.CloneOf("first", "bob", repo.CloneRequest{From: "up", CopyFromBytes: 1})
	if !sharesPacks(t, w, "up", "first") {
		t.Error("the packs are copied, although all is published")
	}

	repotest.Forge(t, w.Paths["up"], func(to store.Writer) {
		row, err := key.Row("t", key.Text("w7"))
		must.Do(t, err)
		_, err = state.New(objects, head.Header.State).Update(t.Context(), to, []state.Edit{{Key: row, Value: []byte("hunter2")}}, 1)
		must.Do(t, err)
	})
	w.CloneOf("second", "bob", repo.CloneRequest{From: "up", CopyFromBytes: 1})
	if sharesPacks(t, w, "up", "second") {
		t.Error("the packs are shared, although a leaf is unpublished")
	}
}

// A clone does not hash the packs that it shares with its source. It must hash them before it hands out any
// of their data.
func TestSharedObjectsAreHashedBeforeOthersGetThem(t *testing.T) {
	w := repotest.NewWorldOnDisk(t)
	wrong := object.Sum([]byte("another"))
	up := w.Init("up", "ada")
	repotest.Forge(t, w.Paths["up"], func(to store.Writer) {
		must.Do(t, to.Put(object.KindTree, wrong, []byte("one")))
	})
	fill(t, up)
	r, _ := w.CloneOf("down", "bob", repo.CloneRequest{From: "up", CopyFromBytes: 1})
	repotest.WantField(t, r, "a", "n", "1")
	if _, err := r.Offer(t.Context()); !errors.Is(err, store.ErrCorrupt) {
		t.Errorf("it is offered to others: %v", err)
	}
	if _, err := r.Verify(t.Context(), repo.VerifyRequest{}); !errors.Is(err, store.ErrCorrupt) {
		t.Errorf("verify: %v", err)
	}
	if !hasUnexecuted(t, r) {
		t.Error("status says nothing of it")
	}
}

func TestDamageOfASharedPackNamesTheClones(t *testing.T) {
	w := repotest.NewWorldOnDisk(t)
	fill(t, w.Init("up", "ada"))
	first, _ := w.CloneOf("first", "bob", repo.CloneRequest{From: "up", CopyFromBytes: 1})
	w.CloneOf("second", "bob", repo.CloneRequest{From: "up", CopyFromBytes: 1})
	pack := func(of string) string { return filepath.Join(w.Paths[of].Root(), "packs", "pack-00000001.aergo") }

	f, err := os.OpenFile(pack("up"), os.O_WRONLY, 0)
	must.Do(t, err)
	_, err = f.WriteAt([]byte("damage"), 1<<20)
	must.Do(t, errors.Join(err, f.Close()))

	report, err := first.Fsck(t.Context())
	must.Do(t, err)
	if said := fmt.Sprint(report.Problems); strings.Count(said, pack("up")) != 1 || strings.Count(said, pack("second")) != 1 {
		t.Errorf("the problems are %s", said)
	}

	repaired, err := first.RepairStorage(t.Context())
	must.Do(t, err)
	if said := fmt.Sprint(repaired.Done); strings.Count(said, pack("up")) != 1 || strings.Count(said, pack("second")) != 1 {
		t.Errorf("the repair says %s", said)
	}
}
