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

// clinic is a clone with history, a branch and a tag of its own, pending work and an accepted submission,
// whose origin has what the clone has committed.
func clinic(t *testing.T) (w *repotest.World, sick *faultfs.FS, files []string) {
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
	sick = w.Paths["c"].(*faultfs.FS)
	return w, sick, filesBelow(t, sick, "")
}

func filesBelow(t *testing.T, fs billy.Filesystem, folder string) (files []string) {
	infos, err := fs.ReadDir(folder)
	must.Do(t, err)
	for _, info := range infos {
		name := path.Join(folder, info.Name())
		if len(files) > 0 && strings.HasPrefix(name, "pools/") && strings.HasPrefix(info.Name(), "0") {
			files = files[:len(files)-1] // the one before is there for undo alone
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

// TestOneChangedBitIsSetRight changes a bit anywhere in a repository. It is found, and after the repair
// nothing is missing.
func TestOneChangedBitIsSetRight(t *testing.T) {
	t.Parallel()
	changeBits(t, tier.Rounds(t, 40)) // TestMoreDamages begins with the same, and goes on
}

func changeBits(t *testing.T, rounds int) {
	w, sick, files := clinic(t)
	rng := random.New(t)
	for range rounds {
		fs := sick.Clone()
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

// TestDamageComesBackFromTheOrigin spoils many bytes of a pack: what the origin has comes from there, and
// what is lost is named.
func TestDamageComesBackFromTheOrigin(t *testing.T) {
	t.Parallel()
	spoilPacks(t, tier.Rounds(t, 100))
}

func spoilPacks(t *testing.T, rounds int) {
	w, sick, files := clinic(t)
	rng := random.New(t)
	healed := 0
	for range rounds {
		fs := sick.Clone()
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
			healed++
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
	t.Logf("%d of %d repositories are whole again", healed, rounds)
	if healed < rounds/2 {
		t.Errorf("%d of %d repositories are whole again", healed, rounds)
	}
}

// TestLostFilesAreNoticed removes each file: fsck says so, and a repair brings back what the operation log
// knows.
func TestLostFilesAreNoticed(t *testing.T) {
	t.Parallel()
	w, sick, files := clinic(t)
	for _, name := range []string{"refs/branches/feature", "refs/tags/v1", "refs/HEAD"} {
		fs := sick.Clone()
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
		fs := sick.Clone()
		must.Do(t, fs.Remove(name))
		m, r := repairStorage(t, w, fs)
		if len(m.Left.Problems) > 0 || len(m.Done) == 0 || !strings.Contains(m.Done[0], name) {
			t.Errorf("%s: %+v", name, m)
		}
		must.Do(t, r.Close())
	}
}
