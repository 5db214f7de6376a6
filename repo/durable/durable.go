// Package durable makes files and directory entries survive a crash, as far as the filesystem allows.
//
// A billy filesystem need not support syncing: files on disk have a Sync method, while in-memory filesystems
// have none and cannot open folders. The package syncs whatever it can. It does not mistake an error of the
// operating system for missing support: failing to open an existing folder is an error, since its entries
// could be lost.
package durable

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"syscall"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/atomicfile"
)

// File makes the content of f durable.
func File(f billy.File) error {
	if s, ok := f.(interface{ Sync() error }); ok {
		return s.Sync()
	}
	return nil
}

// Folder makes the entries of a folder durable, after files were created, renamed or removed in it. Errors of
// the operating system are wrapped.
func Folder(fs billy.Filesystem, folder string) error {
	d, err := fs.Open(folder)
	if err != nil {
		if _, ok := errors.AsType[syscall.Errno](err); ok {
			return fmt.Errorf("sync folder %s: %w", folder, err)
		}
		return nil // an in-memory filesystem cannot open folders
	}
	err = File(d)
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		err = nil // some network and user-space file systems cannot sync a folder
	}
	if err := errors.Join(err, d.Close()); err != nil {
		return fmt.Errorf("sync folder %s: %w", folder, err)
	}
	return nil
}

// Close ends the writing of f: it makes the content durable, unless writing has failed with err, and closes f
// in any case. It returns err joined with its own errors.
func Close(f billy.File, err error) error {
	if err == nil {
		err = File(f)
	}
	return errors.Join(err, f.Close())
}

// ReadFile reads up to maxBytes of a file, and ignores the rest.
func ReadFile(fs billy.Filesystem, name string, maxBytes int64) ([]byte, error) {
	f, err := fs.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, maxBytes))
}

// Replace writes a file as a whole, so that a crash leaves the old one or the new one.
func Replace(fs billy.Filesystem, name string, data []byte, perm os.FileMode) error {
	temp := name + ".new"
	f, err := fs.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, perm)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return Install(fs, temp, name, Close(f, err))
}

// ReplaceJSON is like Replace, for a file that holds v as JSON.
func ReplaceJSON(fs billy.Filesystem, name string, v any, perm os.FileMode) error {
	data, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return Replace(fs, name, data, perm)
}

// Install gives a durable temporary file its final name, durably. If writing it has failed with err, or the
// rename fails, Install removes the temporary file instead, and returns that error.
func Install(fs billy.Filesystem, temp, name string, err error) error {
	if err := atomicfile.Commit(fs, temp, name, err); err != nil {
		return err
	}
	return Folder(fs, path.Dir(name))
}

// Touch creates an empty file unless the file exists, and makes its name durable.
func Touch(fs billy.Filesystem, name string) error {
	f, err := fs.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o666)
	if err != nil {
		return err
	}
	if err := f.Close(); err != nil {
		return err
	}
	return Folder(fs, path.Dir(name))
}

// StatOpen describes f, which was opened as name. It asks the open file if it can, so that the file cannot be
// swapped between opening and checking.
func StatOpen(fs billy.Filesystem, f billy.File, name string) (os.FileInfo, error) {
	if s, ok := f.(interface{ Stat() (os.FileInfo, error) }); ok {
		return s.Stat()
	}
	return fs.Stat(name)
}
