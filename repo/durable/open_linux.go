package durable

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// openFile is like os.OpenFile, for files on a disk. It avoids the four system calls with which os.OpenFile
// tries in vain to register each file with the poller.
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
