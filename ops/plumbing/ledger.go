package plumbing

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/consensus/directory"
	sql "aergo/contract/resolver"
	"aergo/contract/vm"
	"aergo/merge"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
	"aergo/table"
)

// Store has the objects of a repository. It is a *store.Disk, which documents the methods, or is built on
// one.
type Store interface {
	store.Store
	store.FrameReader
	Holds() (func(object.Hash) bool, error)
	SetReplaced(by map[object.Hash]object.Hash)
	Forget()
	Compact(ctx context.Context, keep func(object.Hash) bool) error
	Join(ctx context.Context) error
	Fsck(ctx context.Context, fn func(*store.CorruptError) error) (store.Stats, error)
	Repair(ctx context.Context) (store.Repaired, error)
}

// OpenStore opens the object store when it is first needed, which for many commands is never. The caller
// holds opening, or is the only user of the repository.
func (r *Repository) OpenStore() (Store, error) {
	if r.Store != nil {
		return r.Store, nil
	}
	if r.closed {
		return nil, ErrClosed
	}
	packs, err := r.FS.Chroot(PacksFolder)
	if err != nil {
		return nil, err
	}
	opts := r.packs
	opts.Named = r.namesIn
	opts.Columns = r.Config().Version >= editionVersion
	disk, err := r.opener.Opts.Objects(r.opener, packs, opts)
	if err != nil {
		return nil, err
	}
	r.Store = disk
	return disk, r.LoadErasures(context.Background())
}

// Object returns the bytes of an object, whose hash has been checked; ErrNoObject if it is not here. The
// caller must not change them.
func (r *Repository) Object(ctx context.Context, h object.Hash) ([]byte, error) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	data, err := l.Objects.Get(ctx, h)
	if errors.Is(err, store.ErrNotFound) {
		return nil, fmt.Errorf("object %s: %w", h, ErrNoObject)
	}
	return data, err
}

// Chain returns the blocks of the repository for reading. Unlike Ledger it does not load the Directory.
func (r *Repository) Chain() (branch.Chain, error) {
	r.opening.Lock()
	defer r.opening.Unlock()
	disk, err := r.OpenStore()
	if err != nil {
		return branch.Chain{}, err
	}
	return branch.Chain{Objects: r.Reader(disk)}, nil
}

// Ledger returns the blocks of the repository, with all that executing them takes, under its newest
// Directory.
func (r *Repository) Ledger(ctx context.Context) (*branch.Ledger, error) {
	r.opening.Lock()
	defer r.opening.Unlock()
	head := r.Config().DirectoryHead()
	if l := r.Loaded(); l != nil && l.Directory.ID == head && r.isOfEdition(l) {
		return l, nil
	}
	disk, err := r.OpenStore()
	if err != nil {
		return nil, err
	}
	dir, err := r.Directories.At(ctx, disk, head)
	if err != nil {
		return nil, err
	}
	edition := r.edition(dir, nil)
	if dir.Upstream != nil && edition < r.AutomaticEdition() {
		edition = r.edition(dir, r.cited(ctx, disk))
	}
	l := r.newLedger(disk, dir, edition)
	r.loaded.Store(l)
	return l, nil
}

// Loaded returns the ledger that this caller has used last, nil if it has used none.
func (r *Repository) Loaded() *branch.Ledger { return r.loaded.Load() }

// NewLedger returns a ledger that reads from a store and makes blocks under a Directory.
func (r *Repository) NewLedger(disk store.Store, dir *directory.Directory) *branch.Ledger {
	return r.newLedger(disk, dir, r.edition(dir, nil))
}

func (r *Repository) newLedger(disk store.Store, dir *directory.Directory, edition uint64) *branch.Ledger {
	l := &branch.Ledger{
		Chain: branch.Chain{Objects: r.Reader(disk)}, Runtime: r.runtimeOf(edition), Runtimes: r.runtimeOf, Workers: r.Workers, Directory: dir, Directories: r.Directories,
		Keys: r.keys, Mergers: merge.Mergers, Logics: compileLogic, Edition: edition, Executed: &r.executed, Erased: r.Erasures,
	}
	if r.Config().Network {
		r.nodeCache.CompareAndSwap(nil, state.NewCache(l.Objects, networkCacheBytes))
		l.Nodes = r.nodeCache.Load().Over(l.Objects)
	}
	return l
}

// networkCacheBytes bounds the nodes of states and accounts that a node of a network keeps from
// one block to the next.
const networkCacheBytes = 64 << 20

// runtimes are those of the editions, one for all blocks of each.
type runtimes struct {
	first  *table.Runtime
	second *vm.Runtime
	newest *vm.Runtime
}

// runtimeOf returns the runtime of an edition.
func (r *Repository) runtimeOf(edition uint64) branch.Runtime {
	all := Shared(r, func(*Repository) *runtimes { return &runtimes{table.RuntimeOf(0), vm.Of(1), vm.New()} })
	switch edition {
	case editions.Edition0:
		return all.first
	case editions.Edition1:
		return all.second
	}
	return all.newest
}

// compileLogic compiles the merge logic that a branch names.
func compileLogic(m branch.MergeLogic) (branch.Logic, error) {
	resolver, err := sql.CompileIn(m.Language, m.Source)
	if err != nil {
		return nil, err
	}
	return resolver.ForMerge(), nil
}

// Signer loads the key of an identity.
func (r *Repository) Signer(ctx context.Context, name string) (branch.Signer, error) {
	if r.Opts.Keys == nil {
		return branch.Signer{}, fmt.Errorf("key of %s: %w", name, key.ErrNoKey)
	}
	priv, err := r.Opts.Keys.Load(ctx, name)
	if err != nil {
		return branch.Signer{}, err
	}
	return branch.Signer{Identity: object.Identity{Key: priv.Public(), Name: name}, Private: priv}, nil
}

// Sealer loads the key that signs the blocks made here on branches: the delegate's or, if the caller lacks
// that, the caller's own, provided that the Directory lets it seal. Otherwise the error is that of Delegate.
func (r *Repository) Sealer(ctx context.Context, l *branch.Ledger) (branch.Signer, error) {
	s, err := r.Delegate(ctx, l)
	if l.Directory.Network() != nil || !errors.Is(err, key.ErrNoKey) && !errors.Is(err, ErrNotPermitted) {
		return s, err
	}

	own, failed := r.Signer(ctx, r.Opts.Identity)
	if failed == nil && editions.Of(l.Edition).WritersSeal && l.Directory.Seals(own.Identity.Key, l.Edition, r.Now()) {
		return own, nil
	}
	return s, err
}

// Delegate loads the key that may seal every block here, those of the Directory included: that of the
// Directory's owner or, in a network, that of a candidate.
func (r *Repository) Delegate(ctx context.Context, l *branch.Ledger) (branch.Signer, error) {
	if err := r.MayExecute(); err != nil {
		return branch.Signer{}, err
	}
	r.opening.Lock()
	name := r.Config().Owner
	r.opening.Unlock()
	s, err := r.Signer(ctx, name)
	if errors.Is(err, key.ErrNoKey) && r.Lower != nil {
		s, err = r.Lower.Signer(ctx, name) // a delegate signs the blocks that others ask for, too
	}
	if err != nil {
		return branch.Signer{}, fmt.Errorf("owner's key: %w", err)
	}
	delegated := l.Directory.Network() != nil
	switch {
	case !delegated && s.Identity.Key == l.Directory.Owner.Key, delegated && l.Directory.Produces(s.Identity.Key, r.Now()):
		return s, nil
	case delegated:
		return branch.Signer{}, fmt.Errorf("key %q: %w: it is not the key of a candidate of the network", name, ErrNotPermitted)
	}
	return branch.Signer{}, fmt.Errorf("key %q: %w: the repository belongs to key %x", name, ErrNotPermitted, l.Directory.Owner.Key[:4])
}
