package quota

import (
	"io/fs"
	"path/filepath"
)

// sizeOf returns the bytes of the files in a repository's folder, without what is on its way in and what is
// derived. Files that go meanwhile do not count.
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
