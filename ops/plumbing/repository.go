package plumbing

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/consensus/directory"
	"aergo/dtt"
	"aergo/internal/hint"
	"aergo/repo/key"
	"aergo/repo/oplog"
	"aergo/repo/ref"
	"aergo/repo/state"
	"aergo/repo/store"
)

// Repository is an open repository with the options of one caller. It is safe for concurrent use;
// changes wait for each other.
type Repository struct {
	Opts     Options
	borrowed bool // by As or Overlay: closing it leaves the shared parts open
	settings atomic.Pointer[Config]
	loaded   atomic.Pointer[branch.Ledger] // with the Directory that the settings name; nil until it is needed

	firstOperation atomic.Uint64 // the first log entry of Options.Command; 0 until it has written one

	*shared
}

// shared are the parts of an open repository that all of its callers have in common.
type shared struct {
	FS          billy.Filesystem
	Refs        *ref.Store
	Log         *oplog.Log
	Workers     *dtt.Pool
	Directories *directory.Set

	opener *Repository // the first caller, with the options that opened the repository
	values sync.Map    // see Shared: by type

	keys      *key.Cache
	executed  branch.Executed // blocks of forks
	erased    atomic.Pointer[erasure.Set]
	abandoned atomic.Uint64               // the operation that was stopped and cannot be taken back, while nothing can be written
	nodeCache atomic.Pointer[state.Cache] // of states and accounts, if delegates run the repository: its blocks come one after another

	opening sync.Mutex // guards Store, and each caller's ledger while it is loaded
	Store   Store
	closed  bool // by the same mutex
	packs   store.Options

	Lower *lower // the repository below an overlay; nil for one with a folder of its own on disk
}

// Open opens the repository whose folder is fs. It reads the configuration only. If an operation was
// stopped half way, Open first rolls it back.
func Open(fs billy.Filesystem, opts Options) (*Repository, error) {
	c, err := ReadConfig(fs)
	if err != nil {
		return nil, err
	}
	r, err := OpenConfigured(fs, opts, c)
	if err != nil {
		return nil, err
	}
	if err := r.recoverIfNeeded(context.Background()); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

// OpenConfigured opens a repository with a configuration that need not be in its folder yet, and recovers
// nothing.
func OpenConfigured(fs billy.Filesystem, opts Options, c Config) (*Repository, error) {
	refsFS, err := fs.Chroot(RefsFolder)
	if err != nil {
		return nil, err
	}
	opts = opts.withDefaults().locksOn(fs)
	r := &Repository{Opts: opts, shared: &shared{
		FS: fs, Refs: ref.NewStore(refsFS), Log: oplog.New(fs, OperationsFile), Workers: dtt.NewPool(opts.Workers), packs: opts.Packs,
		Directories: directory.NewSet(), keys: key.NewCache(1 << 12),
	}}
	r.opener = r
	r.SetConfig(c)
	return r, nil
}

// As returns the repository for another caller, with its own options, in no more time than
// it takes to read the configuration: objects, caches and workers are shared, so Workers
// and Packs of opts have no effect. Like Open it rolls back an operation that was stopped,
// and it sees the changes of other processes. It fails with ErrReplaced, or
// with ErrNoRepository, if the folder no longer holds the repository that was opened; then
// the caller has to close that one.
//
// The Lock of opts is shared with nobody: callers that are to wait for each other have
// locks on one file, or one Lock. Closing the result leaves the repository open; close the
// repository after all results of As.
func (r *Repository) As(ctx context.Context, opts Options) (*Repository, error) {
	c, err := ReadConfig(r.FS)
	if err != nil {
		return nil, err
	}
	if c.Directory != r.Config().Directory {
		return nil, ErrReplaced
	}
	out := r.WithOptions(opts, c)
	if err := out.recoverIfNeeded(ctx); err != nil {
		return nil, err
	}
	return out, nil
}

// WithOptions is As with a configuration that the caller has read, and without a recovery.
func (r *Repository) WithOptions(opts Options, c Config) *Repository {
	out := &Repository{Opts: opts.withDefaults().locksOn(r.FS), borrowed: true, shared: r.shared}
	out.SetConfig(c)
	return out
}

// Close releases the repository. For a result of As or Overlay it does nothing.
func (r *Repository) Close() error {
	if r.borrowed {
		return nil
	}
	var errs []error
	r.values.Range(func(_, kept any) bool {
		if c, ok := kept.(io.Closer); ok {
			errs = append(errs, c.Close())
		}
		return true
	})
	r.opening.Lock()
	defer r.opening.Unlock()
	r.closed = true
	r.Workers.Close()
	if r.Store != nil {
		errs = append(errs, r.Store.Close())
		r.Store = nil
		r.loaded.Store(nil)
	}
	if c, ok := r.FS.(io.Closer); ok {
		errs = append(errs, c.Close())
	}
	return errors.Join(errs...)
}

// Shared returns the value of type T that belongs to an open repository, whichever of its callers asks. It is
// created at the first use, from the repository as it was opened first. If it is an io.Closer, it is closed
// with the repository.
func Shared[T any](r *Repository, create func(opener *Repository) *T) *T {
	kept, there := r.values.Load((*T)(nil))
	if !there {
		kept, _ = r.values.LoadOrStore((*T)(nil), create(r.opener))
	}
	return kept.(*T)
}

// Acquire waits for the lock under which the repository changes, and returns the function that releases it.
func (r *Repository) Acquire(ctx context.Context) (func(), error) {
	unlock, err := r.Opts.Lock.Acquire(ctx, r.Opts.Waiting)
	if err == nil {
		r.ErasedMeanwhile(ctx)
	}
	return unlock, err
}

// Nonce returns random bytes for the genesis of a Directory.
func (r *Repository) Nonce() (n [directory.NonceSize]byte, err error) {
	_, err = io.ReadFull(r.Opts.Random, n[:])
	return n, err
}

// Now returns the time of the caller's clock in milliseconds since 1970, as blocks have it.
func (r *Repository) Now() uint64 { return uint64(r.Opts.Clock().UnixMilli()) }

// CheckUnused fails with ErrExists if a folder holds a repository, and with ErrFormat if it holds one that
// has lost its configuration. The remains of an Init that was stopped do not matter.
func CheckUnused(fs billy.Filesystem) error {
	_, err := ReadConfig(fs)
	switch {
	case err == nil:
		return ErrExists
	case !errors.Is(err, ErrNoRepository):
		return err
	}
	_, err = fs.Stat(OperationsFile)
	switch {
	case err == nil:
		return hint.With(fmt.Errorf("%w: operations have been recorded, but %s is gone", ErrFormat, ConfigFile), lostConfigHint)
	case !errors.Is(err, os.ErrNotExist):
		return err
	}
	return nil
}
