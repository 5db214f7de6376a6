package durable

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/go-git/go-billy/v5"
)

// Link gives a file in one folder the same name in another, too, without copying it. Both have to be Disks on one file
// system. The file has to belong to the user of this process, and not lie in a group's folder: others could change it.
// The new name is durable once the folder is synced.
func Link(from, to billy.Filesystem, name string) error {
	there, ok := from.(*disk)
	here, too := to.(*disk)
	if !ok || !too {
		return errors.ErrUnsupported
	}
	if _, shared := groupRights(filepath.Dir(there.path(name))); shared {
		return errors.ErrUnsupported
	}
	at := here.path(name)
	err := os.Link(there.path(name), at)
	if errors.Is(err, os.ErrNotExist) {
		if err := os.MkdirAll(filepath.Dir(at), 0o755); err != nil {
			return err
		}
		err = os.Link(there.path(name), at)
	}
	if err != nil {
		return err
	}
	info, err := os.Lstat(at)
	if err == nil && !(info.Mode().IsRegular() && isOwn(info)) {
		err = errors.ErrUnsupported
	}
	if err != nil {
		return errors.Join(err, os.Remove(at))
	}
	return nil
}
