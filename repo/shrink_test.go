package repo_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/ops/backup"
	"aergo/ops/blobstore"
	"aergo/ops/maintenance"
	"aergo/ops/plumbing"
	"aergo/repo"
)

func folderBytes(t *testing.T, fs *faultfs.FS, folder string) (sum int64) {
	infos, err := fs.ReadDir(folder)
	must.Do(t, err)
	for _, info := range infos {
		sum += info.Size()
	}
	return sum
}

// Each operation that can be undone names a version of the pool's journal. Reading the journal for each of
// them would take quadratic time, during which nobody can write.
func TestGCReadsAJournalOnceForAllItsVersions(t *testing.T) {
	t.Parallel()
	const transactions = 300
	fs := faultfs.New()
	r := repotest.Init(t, fs, repotest.Options(t))
	for n := range transactions {
		repotest.Apply(t, r, repotest.PutLine(fmt.Sprint("k", n), n))
	}

	fs.FailRead(transactions)
	_, err := r.GC(t.Context())
	if fs.EndReadFault() {
		t.Fatalf("gc after %d uncommitted transactions opens as many files", transactions)
	}
	must.Do(t, err)
}

// wideRows is how many rows of 1 kB newWideTable makes. A commit that edits all of them is still small.
const wideRows = 150

func newWideTable(t *testing.T, opts repo.Options) (*repo.Repo, *faultfs.FS) {
	fs, rng := faultfs.New(), rand.NewChaCha8([32]byte{})
	r := repotest.Init(t, fs, opts)
	lines, noise := make([]string, wideRows), make([]byte, 1000)
	for i := range lines {
		_, _ = rng.Read(noise)
		lines[i] = fmt.Sprintf(`{"op":"put","table":"t","key":"k%d","fields":{"a":"%x","b":"%x"}}`, i, noise[:500], noise[500:])
	}
	repotest.Apply(t, r, lines...)
	return r, fs
}

func editWideTable(t *testing.T, r *repo.Repo, n int) {
	lines := make([]string, wideRows)
	for i := range lines {
		lines[i] = repotest.PutLine(fmt.Sprint("k", i), n)
	}
	repotest.Apply(t, r, lines...)
}

// beforeShrinking returns a folder whose next commit sorts its packs, and the number of its commits.
func beforeShrinking(t *testing.T, opts repo.Options) (*faultfs.FS, int) {
	r, fs := newWideTable(t, opts)
	for n := range 40 {
		editWideTable(t, r, n)
		before := fs.Clone()
		repotest.Commit(t, r, "edit")
		if folderBytes(t, fs, plumbing.PacksFolder) < folderBytes(t, before, plumbing.PacksFolder)/3 {
			return before, n
		}
	}
	t.Fatal("the packs have not shrunk")
	return nil, 0
}

func TestHistoryShrinksByItself(t *testing.T) {
	ctx, opts := t.Context(), repotest.Options(t)
	start, commits := beforeShrinking(t, opts)
	open := func(t *testing.T, fs *faultfs.FS, opts repo.Options) *repo.Repo {
		r, err := repo.Open(fs, opts)
		must.Do(t, err)
		t.Cleanup(func() { _ = r.Close() })
		return r
	}

	t.Run("beside a backup and a reader, and keeps what undo needs", func(t *testing.T) {
		fs := start.Clone()
		writer, reader, watched, hasCommitted := open(t, fs, opts), open(t, fs, opts), opts, false
		repotest.Head(t, reader)
		watched.Progress = func(p plumbing.Progress) {
			if p.Phase == "copying" && p.Done > p.Total*3/4 && !hasCommitted { // the backup has released the lock
				hasCommitted = true
				repotest.Commit(t, writer, "edit")
			}
		}
		_, err := backup.Copy(ctx, backup.FromRepository(open(t, fs, watched).Inside()), backup.ToFile(faultfs.New(), "a.backup"))
		if err != nil || !hasCommitted {
			t.Fatalf("backup: %v; commit: %t", err, hasCommitted)
		}
		repotest.Verify(t, reader)
		_, err = writer.UndoMany(ctx, repo.UndoRequest{Count: 6})
		must.Do(t, err)
		repotest.WantField(t, reader, "k0", "n", fmt.Sprint(commits-3))
	})

	t.Run("through a fault at every write", func(t *testing.T) {
		rng := random.New(t)
		for n, isDone := 0, false; !isDone; n += tier.Stride(t) {
			for _, plan := range []faultfs.Plan{faultfs.CrashAt(n), faultfs.FailAt(n, faultfs.ErrNoSpace, 100)} {
				fs := start.Clone()
				failing, err := repo.Open(fs, opts) // open would keep all of them until the end
				must.Do(t, err)
				fs.SetPlan(plan)
				made, err := failing.Commit(ctx, repo.CommitRequest{Message: "edit"})
				isDone = n > fs.Ops()

				r, openErr := repo.Open(fs.CrashClone(rng), opts)
				must.Do(t, openErr)
				if err == nil && repotest.Head(t, r) != made.Block {
					t.Fatalf("a fault at operation %d has lost the commit", n)
				}
				repotest.Put(t, r, "later", "n", 1)
				repotest.WantField(t, r, "k0", "n", fmt.Sprint(commits))
				repotest.Sound(t, r)
				_, _ = failing.Close(), r.Close()
			}
		}
	})

	t.Run("in a daemon that is never quiet", func(t *testing.T) {
		fs, served := start.Clone(), opts
		served.Daemon = true
		r := open(t, fs, served)
		repotest.Commit(t, r, "edit")
		editWideTable(t, r, 100)
		repotest.Commit(t, r, "edit")
		before := folderBytes(t, fs, plumbing.PacksFolder)
		_, err := maintenance.JoinPacks(ctx, r.Inside(), maintenance.ManyPacks)
		must.Do(t, err)
		if size := folderBytes(t, fs, plumbing.PacksFolder); before < 4<<20 || size > 2<<20 {
			t.Errorf("%d bytes of packs became %d", before, size)
		}
		repotest.Sound(t, r)
	})
}

func TestVersionsOfAStoredFileShrinkByThemselves(t *testing.T) {
	fs, content := faultfs.New(), make([]byte, 100<<10)
	r := repotest.Init(t, fs, repotest.Options(t))
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	for range 45 {
		content[0]++
		w, err := blobstore.NewWriter(t.Context(), r.Inside())
		must.Do(t, err)
		_, err = w.Store(bytes.NewReader(content))
		must.Do(t, err)
		must.Do(t, w.Flush())
		w.Close()
	}
	if n := folderBytes(t, fs, plumbing.ContentsFolder); n > 1<<20 {
		t.Errorf("the contents have %d bytes", n)
	}
}
