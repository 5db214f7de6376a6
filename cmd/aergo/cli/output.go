package cli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"aergo/cmd/aergo/ui"
	"aergo/internal/atomicfile"
	"aergo/repo/durable"
)

// WriteFile writes a file atomically, with the content that fn produces. It follows symbolic links, and
// writes directly into anything that is not a regular file, such as a pipe or a device.
func WriteFile(path string, fn func(io.Writer) error) error {
	_, err := os.Stat(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if !Replaceable(path) {
		return writeThrough(path, fn)
	}
	if path, err = resolveLinks(path); err != nil {
		return err
	}
	return atomicfile.Replace(atomicfile.OS{}, path, atomicfile.Options{}, func(f *os.File) error { return withBuffer(f, fn) })
}

// Replaceable reports whether WriteFile replaces path atomically, so that a failed write can be retried. It
// is false for a pipe or a device.
func Replaceable(path string) bool {
	info, err := os.Stat(path)
	return (err != nil || durable.IsFile(info)) && !isDescriptor(path)
}

// withBuffer runs fn with a large buffer in front of a file.
func withBuffer(f *os.File, fn func(io.Writer) error) error {
	w := bufio.NewWriterSize(f, 1<<20)
	if err := fn(w); err != nil {
		return err
	}
	return w.Flush()
}

// writeThrough appends directly to an existing file, such as a pipe or a device.
func writeThrough(path string, fn func(io.Writer) error) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	err = withBuffer(f, fn)
	return cmp.Or(err, f.Close())
}

// isDescriptor reports whether a path names an open file of a process, as /dev/stdout does. Such a file
// belongs to the process that opened it. /dev/shm is a folder of ordinary files.
func isDescriptor(path string) bool {
	return strings.HasPrefix(path, "/dev/") && !strings.HasPrefix(path, "/dev/shm/") || strings.HasPrefix(path, "/proc/")
}

// maxLinks is the maximum length of a chain of symbolic links.
const maxLinks = 40

// resolveLinks follows symbolic links from path, and returns the final target, which need not exist.
func resolveLinks(path string) (string, error) {
	for range maxLinks {
		info, err := os.Lstat(path)
		if errors.Is(err, fs.ErrNotExist) || err == nil && info.Mode()&fs.ModeSymlink == 0 {
			return path, nil
		}
		if err != nil {
			return "", err
		}
		next, err := os.Readlink(path)
		if err != nil {
			return "", err
		}
		if !filepath.IsAbs(next) {
			next = filepath.Join(filepath.Dir(path), next)
		}
		path = next
	}
	return "", &fs.PathError{Op: "open", Path: path, Err: errors.New("too many links")}
}

// Paged runs fn with its output going through the pager, unless ctx is already canceled.
func (a *App) Paged(ctx context.Context, fn func() error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	stop := a.UI.Page()
	err := cmp.Or(fn(), stop())
	if errors.Is(err, ui.ErrPagerClosed) {
		return nil
	}
	return err
}
