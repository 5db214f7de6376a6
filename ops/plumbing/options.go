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
	"aergo/ops/exchange"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/store"
)

// Options are the identity, the clock, the locks and the callbacks with which a caller opens a repository.
type Options struct {
	// Keys holds the identities that can sign.
	Keys *key.Keyring
	// Identity names the identity that signs unless a request names another one.
	Identity string
	// Clock tells the time; nil is the system's.
	Clock func() time.Time
	// Random is the source of nonces; nil is the system's.
	Random io.Reader
	// Workers is the number of processors to use; 0 is all.
	Workers int
	// Lock makes changes by several processes wait for each other; nil is a lock within
	// this process.
	Lock lock.Lock
	// MempoolLock makes processes that accept submissions wait for each other; nil is a lock
	// within this process. It must not be the same as Lock.
	MempoolLock lock.Lock
	// Waiting is called once when another process holds the lock, with a description of that
	// process.
	Waiting func(holder string)
	// Note is called with each line that the user should see; nil drops them.
	Note func(line string)
	// Changed is called after each operation, by any caller, that has changed refs, pending transactions or
	// the Directory. Only the options that opened the repository count. It must not block, and may be nil.
	Changed func()
	// Room is asked before the repository grows, with the number of bytes that are not in its folder yet, and
	// refuses with an error that wraps ErrQuota. Only the options that opened the repository count. It may be
	// nil.
	Room func(moreBytes int64) error
	// Progress is called now and then during long work; it may be nil.
	Progress func(Progress)
	// DerivedPath is a folder of the operating system for data that can be derived
	// again, such as indexes; empty for none. It is opened when it is first needed.
	DerivedPath string
	// OpenPath opens another repository on this machine, by the path of its folder or of
	// the folder that it serves. The caller closes it. If it is nil, no path can be opened.
	OpenPath func(ctx context.Context, path string) (*Repository, error)
	// Dial opens a repository elsewhere, by an address with a scheme, such as
	// aergo://host:port/name. The caller closes it. If it is nil, no address can be opened.
	Dial func(ctx context.Context, address string) (exchange.Remote, error)
	// Edition is the one that Init begins with, and caps automatic upgrades; nil is NewEdition.
	Edition *uint64
	// Who and Args describe the command in the operation log.
	Who  string
	Args []string
	// Command, if it is not empty, names the command that has opened the repository. All changes until Close
	// then count as one operation, which Undo takes back as a whole.
	Command string
	// Daemon marks the changes as the work of a daemon, which Undo refuses to take back.
	Daemon bool
	// Packs configures the object store; its zero value is good for most.
	Packs store.Options
	// Objects opens the store of objects on the folder of packs. nil is store.Open, which does not find long
	// values in volumes.
	Objects func(r *Repository, packs billy.Filesystem, opts store.Options) (Store, error)
	// Limits are those of Limits that differ from the defaults.
	Limits Limits
}

// packsCacheBytes is for frames that will soon be read again. Code that reads trees repeatedly has a
// state.Cache.
const packsCacheBytes = 32 << 20

// packsFrameBytes makes tables 2 % smaller than the default of package store does. Reading scattered rows
// takes 5 % longer, and reading many is faster.
const packsFrameBytes = 24 << 10

func (o Options) withDefaults() Options {
	if o.Clock == nil {
		o.Clock = time.Now
	}
	if o.Random == nil {
		o.Random = rand.Reader
	}
	if o.Workers == 0 {
		o.Workers = runtime.GOMAXPROCS(0)
	}
	if o.Lock == nil {
		o.Lock = lock.NewMemory(o.Who)
	}
	if o.MempoolLock == nil {
		o.MempoolLock = lock.NewMemory(o.Who)
	}
	if o.Packs.CacheBytes == 0 {
		o.Packs.CacheBytes = packsCacheBytes
	}
	if o.Packs.FrameBytes == 0 {
		o.Packs.FrameBytes = packsFrameBytes
	}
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

// Limits bound the memory and the work that others can cost a repository. A field that is 0 has its
// default, which is good for all but tests.
type Limits struct {
	// RelayedBytes bounds the batches that other nodes have accepted and that are kept in memory.
	RelayedBytes int
	// PoolBytes bounds the batches that are accepted for a branch and in no block yet.
	PoolBytes int
	// Together bounds the submissions that share one write.
	Together int
	// TurnBlocks is how many blocks a delegate may add to one branch in one turn. All delegates refuse
	// more, so they have to agree on it: consensus/directorytree/FORMAT.md names the number.
	TurnBlocks int
	// HeldTrees is how many of the delegates' newest trees are safe from garbage collection.
	HeldTrees int
	// SandboxUses is how often the sandbox of a delegate moves to another tree before it is rebuilt, since
	// its operation log, which nobody reads, grows.
	SandboxUses int
	// IndexedBlocks is how many blocks enter the transaction index in one write.
	IndexedBlocks int
	// FinalityBytes bounds the proof that a block is final: a larger one could not be read back.
	FinalityBytes int
	// Patience is how long a reader that cannot get the lock waits for an operation in progress.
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
