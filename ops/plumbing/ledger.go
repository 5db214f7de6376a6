package plumbing

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/consensus/directory"
	sql "aergo/contract/resolver"
	"aergo/contract/vm"
	"aergo/internal/hint"
	"aergo/merge"
	"aergo/merge/cellwise"
	"aergo/merge/hold"
	"aergo/ops/amounts"
	"aergo/ops/renumber"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
	"aergo/table"
)

// Store holds the objects of a repository. It is a *store.Disk, which documents the methods, or a wrapper of
// that type.
type Store interface {
	store.Store
	store.FrameReader
	Holds() (func(object.Hash) bool, error)
	SetReplaced(by map[object.Hash]object.Hash)
	Forget()
	Compact(ctx context.Context, keep func(object.Hash) bool) error
	Evacuate() (*store.Evacuation, error)
	Join(ctx context.Context) error
	IsJoinDue() bool
	JoinSmall(ctx context.Context) error
	JoinSmallConcurrently(ctx context.Context, withLock func(step func() error) error) (bool, error)
	Fsck(ctx context.Context, fn func(*store.CorruptError) error) (store.Stats, error)
	Repair(ctx context.Context) (store.RepairResult, error)
}

// OpenStore opens the object store on first use; many commands never need it. The caller must hold r.storeMu
// or be the only user of the repository.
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
	opts.Named = r.findTailReference
	opts.Columns = r.Config().Version >= editionVersion
	disk, err := r.opener.Opts.Objects(r.opener, packs, opts)
	if err != nil {
		return nil, err
	}
	r.Store = disk
	return disk, r.LoadErasures(context.Background())
}

// Object returns the verified bytes of an object, or fails with ErrNoObject. The caller must not modify them.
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

// Chain returns read access to the blocks. Unlike Ledger, it does not load the Directory.
func (r *Repository) Chain() (branch.Chain, error) {
	r.storeMu.Lock()
	defer r.storeMu.Unlock()
	disk, err := r.OpenStore()
	if err != nil {
		return branch.Chain{}, err
	}
	return branch.Chain{Objects: r.Reader(disk)}, nil
}

// Ledger returns a ledger that reads, executes and makes blocks under the repository's newest Directory and
// current edition, or under NewEdition if the repository upgrades unasked. The result is cached until the
// Directory or the edition changes.
func (r *Repository) Ledger(ctx context.Context) (*branch.Ledger, error) {
	if err := r.Opts.Actor.Check(); err != nil {
		return nil, err
	}
	r.storeMu.Lock()
	defer r.storeMu.Unlock()
	head := r.Config().DirectoryHead()
	if l := r.Loaded(); l != nil && l.Directory.ID == head && r.hasCurrentEdition(l) {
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
	l := r.NewLedger(disk, dir)
	isAhead := l.Edition < editions.OldestWritten && r.upgradesUnasked(ctx, l)
	if isAhead {
		l = r.newLedger(disk, dir, NewEdition)
	}
	r.isLedgerAhead.Store(isAhead)
	r.ledger.Store(l)
	return l, nil
}

// LedgerAndBlock returns the result of Ledger, and the block named id.
func (r *Repository) LedgerAndBlock(ctx context.Context, id object.Hash) (*branch.Ledger, branch.Block, error) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, branch.Block{}, err
	}
	b, err := l.Block(ctx, id)
	return l, b, err
}

// LedgerAt returns the result of Ledger, and the block of a revision, or of HEAD if rev is empty.
func (r *Repository) LedgerAt(ctx context.Context, rev string) (*branch.Ledger, branch.Block, error) {
	b, err := r.Resolve(ctx, RevisionOrHead(rev))
	if err != nil {
		return nil, b, err
	}
	l, err := r.Ledger(ctx)
	return l, b, err
}

// hasCurrentEdition reports whether the cached ledger l has the edition that Ledger would give it now.
func (r *Repository) hasCurrentEdition(l *branch.Ledger) bool {
	return l.Edition == r.EditionUnder(l.Directory) || r.isLedgerAhead.Load()
}

// Loaded returns the cached result of Ledger, or nil if there is none.
func (r *Repository) Loaded() *branch.Ledger {
	l, _ := r.ledger.Load().(*branch.Ledger)
	return l
}

// NewLedger returns a ledger that reads objects from disk. The blocks that it makes cite dir, which defines
// the permissions.
func (r *Repository) NewLedger(disk store.Store, dir *directory.Directory) *branch.Ledger {
	return r.newLedger(disk, dir, r.EditionUnder(dir))
}

func (r *Repository) newLedger(disk store.Store, dir *directory.Directory, edition uint64) *branch.Ledger {
	l := &branch.Ledger{
		Chain:       branch.Chain{Objects: r.Reader(disk)},
		Runtime:     r.runtimeOf(edition),
		Runtimes:    r.runtimeOf,
		Workers:     r.Workers,
		Directory:   dir,
		Directories: r.Directories,
		Keys:        r.keys,
		Mergers:     merge.Mergers,
		CheckRebase: func(ctx context.Context, from, to, result state.Tree) error {
			return merge.ReviewPending(ctx, r.runtimeOf(edition), cellwise.Move{From: from, To: to, Result: result})
		},
		CheckEdits: func(ctx context.Context, l *branch.Ledger, was branch.Batch, m branch.PendingMove) error {
			if err := merge.ReviewPendingEdits(ctx, l, was, m, hold.Policy{IsAmount: amounts.Is}); !IsLacking(err) {
				return err
			}
			return nil
		},
		CheckCalls: func(ctx context.Context, l *branch.Ledger, was, now branch.Batch) error {
			return NewRenumberChecker(l).CheckPending(ctx, was, now)
		},
		Logics:   compileLogic,
		Edition:  edition,
		Executed: &r.executed,
		Erased:   r.Erasures,
	}
	if r.Capabilities().AwaitsFinality {
		r.nodeCache.CompareAndSwap(nil, state.NewCache(l.Objects, networkCacheBytes))
		l.Nodes = r.nodeCache.Load().Over(l.Objects)
	}
	return l
}

// networkCacheBytes limits the cache of tree nodes that a member of a network reuses from block to block.
const networkCacheBytes = 16 << 20

// runtimes holds, for each edition, the [branch.Runtime] that executes the transactions of all blocks of that
// edition.
type runtimes [editions.Latest + 1]branch.Runtime

// newRuntimes returns the runtimes of all editions. Their contracts search tables by the given indexes, which
// may be nil.
func newRuntimes(r *Repository, indexes vm.Indexes, memory *vm.Memory) *runtimes {
	all := &runtimes{editions.Edition0: table.RuntimeOf(editions.Edition0)} // edition 0 has no contracts
	for edition := 1; edition < len(all); edition++ {
		runtime := vm.Of(uint64(edition))
		runtime.SetCallRunner(r.Offloader())
		runtime.SetIndexes(indexes)
		runtime.SetMemory(memory)
		all[edition] = runtime
	}
	return all
}

func (all *runtimes) of(edition uint64) branch.Runtime { return all[min(edition, editions.Latest)] }

func (r *Repository) runtimeOf(edition uint64) branch.Runtime {
	return Shared(r, func(opener *Repository) *runtimes { return newRuntimes(opener, opener.indexes(), opener.CallMemory()) }).of(edition)
}

// CallMemory returns the outcomes of calls that the repository's runtimes reuse. It is open while a change
// is being made.
func (r *Repository) CallMemory() *vm.Memory {
	return Shared(r, func(*Repository) *vm.Memory { return new(vm.Memory) })
}

// indexes returns the table indexes that contracts can use, or nil.
func (r *Repository) indexes() vm.Indexes {
	r = r.Base()
	if r.opener.Opts.Indexes == nil {
		return nil
	}
	return r.opener.Opts.Indexes(r.opener)
}

// WithoutIndexes returns a copy of l whose contracts read no index files, so that its verdicts depend on the
// objects alone. They reuse only outcomes that the copy itself has computed.
func (r *Repository) WithoutIndexes(l *branch.Ledger) *branch.Ledger {
	out := *l
	memory := new(vm.Memory)
	memory.Open() // it goes away with the copy
	out.Runtimes = newRuntimes(r, nil, memory).of
	out.Runtime = out.Runtimes(l.Edition)
	return &out
}

// compileLogic compiles a branch's merge logic.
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

// Sealer loads the key that signs new blocks on branches. It prefers the key that [Repository.Delegate]
// returns, which is the owner's or, in a network, a candidate's. Outside a network it falls back to the
// caller's own key, if the Directory allows that key to seal blocks. If neither key is usable, it returns the
// error from Repository.Delegate.
func (r *Repository) Sealer(ctx context.Context, l *branch.Ledger) (branch.Signer, error) {
	if err := r.CheckWritable(ctx); err != nil {
		return branch.Signer{}, err
	}
	s, err := r.Delegate(ctx, l)
	if _, isScratch := r.Store.(scratchStore); isScratch && err != nil && l.Directory.Network() != nil {
		return r.ScratchSealer(ctx, l) // any node can try what it would submit to the delegates
	}
	if l.Directory.Network() != nil || !errors.Is(err, key.ErrNoKey) && !errors.Is(err, ErrNotPermitted) {
		return s, err
	}

	own, failed := r.Signer(ctx, r.Opts.Identity)
	if failed == nil && l.Directory.Seals(own.Identity.Key, l.Edition, r.Now()) {
		return own, nil
	}
	return s, err
}

// ScratchSealer is like Sealer, but needs no key. It names someone who may seal blocks.
func (r *Repository) ScratchSealer(_ context.Context, l *branch.Ledger) (branch.Signer, error) {
	d := l.Directory
	for _, c := range d.Candidates() {
		if who := d.Identity(c.Name); who != nil && d.Produces(who.Key, r.Now()) {
			return ScratchSigner(object.Identity{Name: who.Name, Key: who.Key}), nil
		}
	}
	return ScratchSigner(d.Owner), nil
}

// ScratchSigner signs blocks that are never stored or published. Their signatures are not valid.
func ScratchSigner(as object.Identity) branch.Signer {
	return branch.Signer{Identity: as, Private: key.FromSeed([key.SeedSize]byte{1})}
}

// Delegate loads the key that may seal any block, including blocks of the Directory: the owner's key or, in a
// network, a candidate's.
func (r *Repository) Delegate(ctx context.Context, l *branch.Ledger) (branch.Signer, error) {
	if err := r.CheckCanExecute(); err != nil {
		return branch.Signer{}, err
	}
	name := r.Config().Owner
	s, err := r.Signer(ctx, name)
	if errors.Is(err, key.ErrNoKey) && !r.Capabilities().Persists {
		s, err = r.Base().Signer(ctx, name) // a delegate also signs blocks on behalf of other callers
	}
	if err != nil {
		return branch.Signer{}, fmt.Errorf("owner's key: %w", err)
	}
	delegated := l.Directory.Network() != nil
	switch {
	case !delegated && s.Identity.Key == l.Directory.Owner.Key, delegated && l.Directory.Produces(s.Identity.Key, r.Now()):
		return s, nil
	case delegated:
		return branch.Signer{}, hint.With(fmt.Errorf("key %q: %w: it does not belong to a candidate in the network", name, ErrNotPermitted),
			"run the command on a delegate's node; aergo network status lists them")
	}
	return branch.Signer{}, fmt.Errorf("key %q: %w: the repository belongs to key %x", name, ErrNotPermitted, l.Directory.Owner.Key[:4])
}

// NewRenumberChecker returns a checker for l that passes over the history which a partial clone lacks.
func NewRenumberChecker(l *branch.Ledger) renumber.Checker {
	return renumber.Checker{Ledger: l, IsLacking: IsLacking}
}
