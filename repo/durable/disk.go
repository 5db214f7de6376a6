package durable

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/osfs"
)

// Disk returns a folder of the operating system as a filesystem. Its files have a Sync method, and ".."
// cannot lead out of it. Symbolic links are followed, since only aergo writes to the folders it is meant for.
// Each access is one system call, whereas osfs first checks every folder on the path.
func Disk(folder string) billy.Filesystem {
	return &disk{Filesystem: osfs.New(folder, osfs.WithBoundOS()), folder: folder}
}

// disk implements the common operations directly, and leaves the rare ones to osfs.
type disk struct {
	billy.Filesystem
	folder string
}

// file adapts an *os.File to billy.File.
type file struct{ *os.File }

// FileOf returns an open file of the operating system as a billy.File.
func FileOf(f *os.File) billy.File { return file{f} }

// Lock implements billy.File. It is unsupported; use package lock.
func (file) Lock() error { return errors.ErrUnsupported }

// Sync makes the content of a file, or the entries of a folder, durable.
func (f file) Sync() error { return sync(f.File) }

// Unlock implements billy.File.
func (file) Unlock() error { return errors.ErrUnsupported }

func (d *disk) path(name string) string {
	return join(d.folder, filepath.FromSlash(path.Clean("/"+filepath.ToSlash(name))))
}

// Create implements billy.Filesystem.
func (d *disk) Create(name string) (billy.File, error) {
	return d.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o666)
}

// Open implements billy.Filesystem.
func (d *disk) Open(name string) (billy.File, error) { return d.OpenFile(name, os.O_RDONLY, 0) }

// OpenFile implements billy.Filesystem. It creates the missing parent folders of a new file.
func (d *disk) OpenFile(name string, flag int, perm os.FileMode) (billy.File, error) {
	at, open, creates := d.path(name), openFile, flag&os.O_CREATE != 0
	if creates {
		open = createFile
	}
	f, err := open(d.folder, at, flag, perm)
	if errors.Is(err, fs.ErrPermission) && flag&(os.O_WRONLY|os.O_RDWR) != 0 && reclaim(d.folder, at) {
		f, err = open(d.folder, at, flag, perm)
	}
	if errors.Is(err, fs.ErrNotExist) && creates {
		if err := makeFolderOf(at); err != nil {
			return nil, err
		}
		f, err = open(d.folder, at, flag, perm)
	}
	if err != nil {
		return nil, err
	}
	return file{f}, nil
}

func makeFolderOf(at string) error { return makeFolders(filepath.Dir(at), 0o755) }

// MkdirAll implements billy.Filesystem.
func (d *disk) MkdirAll(name string, perm os.FileMode) error { return makeFolders(d.path(name), perm) }

// Stat implements billy.Filesystem.
func (d *disk) Stat(name string) (os.FileInfo, error) { return os.Stat(d.path(name)) }

// Lstat implements billy.Filesystem.
func (d *disk) Lstat(name string) (os.FileInfo, error) { return os.Lstat(d.path(name)) }

// Rename implements billy.Filesystem. It creates the missing parent folders of the new name.
func (d *disk) Rename(from, to string) error {
	err := rename(d.folder, d.path(from), d.path(to))
	if errors.Is(err, fs.ErrNotExist) {
		if err := makeFolderOf(d.path(to)); err != nil {
			return err
		}
		err = rename(d.folder, d.path(from), d.path(to))
	}
	return err
}

// Remove implements billy.Filesystem.
func (d *disk) Remove(name string) error {
	at := d.path(name)
	if at == filepath.Clean(d.folder) {
		return osfs.ErrBaseDirCannotBeRemoved
	}
	return remove(d.folder, at)
}

// Chroot implements billy.Filesystem.
func (d *disk) Chroot(name string) (billy.Filesystem, error) { return Disk(d.path(name)), nil }

// ReadDir implements billy.Filesystem. It skips files that disappear while it reads, where osfs would report
// that the folder does not exist.
func (d *disk) ReadDir(name string) ([]os.FileInfo, error) {
	return readSorted(d.path(name), (*os.File).Readdir, func(a, b os.FileInfo) int { return strings.Compare(a.Name(), b.Name()) })
}
