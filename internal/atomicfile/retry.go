package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"time"

	"aergo/internal/problem"
)

const isWindows = runtime.GOOS == "windows"

// patience is how long to wait for a file. Virus scanners, indexers and sync clients open every changed file
// for a moment, and Windows does not let it be replaced meanwhile.
const patience = 3 * time.Second

// Retry calls fn, which uses the named file, until no other program is in its way. If that takes more than a
// moment, the error wraps problem.ErrInUse. Only Windows needs a second call.
func Retry(name string, fn func() error) error { return retry(name, fn, isInUse, time.Sleep) }

// Rename renames a file or folder, and waits as Retry does.
func Rename(in FS, from, to string) error {
	isHeld := func(err error) bool { // Windows reports an open target as "access denied"
		return isInUse(err) || isWindows && errors.Is(err, fs.ErrPermission)
	}
	return retry(to, func() error { return in.Rename(from, to) }, isHeld, time.Sleep)
}

// Remove removes a file or an empty folder, and waits as Retry does.
func Remove(in FS, name string) error {
	const invalidFunction = syscall.Errno(1)
	return Retry(name, func() error {
		err := in.Remove(name)
		if root, ok := in.(*os.Root); ok && isWindows && errors.Is(err, invalidFunction) {
			// The root has found the file inside it, but the drive lacks its way of deleting.
			return os.Remove(filepath.Join(root.Name(), name))
		}
		return err
	})
}

func isInUse(err error) bool { return isWindows && problem.Is(err, problem.ErrInUse) }

func retry(name string, fn func() error, isHeld func(error) bool, sleep func(time.Duration)) error {
	var waited time.Duration
	for {
		err := fn()
		if err == nil || errors.Is(err, problem.ErrInUse) || !isHeld(err) { // fn may have waited itself
			return err
		}
		if waited >= patience {
			return &fs.PathError{Op: "cannot use", Path: name, Err: problem.ErrInUse}
		}
		pause := min(waited+time.Millisecond, 100*time.Millisecond)
		sleep(pause)
		waited += pause
	}
}
