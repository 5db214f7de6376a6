package repo

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/blobstore"
	"aergo/ops/contracts"
	"aergo/ops/finality"
	"aergo/ops/founding"
	"aergo/ops/index"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/ops/remote"
	"aergo/ops/resolve"
	"aergo/ops/rewrite"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/store"
)

// Repo is an open repository as one caller sees it. It is safe for concurrent use; changes are serialized.
type Repo struct {
	in *plumbing.Repository
	rewriteService
	resolveService
	contractService
	finalityService
	fileService
	proofService
	proposalService
}

type (
	fileService     = remote.Files
	proofService    = remote.Proofs
	proposalService = proposal.Service
)

// Over returns a Repo for a repository that a lower package has opened.
func Over(in *plumbing.Repository) *Repo {
	mempool.Of(in) // now, so that closing the repository ends it
	return &Repo{
		in, rewrite.Of(in), resolve.Of(in), contracts.Of(in), finality.Of(in), remote.FilesOf(in), remote.ProofsOf(in), proposal.Of(in),
	}
}

// Inside returns the underlying repository, for the packages above the API.
func (r *Repo) Inside() *plumbing.Repository { return r.in }

func wrap(in *plumbing.Repository, err error) (*Repo, error) {
	if err != nil {
		return nil, err
	}
	return Over(in), nil
}

// Options are the keys, clock, locks and callbacks with which a repository is opened.
type Options struct {
	// Keys holds the identities that can sign.
	Keys *key.Keyring
	// Identity is the name of the one that signs unless a request says otherwise.
	Identity string
	// Clock returns the current time; nil is the system's.
	Clock func() time.Time
	// Random is where nonces come from; nil is the system's.
	Random io.Reader
	// Workers is how many processors to use; 0 is all.
	Workers int
	// Offloader is set by a daemon that has worker processes. Other programs leave it nil. As ignores it.
	Offloader plumbing.Offloader
	// Lock makes changes by several processes wait for each other; nil is a lock within this one.
	Lock lock.Lock
	// Intake makes processes that accept submissions wait for each other; nil is a lock within
	// this one. It must not be the same as Lock.
	Intake lock.Lock
	// Waiting is called once when another process holds the lock, with a description of it.
	Waiting func(holder string)
	// Note is called with a line that the caller should see; it may be nil.
	Note func(line string)
	// Changed is called after each change by any caller, and must not block; it may be nil. As ignores it.
	Changed func()
	// Room fails if the repository may not grow by so many bytes; nil means no quota. As ignores it.
	Room func(moreBytes int64) error
	// Progress is called now and then during long work; it may be nil.
	Progress func(Progress)
	// DerivedPath is a folder of the operating system for data that can be worked out
	// again; empty for none. It is not opened before it is needed.
	DerivedPath string
	// OpenPath opens another repository on this machine, by the path of its folder or of the folder that it
	// serves; if it is nil, none can be opened. The caller closes it.
	OpenPath func(ctx context.Context, path string) (*Repo, error)
	// Dial opens a repository elsewhere, by an address with a scheme, such as aergo://host:port/name; if it
	// is nil, none can be reached. The caller closes it.
	Dial func(ctx context.Context, address string) (Remote, error)
	// Edition is the edition of a new repository, and caps automatic upgrades; nil is NewEdition.
	Edition *uint64
	// Encrypt makes Init, Clone and Replicate encrypt the new repository, for the encryption key in Keys and
	// for the public keys in Recipients.
	Encrypt    bool
	Recipients []string
	// Who and Args describe the command in the operation log.
	Who  string
	Args []string
	// Command, if it is not empty, names the command that has opened the repository. All changes until Close
	// then count as one operation, which Undo takes back as a whole.
	Command string
	// Daemon marks the changes as the work of a daemon, which Undo refuses to take back.
	Daemon bool
	// Packs says how objects are stored; its zero value is good for most.
	Packs store.Options
	// Limits bound what others can make the repository hold or do; its zero value is good for all but tests.
	Limits Limits
}

// Limits bound what others can make a repository hold or do.
type Limits = plumbing.Limits

func (o Options) plumbingOptions() plumbing.Options {
	in := plumbing.Options{
		Keys: o.Keys, Identity: o.Identity, Clock: o.Clock, Random: o.Random,
		Workers: o.Workers, Offloader: o.Offloader, Lock: o.Lock, MempoolLock: o.Intake, Waiting: o.Waiting,
		Note: o.Note, Progress: o.Progress, DerivedPath: o.DerivedPath, Dial: o.Dial, Edition: o.Edition, Who: o.Who, Args: o.Args,
		Limits: o.Limits, Packs: o.Packs, Changed: o.Changed, CheckQuota: o.Room, Indexes: index.ForContracts,
		Objects: blobstore.OpenObjects, Command: o.Command, Daemon: o.Daemon, Encrypt: o.Encrypt, Recipients: o.Recipients,
	}
	if o.OpenPath != nil {
		in.OpenPath = func(ctx context.Context, path string) (*plumbing.Repository, error) {
			r, err := o.OpenPath(ctx, path)
			if err != nil {
				return nil, err
			}
			return r.in, nil
		}
	}
	return in
}

// Open opens the repository whose folder is fs. Nothing is read but its configuration. If
// an operation was stopped half way, it is taken back first.
func Open(fs billy.Filesystem, opts Options) (*Repo, error) {
	r, err := plumbing.Open(fs, opts.plumbingOptions())
	if errors.Is(err, plumbing.ErrHalfEncrypted) {
		if fs, err = Unlock(fs, opts); err == nil {
			r, err = plumbing.Open(fs, opts.plumbingOptions())
		}
	}
	return wrap(r, err)
}

// OpenDamaged is Open for repairing or copying a repository: it leaves an interrupted operation as it is.
func OpenDamaged(fs billy.Filesystem, opts Options) (*Repo, error) {
	fs, c, err := unlock(fs, opts)
	if err != nil {
		return nil, err
	}
	return wrap(plumbing.OpenConfigured(fs, opts.plumbingOptions(), c))
}

// Init makes a new repository in fs: a Directory owned by the identity, and the branch
// master with an empty root block.
func Init(ctx context.Context, fs billy.Filesystem, opts Options) (*Repo, error) {
	return wrap(plumbing.Init(ctx, fs, opts.plumbingOptions()))
}

// InitFrom is Init for a ledger that is founded from a file.
func InitFrom(ctx context.Context, fs billy.Filesystem, opts Options, req founding.LedgerRequest) (*Repo, error) {
	return wrap(founding.Init(ctx, fs, opts.plumbingOptions(), req))
}

// Clone copies another repository into an empty folder, and gives the copy a Directory of its own.
func Clone(ctx context.Context, fs billy.Filesystem, opts Options, req CloneRequest) (*Repo, CloneResult, error) {
	in, out, err := remote.Clone(ctx, fs, opts.plumbingOptions(), req)
	r, err := wrap(in, err)
	return r, out, err
}

// Replicate makes another node's copy of a repository that delegates run.
func Replicate(ctx context.Context, fs billy.Filesystem, opts Options, from string, depth uint64) (*Repo, CloneResult, error) {
	in, out, err := remote.Replicate(ctx, fs, opts.plumbingOptions(), from, depth)
	r, err := wrap(in, err)
	return r, out, err
}

// AsRemote returns a repository as others talk to it. Closing it closes the repository.
func AsRemote(r *Repo) Remote { return remote.Local(r.in) }

// As returns the repository for another caller, with its own options, in no more time than it takes to read
// the configuration: objects, caches and workers are shared, so Workers and what is said about packs have no
// effect. Like Open it takes back an operation that was stopped, and sees what other processes have changed.
// It fails with ErrReplaced, or with ErrNoRepository, if the folder no longer holds the repository that was
// opened; then that one has to be closed.
//
// The Lock of opts is shared with nobody: callers that are to wait for each other have locks on one file, or
// one Lock. Closing what As returns leaves the repository open, which is closed after all that As has
// returned.
func (r *Repo) As(ctx context.Context, opts Options) (*Repo, error) {
	return wrap(r.in.As(ctx, opts.plumbingOptions()))
}

// Close releases the repository.
func (r *Repo) Close() error { return r.in.Close() }
