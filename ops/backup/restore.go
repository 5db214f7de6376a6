package backup

import (
	"context"
	"os"
	"path"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/archive"
	"aergo/ops/plumbing"
	"aergo/repo/durable"
)

// Restore writes the repository that a backup holds into an empty folder, and checks every file. The
// configuration comes last: a folder without it is no repository.
func Restore(ctx context.Context, from *archive.Folder, to billy.Filesystem) error {
	if err := plumbing.CheckUnused(to); err != nil {
		return err
	}
	folders := map[string]bool{".": true}
	var config *archive.Entry
	for i, e := range from.Manifest.Files {
		if e.Name == plumbing.ConfigFile {
			config = &from.Manifest.Files[i]
			continue
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := restoreFile(from, to, e); err != nil {
			return err
		}
		for at := path.Dir(e.Name); !folders[at]; at = path.Dir(at) {
			folders[at] = true
		}
	}
	if config == nil {
		return archive.ErrIncomplete
	}
	for folder := range folders {
		if err := durable.Folder(to, folder); err != nil {
			return err
		}
	}
	if err := restoreFile(from, to, *config); err != nil {
		return err
	}
	return durable.Folder(to, ".")
}

func restoreFile(from *archive.Folder, to billy.Filesystem, e archive.Entry) error {
	f, err := to.OpenFile(e.Name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return err
	}
	return durable.Close(f, from.Copy(f, e))
}
