package people

import (
	"errors"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// allocate reserves disk space for a file without changing its size. It fails only if the disk is full or the
// quota is exceeded. On a file system that cannot preallocate, it does nothing.
func allocate(f *os.File, offset, sizeBytes int64) error {
	err := unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_KEEP_SIZE, offset, sizeBytes)
	if errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) {
		return &fs.PathError{Op: "write", Path: f.Name(), Err: err}
	}
	return nil
}
