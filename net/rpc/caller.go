package rpc

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/backup"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/store/backend"
)

// Names of files and folders in and around a repository.
const (
	RepositoryFolder = ".aergo"
	LockFile         = "lock"
	intakeFile       = "intake"  // locked by the process that accepts submissions
	derivedFolder    = "derived" // data that can be recomputed
	KeysFolder       = "keys"    // in Caller.Home
)

// Caller describes the command on whose behalf an API acts.
type Caller struct {
	// Home is the folder of the caller's keys and known peers, an absolute path.
	Home string `json:"home"`
	// Identity is the name of the identity that signs.
	Identity string `json:"identity"`
	// Folder is the absolute path against which relative paths are resolved.
	Folder string `json:"folder"`
	// Verb is the command, such as "op log", and Args are its arguments. The operation log records them, and
	// processes that wait for the lock are shown them.
	Verb string   `json:"verb"`
	Args []string `json:"args"`
	// Whole makes the operation log record all of the caller's changes as a single operation. Daemon marks
	// these changes as the work of a daemon. See repo.Options.
	Whole  bool `json:"whole,omitempty"`
	Daemon bool `json:"daemon,omitempty"`
	// Process is the caller's process ID, shown to those waiting for the lock; 0 means this process.
	Process int `json:"process"`
	// Wait is how long to wait for other commands; a negative value means no limit.
	Wait Timeout `json:"wait_ms"`
	// Program is the name and version of the caller's program.
	Program string `json:"program"`
}

// Timeout limits the wait for other commands; a negative value means no limit. It is encoded in JSON as
// milliseconds.
type Timeout time.Duration

// MarshalJSON implements json.Marshaler. It rounds up, so that a short wait does not become zero.
func (p Timeout) MarshalJSON() ([]byte, error) {
	ms := (time.Duration(p) + time.Millisecond - 1) / time.Millisecond
	if p < 0 {
		ms = -1
	}
	return json.Marshal(int64(ms))
}

// UnmarshalJSON implements json.Unmarshaler.
func (p *Timeout) UnmarshalJSON(data []byte) error {
	var ms int64
	if err := json.Unmarshal(data, &ms); err != nil {
		return err
	}
	const most = int64(1<<62) / int64(time.Millisecond)
	*p = Timeout(min(max(ms, -1), most) * int64(time.Millisecond))
	return nil
}

// Notes are the callbacks that keep a waiting caller informed. Each may be nil.
type Notes struct {
	// Waiting is called when another process holds the lock, with a description of it.
	Waiting func(holder string)
	// Progress is called periodically during long work.
	Progress func(repo.Progress)
	// Note is called with a line for the user, and Detail with a line of verbose output.
	Note, Detail func(line string)
}

// Options returns the options for opening the repository at an absolute path on behalf of the caller. It does
// not set the fields Clock, Random, Dial and OpenPath; the code that opens the repository must set them.
func (c Caller) Options(path string, notes Notes) repo.Options {
	process := cmp.Or(c.Process, os.Getpid())
	command := ""
	if c.Whole {
		command = cmp.Or(c.Verb, c.command())
	}
	return repo.Options{
		Command:     command,
		Daemon:      c.Daemon,
		Keys:        key.NewKeyring(Folder(filepath.Join(c.Home, KeysFolder))),
		Identity:    c.Identity,
		Lock:        timedLock{lock.NewFileFor(filepath.Join(path, LockFile), c.command(), process), time.Duration(c.Wait)},
		Intake:      lock.NewFileFor(filepath.Join(path, intakeFile), c.command(), process),
		Who:         c.Identity,
		Args:        c.Args,
		Waiting:     notes.Waiting,
		Progress:    notes.Progress,
		Note:        notes.Note,
		DerivedPath: filepath.Join(path, derivedFolder),

		FindRowLocks: findRowLocks,
	}
}

// command returns the name shown to processes that wait for the caller, such as "aergo import".
func (c Caller) command() string {
	program, _, _ := strings.Cut(cmp.Or(c.Program, "aergo"), " ")
	return strings.TrimSpace(program + " " + c.Verb)
}

// OpenPath opens another repository for the caller. typed is the path of the repository's folder or of the
// folder that contains it, and may be relative to c.Folder. options returns the options to open it with.
// Errors do not include the path; the caller adds it.
func (c Caller) OpenPath(typed string, options func(path string) repo.Options) (*repo.Repo, error) {
	path := filepath.Clean(strings.TrimPrefix(typed, "file://"))
	if !filepath.IsAbs(path) {
		path = filepath.Join(c.Folder, path)
	}
	if info, err := os.Stat(filepath.Join(path, RepositoryFolder)); err == nil && info.IsDir() {
		path = filepath.Join(path, RepositoryFolder)
	}
	return openAt(path, options(path))
}

// openAt opens the repository at path. A backup or a bundle is opened read-only.
func openAt(path string, opts repo.Options) (*repo.Repo, error) {
	archived, err := backup.OpenPath(path)
	if err != nil {
		return nil, err
	}
	if archived == nil {
		files, err := backend.Open(path, nil)
		if err != nil {
			return nil, err
		}
		return repo.Open(files, opts)
	}
	opts.Lock, opts.Intake, opts.DerivedPath = nil, nil, ""
	opts.Packs.ReadOnly = true
	return repo.Open(archived, opts)
}

// Folder returns a file system for the folder at path, with support for durable writes.
func Folder(path string) billy.Filesystem { return durable.Disk(path) }

// timedLock is a lock with a limit on how long Acquire waits.
type timedLock struct {
	lock.Lock
	limit time.Duration // negative means no limit
}

// Around returns a timedLock that has the same time limit, and whose underlying lock is fn(p.Lock).
func (p timedLock) Around(fn func(lock.Lock) lock.Lock) lock.Lock {
	return timedLock{fn(p.Lock), p.limit}
}

// Acquire implements lock.Lock. The time limit for waiting starts when the lock is found to be held, so a
// free lock is acquired even with a limit of zero.
func (p timedLock) Acquire(ctx context.Context, wait func(holder string)) (func(), error) {
	return p.acquire(ctx, wait, p.Lock.Acquire)
}

// AcquireBriefly implements lock.Brief.
func (p timedLock) AcquireBriefly(ctx context.Context, wait func(holder string)) (func(), error) {
	return p.acquire(ctx, wait, lock.Briefly(p.Lock))
}

func (p timedLock) acquire(
	ctx context.Context, wait func(string), take func(context.Context, func(string)) (func(), error),
) (func(), error) {
	if p.limit < 0 {
		return take(ctx, wait)
	}
	waiting, cancel := context.WithCancel(ctx)
	defer cancel()
	var limit *time.Timer
	release, err := take(waiting, func(holder string) {
		if wait != nil && p.limit > 0 {
			wait(holder)
		}
		limit = time.AfterFunc(p.limit, cancel)
	})
	if limit != nil && !limit.Stop() && err != nil && ctx.Err() == nil {
		return nil, fmt.Errorf("%w: %w", lock.ErrBusy, context.DeadlineExceeded)
	}
	return release, err
}
