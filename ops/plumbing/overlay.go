package plumbing

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"

	"aergo/branch"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/oplog"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// overlayBase is the repository on top of which an overlay was made.
type overlayBase struct {
	*Repository
	// Heads returns the branch heads of the overlay, the view of the repository that [Repository.Overlay] has
	// made for trying out changes. It does not read the overlay's ref files.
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
	out := &Repository{Opts: r.Opts, borrowed: true, handleState: &handleState{}, sharedState: &sharedState{
		FS: fs, Refs: ref.NewObserved(refsFS), Log: oplog.New(fs, OperationsFile), Workers: r.Workers, packs: r.packs,
		Directories: r.Directories, keys: r.keys, Store: r.Store, Lower: &overlayBase{r, heads},
	}}
	out.opener = out
	out.nodeCache.Store(r.nodeCache.Load())
	out.Opts.Intake = lock.NewMemory("") // no other process submits to an overlay
	c := r.Config()
	c.Remotes = nil
	out.SetConfig(c)
	return out, WriteConfig(fs, c)
}

// OverlayBranch returns an overlay in memory whose only branch is b. The caller holds the lock of r.
func (r *Repository) OverlayBranch(ctx context.Context, b ref.Branch) (*Repository, error) {
	draft, err := r.Overlay(ctx, memfs.New(), func(ctx context.Context, l *branch.Ledger) ([]DatedBlock, error) {
		head, err := l.Block(ctx, b.Head)
		if err != nil {
			return nil, err
		}
		return []DatedBlock{{ID: head.ID, TimeMillis: head.TimeMillis}}, nil
	})
	if err != nil {
		return nil, err
	}
	draft.Opts.Lock = lock.NewMemory("")
	return draft, draft.SetFirstBranch(ctx, b)
}

// Try calls fn with an overlay at the head of the current branch. Its new objects stay in memory, so what fn
// changes there needs no lock of r, and leaves no trace in it.
func (r *Repository) Try(ctx context.Context, fn func(*Repository) error) error {
	b, err := r.CurrentBranch(ctx)
	if err != nil {
		return err
	}
	draft, err := r.OverlayBranch(ctx, b)
	if err != nil {
		return err
	}
	added, err := store.NewScratch(ctx, draft.Store)
	if err != nil {
		return err
	}
	draft.Store = scratchStore{added, lowerStore{draft.Store}}
	draft.nodeCache.Store(nil) // r must not find nodes that it has not stored
	return fn(draft)
}

// scratchStore adds objects in memory to a Store, and is its own writer.
type scratchStore struct {
	*store.Scratch
	lowerStore
}

// lowerStore embeds a Store one level deeper, so that the methods of the scratch take precedence.
type lowerStore struct{ Store }

func (s scratchStore) Begin(context.Context) (store.Writer, error) { return s, nil }

// Rollback keeps the objects. Every change ends with it, and the next one builds on them.
func (scratchStore) Rollback() error { return nil }

func (s scratchStore) Stat(ctx context.Context, h object.Hash) (store.Info, error) {
	data, ok := s.Held(h)
	if !ok {
		return s.Store.Stat(ctx, h)
	}
	kind, err := object.KindOf(data)
	return store.Info{Hash: h, Kind: kind}, err
}

// overlayRefs records the refs that were set in the views that [Repository.Overlay] makes for trying out
// changes. The objects that these refs point to are not reachable from the refs of the underlying repository.
type overlayRefs struct {
	mu     sync.Mutex
	byName map[ref.Name]ref.Tag // Object is zero for a branch
}

func overlayRefsOf(r *Repository) *overlayRefs {
	return Shared(r, func(*Repository) *overlayRefs { return &overlayRefs{byName: map[ref.Name]ref.Tag{}} })
}

// notifyBase applies only to a scratch repository from [Repository.Overlay], and does nothing in other
// repositories. It passes the change's new refs and shallow boundary to the underlying repository, since both
// repositories store their objects in the same place.
func (c *Change) notifyBase(ctx context.Context) error {
	base := c.Repo.Lower
	if _, isScratch := c.Repo.Store.(scratchStore); base == nil || isScratch {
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

// OverlayRefs returns the blocks and tag objects to which the refs of scratch repositories
// ([Repository.Overlay]) have been set since the last call of ForgetOverlayRefs. Garbage collection must keep
// them.
func (r *Repository) OverlayRefs() []ref.Tag {
	refs := overlayRefsOf(r)
	refs.mu.Lock()
	defer refs.mu.Unlock()
	return slices.Collect(maps.Values(refs.byName))
}

// ForgetOverlayRefs clears the list of blocks and tag objects that OverlayRefs returns. Call it once these
// objects are protected from garbage collection in another way.
func (r *Repository) ForgetOverlayRefs() {
	refs := overlayRefsOf(r)
	refs.mu.Lock()
	defer refs.mu.Unlock()
	clear(refs.byName)
}

// Base returns the repository below an overlay, and otherwise r. It has the objects, keys and indexes.
func (r *Repository) Base() *Repository {
	for r.Lower != nil {
		r = r.Lower.Repository
	}
	return r
}
