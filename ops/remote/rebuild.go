package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/ops/erase"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/store"
)

// rebuilding checks blocks that were received without their states and accounts, and makes those by
// executing the blocks, which saves the transfer.
//
// A foreign block is executed by the rules of its own Directory. If the result differs from
// its header, which is no fault here, its state and account are fetched,
// and the block is checked as a foreign one.
type rebuilding struct {
	validator *walk.Validator
	rc        *Receiver
	to        store.Writer // through which blocks are executed
	erased    *erasure.Set
	left      []object.Hash    // to be checked, ancestors first
	other     *walk.Classified // the next block, if it is not our own
	done      func()           // called for each block
	running   queue            // of our own blocks that are being executed
}

// queue is shared by the goroutine that reads blocks ahead and the one that executes them.
type queue struct {
	mu     sync.Mutex
	blocks []branch.Block
}

func (q *queue) add(b branch.Block) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.blocks = append(q.blocks, b)
}

func (q *queue) shift() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.blocks = q.blocks[1:]
}

func (q *queue) first() *branch.Block {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.blocks) == 0 {
		return nil
	}
	return &q.blocks[0]
}

// rebuildAll checks all blocks that were received.
func rebuildAll(ctx context.Context, r *plumbing.Repository, rc *Receiver) error {
	l, to := rc.executing(r)
	j, err := walk.NewValidator(ctx, r, l)
	if err != nil {
		return err
	}
	b := &rebuilding{validator: j, rc: rc, to: to, erased: cmp.Or(rc.erasing, r.Erasures()), left: rc.blocks, done: r.Counting("verifying", len(rc.blocks))}
	return b.run(ctx)
}

func (b *rebuilding) run(ctx context.Context) error {
	next := func() (branch.Block, bool, error) { return b.next(ctx) }
	done := func(branch.Block) error {
		b.running.shift()
		b.done()
		return nil
	}
	for {
		if err := b.validator.Ledger.AcceptAll(ctx, b.to, next, done); err != nil {
			if failed := b.running.first(); failed != nil {
				err = b.explain(ctx, *failed, err)
			}
			return err
		}
		if b.other == nil {
			return nil
		}
		if err := b.check(ctx, *b.other); err != nil {
			return err
		}
		b.other = nil
		b.done()
	}
}

// next returns the next block if it is our own, and can be executed. Otherwise it puts the block into other,
// and ends the run.
func (b *rebuilding) next(ctx context.Context) (branch.Block, bool, error) {
	if len(b.left) == 0 {
		return branch.Block{}, false, nil
	}
	next, err := b.validator.Classify(ctx, b.left[0])
	if err != nil {
		return branch.Block{}, false, err
	}
	b.left = b.left[1:]
	own := next.Own && b.erased.Of(next.ID) == nil
	if own {
		b.running.add(next.Block)
	} else {
		b.other = &next
	}
	return next.Block, own, nil
}

// check checks a block that is not our own.
func (b *rebuilding) check(ctx context.Context, other walk.Classified) error {
	if other.Branch.IsZero() { // a block of a Directory, which was received whole
		return b.validator.Check(ctx, other)
	}
	foreign := *b.validator.Ledger
	if other.Origin != nil {
		foreign.Directory = other.Origin
	}
	err := foreign.Accept(ctx, b.to, other.Block)
	if err == nil {
		foreign.Executed.Add(other.ID)
		return b.replaced(ctx, other.Block)
	}
	if err := b.explain(ctx, other.Block, err); errors.Is(err, erase.ErrErased) && !b.validator.Ledger.Erased.Vouches(b.validator.Ledger.Directory, other.ID) {
		return err
	}
	if err := b.fetch(ctx, other.Block); err != nil {
		return walk.InBlock(other.Block, err)
	}
	return b.validator.Check(ctx, other)
}

// explain returns erase.ErrErased if a block is not what execution gives because it was made on a state that
// held an erased value then, and else the error that there was.
func (b *rebuilding) explain(ctx context.Context, failed branch.Block, err error) error {
	if !errors.Is(err, branch.ErrInvalid) {
		return err
	}
	for _, id := range [...]object.Hash{failed.Parent, failed.Absorbed} {
		if id.IsZero() {
			continue
		}
		before, readErr := b.validator.Ledger.Block(ctx, id)
		if readErr != nil {
			return errors.Join(err, readErr)
		}
		if b.erased.InPlaceOf(before.Header.State) != before.Header.State {
			return fmt.Errorf("block %s: %w", failed.ID.Short(), erase.ErrErased)
		}
	}
	return err
}

// replaced receives the state that replaces a block's own, if there is one. A repository that still has the
// erased value in earlier states recreates the original by executing the block, and the store does not accept
// that.
func (b *rebuilding) replaced(ctx context.Context, of branch.Block) error {
	by := b.erased.InPlaceOf(of.Header.State)
	if by == of.Header.State {
		return nil
	}
	if has, err := b.rc.to.Has(ctx, by); err != nil || has {
		return err
	}
	return b.fetch(ctx, of)
}

// fetch receives the state and the account of a block.
func (b *rebuilding) fetch(ctx context.Context, of branch.Block) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	err := b.rc.gather(ctx, exchange.Walk{States: []object.Hash{of.Header.State}, Parts: []object.Hash{of.Header.Account}})
	if err != nil {
		return err
	}
	return b.rc.walker().States(ctx, of)
}
