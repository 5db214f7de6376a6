package api_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/backup"
	"aergo/ops/plumbing"
	"aergo/ops/sharing"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/store"
)

// restoreAndCheck restores a backup into a new file system, opens the repository and checks its integrity.
func restoreAndCheck(t *testing.T, opts repo.Options, from *backup.ArchiveFolder) *repo.Repo {
	t.Helper()
	to := faultfs.New()
	must.Do(t, restoreInto(t, from, to))
	r, err := repo.Open(to, opts)
	must.Do(t, err)
	f, err := r.Fsck(t.Context())
	must.Do(t, err)
	if len(f.Problems) > 0 || f.TornBytes > 0 {
		t.Fatalf("a restored repository has %+v", f)
	}
	repotest.Sound(t, r)
	return r
}

// TestRestoreKeepsGrantsAndUncommittedWork backs up a repository with identities, grants, uncommitted
// transactions and accepted submissions, and checks that all of them are restored.
func TestRestoreKeepsGrantsAndUncommittedWork(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := w.Init("a", "ada")
	w.Change(r, repotest.Added("bob"), repotest.Granted("bob", "*", 1))
	repotest.Put(t, r, "first", "n", 1)
	repotest.Apply(t, r, repotest.PutLine("pending", 2))
	repotest.Submit(t, r, repotest.Draft(t, r, "master", repotest.PutLine("accepted", 3)))
	to := faultfs.New()
	made, err := backup.Copy(t.Context(), backup.FromRepository(r.Inside()), backup.ToFile(to, "a.backup"))
	must.Do(t, err)
	from, err := backup.OpenArchive(to, made.Archive)
	must.Do(t, err)
	again := restoreAndCheck(t, w.Options("ada"), from)
	repotest.WantField(t, again, "pending", "n", "2")
	people, err := again.Directory(t.Context())
	must.Do(t, err)
	if len(people.Identities) != 1 || len(people.Grants) != 1 {
		t.Errorf("the Directory has %+v", people)
	}
	sealed, err := again.SealSubmissions(t.Context(), "master")
	must.Do(t, err)
	if sealed.Batches != 1 {
		t.Errorf("%d submissions are back", sealed.Batches)
	}
	if _, err := again.Undo(t.Context()); err != nil {
		t.Errorf("undo in a restored repository: %v", err)
	}
	must.Do(t, errors.Join(r.Close(), again.Close()))
}

// TestBackupsWhileInUse takes backups into one folder while commits and garbage collections run. Each backup
// must hold a consistent state, and unchanged packs must not be copied again.
func TestBackupsWhileInUse(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorldOnDisk(t)
	r := w.Init("a", "ada")
	const rounds = 40
	var working sync.WaitGroup
	working.Go(func() {
		for i := range rounds {
			repotest.Put(t, r, fmt.Sprint("row ", i), "n", i)
			if i%10 == 9 {
				_, err := r.GC(t.Context())
				must.Do(t, err)
			}
		}
	})
	other, err := repo.Open(w.Paths["a"], w.Options("ada", "a"))
	must.Do(t, err)
	to := faultfs.New()
	for range 12 {
		_, err := backup.Copy(t.Context(), backup.FromRepository(other.Inside()), backup.ToSeries(to, 8))
		must.Do(t, err)
	}
	working.Wait()
	last, err := backup.Copy(t.Context(), backup.FromRepository(other.Inside()), backup.ToSeries(to, 8))
	must.Do(t, err)
	numbers, err := backup.SeriesNumbers(to)
	must.Do(t, err)
	if len(numbers) != 8 {
		t.Errorf("%d backups are kept", len(numbers))
	}
	for _, n := range numbers {
		from, err := backup.OpenArchive(to, backup.SeriesName(n))
		must.Do(t, err)
		again := restoreAndCheck(t, w.Options("ada"), from)
		if backup.SeriesName(n) == last.Archive {
			repotest.WantField(t, again, fmt.Sprint("row ", rounds-1), "n", fmt.Sprint(rounds-1))
		}
		must.Do(t, again.Close())
	}
	next, err := backup.Copy(t.Context(), backup.FromRepository(other.Inside()), backup.ToSeries(to, 8))
	must.Do(t, err)
	from, err := backup.OpenArchive(to, next.Archive)
	must.Do(t, err)
	packs := int64(0)
	for _, e := range from.Manifest.Files {
		if e.Beside != "" {
			packs += e.Bytes
		}
	}
	if packs == 0 || next.CopiedBytes != next.Bytes-packs {
		t.Errorf("%d of %d bytes are copied, with %d of packs that have not changed", next.CopiedBytes, next.Bytes, packs)
	}
	must.Do(t, errors.Join(other.Close(), r.Close()))
}

// TestCrashedBackupLeavesRestorableBackup crashes a backup at each write in turn. The newest complete backup
// must be restorable, and the next backup must succeed.
func TestCrashedBackupLeavesRestorableBackup(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := w.Init("a", "ada")
	repotest.Put(t, r, "first", "n", 1)
	before := faultfs.New()
	_, err := backup.Copy(t.Context(), backup.FromRepository(r.Inside()), backup.ToSeries(before, 0))
	must.Do(t, err)
	repotest.Put(t, r, "second", "n", 2)
	for n, done := 0, false; !done; n++ {
		to := before.Clone()
		to.SetPlan(faultfs.CrashAt(n))
		_, err := backup.Copy(t.Context(), backup.FromRepository(r.Inside()), backup.ToSeries(to, 1))
		done = err == nil
		after := to.SyncedClone()
		newest, err := backup.OpenNewest(after)
		must.Do(t, err)
		again := restoreAndCheck(t, w.Options("ada"), newest)
		repotest.WantField(t, again, "first", "n", "1")
		must.Do(t, again.Close())
		_, err = backup.Copy(t.Context(), backup.FromRepository(r.Inside()), backup.ToSeries(after, 1))
		must.Do(t, err)
	}
	must.Do(t, r.Close())
}

// TestDamagedBackupsNeverRestoreWrongContents flips a bit in every 37th byte of a backup in turn. A restore
// must either fail or produce the original contents, beside its own mark.
func TestDamagedBackupsNeverRestoreWrongContents(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := w.Init("a", "ada")
	repotest.Put(t, r, "first", "n", 1)
	to := faultfs.New()
	_, err := backup.Copy(t.Context(), backup.FromRepository(r.Inside()), backup.ToFile(to, "a.backup"))
	must.Do(t, err)
	whole := repotest.ReadFile(t, to, "a.backup")
	opened, err := backup.OpenArchive(to, "a.backup")
	must.Do(t, err)
	want := contents(t, opened)
	for at := 0; at < len(whole); at += 37 {
		bad := faultfs.New()
		data := append([]byte{}, whole...)
		data[at] ^= 4
		repotest.WriteFile(t, bad, "a.backup", data)
		from, err := backup.OpenArchive(bad, "a.backup")
		if err != nil {
			continue
		}
		folder := faultfs.New()
		if restoreInto(t, from, folder) != nil {
			continue
		}
		must.Do(t, folder.Remove(plumbing.SkipsNumbersFile))
		if contents(t, folder) != want {
			t.Fatalf("byte %d: something wrong is restored", at)
		}
	}
	must.Do(t, r.Close())
}

// An archive serves as the folder of a repository, so it must behave as a billy.Filesystem does.
func TestArchiveIsAReadOnlyFolder(t *testing.T) {
	t.Parallel()
	to := faultfs.New()
	_, err := backup.Copy(t.Context(), backup.FromRepository(repotest.New(t).Inside()), backup.ToFile(to, "a.backup"))
	must.Do(t, err)
	archive, err := backup.OpenArchive(to, "a.backup")
	must.Do(t, err)

	name := archive.Join(".", plumbing.ConfigFile)
	f, err := archive.Open(name)
	must.Do(t, err)
	must.Do(t, errors.Join(f.Lock(), f.Unlock()))
	if f.Name() != plumbing.ConfigFile {
		t.Errorf("the file is called %q", f.Name())
	}
	if _, err := archive.Readlink(name); err == nil {
		t.Error("a plain file was read as a link")
	}
	for _, err := range []error{f.Truncate(0), archive.Remove(name), archive.Rename(name, "other")} {
		if !errors.Is(err, os.ErrPermission) {
			t.Errorf("a change gives %v", err)
		}
	}
	must.Do(t, f.Close())
}

func contents(t *testing.T, fs billy.Filesystem) string { return repotest.Snapshot(t, fs) }

// TestBundlesCanBeClonedAndPulledFrom writes one branch and its tag to a bundle file, then clones and pulls
// from the bundle.
func TestBundlesCanBeClonedAndPulledFrom(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := w.Init("a", "ada")
	repotest.Put(t, r, "first", "n", 1)
	_, err := r.CreateTag(t.Context(), "v1", "", "")
	must.Do(t, err)
	repotest.CheckoutNew(t, r, "other")
	repotest.Put(t, r, "elsewhere", "n", 2)
	to := faultfs.New()
	out, err := backup.BundleFor(t.Context(), r.Inside(), to, "a.bundle", nil, "master")
	must.Do(t, err)
	if len(out.Branches) != 1 || len(out.Tags) != 1 {
		t.Errorf("the bundle has %+v", out)
	}
	infos, err := to.ReadDir("")
	must.Do(t, err)
	if len(infos) != 1 {
		t.Errorf("%d files are left", len(infos))
	}
	from, err := backup.OpenArchive(to, "a.bundle")
	must.Do(t, err)
	w.Paths["a.bundle"] = from
	c := w.Clone("a.bundle", "c", "bob")
	repotest.WantField(t, c, "first", "n", "1")
	repotest.Sound(t, c)
	repotest.Checkout(t, r, "master")
	repotest.Put(t, r, "later", "n", 3)
	_, err = backup.BundleFor(t.Context(), r.Inside(), to, "a.bundle", nil)
	must.Do(t, err)
	w.Paths["a.bundle"], err = backup.OpenArchive(to, "a.bundle")
	must.Do(t, err)
	_, err = c.Pull(t.Context(), repo.PullRequest{})
	must.Do(t, err)
	repotest.WantField(t, c, "later", "n", "3")
	must.Do(t, r.Close())
}

// readOnlyLock is the lock of a folder in which this user may only read.
type readOnlyLock struct{}

func (readOnlyLock) Acquire(context.Context, func(string)) (func(), error) {
	return nil, os.ErrPermission
}

// TestBackupByReader checks that a user without write access gets a hint to clone instead, and that no
// partial backup is left behind.
func TestBackupByReader(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	repotest.Put(t, w.Init("a", "ada"), "first", "n", 1)
	opts := w.Options("bob")
	opts.Lock = readOnlyLock{}
	r, err := repo.Open(w.Paths["a"], opts)
	must.Do(t, err)
	to := faultfs.New()
	_, err = backup.Copy(t.Context(), backup.FromRepository(r.Inside()), backup.ToFile(to, "a.backup"))
	var h interface{ Hint() string }
	if !errors.Is(err, os.ErrPermission) || !errors.As(err, &h) || !strings.Contains(h.Hint(), "aergo clone") {
		t.Errorf("the backup gives %v", err)
	}
	if left, err := to.ReadDir("."); err != nil || len(left) > 0 {
		t.Errorf("it has left %v, %v", left, err)
	}
}

// TestNamesMayLookLikeLeftovers backs up and bundles a branch whose name has the suffix of a temporary file.
func TestNamesMayLookLikeLeftovers(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := w.Init("a", "ada")
	repotest.CheckoutNew(t, r, "prices.new")
	repotest.Put(t, r, "committed", "n", 1)
	repotest.Apply(t, r, repotest.PutLine("pending", 2))

	to := faultfs.New()
	_, err := backup.Copy(t.Context(), backup.FromRepository(r.Inside()), backup.ToFile(to, "a.backup"))
	must.Do(t, err)
	from, err := backup.OpenArchive(to, "a.backup")
	must.Do(t, err)
	again := restoreAndCheck(t, w.Options("ada"), from)
	defer again.Close()
	repotest.WantField(t, again, "committed", "n", "1")
	repotest.WantField(t, again, "pending", "n", "2")

	_, err = backup.BundleFor(t.Context(), r.Inside(), to, "a.bundle", nil)
	must.Do(t, err)
	w.Paths["a.bundle"], err = backup.OpenArchive(to, "a.bundle")
	must.Do(t, err)
	repotest.WantField(t, w.Clone("a.bundle", "c", "bob"), "committed", "n", "1")
}

// damagePack flips a bit in the first shared pack of the backup with the given number in a backup folder.
func damagePack(t *testing.T, fs billy.Filesystem, number uint64) {
	t.Helper()
	a, err := backup.OpenArchive(fs, backup.SeriesName(number))
	must.Do(t, err)
	at := slices.IndexFunc(a.Manifest.Files, func(e backup.Entry) bool { return e.Beside != "" })
	name := a.Manifest.Files[at].Beside
	data := repotest.ReadFile(t, fs, name)
	data[len(data)/2] ^= 1
	repotest.WriteFile(t, fs, name, data)
}

func TestBackupRepairsTheSharedPacks(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := w.Init("a", "ada")
	repotest.Put(t, r, "first", "n", 1)
	to := faultfs.New()
	_, err := backup.Copy(t.Context(), backup.FromRepository(r.Inside()), backup.ToSeries(to, 0))
	must.Do(t, err)
	damagePack(t, to, 1)

	_, err = backup.Copy(t.Context(), backup.FromRepository(r.Inside()), backup.ToSeries(to, 0))
	must.Do(t, err)
	for _, n := range []uint64{1, 2} {
		from, err := backup.OpenArchive(to, backup.SeriesName(n))
		must.Do(t, err)
		must.Do(t, restoreAndCheck(t, w.Options("ada"), from).Close())
	}
	must.Do(t, r.Close())
}

func TestDamagedBackupsDoNotCountAsKept(t *testing.T) {
	t.Parallel()
	r := repotest.New(t)
	to := faultfs.New()
	backUp := func(n int) {
		repotest.Put(t, r, "row", "n", n)
		_, err := backup.Copy(t.Context(), backup.FromRepository(r.Inside()), backup.ToSeries(to, 2))
		must.Do(t, err)
	}
	backUp(1)
	backUp(2)
	damagePack(t, to, 2)
	backUp(3)
	repotest.WriteFile(t, to, backup.SeriesName(3), []byte("cut off"))
	backUp(4)
	if numbers, _ := backup.SeriesNumbers(to); len(numbers) != 4 {
		t.Fatalf("backups %v are left, want all, since only two are intact", numbers)
	}

	backUp(5)
	if numbers, _ := backup.SeriesNumbers(to); !slices.Equal(numbers, []uint64{4, 5}) {
		t.Errorf("backups %v are left, want 4 and 5", numbers)
	}
}

func TestNoBackupOfARepositoryThatLacksObjects(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := w.Init("a", "ada")
	repotest.Put(t, r, "first", "n", 1)
	must.Do(t, r.Close())
	repotest.Lose(t, w.Paths["a"], object.KindChunk)

	r, err := repo.Open(w.Paths["a"], w.Options("ada"))
	must.Do(t, err)
	defer r.Close()
	from := backup.FromRepository(r.Inside())
	if _, err := backup.Copy(t.Context(), from, backup.ToSeries(faultfs.New(), 1)); !errors.Is(err, store.ErrCorrupt) {
		t.Errorf("got %v", err)
	}
}

func TestARestoredNodeIsMarkedOnce(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := w.Init("a", "ada")
	config := r.Inside().Config()
	config.Network = true
	must.Do(t, plumbing.WriteConfig(w.Paths["a"], config))
	to := faultfs.New()
	_, err := backup.Copy(t.Context(), backup.FromRepository(r.Inside()), backup.ToFile(to, "a.backup"))
	must.Do(t, err)
	from, err := backup.OpenArchive(to, "a.backup")
	must.Do(t, err)

	if err := restoreInto(t, from, faultfs.New()); !errors.Is(err, sharing.ErrUnfit) {
		t.Errorf("restoring a node into a store: %v", err)
	}
	folder := filepath.Join(t.TempDir(), "node")
	_, err = backup.Copy(t.Context(), backup.FromArchive(from), backup.ToFolder(folder, durable.KeepGroup))
	must.Do(t, err)
	again, err := repo.Open(durable.Disk(folder), w.Options("ada"))
	must.Do(t, err)
	defer again.Close()
	first, err := backup.RestoreMark(again.Inside())
	must.Do(t, err)
	must.Do(t, backup.RemoveRestoreMark(again.Inside()))
	second, err := backup.RestoreMark(again.Inside())
	must.Do(t, err)
	if first == "" || second != "" {
		t.Errorf("the marks are %q and %q", first, second)
	}
}

// restoreInto restores a backup into an empty file system, as into an object store.
func restoreInto(t *testing.T, from *backup.ArchiveFolder, to billy.Filesystem) error {
	_, err := backup.Copy(t.Context(), backup.FromArchive(from), toStore(to))
	return err
}

// Before version 0.5, only the configuration inside a backup said whose it is.
func TestOldBackupsAreRemovedOnlyByTheirOwnRepository(t *testing.T) {
	t.Parallel()
	w, series := repotest.NewWorld(t), faultfs.New()
	r := w.Init("a", "ada")
	w.Init("b", "bob")
	own, other := repotest.ReadFile(t, w.Paths["a"], plumbing.ConfigFile), repotest.ReadFile(t, w.Paths["b"], plumbing.ConfigFile)
	for i, config := range [...][]byte{other, []byte("unreadable"), own} {
		writeOldBackup(t, series, uint64(i+1), config)
	}

	_, err := backup.Copy(t.Context(), backup.FromRepository(r.Inside()), backup.ToSeries(series, 1))
	must.Do(t, err)
	if numbers, _ := backup.SeriesNumbers(series); !slices.Equal(numbers, []uint64{1, 2, 4}) {
		t.Errorf("backups %v are left, want 1, 2 and 4", numbers)
	}
}

// writeOldBackup adds a backup to a series that has only a configuration, and a manifest like those of early
// releases.
func writeOldBackup(t *testing.T, series billy.Filesystem, number uint64, config []byte) {
	t.Helper()
	w, err := backup.CreateArchive(series, backup.SeriesName(number), backup.Kind, time.Unix(0, 0))
	must.Do(t, err)
	must.Do(t, errors.Join(w.Add(plumbing.ConfigFile, bytes.NewReader(config), int64(len(config))), w.Close()))
}

func TestNoCopyOverwritesTheRemainsOfARepository(t *testing.T) {
	t.Parallel()
	to := faultfs.New()
	repotest.WriteFile(t, to, "pools/master/00000001", []byte("the only copy"))
	want := contents(t, to)
	_, err := backup.Copy(t.Context(), backup.FromRepository(repotest.New(t).Inside()), toStore(to))
	if !errors.Is(err, repo.ErrExists) || contents(t, to) != want {
		t.Errorf("the copy ends with %v", err)
	}
}
