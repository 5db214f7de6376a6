package plumbing

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"sync"
	"sync/atomic"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/consensus/directory"
	"aergo/dtt"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/repo/crypt"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/oplog"
	"aergo/repo/ref"
	"aergo/repo/state"
	"aergo/repo/store"
)

// A Repository is one caller's handle of an open repository. The method As makes further handles with other
// options. It is safe for concurrent use; changes are serialized by Options.Lock.
type Repository struct {
	Opts     Options
	borrowed bool     // made by As or Overlay, so Close does nothing
	branch   ref.Name // used instead of HEAD if OnBranch has made the handle

	*handleState
	*sharedState
}

// handleState is the state of a handle, and of the handles that [Repository.For] makes from it.
type handleState struct {
	config atomic.Pointer[Config]
	// ledger caches the result of Ledger. An atomic.Pointer would make every importer compile wrappers of its
	// methods.
	ledger         atomic.Value
	isLedgerAhead  atomic.Bool   // ledger has the edition to which the repository upgrades unasked
	firstOperation atomic.Uint64 // the first log entry of Options.Command; 0 until it has written one
	hasAllFiles    atomic.Bool   // the last CheckVanished has succeeded
	kept           keptReads
}

// sharedState is the state that all handles of an open repository have in common.
type sharedState struct {
	FS          billy.Filesystem
	Refs        *ref.Store
	Log         *oplog.Log
	Workers     *dtt.Pool
	Directories *directory.Set

	opener *Repository // the handle that Open returned

	// values holds the results of Shared, keyed by a nil pointer of their type. It is not a sync.Map, because
	// that type's generic code would be compiled again in every package that imports this one.
	values   map[any]any
	valuesMu sync.RWMutex

	keys     *key.Cache
	executed branch.ForkCache // blocks of forks that have been executed
	erased   atomic.Pointer[erasure.Set]
	erasures atomic.Uint64 // counts the changes of erased

	expectsGaps atomic.Bool // see Change.ExpectGaps

	rowLocks   atomic.Value              // see SetRowLocks
	clients    atomic.Pointer[clientRun] // may be nil
	leavesRuns atomic.Bool               // this process has failed to end a run, and so does not wait for that

	abandoned atomic.Uint64               // number of an interrupted operation that cannot be rolled back on a read-only disk
	nodeCache atomic.Pointer[state.Cache] // tree nodes that consecutive blocks reuse; only in a network

	storeMu sync.Mutex // guards Store and closed; held while a handle loads its ledger
	Store   Store
	closed  bool
	packs   store.Options

	Lower *overlayBase // nil unless the repository is an overlay
}

// Open opens the repository in fs, and rolls back an interrupted operation if there is one. It reads only the
// configuration; objects are opened on first use.
func Open(fs billy.Filesystem, opts Options) (*Repository, error) {
	fs, c, err := Unlock(fs, opts.Keys)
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

// OpenConfigured is like Open, but uses c instead of the configuration file and does no recovery. An
// encrypted fs must have been unlocked.
func OpenConfigured(fs billy.Filesystem, opts Options, c Config) (*Repository, error) {
	refsFS, err := fs.Chroot(RefsFolder)
	if err != nil {
		return nil, err
	}
	opts = opts.withDefaults().withSharedLocks(fs)
	r := &Repository{Opts: opts, handleState: &handleState{}, sharedState: &sharedState{
		FS: fs, Refs: ref.NewStore(refsFS), Log: oplog.New(fs, OperationsFile), Workers: dtt.NewPool(opts.Workers), packs: opts.Packs,
		Directories: directory.NewSet(), keys: key.NewCache(1 << 12),
	}}
	r.opener = r
	r.SetConfig(c)
	return r, nil
}

// As returns a handle of the same repository with other options. It is cheap, because objects, caches and
// workers are shared; opts.Workers and opts.Packs are therefore ignored. Like Open, it rereads the
// configuration and rolls back an interrupted operation. It fails with ErrReplaced or ErrNoRepository if the
// folder no longer holds the repository that was opened, in which case the caller must close r.
//
// The new handle does not inherit r's lock. Handles exclude each other only if they have the same
// Options.Lock, or locks on the same file. Closing the new handle does nothing, and r must outlive it.
func (r *Repository) As(ctx context.Context, opts Options) (*Repository, error) {
	c, err := ReadConfig(r.FS)
	if hasEncryptionChanged(err) {
		return nil, fmt.Errorf("%w: %w", ErrReplaced, crypt.ErrChanged)
	}
	if err != nil {
		return nil, err
	}
	if c.Directory != r.Config().Directory {
		return nil, ErrReplaced
	}
	if _, isVisitor := r.Opts.Actor.Key(); isVisitor { // other options bring no other rights
		opts.Actor = r.Opts.Actor
	}
	out := r.WithOptions(opts, c)
	if err := out.recoverIfNeeded(ctx); err != nil {
		return nil, err
	}
	return out, nil
}

// WithOptions returns another handle to the repository, with other options, as the method [Repository.As]
// does. It uses the configuration c, and does not recover interrupted operations.
func (r *Repository) WithOptions(opts Options, c Config) *Repository {
	opts = opts.withDefaults().withSharedLocks(r.FS)
	out := &Repository{Opts: opts, borrowed: true, handleState: &handleState{}, sharedState: r.sharedState}
	out.SetConfig(c)
	return out
}

// Close releases the repository. For a result of As or Overlay it does nothing.
func (r *Repository) Close() error {
	err := r.Release()
	if c, ok := crypt.Stored(r.FS).(io.Closer); ok && !r.borrowed {
		return errors.Join(err, c.Close())
	}
	return err
}

// Release is like Close, but leaves the folder open.
func (r *Repository) Release() error {
	if r.borrowed {
		return nil
	}
	if r.clients.Swap(nil).isOpen() {
		r.awaitEndOfRun(context.Background())
	}
	var errs []error
	r.valuesMu.RLock()
	values := maps.Clone(r.values) // closing a value may call Shared
	r.valuesMu.RUnlock()
	for _, v := range values {
		if c, ok := v.(io.Closer); ok {
			errs = append(errs, c.Close())
		}
	}

	r.storeMu.Lock()
	defer r.storeMu.Unlock()
	r.closed = true
	r.Workers.Close()
	if r.Store != nil {
		errs = append(errs, r.Store.Close())
		r.Store = nil
		r.ledger.Store((*branch.Ledger)(nil))
	}
	return errors.Join(errs...)
}

// Shared returns the single value of type T that all handles of a repository share. On first use it calls
// create with the handle that Open returned. Concurrent first uses may each call create, and only one result
// is retained. If that is an io.Closer, it is closed with the repository.
func Shared[T any](r *Repository, create func(opener *Repository) *T) *T {
	return r.sharedValue((*T)(nil), func() any { return create(r.opener) }).(*T)
}

// sharedValue returns the value for a key. It calls create without the lock, since create may call Shared.
func (s *sharedState) sharedValue(key any, create func() any) any {
	s.valuesMu.RLock()
	v, ok := s.values[key]
	s.valuesMu.RUnlock()
	if ok {
		return v
	}

	v = create()
	s.valuesMu.Lock()
	defer s.valuesMu.Unlock()
	if first, ok := s.values[key]; ok {
		return first
	}
	lists.Put(&s.values, key, v)
	return v
}

// Acquire waits for the repository lock, and returns the function that releases it.
func (r *Repository) Acquire(ctx context.Context) (func(), error) {
	run := r.ownRun()
	unlock, err := r.acquire(ctx, run != nil && run.isBlocks)
	if err == nil {
		r.catchUp(ctx)
	}
	return unlock, err
}

// catchUp takes in what others have done before this process got the lock.
func (r *Repository) catchUp(ctx context.Context) {
	r.tryEndRun(ctx)
	r.RefreshErasures(ctx)
}

// acquire takes Options.Lock, if the handle may write. See [lock.Brief] for isBrief.
func (r *Repository) acquire(ctx context.Context, isBrief bool) (func(), error) {
	if err := r.Opts.Actor.Check(); err != nil {
		return nil, err
	}
	take := r.Opts.Lock.Acquire
	if isBrief {
		take = lock.Briefly(r.Opts.Lock)
	}
	unlock, err := take(ctx, r.Opts.Waiting)
	if err != nil {
		return unlock, err
	}
	if err := r.checkEncryptionUnchanged(); err != nil {
		unlock()
		return nil, err
	}
	return unlock, nil
}

// Nonce returns random bytes for the genesis of a Directory.
func (r *Repository) Nonce() (n [directory.NonceSize]byte, err error) {
	_, err = io.ReadFull(r.Opts.Random, n[:])
	return n, err
}

// Now returns the time of Options.Clock in Unix milliseconds, the unit of block timestamps.
func (r *Repository) Now() uint64 { return uint64(r.Opts.Clock().UnixMilli()) }

// CheckUnused fails with ErrExists if fs holds a repository, and with ErrFormat if it holds a repository that
// has lost its configuration. It ignores the leftovers of an interrupted Init.
func CheckUnused(fs billy.Filesystem) error {
	fs = crypt.Stored(fs)
	_, err := ReadConfig(fs)
	if errors.Is(err, ErrEncrypted) { // the key file is written first, and the configuration last
		if _, err = fs.Stat(crypt.SealedConfig); errors.Is(err, os.ErrNotExist) {
			err = ErrNoRepository
		}
	}
	switch {
	case err == nil:
		return ErrExists
	case !errors.Is(err, ErrNoRepository):
		return err
	}
	_, err = fs.Stat(OperationsFile)
	switch {
	case err == nil:
		return hint.With(fmt.Errorf("%w: the operation log exists, but %s is missing", ErrFormat, ConfigFile), lostConfigHint)
	case !errors.Is(err, os.ErrNotExist):
		return err
	}
	return nil
}
