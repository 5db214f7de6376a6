package sharing

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"aergo/internal/hint"
	"aergo/repo/durable"
)

// RestrictToGroup gives the empty folder of a repository to a group, and keeps others out. It does the same
// with the parent folder if that is new. A folder that is not empty is left alone: the caller decides whether
// it can be used.
func RestrictToGroup(files string, isNew bool, group int) error {
	if entries, err := os.ReadDir(files); err != nil || len(entries) > 0 {
		return err
	}
	if err := os.Chmod(files, 0o770); err != nil && hasPermissions(files) {
		return err
	}

	if isNew {
		return GiveToGroup(filepath.Dir(files), group)
	}
	return GiveToGroup(files, group)
}

// GiveToGroup is durable.GiveToGroup, but needs no Unix permissions unless a group is named.
func GiveToGroup(folder string, group int) error {
	err := durable.GiveToGroup(folder, group)
	if err != nil && !hasPermissions(folder) {
		if group == durable.KeepGroup {
			return nil
		}
		return hint.With(err, "this disk has no Unix permissions; leave out --group, and use the disk's own")
	}
	if errors.Is(err, fs.ErrPermission) {
		return hint.With(err, "you must own the files and belong to the group; id lists your groups")
	}
	return err
}

// hasPermissions reports whether a folder's disk lets users change the mode of their own files. The error of
// chmod does not tell: some mounts answer as if the file were somebody else's.
func hasPermissions(folder string) bool {
	f, err := os.CreateTemp(folder, ".probe-")
	if err != nil {
		return true
	}
	defer os.Remove(f.Name())
	defer f.Close()
	return os.Chmod(f.Name(), 0o660) == nil
}
