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
	// local orders the goroutines that share this File: the kernel would exclude them,
	// but Go's memory model knows nothing of the kernel's lock.
	local *Memory
}

// NewFile returns a lock on the file at path, which is made when it is needed; its folder
// must exist. command says who holds it, for example "aergo import".
func NewFile(path, command string) *File { return NewFileFor(path, command, os.Getpid()) }

// NewFileFor is NewFile on behalf of another process, which waiters are told about.
func NewFileFor(path, command string, process int) *File {
	return &File{path: path, local: NewMemory(fmt.Sprintf("%s (process %d)", command, process))}
}

// holderMaxBytes bounds the description of the holder that is read.
const holderMaxBytes = 200

// Acquire implements Lock.
func (l *File) Acquire(ctx context.Context, wait func(holder string)) (func(), error) {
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
	l.write(f)
	return sync.OnceFunc(func() {
		unlockAndClose(f)
		releaseLocal()
	}), nil
}

// Try takes the lock if it is free, without queueing. Otherwise the error wraps ErrBusy, and holder says who
// has it. It ignores goroutines that share this File.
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
	l.write(f)
	return sync.OnceFunc(func() { unlockAndClose(f) }), "", nil
}

// open opens the lock file. Only those who may write in its folder get access, since anyone who can open it
// can hold the lock.
func (l *File) open() (*os.File, error) {
	may, ofGroup := os.FileMode(0o666), false
	if folder, err := os.Stat(filepath.Dir(l.path)); err == nil {
		writable := folder.Mode().Perm() & 0o222
		may, ofGroup = 0o600|writable|writable<<1, folder.Mode()&os.ModeSetgid != 0
	}
	f, err := os.OpenFile(l.path, os.O_RDWR|os.O_CREATE, may)
	if err != nil {
		return nil, fmt.Errorf("open lock file: %w", err)
	}
	switch info, err := f.Stat(); {
	case err != nil:
	case ofGroup && info.Mode().Perm() != may:
		_ = f.Chmod(may) // whatever the umask is: the next member of the group needs it
	case info.Mode().Perm()&^may != 0:
		_ = f.Chmod(may & info.Mode().Perm()) // its owner can, and an earlier version made it open to all
	}
	return f, nil
}

// unlockAndClose releases a lock. Closing the file is not enough, because a child process that is just
// starting has it open too, until it calls exec.
func unlockAndClose(f *os.File) {
	_ = f.Truncate(0)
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

	// The kernel's own queue wakes the next in line at once, but cannot be left: when
	// ctx ends, the goroutine stays behind and gives back what it gets too late.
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

// write says in the lock file who holds the lock. Errors are ignored: the text is for people, and the lock is
// held all the same.
func (l *File) write(f *os.File) {
	_ = f.Truncate(0)
	_, _ = f.WriteAt([]byte(l.local.command+"\n"), 0)
}

// readHolder returns the text of the file, safe for a terminal.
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
