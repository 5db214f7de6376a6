package backup

import (
	"os"
	"path"
	"slices"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/archive"
	"aergo/ops/plumbing"
	"aergo/repo/durable"
)

// prune retains the newest intact backups in a folder, as many as keep says, and removes all older backups. A
// damaged backup does not count, so that it never takes the place of a backup that can be restored.
func prune(fs billy.Filesystem, keep int, verifier *archive.Verifier) (removed int, err error) {
	numbers, err := archive.SeriesNumbers(fs)
	if err != nil {
		return 0, err
	}
	if len(numbers) <= keep {
		return RemoveBefore(fs, "")
	}

	for _, n := range slices.Backward(numbers) {
		a, err := archive.Open(fs, archive.SeriesName(n))
		if err == nil {
			err = verifier.Verify(a)
		}
		if archive.IsBroken(err) {
			continue
		}
		if err != nil {
			return 0, err
		}
		keep--
		if keep == 0 {
			return RemoveBefore(fs, archive.SeriesName(n))
		}
	}
	return RemoveBefore(fs, "")
}

// RemoveBefore removes the backups in a folder that are older than the archive named oldest, and the packs
// that the remaining backups do not need.
func RemoveBefore(fs billy.Filesystem, oldest string) (removed int, err error) {
	numbers, err := archive.SeriesNumbers(fs)
	if err != nil {
		return 0, err
	}
	needed := map[string]bool{}
	for _, n := range numbers {
		if archive.SeriesName(n) < oldest {
			if err := fs.Remove(archive.SeriesName(n)); err != nil {
				return removed, err
			}
			removed++
			continue
		}
		a, err := archive.Open(fs, archive.SeriesName(n))
		if archive.IsBroken(err) {
			continue // a broken backup needs no packs
		}
		if err != nil {
			return removed, err
		}
		for _, e := range a.Manifest.Files {
			needed[e.Beside] = true
		}
	}
	return removed, removePacks(fs, needed)
}

// removePacks removes the packs of a folder of backups that are not needed.
func removePacks(fs billy.Filesystem, needed map[string]bool) error {
	for _, folder := range [...]string{plumbing.PacksFolder, plumbing.ContentsFolder} {
		infos, err := durable.List(fs, folder)
		if err := plumbing.Ignore(err, os.ErrNotExist); err != nil {
			return err
		}
		for _, info := range infos {
			name := path.Join(folder, info.Name())
			if needed[name] {
				continue
			}
			if err := fs.Remove(name); err != nil {
				return err
			}
		}
	}
	return nil
}
