package lock

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"unicode"
)

// File is a Lock between processes, on a file of the operating system.
type File struct {
	path string
	// local serializes the goroutines that share this File. The kernel's lock would exclude them too, but it
	// does not order memory accesses in Go's memory model.
	local *Memory
}

// NewFile returns a lock on the file at path. The file is created on demand; its folder must exist. command
// describes the holder, for example "aergo import".
func NewFile(path, command string) *File { return NewFileFor(path, command, os.Getpid()) }

// NewFileFor is like NewFile, but waiters are shown the given process ID as the holder.
func NewFileFor(path, command string, process int) *File {
	return &File{path: path, local: NewMemory(fmt.Sprintf("%s (process %d)", command, process))}
}

// AcquireFile takes the lock on the file at path, as NewFile and Acquire do. It first creates the file's
// folder, if that is missing, with the permissions perm.
func AcquireFile(ctx context.Context, path, command string, perm os.FileMode) (func(), error) {
	if err := os.MkdirAll(filepath.Dir(path), perm); err != nil {
		return nil, err
	}
	return NewFile(path, command).Acquire(ctx, nil)
}

// holderMaxBytes bounds the description of the holder that is read.
const holderMaxBytes = 200

// Acquire implements Lock.
func (l *File) Acquire(ctx context.Context, wait func(holder string)) (func(), error) {
	return l.acquire(ctx, wait, true)
}

// AcquireBriefly implements Brief. It writes nothing, so a later fsync has no other file to wait for.
func (l *File) AcquireBriefly(ctx context.Context, wait func(holder string)) (func(), error) {
	return l.acquire(ctx, wait, false)
}

func (l *File) acquire(ctx context.Context, wait func(holder string), describes bool) (func(), error) {
	notified := false
	notify := func(holder string) {
		if wait != nil && !notified {
			notified = true
			wait(holder)
		}
	}
	releaseLocal, err := l.local.Acquire(ctx, notify)
	if err != nil {
		return nil, err
	}
	f, err := l.acquireFile(ctx, notify)
	if err != nil {
		releaseLocal()
		return nil, err
	}
	if describes {
		l.writeHolder(f)
	}
	return sync.OnceFunc(func() {
		unlockAndClose(f, describes)
		releaseLocal()
	}), nil
}

// Try takes the lock if it is free, without waiting. Otherwise the error wraps ErrBusy, and holder describes
// the current holder. It bypasses the queue of goroutines that share this File.
func (l *File) Try() (release func(), holder string, err error) {
	f, err := l.open()
	if err != nil {
		return nil, "", err
	}
	ok, err := tryLock(f)
	if err != nil || !ok {
		holder = readHolder(f)
		f.Close()
		if err != nil {
			return nil, "", fmt.Errorf("lock %s: %w", l.path, err)
		}
		return nil, holder, ErrBusy
	}
	l.writeHolder(f)
	return sync.OnceFunc(func() { unlockAndClose(f, true) }), "", nil
}

// open opens the lock file. Only users who may write in its folder get access, since anyone who can open the
// file can hold the lock.
func (l *File) open() (*os.File, error) {
	perm, ofGroup := os.FileMode(0o666), false
	if folder, err := os.Stat(filepath.Dir(l.path)); err == nil {
		writable := folder.Mode().Perm() & 0o222
		perm, ofGroup = 0o600|writable|writable<<1, folder.Mode()&os.ModeSetgid != 0
	}
	f, err := os.OpenFile(l.path, os.O_RDWR|os.O_CREATE, perm)
	if err != nil {
		return nil, fmt.Errorf("open lock file: %w", err)
	}
	switch info, err := f.Stat(); {
	case err != nil:
	case ofGroup && info.Mode().Perm() != perm:
		_ = f.Chmod(perm) // override the umask, since other members of the group need access
	case info.Mode().Perm()&^perm != 0:
		_ = f.Chmod(perm & info.Mode().Perm()) // works only for the owner; earlier versions left it open to all
	}
	return f, nil
}

// unlockAndClose releases a lock. Closing the file is not enough, because a child process that is just
// starting has it open too, until it calls exec.
func unlockAndClose(f *os.File, isDescribed bool) {
	if isDescribed {
		_ = f.Truncate(0)
	}
	_ = unlock(f)
	_ = f.Close()
}

// acquireFile returns the lock file, open and locked.
func (l *File) acquireFile(ctx context.Context, notify func(holder string)) (*os.File, error) {
	f, err := l.open()
	if err != nil {
		return nil, err
	}
	ok, err := tryLock(f)
	if err != nil {
		f.Close()
		return nil, fmt.Errorf("lock %s: %w", l.path, err)
	}
	if ok {
		return f, nil
	}
	notify(readHolder(f))

	// The kernel's queue wakes the next waiter immediately, but a wait cannot be canceled. If ctx is done
	// first, a goroutine keeps waiting and releases the lock as soon as it gets it.
	got := make(chan error, 1)
	go func() { got <- waitLock(f) }()
	select {
	case err := <-got:
		if err != nil {
			f.Close()
			return nil, fmt.Errorf("lock %s: %w", l.path, err)
		}
		return f, nil
	case <-ctx.Done():
		go func() {
			<-got //nolint:errcheck // whether it was taken or not, the file goes
			f.Close()
		}()
		return nil, busyError(ctx.Err())
	}
}

// writeHolder writes the holder's description to the lock file. Errors are ignored: the text is only for
// messages, and the lock is held regardless.
func (l *File) writeHolder(f *os.File) {
	_ = f.Truncate(0)
	_, _ = f.WriteAt([]byte(l.local.command+"\n"), 0)
}

// readHolder returns the holder's description from the lock file, made safe for a terminal.
func readHolder(f *os.File) string {
	text, _ := io.ReadAll(io.NewSectionReader(f, 0, holderMaxBytes))
	line, _, _ := strings.Cut(strings.ToValidUTF8(string(text), ""), "\n")
	return holderOr(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return -1
		}
		return r
	}, line))
}
