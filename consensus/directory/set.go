package directory

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"

	"aergo/internal/cache"
	"aergo/internal/problem"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
)

// ErrInvalid is wrapped by errors about Directories that break a rule.
var ErrInvalid = problem.New("directory.invalid", "invalid directory")

// maxForks bounds the length of the chain of upstream Directories that a clone of a clone of a clone, and so
// on, can have.
const maxForks = 64

// maxCachedDirectories is the number of Directories that a Set caches.
const maxCachedDirectories = 256

// Set loads Directories by the ids of their blocks, and caches them. It is safe for concurrent use.
// It verifies the seal of a genesis. Later blocks were validated before they were stored
// (branch.Ledger.Validate).
type Set struct {
	cache cache.LRU[object.Hash, *Directory]
	last  atomic.Pointer[Directory] // the one that was loaded last
}

// NewSet returns an empty Set.
func NewSet() *Set {
	return &Set{cache: cache.NewLRU[object.Hash, *Directory](maxCachedDirectories)}
}

// Load returns the Directory at a block, without a cache.
func Load(ctx context.Context, objects store.Reader, id object.Hash) (*Directory, error) {
	return NewSet().At(ctx, objects, id)
}

// At returns the Directory at a block.
func (s *Set) At(ctx context.Context, objects store.Reader, id object.Hash) (*Directory, error) {
	return s.at(ctx, objects, id, maxForks)
}

func (s *Set) at(ctx context.Context, objects store.Reader, id object.Hash, forks int) (*Directory, error) {
	if d, ok := s.cache.Get(id); ok {
		return d, nil
	}
	d, err := s.load(ctx, objects, id, forks)
	if err != nil {
		return nil, fmt.Errorf("directory %s: %w", id.Short(), err)
	}
	s.cache.Add(d.ID, d)
	s.last.Store(d)
	return d, nil
}

func (s *Set) load(ctx context.Context, objects store.Reader, id object.Hash, forks int) (*Directory, error) {
	h, err := loadHeader(ctx, objects, id)
	if err != nil {
		return nil, err
	}
	d := &Directory{ID: id, Height: h.Height, MadeBy: editionOfHeader(h), TimeMillis: h.TimeMillis}
	base, absorbed, err := s.findBase(ctx, objects, id, h, forks)
	if err != nil {
		return nil, err
	}
	d.Genesis, d.Lineage, d.Founder, d.Upstream = base.Genesis, base.Lineage, base.Founder, base.Upstream
	d.Settings = base.Settings
	d.followed = base.followed
	if !absorbed.IsZero() {
		if d.followed, err = s.loadUpstream(ctx, objects, d, absorbed, forks); err != nil {
			return nil, err
		}
	}
	if d.View, err = base.ViewAfter(ctx, state.New(objects, h.State)); err != nil {
		return nil, err
	}
	d.Owner = d.View.Owner(d.Founder)
	if d.network != nil && base.network != nil {
		d.Founding = base.Founding
	} else if d.network != nil {
		d.Founding, err = findFounding(ctx, objects, id, h, d.network.Founded)
	}
	return d, err
}

// loadUpstream loads the Directory from which d was forked. The argument absorbed is the ID of a block of
// that Directory which has been merged into d's chain, and selects the version to load.
func (s *Set) loadUpstream(ctx context.Context, objects store.Reader, d *Directory, absorbed object.Hash, forks int) (*Directory, error) {
	if forks == 0 {
		return nil, fmt.Errorf("%w: more than %d forks", ErrInvalid, maxForks)
	}
	source, err := s.at(ctx, objects, absorbed, forks-1)
	if err == nil && !d.MayFollow(source) {
		err = fmt.Errorf("%w: it merges a block that does not belong to the Directory it was forked from", ErrInvalid)
	}
	return source, err
}

// MayFollow reports whether other, a version of a Directory, may be merged into d's chain. That is allowed if
// other is a version of d's upstream Directory, the Directory of the repository from which this repository
// was cloned.
func (d *Directory) MayFollow(other *Directory) bool {
	return d.Upstream != nil && d.Upstream.Genesis == other.Genesis
}

// findFounding returns the block that founded a network. It walks back from h to the given height.
func findFounding(ctx context.Context, objects store.Reader, id object.Hash, h *object.Header, height uint64) (Block, error) {
	for h.Height > height {
		parent, err := loadHeader(ctx, objects, h.Parent)
		if err != nil {
			return Block{}, err
		}
		id, h = h.Parent, parent
	}
	return Block{id, h.TimeMillis}, nil
}

// Owner returns the repository's owner, given the identity that founded the repository. If the owner's key
// has been rotated since, the result has the current key.
func (v *View) Owner(founder object.Identity) object.Identity {
	first := v.record(founder.Key)
	if first == nil {
		return founder
	}
	i := v.Identity(first.Identity)
	return object.Identity{Key: i.Key, Name: i.Name}
}

// findBase follows the parents of a Directory block until it reaches a block whose Directory is cached, or
// the genesis, and returns the Directory at that block. absorbed is the newest block of the upstream
// repository's Directory that any block on this path has merged, or zero.
//
// It prefers a close descendant, since a walk down a branch asks for ever older blocks, and each would
// otherwise lead back to the genesis.
func (s *Set) findBase(
	ctx context.Context, objects store.Reader, id object.Hash, h *object.Header, forks int,
) (d *Directory, absorbed object.Hash, err error) {
	if last := s.last.Load(); last != nil && last.followsClosely(ctx, objects, id, h.Height) {
		return last, absorbed, nil
	}
	for !h.Parent.IsZero() {
		absorbed = cmp.Or(absorbed, h.Absorbed)
		if d, ok := s.cache.Get(h.Parent); ok {
			return d, absorbed, nil
		}
		parent, err := loadHeader(ctx, objects, h.Parent)
		if err != nil {
			return nil, absorbed, err
		}
		if h.Height != parent.Height+1 {
			return nil, absorbed, fmt.Errorf("%w: its height does not follow its parent's", ErrInvalid)
		}
		id, h = h.Parent, parent
	}
	d, err = s.loadGenesis(ctx, objects, id, h, forks)
	return d, absorbed, err
}

// followsClosely reports whether d is a few blocks after the block id, and none of them has merged anything.
func (d *Directory) followsClosely(ctx context.Context, objects store.Reader, id object.Hash, height uint64) bool {
	const maxBlocks = 64
	if d.Height <= height || d.Height > height+maxBlocks {
		return false
	}
	at := d.ID
	for range d.Height - height {
		h, err := loadHeader(ctx, objects, at)
		if err != nil { // d may come from another store
			return false
		}
		if !h.Absorbed.IsZero() {
			return false
		}
		at = h.Parent
	}
	return at == id
}

// loadGenesis loads a genesis block and verifies its producer's signature, which also covers the lineage: the
// ID that a ledger shares with all its clones. The genesis of a clone states the lineage. The original
// ledger's genesis does not, because its own hash is the lineage.
func (s *Set) loadGenesis(ctx context.Context, objects store.Reader, id object.Hash, h *object.Header, forks int) (*Directory, error) {
	if h.Height != 0 || h.Lineage.IsZero() != h.Directory.IsZero() || len(h.Consensus) != NonceSize {
		return nil, fmt.Errorf("%w: not a valid genesis block", ErrInvalid)
	}
	if h.Delegates != Delegates(h.Producer) {
		return nil, fmt.Errorf("%w: its list of delegates does not match its producer", ErrInvalid)
	}
	d := &Directory{ID: id, Genesis: id, Lineage: h.Lineage, Founder: h.Producer, Owner: h.Producer}
	d.Lineage = cmp.Or(d.Lineage, id)
	seal, err := objects.Seal(ctx, id)
	if err != nil {
		return nil, err
	}
	sig, err := key.SignatureFromBytes(seal)
	if err != nil {
		return nil, err
	}
	if err := key.Verify(key.Public(h.Producer.Key), key.DomainBlock, d.Lineage, id, sig); err != nil {
		return nil, err
	}
	if h.Directory.IsZero() {
		d.Settings, err = readGenesisSettings(h)
		return d, err
	}
	if forks == 0 {
		return nil, fmt.Errorf("%w: more than %d forks", ErrInvalid, maxForks)
	}
	if d.Upstream, err = s.at(ctx, objects, h.Directory, forks-1); err != nil {
		return nil, err
	}
	if d.Upstream.Lineage != d.Lineage {
		return nil, fmt.Errorf("%w: it forks the Directory of an unrelated repository", ErrInvalid)
	}
	d.Settings = d.Upstream.Settings
	return d, nil
}

// loadHeader loads the header of a Directory block.
func loadHeader(ctx context.Context, objects store.Reader, id object.Hash) (*object.Header, error) {
	h, err := object.GetHeader(ctx, objects, id)
	if err != nil {
		return nil, err
	}
	if !h.Branch.IsZero() {
		return nil, fmt.Errorf("%w: the block belongs to a branch, not to the Directory", ErrInvalid)
	}
	return h, nil
}

// Follows reports whether d is the same block as earlier, or a descendant of it.
func (d *Directory) Follows(ctx context.Context, objects store.Reader, earlier *Directory) (bool, error) {
	if d.Genesis != earlier.Genesis || d.Height < earlier.Height {
		return false, nil
	}
	at := d.ID
	for height := d.Height; height > earlier.Height; height-- {
		h, err := loadHeader(ctx, objects, at)
		if err != nil {
			return false, err
		}
		at = h.Parent
	}
	return at == earlier.ID, nil
}
