package problem

import (
	"errors"
	"io/fs"
	"runtime"
	"syscall"
)

// ErrInUse is wrapped when Windows refuses access to a file because another program has it open.
var ErrInUse = New("file.in-use", "it is open in another program")

// These stand for the errors of the operating system that have no kind of their own.
var (
	errFileName   = New("file.name", "invalid file name")
	errConnection = New("system.network", "network error")
	errSystem     = New("system", "error of the operating system")
)

// Is is like errors.Is, but also knows the errors by which Windows says the same as target, such as
// ERROR_DISK_FULL for syscall.ENOSPC.
func Is(err, target error) bool {
	return errors.Is(err, target) || target != nil && errors.Is(meaningOf(err, runtime.GOOS), target)
}

// netError is net.Error, without the import.
type netError interface {
	error
	Timeout() bool
	Temporary() bool
}

// meaningOf returns the sentinel for an error of the operating system, and nil for any other error.
func meaningOf(err error, system string) error {
	errno, hasErrno := errors.AsType[syscall.Errno](err)
	if meaning := meaningOnWindows(errno); meaning != nil && system == "windows" {
		return meaning
	}
	if errno == syscall.ENAMETOOLONG || errno == syscall.EILSEQ {
		return errFileName
	}
	if _, ok := errors.AsType[*fs.PathError](err); ok {
		return errSystem
	}
	if outer, ok := errors.AsType[netError](err); ok && outer != netError(errno) { // an Errno has these methods too
		return errConnection
	}
	if hasErrno {
		return errSystem
	}
	return nil
}

// meaningOnWindows has numbers instead of names, so that it is compiled and tested on every system.
func meaningOnWindows(errno syscall.Errno) error {
	switch errno {
	case 4: // ERROR_TOO_MANY_OPEN_FILES
		return syscall.EMFILE
	case 8, 14, 1455: // ERROR_NOT_ENOUGH_MEMORY, ERROR_OUTOFMEMORY, ERROR_COMMITMENT_LIMIT
		return syscall.ENOMEM
	case 15, 67: // ERROR_INVALID_DRIVE, ERROR_BAD_NET_NAME
		return fs.ErrNotExist
	case 19: // ERROR_WRITE_PROTECT
		return syscall.EROFS
	case 23, 1117, 1392: // ERROR_CRC, ERROR_IO_DEVICE, ERROR_FILE_CORRUPT
		return syscall.EIO
	case 32, 33, 1224: // ERROR_SHARING_VIOLATION, ERROR_LOCK_VIOLATION, ERROR_USER_MAPPED_FILE
		return ErrInUse
	case 39, 112, 1295: // ERROR_HANDLE_DISK_FULL, ERROR_DISK_FULL, ERROR_DISK_QUOTA_EXCEEDED
		return syscall.ENOSPC
	case 109, 232, 233: // ERROR_BROKEN_PIPE, ERROR_NO_DATA, ERROR_PIPE_NOT_CONNECTED
		return syscall.EPIPE
	case 123, 161, 206: // ERROR_INVALID_NAME, ERROR_BAD_PATHNAME, ERROR_FILENAME_EXCED_RANGE
		return errFileName
	case 10048: // WSAEADDRINUSE
		return syscall.EADDRINUSE
	case 1225, 10061: // ERROR_CONNECTION_REFUSED, WSAECONNREFUSED
		return errors.Join(syscall.ECONNREFUSED, errConnection)
	}
	return nil
}
