package branch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"aergo/branch/ancestry"
	"aergo/consensus/directory"
	"aergo/repo/object"
	"aergo/repo/store"
)

// A merge compares states, so it has to trust them. The repository's own blocks were executed before anything
// was built on them, but a fork's blocks were not. They are therefore validated, by the fork's own Directory,
// before a merge reads their states.

// ForkCache remembers the blocks of forks that have been validated. It is safe for concurrent use. A nil
// *ForkCache remembers nothing.
type ForkCache struct {
	mu     sync.Mutex
	blocks map[object.Hash]bool
}

// maxCachedForkBlocks bounds a ForkCache. Forgotten blocks are validated again.
const maxCachedForkBlocks = 1 << 16

// Add records that the block id is valid.
func (e *ForkCache) Add(id object.Hash) {
	if e == nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.blocks == nil || len(e.blocks) >= maxCachedForkBlocks {
		e.blocks = map[object.Hash]bool{}
	}
	e.blocks[id] = true
}

func (e *ForkCache) has(id object.Hash) bool {
	if e == nil {
		return false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.blocks[id]
}

// CheckForeign validates the blocks that were made under another repository's Directory (in a fork). It looks
// for them among a merge's bases (common) and among the blocks that only the source has (alone). Blocks
// beyond the boundary of a shallow clone cannot be checked. A Merger must call CheckForeign before it trusts
// a state of the source.
func (l *Ledger) CheckForeign(ctx context.Context, common []ancestry.Block, alone map[object.Hash]ancestry.Block) error {
	foreign := map[object.Hash]bool{}
	for _, at := range common {
		if err := l.checkFork(ctx, at.ID, foreign); err != nil {
			return err
		}
	}
	byTime := func(a, b ancestry.Block) int { return cmp.Compare(a.TimeMillis, b.TimeMillis) }
	for _, at := range slices.SortedFunc(maps.Values(alone), byTime) {
		b, home, err := l.loadWithForkDirectory(ctx, at.ID)
		if err != nil {
			return err
		}
		if foreign[b.Parent] || home != nil {
			foreign[b.ID] = true
			if err := l.checkForeignBlock(ctx, b); err != nil {
				return err
			}
		}
	}
	return nil
}

// loadWithForkDirectory returns the block with the given id. If another repository with a forked Directory,
// such as a clone, made the block, it also returns the Directory that the block refers to.
func (l *Ledger) loadWithForkDirectory(ctx context.Context, id object.Hash) (Block, *directory.Directory, error) {
	b, err := l.Block(ctx, id)
	if err != nil {
		return b, nil, err
	}
	home, err := l.DirectoryAt(ctx, b.Directory)
	if err != nil || l.Directory.Native(home, b.Header) {
		return b, nil, err
	}
	return b, home, nil
}

// checkFork validates the block with the given ID and its ancestors, which were made in a fork of this
// repository. It stops at the first ancestor that belongs to this repository's own history or has already
// been validated.
func (l *Ledger) checkFork(ctx context.Context, id object.Hash, foreign map[object.Hash]bool) error {
	var chain []Block
	for !id.IsZero() && !l.Executed.has(id) {
		b, home, err := l.loadWithForkDirectory(ctx, id)
		if err != nil {
			return err
		}
		if home == nil {
			break
		}
		chain = append(chain, b)
		id = b.Parent
	}
	for _, b := range slices.Backward(chain) {
		foreign[b.ID] = true
		if err := l.checkForeignBlock(ctx, b); err != nil {
			return err
		}
	}
	return nil
}

func (l *Ledger) checkForeignBlock(ctx context.Context, b Block) error {
	if l.Executed.has(b.ID) {
		return nil
	}
	home, err := l.DirectoryAt(ctx, b.Directory)
	if err != nil {
		return err
	}
	forkLedger := *l
	forkLedger.Directory = home
	if err := forkLedger.Validate(ctx, b); err != nil && !errors.Is(err, store.ErrNotFound) && !l.IsVouchedFor(ctx, b) {
		return fmt.Errorf("%w: a block of the source is invalid according to its own Directory: %w", FaultSource, err)
	}
	l.Executed.Add(b.ID)
	return nil
}
