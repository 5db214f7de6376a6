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

	"aergo/repo"
	"aergo/repo/archive"
	"aergo/repo/durable"
	"aergo/repo/folder"
	"aergo/repo/key"
	"aergo/repo/lock"
)

// Names in a repository's folder, and in the folder around it.
const (
	RepositoryFolder = ".aergo"
	LockFile         = "lock"
	intakeFile       = "intake"  // the lock of who accepts submissions
	derivedFolder    = "derived" // data that can be worked out again
	KeysFolder       = "keys"    // in a home
)

// Caller is the user of a door, as the command line knows it.
type Caller struct {
	// Home is the folder of the caller's keys and known peers, an absolute path.
	Home string `json:"home"`
	// Identity is the name of the identity that signs.
	Identity string `json:"identity"`
	// Folder is where relative paths begin, an absolute path.
	Folder string `json:"folder"`
	// Verb is the command, such as "op log", and Args are its words, for the operation log
	// and for who waits.
	Verb string   `json:"verb"`
	Args []string `json:"args"`
	// Process is the caller's, for who waits; 0 is this one.
	Process int `json:"process"`
	// Wait is how long to wait for other commands; below 0 until they end.
	Wait Timeout `json:"wait_ms"`
	// Program is what the caller runs, with its version.
	Program string `json:"program"`
}

// Timeout is how long somebody waits for others; below 0 is until they end. In JSON it is
// in milliseconds.
type Timeout time.Duration

// MarshalJSON implements json.Marshaler. It rounds up, so that a short wait is not none.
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

// Notes are what a caller is told while it waits; each may be nil.
type Notes struct {
	// Waiting is called when another process holds the lock, with a description of it.
	Waiting func(holder string)
	// Progress is called now and then during long work.
	Progress func(repo.Progress)
	// Note is called with a line that the caller should see, Detail with one for verbose output.
	Note, Detail func(line string)
}

// Options returns what a repository, the folder at an absolute path, has to know to act for
// the caller. Clock, Random, Dial and OpenPath are left to who opens it.
func (c Caller) Options(path string, tell Notes) repo.Options {
	process := cmp.Or(c.Process, os.Getpid())
	return repo.Options{
		Keys:        key.NewKeyring(Folder(filepath.Join(c.Home, KeysFolder))),
		Identity:    c.Identity,
		Lock:        patient{lock.NewFileFor(filepath.Join(path, LockFile), c.command(), process), time.Duration(c.Wait)},
		Intake:      lock.NewFileFor(filepath.Join(path, intakeFile), c.command(), process),
		Who:         c.Identity,
		Args:        c.Args,
		Waiting:     tell.Waiting,
		Progress:    tell.Progress,
		Note:        tell.Note,
		DerivedPath: filepath.Join(path, derivedFolder),
	}
}

// command is what others who wait for the caller are told, such as "aergo import".
func (c Caller) command() string {
	program, _, _ := strings.Cut(cmp.Or(c.Program, "aergo"), " ")
	return strings.TrimSpace(program + " " + c.Verb)
}

// OpenPath opens another repository for the caller, by the path of its folder or of the one
// around it, which may be relative to the caller's folder. options are those that it gets. Whoever asks for it says in an
// error what was typed.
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

// openAt opens the folder of a repository, or a backup or a bundle, which are not changed.
func openAt(path string, opts repo.Options) (*repo.Repo, error) {
	held, err := archive.At(path)
	if err != nil {
		return nil, err
	}
	if held == nil {
		files, err := folder.Open(path, nil)
		if err != nil {
			return nil, err
		}
		return repo.Open(files, opts)
	}
	opts.Lock, opts.Intake, opts.DerivedPath = nil, nil, ""
	opts.Packs.ReadOnly = true
	return repo.Open(held, opts)
}

// Folder opens a folder so that what is written there can be made durable.
func Folder(path string) billy.Filesystem { return durable.Disk(path) }

// patient is a lock that is waited for so long and no longer.
type patient struct {
	lock.Lock
	limit time.Duration // below 0 is forever
}

// Around returns a lock that is waited for as long, around the same one.
func (p patient) Around(fn func(lock.Lock) lock.Lock) lock.Lock { return patient{fn(p.Lock), p.limit} }

// Acquire implements lock.Lock. The time counts from when somebody is in the way: a lock that is free
// is had in any.
func (p patient) Acquire(ctx context.Context, wait func(holder string)) (func(), error) {
	if p.limit < 0 {
		return p.Lock.Acquire(ctx, wait)
	}
	waiting, cancel := context.WithCancel(ctx)
	defer cancel()
	var limit *time.Timer
	release, err := p.Lock.Acquire(waiting, func(holder string) {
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
