package hostbackup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"aergo/repo/archive"
	"aergo/repo/backup"
	"aergo/repo/durable"
)

// prune removes all but the newest backups of a host, and then what those do not need of the repositories'
// series.
func prune(folder string, keep int) (removed int, err error) {
	disk := durable.Disk(folder)
	numbers, err := archive.Numbers(disk)
	if err != nil || keep == 0 || len(numbers) <= keep {
		return 0, err
	}
	old, kept := numbers[:len(numbers)-keep], numbers[len(numbers)-keep:]

	first := map[string]string{} // the oldest archive that is needed, by the folder of its series
	for _, n := range slices.Backward(kept) {
		_, held, err := open(folder, archive.Numbered(n))
		if err != nil {
			return 0, err
		}
		for _, r := range held.Repositories {
			first[seriesOf(folder, r.Name)] = r.Archive
		}
	}

	for _, n := range old {
		if err := disk.Remove(archive.Numbered(n)); err != nil {
			return removed, err
		}
		removed++
	}

	return removed, filepath.WalkDir(filepath.Join(folder, repositoriesFolder), func(at string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil || d.Name() != seriesFolder {
			return err
		}
		if err := pruneSeries(at, first); err != nil {
			return err
		}
		return fs.SkipDir
	})
}

func pruneSeries(at string, first map[string]string) error {
	oldest, needed := first[at]
	if !needed {
		return os.RemoveAll(at)
	}

	numbers, err := archive.Numbers(durable.Disk(at))
	if i := slices.IndexFunc(numbers, func(n uint64) bool { return archive.Numbered(n) == oldest }); i > 0 {
		_, err = backup.Prune(durable.Disk(at), len(numbers)-i)
	}
	return err
}
