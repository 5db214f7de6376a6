package repo_test

import (
	"bytes"
	"errors"
	"os"
	"path"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/repo/store"
)

// newCloneToDamage creates a clone with history, a branch and a tag of its own, an uncommitted change and an
// accepted submission. Its origin has all its commits. It returns the clone's disk, and the files on it that
// a test may damage.
func newCloneToDamage(t *testing.T) (w *repotest.World, disk *faultfs.FS, files []string) {
	w = repotest.NewWorld(t)
	a := w.Init("a", "ada")
	for i := range 30 {
		repotest.Put(t, a, "k"+string(rune('a'+i)), "n", i)
	}
	c := w.Clone("a", "c", "ada")
	repotest.Put(t, c, "here", "n", 1)
	_, err := c.Push(t.Context(), repo.PushRequest{})
	must.Do(t, err)
	_, err = c.CreateBranch(t.Context(), "feature", "")
	must.Do(t, err)
	_, err = c.CreateTag(t.Context(), "v1", "", "")
	must.Do(t, err)
	repotest.Apply(t, c, repotest.PutLine("pending", 1))
	repotest.Submit(t, c, repotest.Draft(t, c, "master", repotest.PutLine("submitted", 1)))
	must.Do(t, errors.Join(a.Close(), c.Close()))
	disk = w.Paths["c"].(*faultfs.FS)
	return w, disk, filesBelow(t, disk, "")
}

func filesBelow(t *testing.T, fs billy.Filesystem, folder string) (files []string) {
	infos, err := fs.ReadDir(folder)
	must.Do(t, err)
	for _, info := range infos {
		name := path.Join(folder, info.Name())
		if len(files) > 0 && strings.HasPrefix(name, "pools/") && strings.HasPrefix(info.Name(), "0") {
			files = files[:len(files)-1] // the previous pool file is kept only for undo
		}
		if info.IsDir() {
			files = append(files, filesBelow(t, fs, name)...)
		} else if info.Size() > 0 && name != "config.json" && !strings.HasSuffix(name, "durable") {
			files = append(files, name)
		}
	}
	return files
}

func repairStorage(t *testing.T, w *repotest.World, fs billy.Filesystem) (repo.StorageRepairReport, *repo.Repo) {
	t.Helper()
	r, err := repo.OpenDamaged(fs, w.Options("ada", "c"))
	must.Do(t, err)
	before, err := r.Fsck(t.Context())
	must.Do(t, err)
	if len(before.Problems) == 0 {
		t.Error("fsck finds nothing")
	}
	m, err := r.RepairStorage(t.Context())
	must.Do(t, err)
	return m, r
}

// TestRepairCorrectsFlippedBit flips one random bit in a repository, and checks that fsck detects it and that
// the repair loses nothing.
func TestRepairCorrectsFlippedBit(t *testing.T) {
	t.Parallel()
	flipBitsAndRepair(t, tier.Rounds(t, 40)) // TestMoreRandomDamageIsRepaired runs these rounds and more
}

func flipBitsAndRepair(t *testing.T, rounds int) {
	w, disk, files := newCloneToDamage(t)
	rng := random.New(t)
	for range rounds {
		fs := disk.Clone()
		name := files[rng.IntN(len(files))]
		data := repotest.ReadFile(t, fs, name)
		at, bit := rng.IntN(len(data)), rng.IntN(8)
		data[at] ^= 1 << bit
		repotest.WriteFile(t, fs, name, data)
		m, r := repairStorage(t, w, fs)
		if len(m.Left.Problems) > 0 || m.Left.TornBytes > 0 {
			t.Errorf("after the repair: %+v", m)
		}
		repotest.WantField(t, r, "here", "n", "1")
		repotest.WantField(t, r, "pending", "n", "1")
		sealed, err := r.SealSubmissions(t.Context(), "master")
		must.Do(t, err)
		if sealed.Batches != 1 {
			t.Errorf("%d submissions are left", sealed.Batches)
		}
		repotest.Sound(t, r)
		must.Do(t, r.Close())
		if t.Failed() {
			t.Fatalf("bit %d at %d of %s", bit, at, name)
		}
	}
}

// TestRepairFetchesDamagedObjectsFromOrigin zeroes a run of bytes in a pack. The repair must fetch every
// damaged object that the origin has, and name the objects that are lost.
func TestRepairFetchesDamagedObjectsFromOrigin(t *testing.T) {
	t.Parallel()
	zeroPacksAndRepair(t, tier.Rounds(t, 100))
}

func zeroPacksAndRepair(t *testing.T, rounds int) {
	w, disk, files := newCloneToDamage(t)
	rng := random.New(t)
	repaired := 0
	for range rounds {
		fs := disk.Clone()
		name := files[0]
		for !strings.HasPrefix(name, "packs/") {
			name = files[rng.IntN(len(files))]
		}
		data := repotest.ReadFile(t, fs, name)
		at := rng.IntN(len(data))
		end := min(len(data), at+1+rng.IntN(60))
		if bytes.Count(data[at:end], []byte{0}) == end-at {
			continue
		}
		clear(data[at:end])
		repotest.WriteFile(t, fs, name, data)
		m, r := repairStorage(t, w, fs)
		if len(m.Left.Problems) == 0 {
			repaired++
			repotest.WantField(t, r, "here", "n", "1")
		}
		repotest.Store(t, w.Paths["a"], func(origin *store.Disk) {
			for _, p := range m.Left.Problems {
				if has, err := origin.Has(t.Context(), p.Object); err != nil || has || p.Object.IsZero() {
					t.Errorf("%+v is left: the origin has it: %t, %v", p, has, err)
				}
			}
		})
		must.Do(t, r.Close())
		if t.Failed() {
			t.Fatalf("bytes %d to %d of %s", at, end, name)
		}
	}
	t.Logf("%d of %d repositories are whole again", repaired, rounds)
	if repaired < rounds/2 {
		t.Errorf("%d of %d repositories are whole again", repaired, rounds)
	}
}

// TestLostFilesAreNoticed removes refs, pools and inboxes, one file at a time. Fsck must report the loss, and
// the repair must restore everything that the operation log records.
func TestLostFilesAreNoticed(t *testing.T) {
	t.Parallel()
	w, disk, files := newCloneToDamage(t)
	for _, name := range []string{"refs/branches/feature", "refs/tags/v1", "refs/HEAD"} {
		fs := disk.Clone()
		must.Do(t, fs.Remove(name))
		m, r := repairStorage(t, w, fs)
		if len(m.Left.Problems) > 0 || len(m.Done) != 1 {
			t.Errorf("%s: %+v", name, m)
		}
		must.Do(t, r.Close())
		if _, err := fs.Stat(name); errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s is not back", name)
		}
	}
	for _, name := range files {
		if !strings.HasPrefix(name, "pools/") && !strings.HasPrefix(name, "inboxes/") {
			continue
		}
		fs := disk.Clone()
		must.Do(t, fs.Remove(name))
		m, r := repairStorage(t, w, fs)
		if len(m.Left.Problems) > 0 || len(m.Done) == 0 || !strings.Contains(m.Done[0], name) {
			t.Errorf("%s: %+v", name, m)
		}
		must.Do(t, r.Close())
	}
}
