package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// A folder belongs to a group if it is group-writable and has the setgid bit. Files that a Disk creates in it
// get the folder's permissions regardless of the umask, so that other members can change them. Private files
// stay private.

const (
	groupFolder = fs.ModeSetgid | 0o020
	groupReads  = 0o040
)

// groupRights returns the permissions of a folder that belongs to a group. It returns false for any other
// folder.
func groupRights(folder string) (fs.FileMode, bool) {
	info, err := os.Stat(folder)
	if err != nil || info.Mode()&groupFolder != groupFolder {
		return 0, false
	}
	return info.Mode().Perm(), true
}

// createFile is like openFile, for a file that may be new. In a folder that a group of users shares, the file
// gets the folder's permissions.
func createFile(root, at string, flag int, perm fs.FileMode) (*os.File, error) {
	rights, shared := groupRights(filepath.Dir(at))
	f, err := openFile(root, at, flag, perm)
	if err == nil && shared && perm&groupReads != 0 {
		_ = f.Chmod(rights &^ 0o111) // fails on another member's file, which already has these permissions
	}
	return f, err
}

// reclaim recreates an empty file, or the file's empty folder, that is not group-writable. Another member of
// the group leaves such an entry if their process is killed between creating it and setting its permissions.
// reclaim reports whether it succeeded. The caller is about to write the file, and so already excludes other
// writers.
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
		return os.Remove(at) == nil && makeFolders(at, 0o755) == nil // Remove fails unless the folder is empty
	}
	if !IsFile(info) || info.Size() > 0 || os.Remove(at) != nil {
		return false
	}
	f, err := createFile(root, at, os.O_WRONLY|os.O_CREATE, 0o644)
	return err == nil && f.Close() == nil
}

// makeFolders is like os.MkdirAll, but new folders in a group's folder inherit its permissions.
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
		_ = os.Chmod(at, rights|fs.ModeSetgid) // some file systems do not support these permissions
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
			return nil // another command has just removed the file
		}
		return err
	})
}

// shareEntry sets the group and permissions of one file or folder. It does nothing if they are already
// correct, since the entry may belong to another member.
func shareEntry(at string, e fs.DirEntry, group int) error {
	info, err := e.Info()
	if err != nil {
		return err
	}

	mode := info.Mode() | 0o060
	switch {
	case info.IsDir():
		mode |= groupFolder | 0o010
	case !IsFile(info):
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
