package hostbackup

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"aergo/ops/archive"
	"aergo/ops/backup"
	"aergo/repo/durable"
)

// prune retains the newest restorable backups of a host, up to the number keep, and removes all older
// backups. It then removes the repositories' archives that the remaining backups do not need. The newest
// backup has just been checked.
func (c *backupJob) prune(ctx context.Context, keep int) (removed int, err error) {
	disk := durable.Disk(c.dest)
	numbers, err := archive.SeriesNumbers(disk)
	if err != nil || keep == 0 || len(numbers) <= keep {
		return 0, err
	}

	var verifier archive.Verifier
	first := len(numbers) - 1 // the oldest backup that stays
	for kept := 1; kept < keep && first > 0; {
		first--
		isRestorable, err := c.isRestorable(ctx, archive.SeriesName(numbers[first]), &verifier)
		if err != nil {
			return 0, err
		}
		if isRestorable {
			kept++
		}
	}
	needed, err := findOldestNeeded(c.dest, numbers[first:])
	if err != nil {
		return 0, err
	}

	for _, n := range numbers[:first] {
		if err := disk.Remove(archive.SeriesName(n)); err != nil {
			return removed, err
		}
		removed++
	}
	return removed, pruneSeries(c.dest, needed)
}

// isRestorable reports whether an earlier backup is complete and intact, and has the keys of its
// repositories.
func (c *backupJob) isRestorable(ctx context.Context, name string, verifier *archive.Verifier) (bool, error) {
	hostArchive, all, err := openArchive(c.dest, name)
	if err != nil || all.Incomplete {
		return false, ignoreBroken(err)
	}
	keys, err := c.readKeys(ctx, hostArchive)
	if err != nil {
		return false, ignoreBroken(err)
	}
	// Version 0.3 of aergo did not check that a backup contains the required keys. Such a backup counts as
	// restorable only if it has every required key that the new backup has.
	lacks := func(required requiredKey) bool { return c.keys.has(required) && !keys.has(required) }
	if !all.KeysChecked && slices.ContainsFunc(c.required, lacks) {
		return false, nil
	}

	for _, r := range all.Repositories {
		if r.Store != nil {
			continue
		}
		copied, err := archive.Open(durable.Disk(seriesDir(c.dest, r.Name)), r.Archive)
		if err == nil {
			err = verifier.Verify(copied)
		}
		if err != nil {
			return false, ignoreBroken(err)
		}
	}
	return true, nil
}

// ignoreBroken returns nil if err means that a backup is damaged or partly missing, and err otherwise.
func ignoreBroken(err error) error {
	if archive.IsBroken(err) || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// findOldestNeeded returns, for each folder that holds a repository's backups, the oldest archive in that
// folder that is still needed by one of the host backups with the given numbers.
func findOldestNeeded(folder string, numbers []uint64) (map[string]string, error) {
	oldest := map[string]string{}
	for _, n := range slices.Backward(numbers) {
		_, hostIndex, err := openArchive(folder, archive.SeriesName(n))
		if ignoreBroken(err) != nil {
			return nil, err
		}
		for _, r := range hostIndex.Repositories {
			// Take the minimum over all backups. A later backup can refer to an older archive of a repository
			// than an earlier backup does. That happens if both the repository and its newest archive were
			// damaged.
			series := seriesDir(folder, r.Name)
			if known, ok := oldest[series]; !ok || r.Archive < known {
				oldest[series] = r.Archive
			}
		}
	}
	return oldest, nil
}

// pruneSeries removes from each repository's series the archives before the oldest needed one. A series that
// is not in needed is removed entirely.
func pruneSeries(folder string, needed map[string]string) error {
	return filepath.WalkDir(filepath.Join(folder, repositoriesFolder), func(at string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil || d.Name() != seriesFolder {
			return err
		}

		oldest, isNeeded := needed[at]
		if isNeeded {
			_, err = backup.RemoveBefore(durable.Disk(at), oldest)
		} else {
			err = os.RemoveAll(at)
		}
		if err != nil {
			return err
		}
		return fs.SkipDir
	})
}
