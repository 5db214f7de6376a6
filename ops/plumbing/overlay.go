package plumbing

import (
	"context"
	"maps"
	"slices"
	"sync"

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

// overlayRefs records the refs that overlays have set. Their objects are not reachable from the refs of the
// base repository.
type overlayRefs struct {
	mu     sync.Mutex
	byName map[ref.Name]ref.Tag // Object is zero for a branch
}

func overlayRefsOf(r *Repository) *overlayRefs {
	return Shared(r, func(*Repository) *overlayRefs { return &overlayRefs{byName: map[ref.Name]ref.Tag{}} })
}

// notifyBase passes the change's new refs and shallow boundary from an overlay to its base, since both share
// one object store. It does nothing in other repositories.
func (c *Change) notifyBase(ctx context.Context) error {
	base := c.Repo.Lower
	if base == nil {
		return nil
	}

	refs := overlayRefsOf(base.Repository)
	refs.mu.Lock()
	for _, e := range c.Branches {
		if e.New.Name != "" {
			refs.byName[e.New.Name] = ref.Tag{Name: e.New.Name, Block: e.New.Head}
		}
	}
	for _, e := range c.tags {
		if e.New.Name != "" {
			refs.byName[e.New.Name] = e.New
		}
	}
	refs.mu.Unlock()

	if c.baseBoundary == nil {
		return nil
	}
	return base.UpdateLocked(ctx, "network", func(own *Change) error { return own.SetBoundary(c.baseBoundary) })
}

// OverlayRefs returns the blocks and tag objects to which the refs of overlays have been set since the last
// call of ForgetOverlayRefs. Garbage collection must keep them.
func (r *Repository) OverlayRefs() []ref.Tag {
	refs := overlayRefsOf(r)
	refs.mu.Lock()
	defer refs.mu.Unlock()
	return slices.Collect(maps.Values(refs.byName))
}

// ForgetOverlayRefs empties the result of OverlayRefs, once the caller keeps those objects in another way.
func (r *Repository) ForgetOverlayRefs() {
	refs := overlayRefsOf(r)
	refs.mu.Lock()
	defer refs.mu.Unlock()
	clear(refs.byName)
}
