package people

import (
	"errors"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// allocate gives a file disk space without changing its size. It fails only if the disk is full: a file
// system that cannot allocate ahead has no reserve.
func allocate(f *os.File, offset, sizeBytes int64) error {
	err := unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_KEEP_SIZE, offset, sizeBytes)
	if errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) {
		return &fs.PathError{Op: "write", Path: f.Name(), Err: err}
	}
	return nil
}
