package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// A folder belongs to a group if that may write in it and it has the setgid bit. Files that a Disk creates
// there get the folder's rights whatever the umask says, so that the next member can change them. Private
// files stay private.

const (
	groupFolder = fs.ModeSetgid | 0o020
	groupReads  = 0o040
)

// groupRights returns the rights of a folder that belongs to a group, and false for any other.
func groupRights(folder string) (fs.FileMode, bool) {
	info, err := os.Stat(folder)
	if err != nil || info.Mode()&groupFolder != groupFolder {
		return 0, false
	}
	return info.Mode().Perm(), true
}

// createFile is openFile for a file that may be new. It gets the rights of its folder if that is a group's.
func createFile(root, at string, flag int, perm fs.FileMode) (*os.File, error) {
	rights, shared := groupRights(filepath.Dir(at))
	f, err := openFile(root, at, flag, perm)
	if err == nil && shared && perm&groupReads != 0 {
		_ = f.Chmod(rights &^ 0o111) // it fails for another member's file, who has done the same
	}
	return f, err
}

// reclaim recreates a file, or its folder, that another member of the group made but was killed before
// handing over, so it is empty. It reports whether it did. The caller is about to write the file, and so
// keeps other writers away.
func reclaim(root, at string) bool {
	info, err := os.Lstat(at)
	if err != nil {
		at = filepath.Dir(at)
		info, err = os.Lstat(at)
	}
	if _, shared := groupRights(filepath.Dir(at)); err != nil || !shared || info.Mode()&0o020 != 0 {
		return false
	}

	if info.IsDir() {
		return os.Remove(at) == nil && makeFolders(at, 0o755) == nil // which removes none that holds something
	}
	if !info.Mode().IsRegular() || info.Size() > 0 || os.Remove(at) != nil {
		return false
	}
	f, err := createFile(root, at, os.O_WRONLY|os.O_CREATE, 0o644)
	return err == nil && f.Close() == nil
}

// makeFolders is os.MkdirAll that passes on the rights of a group's folder.
func makeFolders(at string, perm fs.FileMode) error {
	if info, err := os.Stat(at); err == nil && info.IsDir() {
		return nil
	}

	above := filepath.Dir(at)
	if above != at {
		if err := makeFolders(above, perm); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(at, perm); err != nil {
		return err
	}

	if rights, shared := groupRights(above); shared && perm&groupReads != 0 {
		_ = os.Chmod(at, rights|fs.ModeSetgid) // some file systems have no such rights
	}
	return nil
}

// KeepGroup makes GiveToGroup use the folder's current group.
const KeepGroup = -1

// GiveToGroup lets a group, by its number, read and write a folder, everything in it, and everything that a
// Disk creates there later. Links and sockets stay as they are. The caller has to own the files.
func GiveToGroup(folder string, group int) error {
	if group == KeepGroup {
		info, err := os.Stat(folder)
		if err != nil {
			return err
		}
		group = GroupOf(info)
	}

	return filepath.WalkDir(folder, func(at string, e fs.DirEntry, err error) error {
		if err == nil {
			err = shareEntry(at, e, group)
		}
		if errors.Is(err, fs.ErrNotExist) && at != folder {
			return nil // another command has removed it meanwhile
		}
		return err
	})
}

// shareEntry changes group and rights of one file or folder, unless they are right: it may be another
// member's.
func shareEntry(at string, e fs.DirEntry, group int) error {
	info, err := e.Info()
	if err != nil {
		return err
	}

	mode := info.Mode() | 0o060
	switch {
	case info.IsDir():
		mode |= groupFolder | 0o010
	case !info.Mode().IsRegular():
		return nil
	}

	if GroupOf(info) != group {
		if err := os.Lchown(at, -1, group); err != nil {
			return err
		}
	} else if mode == info.Mode() {
		return nil
	}
	return os.Chmod(at, mode)
}
