package plumbing

import (
	"cmp"
	"context"
	"crypto/rand"
	"io"
	"runtime"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/consensus/lightclient"
	"aergo/contract/vm"
	"aergo/ops/access"
	"aergo/ops/exchange"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/store"
)

// Options configure one handle of a repository: the caller's identity, clock, locks and callbacks.
type Options struct {
	// Actor is the party for whom the handle works. With the zero Actor, it is of no use.
	Actor access.Actor
	// Keys holds the identities that can sign.
	Keys *key.Keyring
	// Identity is the name of the default signer.
	Identity string
	// Clock returns the current time. The default is time.Now.
	Clock func() time.Time
	// Random is the source of nonces. The default is crypto/rand.
	Random io.Reader
	// Workers is the number of processors to use. The default is all.
	Workers int
	// Offloader, if not nil, hands calls and aggregates to other processes. Repository.As ignores it.
	Offloader Offloader
	// Lock serializes changes across processes. The default locks only within this process.
	Lock lock.Lock
	// Intake serializes the acceptance of submissions across processes. The default locks only within
	// this process. It must differ from Lock.
	Intake lock.Lock
	// FindRowLocks, if not nil, returns the row locks of the processes that run aergo sql --serve on the
	// repository with a DerivedPath, or nil if there are none.
	FindRowLocks func(derivedPath string) RowLocks
	// CallerLocks, if not nil, takes the rows of a change that a Postgres client has called for. Unlike the
	// other row locks, it does not wait for that client.
	CallerLocks RowLocks
	// Waiting is called once when another process holds the lock, with a description of that
	// process.
	Waiting func(holder string)
	// Note, if not nil, is called with each line that the user should see.
	Note func(line string)
	// Changed, if not nil, is called after each operation that changed refs, pending transactions or the
	// Directory, through any handle. It must not block. Repository.As ignores it.
	Changed func()
	// Room, if not nil, enforces a quota. It is called before the repository grows, with the number of
	// bytes that are not in its folder yet, and refuses with an error that wraps ErrQuota. Repository.As
	// ignores it.
	Room func(moreBytes int64) error
	// Progress, if not nil, is called periodically during long operations.
	Progress func(Progress)
	// DerivedPath is an optional operating system folder for data that can be rebuilt, such as indexes. It is
	// opened on first use.
	DerivedPath string
	// Indexes, if not nil, returns the indexes by which contracts search tables. Repository.As ignores it.
	Indexes func(r *Repository) vm.Indexes
	// Constraints, if not nil, enforces the SQL definitions that blocks ignore.
	Constraints Constraints
	// Repeater, if not nil, runs the recorded statements of migrations again.
	Repeater Repeater
	// Forms, if not nil, describes conflicts about the forms of tracked files.
	Forms exchange.FormDescriber
	// OpenPath opens another repository on this machine, given its folder or its working folder. The caller
	// closes the result. If OpenPath is nil, paths cannot be opened.
	OpenPath func(ctx context.Context, path string) (*Repository, error)
	// Dial connects to a repository by URL, such as aergo://host:port/name. The caller closes the result. If
	// Dial is nil, URLs cannot be opened.
	Dial func(ctx context.Context, address string) (exchange.Remote, error)
	// Encrypt makes Create encrypt the new repository, for the caller's encryption key and for Recipients.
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
	// Packs configures the pack files that store the repository's objects. The zero value suits most uses.
	Packs store.Options
	// Objects opens the [Store] of the repository's objects in the packs folder. The default is store.Open,
	// which cannot read long values from volumes.
	Objects func(r *Repository, packs billy.Filesystem, opts store.Options) (Store, error)
	// Limits overrides the default limits.
	Limits Limits
}

// packsCacheBytes is the default size of the store's frame cache. It can be small, because code that reads
// trees repeatedly has a state.Cache.
const packsCacheBytes = 32 << 20

// packsFrameBytes is the size of a frame, a group of objects that are compressed together, in the
// repository's pack files. Compared with the default size of package store, it makes tables 2 % smaller,
// reading scattered rows takes 5 % longer, and reading many rows is faster.
const packsFrameBytes = 24 << 10

func (o Options) withDefaults() Options {
	if o.Clock == nil {
		o.Clock = time.Now
	}
	if o.Random == nil {
		o.Random = rand.Reader
	}
	o.Workers = cmp.Or(o.Workers, runtime.GOMAXPROCS(0))
	if o.Lock == nil {
		o.Lock = lock.NewMemory(o.Who)
	}
	if o.Intake == nil {
		o.Intake = lock.NewMemory(o.Who)
	}
	o.Packs.CacheBytes = cmp.Or(o.Packs.CacheBytes, packsCacheBytes)
	o.Packs.FrameBytes = cmp.Or(o.Packs.FrameBytes, packsFrameBytes)
	if o.Objects == nil {
		o.Objects = func(_ *Repository, packs billy.Filesystem, opts store.Options) (Store, error) {
			return store.Open(packs, opts)
		}
	}
	o.Limits = o.Limits.withDefaults()
	if o.Note == nil {
		o.Note = func(string) {}
	}
	if o.Progress == nil {
		o.Progress = func(Progress) {}
	}
	return o
}

// Limits bound the memory and work that other parties can impose on a repository. A zero field selects the
// default; only tests need other values.
type Limits struct {
	// RelayedBytes limits the memory for batches that other nodes have accepted.
	RelayedBytes int
	// PoolBytes limits the accepted batches of one branch that are not in a block yet.
	PoolBytes int
	// Together limits how many submissions are stored in a single write to disk.
	Together int
	// TurnBlocks is the number of blocks that a delegate may add to one branch in one turn. Delegates reject
	// more, so they must all use the same value; see consensus/directorytree/FORMAT.md.
	TurnBlocks int
	// HeldTrees is how many of the network's most recent snapshots of all refs (see package directorytree)
	// garbage collection retains.
	HeldTrees int
	// SandboxUses is the number of the network's snapshots of all refs (see package directorytree) for which
	// a delegate reuses its scratch repository. That repository is then rebuilt, because its operation log
	// keeps growing.
	SandboxUses int
	// IndexedBlocks is the number of blocks that are added to the transaction index in one write.
	IndexedBlocks int
	// FinalityBytes limits the size of a finality proof. A larger proof could not be read back.
	FinalityBytes int
	// Patience is the longest that a reader waits for an operation in progress.
	Patience time.Duration
}

func (l Limits) withDefaults() Limits {
	return Limits{
		RelayedBytes:  cmp.Or(l.RelayedBytes, 32<<20),
		PoolBytes:     cmp.Or(l.PoolBytes, 32<<20),
		Together:      cmp.Or(l.Together, 512),
		TurnBlocks:    cmp.Or(l.TurnBlocks, 1<<10),
		HeldTrees:     cmp.Or(l.HeldTrees, 1<<9),
		SandboxUses:   cmp.Or(l.SandboxUses, 1<<10),
		IndexedBlocks: cmp.Or(l.IndexedBlocks, 1<<10),
		FinalityBytes: cmp.Or(l.FinalityBytes, lightclient.MaxFinalityBytes),
		Patience:      cmp.Or(l.Patience, 5*time.Second),
	}
}
