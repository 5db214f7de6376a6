package api_test

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/access"
	"aergo/ops/backup"
	"aergo/ops/plumbing"
	"aergo/ops/synced"
	"aergo/repo"
)

// failEachRead calls run on copies of a disk, each of which fails another read, and last on one that fails
// none. It passes each copy, which works again, and the error of run to check.
func failEachRead(t *testing.T, before *faultfs.FS, run func(*faultfs.FS) error, check func(*faultfs.FS, error) error) {
	t.Helper()
	for n, hasFailed := 0, true; hasFailed; n++ {
		disk := before.Clone()
		disk.FailRead(n)
		err := run(disk)
		hasFailed = disk.EndReadFault()
		if wrong := check(disk, err); wrong != nil {
			t.Fatalf("read %d fails, and the command says %v: %v", n, err, wrong)
		}
	}
}

// withRepository opens the repository on a disk, calls fn and closes it, as a command does.
func withRepository(disk *faultfs.FS, opts repo.Options, fn func(*repo.Repo) error) error {
	r, err := repo.Open(disk, opts)
	if err != nil {
		return err
	}
	return errors.Join(fn(r), r.Close())
}

// newBusyDisk returns the disk of a repository with a branch, a tag, a stash, uncommitted work and a
// submission.
func newBusyDisk(t *testing.T, opts repo.Options) *faultfs.FS {
	t.Helper()
	disk := faultfs.New()
	r := repotest.Init(t, disk, opts)
	repotest.Put(t, r, "first", "n", 1)
	_, err := r.CreateTag(t.Context(), "v1", "", "a tag")
	must.Do(t, err)
	repotest.CheckoutNew(t, r, "side")
	repotest.Put(t, r, "second", "n", 2)
	repotest.Apply(t, r, repotest.PutLine("stashed", 3))
	_, err = r.StashPending(t.Context())
	must.Do(t, err)
	repotest.Apply(t, r, repotest.PutLine("pending", 4))
	repotest.Submit(t, r, repotest.Draft(t, r, "master", repotest.PutLine("accepted", 5)))
	return disk.Clone()
}

func toStore(disk billy.Filesystem) backup.Destination {
	return backup.ToStore(disk, plumbing.Options{Actor: access.LocalUser()})
}

// sameOrFailed returns an error if a command has succeeded with another result than want.
func sameOrFailed[T any](failure error, got, want T) error {
	if failure == nil && !reflect.DeepEqual(got, want) {
		return fmt.Errorf("the result is\n%v\nand not\n%v", got, want)
	}
	return nil
}

func TestFailedReadLeavesNothingOutOfACopy(t *testing.T) {
	t.Parallel()
	opts := repotest.Options(t)
	before := newBusyDisk(t, opts)
	opts.Clock = func() time.Time { return time.Unix(2e9, 0) }
	copyTo := func(r *repo.Repo, to backup.Destination) error {
		_, err := backup.Copy(t.Context(), backup.FromRepository(r.Inside()), to)
		return err
	}

	for name, write := range map[string]func(*repo.Repo, *faultfs.FS) error{
		"backup": func(r *repo.Repo, to *faultfs.FS) error { return copyTo(r, backup.ToFile(to, "a.tar")) },
		"copy":   func(r *repo.Repo, to *faultfs.FS) error { return copyTo(r, toStore(to)) },
	} {
		t.Run(name, func(t *testing.T) {
			var to *faultfs.FS
			run := func(from *faultfs.FS) error {
				to = faultfs.New()
				return withRepository(from, opts, func(r *repo.Repo) error { return write(r, to) })
			}
			must.Do(t, run(before.Clone()))
			want := contents(t, to)
			failEachRead(t, before, run, func(_ *faultfs.FS, err error) error { return sameOrFailed(err, contents(t, to), want) })
		})
	}
}

func TestFailedReadLeavesNothingOutOfABundle(t *testing.T) {
	t.Parallel()
	opts := repotest.Options(t)
	before := newBusyDisk(t, opts)
	var got backup.BundleResult
	run := func(from *faultfs.FS) error {
		return withRepository(from, opts, func(r *repo.Repo) (err error) {
			got, err = backup.BundleFor(t.Context(), r.Inside(), faultfs.New(), "a.bundle", nil)
			return err
		})
	}
	must.Do(t, run(before.Clone()))
	want := got
	failEachRead(t, before, run, func(_ *faultfs.FS, err error) error { return sameOrFailed(err, got, want) })
}

func TestFailedReadOverwritesNoRepository(t *testing.T) {
	t.Parallel()
	r, before := repotest.New(t), newBusyDisk(t, repotest.Options(t))
	run := func(to *faultfs.FS) error {
		_, err := backup.Copy(t.Context(), backup.FromRepository(r.Inside()), toStore(to))
		return err
	}
	failEachRead(t, before, run, func(to *faultfs.FS, err error) error {
		if err == nil || contents(t, to) != contents(t, before) {
			return errors.New("the repository is overwritten")
		}
		return nil
	})
}

func TestFailedReadCostsNoKeptBackup(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r, other, before := w.Init("a", "ada"), w.Init("b", "bob"), faultfs.New()
	backUp := func(r *repo.Repo, to *faultfs.FS, keep int) error {
		_, err := backup.Copy(t.Context(), backup.FromRepository(r.Inside()), backup.ToSeries(to, keep))
		return err
	}
	must.Do(t, backUp(other, before, 0))
	for n := range 2 {
		must.Do(t, backUp(r, before, 0))
		repotest.Put(t, r, "row", "n", n)
	}

	failEachRead(t, before, func(to *faultfs.FS) error { return backUp(r, to, 2) }, func(to *faultfs.FS, failure error) error {
		numbers, err := backup.SeriesNumbers(to)
		must.Do(t, err)
		if !slices.Contains(numbers, 1) || !slices.Contains(numbers, 3) {
			return fmt.Errorf("backups %v are left", numbers)
		}
		for _, n := range numbers {
			left, err := backup.OpenArchive(to, backup.SeriesName(n))
			must.Do(t, err)
			if err := new(backup.Verifier).Verify(left); err != nil {
				return err
			}
		}
		return sameOrFailed(failure, numbers, []uint64{1, 3, 4})
	})
}

// A bad sector in an old backup must not keep the next one from being made.
func TestUnreadableBackupStopsNoLaterOne(t *testing.T) {
	t.Parallel()
	r, to := repotest.New(t), faultfs.New()
	for range 2 {
		_, err := backup.Copy(t.Context(), backup.FromRepository(r.Inside()), backup.ToSeries(unreadable{to, backup.SeriesName(1)}, 0))
		must.Do(t, err)
	}
}

// restoreNewest restores the newest backup of a series into an empty file system.
func restoreNewest(t *testing.T, series, to *faultfs.FS) error {
	from, err := backup.OpenNewest(series)
	if err != nil {
		return err
	}
	return restoreInto(t, from, to)
}

func TestFailedReadRestoresAllOrFailsAndBlamesNoBackup(t *testing.T) {
	t.Parallel()
	opts, series := repotest.Options(t), faultfs.New()
	must.Do(t, withRepository(newBusyDisk(t, opts), opts, func(r *repo.Repo) error {
		_, err := backup.Copy(t.Context(), backup.FromRepository(r.Inside()), backup.ToSeries(series, 0))
		return err
	}))
	var to *faultfs.FS
	run := func(from *faultfs.FS) error {
		to = faultfs.New()
		return restoreNewest(t, from, to)
	}
	must.Do(t, run(series))
	want := contents(t, to)

	failEachRead(t, series, run, func(_ *faultfs.FS, err error) error {
		if backup.IsBroken(err) {
			return errors.New("the backup is intact")
		}
		return sameOrFailed(err, contents(t, to), want)
	})
}

// In the backups of early releases, only the configuration says that the repository is a node.
func TestFailedReadRestoresNoNodeAsAPlainRepository(t *testing.T) {
	t.Parallel()
	folder, series := faultfs.New(), faultfs.New()
	config := repotest.New(t).Inside().Config()
	config.Network = true
	must.Do(t, plumbing.WriteConfig(folder, config))
	writeOldBackup(t, series, 1, repotest.ReadFile(t, folder, plumbing.ConfigFile))

	var to *faultfs.FS
	run := func(from *faultfs.FS) error {
		to = faultfs.New()
		return restoreNewest(t, from, to)
	}
	failEachRead(t, series, run, func(*faultfs.FS, error) error { return sameOrFailed(nil, contents(t, to), "") })
}

func TestFailedReadHidesNoRestoreMark(t *testing.T) {
	t.Parallel()
	opts, before := repotest.Options(t), faultfs.New()
	must.Do(t, backup.SetRestoreMark(repotest.Init(t, before, opts).Inside()))
	var made string
	run := func(disk *faultfs.FS) error {
		return withRepository(disk, opts, func(r *repo.Repo) (err error) {
			made, err = backup.RestoreMark(r.Inside())
			return err
		})
	}
	failEachRead(t, before, run, func(_ *faultfs.FS, err error) error { return sameOrFailed(err, made != "", true) })
}

// unreadable is a disk on which one file cannot be read.
type unreadable struct {
	*faultfs.FS
	name string
}

func (d unreadable) Open(name string) (billy.File, error) {
	f, err := d.FS.Open(name)
	if name == d.name {
		d.FailRead(0)
	}
	return f, err
}

// Only the copy may name a colleague's commits.
func TestFailedReadHidesNoConflictedCopyFromGC(t *testing.T) {
	t.Parallel()
	opts := repotest.Options(t)
	before := newBusyDisk(t, opts)
	text, err := util.ReadFile(before, "refs/branches/master")
	must.Do(t, err)
	must.Do(t, withRepository(before, opts, func(r *repo.Repo) error {
		repotest.Checkout(t, r, "master")
		repotest.Put(t, r, "later", "n", 6)
		return nil
	}))
	must.Do(t, util.WriteFile(before, "refs/branches/master-LAPTOP", text, 0o666))

	collect := func(disk *faultfs.FS) error {
		return withRepository(disk, opts, func(r *repo.Repo) error {
			_, err := r.GC(t.Context())
			return err
		})
	}
	if err := collect(before.Clone()); !errors.Is(err, synced.ErrCopies) {
		t.Fatalf("gc says %v, want %v", err, synced.ErrCopies)
	}
	failEachRead(t, before, collect, func(_ *faultfs.FS, err error) error {
		if err == nil {
			return errors.New("gc has overlooked the copy")
		}
		return nil
	})
}
