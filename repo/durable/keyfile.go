package durable

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	slashpath "path"
	"runtime"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/atomicfile"
	"aergo/internal/hint"
	"aergo/internal/problem"
)

// SecretMode is the mode of a file that only its owner may access.
const SecretMode = 0o600

// KeyFiles creates and reads one kind of file that holds a private key.
type KeyFiles struct {
	Name string // in messages, as in "key file"
	// The errors to wrap if the file is missing, exists already, is no regular file, or is open to others.
	ErrMissing, ErrExists, ErrNotFile, ErrPermissions error
}

// Create writes text to a new file at path, readable by its owner only, and returns when it is durable. An
// existing file is never modified: the error wraps k.ErrExists.
//
// The file appears atomically. It is first written as path + ".new", and creating that temporary file claims
// path, so two processes cannot both consider path free. The slower one waits, and so can read the file after
// its ErrExists. A process that dies in between leaves the temporary file behind, and later calls name it.
func (k KeyFiles) Create(fs billy.Filesystem, path string, text []byte) error {
	temp := path + ".new"
	const flags, patience, pause = os.O_WRONLY | os.O_CREATE | os.O_EXCL, 5 * time.Second, 5 * time.Millisecond
	f, err := fs.OpenFile(temp, flags, SecretMode)
	for began := time.Now(); errors.Is(err, os.ErrExist) && time.Since(began) < patience; {
		time.Sleep(pause)
		f, err = fs.OpenFile(temp, flags, SecretMode)
	}
	if errors.Is(err, os.ErrExist) {
		return hint.With(fmt.Errorf("%s: %w: another process is creating this key, or was interrupted", temp, problem.ErrInUse),
			"wait for that process; if none is running, remove the file")
	}
	if err != nil {
		return fmt.Errorf("create %s: %w", k.Name, err)
	}
	_, err = f.Write(text)
	err = Close(f, err)
	if _, taken := fs.Lstat(path); !errors.Is(taken, os.ErrNotExist) {
		err = cmp.Or(err, taken, k.ErrExists)
	}
	if err := atomicfile.Commit(fs, temp, path, err); err != nil {
		return fmt.Errorf("write %s %s: %w", k.Name, path, err)
	}
	if err := Folder(fs, slashpath.Dir(path)); err != nil {
		// The file is not durable, so a crash could lose the key. Remove the file, so that the key is never
		// used.
		return errors.Join(err, fs.Remove(path))
	}
	return nil
}

// Read reads a regular file that only its owner may access. It stops one byte after maxBytes. Permissions are
// not checked on Windows, whose filesystems do not report them.
func (k KeyFiles) Read(fs billy.Filesystem, path string, maxBytes int64) ([]byte, error) {
	f, err := fs.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w", path, k.ErrMissing)
	}
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", k.Name, err)
	}
	defer f.Close()

	info, err := StatOpen(fs, f, path)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", k.Name, path, err)
	}
	if !IsFile(info) {
		return nil, fmt.Errorf("%s: %w: not a regular file", path, k.ErrNotFile)
	}
	if mode := info.Mode().Perm(); mode&0o077 != 0 && runtime.GOOS != "windows" {
		return nil, fmt.Errorf("%s: %w: mode is %04o, want %04o", path, k.ErrPermissions, mode, SecretMode)
	}

	text, err := io.ReadAll(io.LimitReader(f, maxBytes+1))
	if err != nil {
		return nil, fmt.Errorf("read %s %s: %w", k.Name, path, err)
	}
	return text, nil
}
