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

// A merge compares states. A repository's own blocks have been executed before anything builds on them. A
// fork's blocks have not, and its word is not trusted: so before its states are used, its blocks are executed
// by the rules of its own Directory.

// Executed remembers blocks of forks that hold by the rules of their own Directories. It is safe for
// concurrent use; a nil one remembers nothing.
type Executed struct {
	mu     sync.Mutex
	blocks map[object.Hash]bool
}

// maxExecuted bounds the blocks that are remembered. Whatever is forgotten is executed again.
const maxExecuted = 1 << 16

// Add notes that a block holds.
func (e *Executed) Add(id object.Hash) {
	if e == nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.blocks == nil || len(e.blocks) >= maxExecuted {
		e.blocks = map[object.Hash]bool{}
	}
	e.blocks[id] = true
}

func (e *Executed) has(id object.Hash) bool {
	if e == nil {
		return false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.blocks[id]
}

// CheckForeign checks the blocks that a merge's source has alone, and those that both sides have in
// common, as far as they are not this repository's own. Blocks beyond the boundary of a shallow clone cannot
// be checked. A Merger calls it before it believes any state of the source.
func (l *Ledger) CheckForeign(ctx context.Context, common []ancestry.Block, alone map[object.Hash]ancestry.Block) error {
	foreign := map[object.Hash]bool{}
	for _, at := range common {
		if err := l.checkFork(ctx, at.ID, foreign); err != nil {
			return err
		}
	}
	for _, at := range slices.SortedFunc(maps.Values(alone), func(a, b ancestry.Block) int { return cmp.Compare(a.TimeMillis, b.TimeMillis) }) {
		b, home, err := l.homeOf(ctx, at.ID)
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

// homeOf returns a block and, if it is of a fork, the Directory that it cites.
func (l *Ledger) homeOf(ctx context.Context, id object.Hash) (Block, *directory.Directory, error) {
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

// checkFork checks a block with those before it on its chain, back to one that is no fork's or has
// been checked.
func (l *Ledger) checkFork(ctx context.Context, id object.Hash, foreign map[object.Hash]bool) error {
	var chain []Block
	for !id.IsZero() && !l.Executed.has(id) {
		b, home, err := l.homeOf(ctx, id)
		if err != nil {
			return err
		}
		if home == nil {
			break
		}
		chain, id = append(chain, b), b.Parent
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
	there := *l
	there.Directory = home
	if err := there.Validate(ctx, b); err != nil && !errors.Is(err, store.ErrNotFound) && !l.Erased.Vouches(l.Directory, b.ID) {
		return fmt.Errorf("%w: a block of the source does not hold by the rules of its own Directory: %w", FaultSource, err)
	}
	l.Executed.Add(b.ID)
	return nil
}
