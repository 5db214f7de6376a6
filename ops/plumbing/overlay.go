package plumbing

import (
	"context"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/oplog"
	"aergo/repo/ref"
)

// lower is the repository below an overlay.
type lower struct {
	*Repository
	// Heads returns the heads of the overlay's branches, without reading its refs.
	Heads func(ctx context.Context, l *branch.Ledger) ([]DatedBlock, error)
}

// DatedBlock names a block and the time at which it was made.
type DatedBlock struct {
	ID         object.Hash
	TimeMillis uint64
}

// Overlay returns a repository that has its refs, its configuration and its operation log in fs, a folder
// without branches, and shares objects, caches and workers with this one. heads returns the heads of the
// overlay's branches. The overlay need not be closed.
func (r *Repository) Overlay(ctx context.Context, fs billy.Filesystem, heads func(context.Context, *branch.Ledger) ([]DatedBlock, error)) (*Repository, error) {
	if _, err := r.Ledger(ctx); err != nil { // opens the store that both share
		return nil, err
	}
	refsFS, err := fs.Chroot(RefsFolder)
	if err != nil {
		return nil, err
	}
	out := &Repository{Opts: r.Opts, borrowed: true, shared: &shared{
		FS: fs, Refs: ref.NewObserved(refsFS), Log: oplog.New(fs, OperationsFile), Workers: r.Workers, packs: r.packs,
		Directories: r.Directories, keys: r.keys, Store: r.Store, Lower: &lower{r, heads},
	}}
	out.opener = out
	out.nodeCache.Store(r.nodeCache.Load())
	out.Opts.MempoolLock = lock.NewMemory("") // no other process submits to an overlay
	c := r.Config()
	c.Remotes = nil
	out.SetConfig(c)
	return out, WriteConfig(fs, c)
}
