package durable

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// openFile is os.OpenFile for files on a disk. os.OpenFile tries to register each file with the poller, as
// for a pipe: four system calls that always come to nothing.
func openFile(_, at string, flag int, perm os.FileMode) (*os.File, error) {
	for {
		fd, err := syscall.Open(at, flag|syscall.O_CLOEXEC, uint32(perm.Perm()))
		if err == nil {
			return os.NewFile(uintptr(fd), at), nil
		}
		if !errors.Is(err, syscall.EINTR) {
			return nil, &fs.PathError{Op: "open", Path: at, Err: err}
		}
	}
}
