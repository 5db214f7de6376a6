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

// overlayBase is the repository on top of which an overlay was made.
type overlayBase struct {
	*Repository
	// Heads returns the heads of the overlay's branches, without reading its refs.
	Heads func(ctx context.Context, l *branch.Ledger) ([]DatedBlock, error)
}

// A DatedBlock is the ID and timestamp of a block.
type DatedBlock struct {
	ID         object.Hash
	TimeMillis uint64
}

// Overlay returns a scratch repository that shares objects, caches and workers with r, but has its own refs,
// configuration and operation log in fs. Delegates use overlays to try out changes that are not final.
//
// fs must contain no branches. heads returns the heads of the overlay's branches. The overlay need not be
// closed.
func (r *Repository) Overlay(
	ctx context.Context, fs billy.Filesystem, heads func(context.Context, *branch.Ledger) ([]DatedBlock, error),
) (*Repository, error) {
	if _, err := r.Ledger(ctx); err != nil { // opens the store, which the overlay shares
		return nil, err
	}
	refsFS, err := fs.Chroot(RefsFolder)
	if err != nil {
		return nil, err
	}
	out := &Repository{Opts: r.Opts, borrowed: true, sharedState: &sharedState{
		FS: fs, Refs: ref.NewObserved(refsFS), Log: oplog.New(fs, OperationsFile), Workers: r.Workers, packs: r.packs,
		Directories: r.Directories, keys: r.keys, Store: r.Store, Lower: &overlayBase{r, heads},
	}}
	out.opener = out
	out.nodeCache.Store(r.nodeCache.Load())
	out.Opts.MempoolLock = lock.NewMemory("") // no other process submits to an overlay
	c := r.Config()
	c.Remotes = nil
	out.SetConfig(c)
	return out, WriteConfig(fs, c)
}
