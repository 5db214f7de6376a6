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

// prune removes the backups of a host that are older than the newest keep restorable ones, and then the parts
// of the repositories' series that the remaining backups do not need. The newest backup has just been
// checked.
func (c *backupJob) prune(ctx context.Context, keep int) (removed int, err error) {
	disk := durable.Disk(c.into)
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
	needed, err := findOldestNeeded(c.into, numbers[first:])
	if err != nil {
		return 0, err
	}

	for _, n := range numbers[:first] {
		if err := disk.Remove(archive.SeriesName(n)); err != nil {
			return removed, err
		}
		removed++
	}
	return removed, pruneSeries(c.into, needed)
}

// isRestorable reports whether an earlier backup is complete and intact, and has the keys of its
// repositories.
func (c *backupJob) isRestorable(ctx context.Context, name string, verifier *archive.Verifier) (bool, error) {
	held, all, err := openArchive(c.into, name)
	if err != nil || all.Incomplete {
		return false, ignoreBroken(err)
	}
	keys, err := c.readKeys(ctx, held)
	if err != nil {
		return false, ignoreBroken(err)
	}
	// Version 0.3 made backups without looking at their keys. Those count if they have today's keys.
	lacks := func(required requiredKey) bool { return c.keys.has(required) && !keys.has(required) }
	if !all.KeysChecked && slices.ContainsFunc(c.required, lacks) {
		return false, nil
	}

	for _, r := range all.Repositories {
		if r.Store != nil {
			continue
		}
		copied, err := archive.Open(durable.Disk(seriesDir(c.into, r.Name)), r.Archive)
		if err == nil {
			err = verifier.Verify(copied)
		}
		if err != nil {
			return false, ignoreBroken(err)
		}
	}
	return true, nil
}

// ignoreBroken returns nil for an error that means that a backup is damaged, or that a part of it is missing.
func ignoreBroken(err error) error {
	if archive.IsBroken(err) || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// findOldestNeeded returns the oldest archive that some backups of a host need, by the folder of its series.
func findOldestNeeded(folder string, numbers []uint64) (map[string]string, error) {
	oldest := map[string]string{}
	for _, n := range slices.Backward(numbers) {
		_, held, err := openArchive(folder, archive.SeriesName(n))
		if ignoreBroken(err) != nil {
			return nil, err
		}
		for _, r := range held.Repositories {
			// A later backup has an earlier copy if the repository was damaged, and its last copy too.
			series := seriesDir(folder, r.Name)
			if known, ok := oldest[series]; !ok || r.Archive < known {
				oldest[series] = r.Archive
			}
		}
	}
	return oldest, nil
}

// pruneSeries removes from each series the archives before the oldest that is needed, and removes the series
// of which none is.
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
