package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// On Windows, a file that is open for reading can be replaced or removed only if both the reader and the
// writer ask for that behaviour. Readers take no lock, so every operation goes through an os.Root, which asks
// for it.

func openFile(folder, at string, flag int, perm os.FileMode) (f *os.File, err error) {
	err = within(folder, func(root *os.Root) error {
		name, err := filepath.Rel(folder, at)
		if err == nil {
			f, err = root.OpenFile(name, flag, perm)
		}
		return err
	})
	return f, err
}

func rename(folder, from, to string) error {
	return orPlainly(func() error { return os.Rename(from, to) }, folder, func(root *os.Root) error {
		old, err := filepath.Rel(folder, from)
		if err != nil {
			return err
		}
		name, err := filepath.Rel(folder, to)
		if err != nil {
			return err
		}
		return root.Rename(old, name)
	})
}

func remove(folder, at string) error {
	return orPlainly(func() error { return os.Remove(at) }, folder, func(root *os.Root) error {
		name, err := filepath.Rel(folder, at)
		if err != nil {
			return err
		}
		return root.Remove(name)
	})
}

// orPlainly calls fn with an os.Root for folder. If that fails for a reason other than a missing file, as it
// does on file systems that cannot replace open files, it calls the fallback function plain instead.
func orPlainly(plain func() error, folder string, fn func(root *os.Root) error) error {
	err := within(folder, fn)
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return plain()
}

func within(folder string, fn func(root *os.Root) error) error {
	root, err := os.OpenRoot(folder)
	if err != nil {
		return err
	}
	return errors.Join(fn(root), root.Close())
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
