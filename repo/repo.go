package repo

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/access"
	"aergo/ops/admin"
	"aergo/ops/blobstore"
	"aergo/ops/contracts"
	"aergo/ops/display"
	"aergo/ops/explain"
	"aergo/ops/finality"
	"aergo/ops/index"
	"aergo/ops/maintenance"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/ops/prover"
	"aergo/ops/query"
	"aergo/ops/refedit"
	"aergo/ops/remote"
	"aergo/ops/resolve"
	"aergo/ops/rewrite"
	"aergo/ops/sharing"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/store"
	"aergo/sql/pgcheck"
	"aergo/sql/pgscript"
)

// Repo is an open repository as one caller sees it. It is safe for concurrent use; changes are serialized.
type Repo struct {
	in *plumbing.Repository
	queryService
	explainService
	refService
	adminService
	maintenanceService
	rewriteService
	resolveService
	contractService
	finalityService
	fileService
	proofService
	proposalService
}

type (
	queryService       = query.Service
	explainService     = explain.Service
	refService         = refedit.Service
	adminService       = admin.Service
	maintenanceService = maintenance.Service
	fileService        = remote.Files
	proofService       = prover.Proofs
	proposalService    = proposal.Service
)

// Over returns a Repo for a repository that was opened through package plumbing.
func Over(in *plumbing.Repository) *Repo {
	mempool.Of(in) // create the mempool now, so that Close shuts it down
	return &Repo{
		in, query.Of(in), explain.Of(in), refedit.Of(in), admin.Of(in), maintenance.Of(in),
		rewrite.Of(in), resolve.Of(in), contracts.Of(in), finality.Of(in), remote.FilesOf(in), prover.ProofsOf(in), proposal.Of(in),
	}
}

// Inside returns the underlying repository, for packages that build on this one and need more than its API.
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
	// Identity names the identity in Keys that signs, unless a request names another.
	Identity string
	// Clock returns the current time; nil means the system clock.
	Clock func() time.Time
	// Random is the source of nonces; nil means the system's random source.
	Random io.Reader
	// Workers is the number of processors to use; 0 means all.
	Workers int
	// Offloader is set by a daemon that has worker processes. Other programs leave it nil. [Repo.As] ignores
	// it.
	Offloader plumbing.Offloader
	// Lock serializes changes across processes; nil means a lock that works only within this process.
	Lock lock.Lock
	// Intake serializes the accepting of submissions across processes; nil means a lock that works only
	// within this process. It must not be the same as Lock.
	Intake lock.Lock
	// Waiting is called once, with a description of the holder, when another process holds the lock.
	Waiting func(holder string)
	// Note is called with a line that the caller should see; it may be nil.
	Note func(line string)
	// Changed is called after each change by any caller, and must not block; it may be nil. [Repo.As] ignores
	// it.
	Changed func()
	// Room returns an error if the repository may not grow by moreBytes; nil means no quota. [Repo.As]
	// ignores it.
	Room func(moreBytes int64) error
	// Progress is called periodically during long operations; it may be nil.
	Progress func(Progress)
	// DerivedPath is a folder on disk for data that can be recomputed, or empty for none. It is opened on
	// first use.
	DerivedPath string
	// FindRowLocks, if not nil, finds the row locks of aergo sql --serve. Package local sets it.
	FindRowLocks func(derivedPath string) plumbing.RowLocks
	// OpenPath opens another repository on this machine, given the path of its folder or of its working
	// folder. The caller closes the result. If OpenPath is nil, no local repository can be opened.
	OpenPath func(ctx context.Context, path string) (*Repo, error)
	// Dial connects to a remote repository, given an address with a scheme, such as aergo://host:port/name.
	// The caller closes the result. If Dial is nil, no remote repository can be reached.
	Dial func(ctx context.Context, address string) (Remote, error)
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
	// Packs says how objects are stored. The zero value suits most uses.
	Packs store.Options
	// Limits bound the storage and work that other parties can demand of the repository. Only tests need a
	// value other than zero.
	Limits Limits
}

// Limits bound the storage and work that other parties can demand of a repository.
type Limits = plumbing.Limits

func (o Options) plumbingOptions() plumbing.Options {
	in := plumbing.Options{
		Keys: o.Keys, Identity: o.Identity, Clock: o.Clock, Random: o.Random,
		Workers: o.Workers, Offloader: o.Offloader, Lock: o.Lock, MempoolLock: o.Intake, Waiting: o.Waiting,
		Note: o.Note, Progress: o.Progress, DerivedPath: o.DerivedPath, Dial: o.Dial, Who: o.Who, Args: o.Args,
		FindRowLocks: o.FindRowLocks,
		Limits:       o.Limits, Packs: o.Packs, Changed: o.Changed, CheckQuota: o.Room, Indexes: index.ForContracts,
		Objects: blobstore.OpenObjects, Command: o.Command, Daemon: o.Daemon, Encrypt: o.Encrypt, Recipients: o.Recipients,
		Actor: access.LocalUser(), Forms: display.DescribeFormConflict, Constraints: pgcheck.Constraints{},
		Repeater: pgscript.Repeater{},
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

// Open opens the repository whose folder is fs. It reads only the configuration, unless it must first roll
// back an interrupted operation.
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

// InitFrom is like Init, but takes the new ledger's initial settings from a founding file.
func InitFrom(ctx context.Context, fs billy.Filesystem, opts Options, req admin.LedgerRequest) (*Repo, error) {
	return wrap(admin.InitFromFile(ctx, fs, opts.plumbingOptions(), req))
}

// Clone copies another repository into an empty folder, and gives the copy a Directory of its own.
func Clone(ctx context.Context, fs billy.Filesystem, opts Options, req CloneRequest) (*Repo, CloneResult, error) {
	in, out, err := remote.Clone(ctx, fs, opts.plumbingOptions(), req)
	r, err := wrap(in, err)
	return r, out, err
}

// Succession says what differs between a repository and the successor that Succeed makes.
type Succession = sharing.Succession

// Succeed copies another repository into an empty folder, to take its place. Unlike a clone, the copy has its
// branches, proposals, people, grants and protections. The caller discards the folder if Succeed fails.
func Succeed(ctx context.Context, fs billy.Filesystem, opts Options, from Remote, s Succession) (*Repo, error) {
	return wrap(sharing.Succeed(ctx, fs, opts.plumbingOptions(), from, s))
}

// Replicate copies a repository that a network of delegates runs, for use by a new node of that network.
func Replicate(ctx context.Context, fs billy.Filesystem, opts Options, from string, depth uint64) (*Repo, CloneResult, error) {
	in, out, err := remote.Replicate(ctx, fs, opts.plumbingOptions(), from, depth)
	r, err := wrap(in, err)
	return r, out, err
}

// AsRemote returns r as a Remote for other repositories to use. Closing the Remote closes r.
func AsRemote(r *Repo) Remote { return remote.Local(r.in) }

// As returns a handle on the same repository for another caller, with its own options. It costs no more than
// reading the configuration: objects, caches and workers are shared, so opts.Workers and opts.Packs have no
// effect. Like Open, it rolls back an interrupted operation, and sees the changes of other processes. It
// fails with ErrReplaced or ErrNoRepository if the folder no longer holds the repository that was opened; the
// caller must then close r.
//
// The handle does not inherit the Lock of r. Callers that must exclude each other need the same Lock, or
// locks on the same file. Closing the handle leaves r open. Close r only after all handles that As has
// returned.
func (r *Repo) As(ctx context.Context, opts Options) (*Repo, error) {
	return wrap(r.in.As(ctx, opts.plumbingOptions()))
}

// For returns a handle that works for the holder of a key, whom a server has authenticated. It takes only the
// pushes, and reads only the private files, that the Directory allows that key. Before other calls, the
// server asks [Repo.MayRead] or [Repo.MayPush]. Closing the handle leaves r open.
func (r *Repo) For(who key.Public) *Repo { return Over(r.in.For(access.HolderOf(who))) }

// Close releases the repository.
func (r *Repo) Close() error { return r.in.Close() }
