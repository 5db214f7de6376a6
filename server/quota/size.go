package quota

import (
	"io/fs"
	"path/filepath"
)

// sizeOf returns the total size of the files in a repository's folder, excluding spooled uploads and derived
// data. Files that disappear during the walk are skipped.
func sizeOf(folder string) (sizeBytes int64) {
	_ = filepath.WalkDir(folder, func(at string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case !d.IsDir():
			if info, err := d.Info(); err == nil {
				sizeBytes += info.Size()
			}
		case filepath.Dir(at) == folder && (d.Name() == "spool" || d.Name() == "derived"):
			return filepath.SkipDir
		}
		return nil
	})
	return sizeBytes
}
