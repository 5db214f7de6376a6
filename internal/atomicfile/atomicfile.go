// Package atomicfile replaces files through a temporary file, which either takes the final name or is
// removed, so that readers never see a part of it.
//
// [Replace] writes a file of the user's. [Commit] is its last step, for the files inside a repository, which
// get their permissions from their folder: see durable.Replace.
package atomicfile

import "os"

// FS is a file system that can rename and remove files. A billy.Filesystem and an *os.Root implement it.
type FS interface {
	Rename(from, to string) error
	Remove(name string) error
}

// OS is the FS of the operating system's paths.
type OS struct{}

// Rename calls os.Rename.
func (OS) Rename(from, to string) error { return os.Rename(from, to) }

// Remove calls os.Remove.
func (OS) Remove(name string) error { return os.Remove(name) }

// Lstat calls os.Lstat.
func (OS) Lstat(name string) (os.FileInfo, error) { return os.Lstat(name) }

// OpenFile calls os.OpenFile.
func (OS) OpenFile(name string, flag int, perm os.FileMode) (*os.File, error) {
	return os.OpenFile(name, flag, perm)
}

// Commit renames the closed file temp to name, replacing any file there. If writing temp has failed with err,
// or the rename fails, Commit removes temp instead and returns that error.
func Commit(fs FS, temp, name string, err error) error {
	if err == nil {
		err = Rename(fs, temp, name)
	}
	if err != nil {
		_ = Remove(fs, temp) // the first error is the more useful one
	}
	return err
}
