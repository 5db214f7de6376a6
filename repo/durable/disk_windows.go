package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"aergo/internal/atomicfile"
)

// On Windows, a file that is open for reading can be replaced or removed only if both the reader and the
// writer ask for that behaviour. Readers take no lock, so every operation goes through an os.Root, which asks
// for it.

func openFile(folder, at string, flag int, perm os.FileMode) (f *os.File, err error) {
	err = atomicfile.Retry(at, func() error {
		if isLiteral(at) {
			f, err = os.OpenFile(at, flag, perm)
			return err
		}
		return within(folder, at, func(root *os.Root, name string) error {
			f, err = root.OpenFile(name, flag, perm)
			return err
		})
	})
	return f, err
}

func rename(folder, from, to string) error { return atomicfile.Rename(rooted(folder), from, to) }

func remove(folder, at string) error { return atomicfile.Remove(rooted(folder), at) }

// rooted is a folder whose files are changed through an os.Root. If that fails for a reason other than a
// missing file, as on file systems that cannot replace open files, they are changed by their paths.
type rooted string

func (folder rooted) Rename(from, to string) error {
	err := within(string(folder), from, func(root *os.Root, old string) error {
		name, err := filepath.Rel(string(folder), to)
		if err != nil {
			return err
		}
		return root.Rename(old, name)
	})
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.Rename(from, to)
}

func (folder rooted) Remove(at string) error {
	err := within(string(folder), at, (*os.Root).Remove)
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.Remove(at)
}

// within calls fn with a folder, and the name that the path at has in it.
func within(folder, at string, fn func(root *os.Root, name string) error) error {
	name, err := filepath.Rel(folder, at)
	if err != nil {
		return err
	}
	root, err := os.OpenRoot(folder)
	if err != nil {
		return err
	}
	return errors.Join(fn(root, name), root.Close())
}

// literalPrefix makes Windows take a path as it is, so that con or nul is a file and not a device.
const literalPrefix = `\\?\`

func isLiteral(at string) bool { return strings.HasPrefix(at, literalPrefix) }

// join returns the path of a file in a folder, even if another system has given it the name of a device.
func join(folder, name string) string {
	if filepath.IsLocal("."+name) || isLiteral(folder) {
		return filepath.Join(folder, name)
	}
	if absolute, err := filepath.Abs(folder); err == nil {
		folder = absolute
	}
	if share, ok := strings.CutPrefix(folder, `\\`); ok {
		folder = `UNC\` + share
	}
	return literalPrefix + filepath.Join(folder, name)
}

// isJunction reports whether an irregular file is a link to a folder.
func isJunction(info fs.FileInfo) bool {
	data, ok := info.Sys().(*syscall.Win32FileAttributeData)
	return ok && data.FileAttributes&syscall.FILE_ATTRIBUTE_DIRECTORY != 0
}

// sync makes the content of a file, or the entries of a folder, durable. Flushing a folder needs a handle
// with write access, which os.Open does not request. Not every file system allows the flush; NTFS records
// entries in its own journal, in order.
func sync(f *os.File) error {
	info, err := f.Stat()
	if err != nil || !info.IsDir() {
		return errors.Join(err, f.Sync())
	}
	name, err := syscall.UTF16PtrFromString(f.Name())
	if err != nil {
		return err
	}
	const shared = syscall.FILE_SHARE_READ | syscall.FILE_SHARE_WRITE | syscall.FILE_SHARE_DELETE
	h, err := syscall.CreateFile(name, syscall.GENERIC_WRITE, shared, nil, syscall.OPEN_EXISTING, syscall.FILE_FLAG_BACKUP_SEMANTICS, 0)
	if err == nil {
		err = syscall.FlushFileBuffers(h)
		_ = syscall.CloseHandle(h)
	}
	const invalidFunction, notSupported = syscall.Errno(1), syscall.Errno(50)
	if errors.Is(err, syscall.ERROR_ACCESS_DENIED) || errors.Is(err, invalidFunction) || errors.Is(err, notSupported) {
		return nil
	}
	return err
}
