package walk

import (
	"context"

	"aergo/branch"
	"aergo/repo/object"
)

const (
	// validatedTransactions bounds the transactions of the blocks that are executed at once. Larger blocks
	// keep all workers busy by themselves.
	validatedTransactions = 1 << 16
	// groupBlocks and groupTransactions bound a blockGroup of several blocks.
	groupBlocks       = 256
	groupTransactions = 1 << 10
	// groupsPerWorker is the number of groups that each worker gets at least, so that a short history of
	// costly blocks is shared too.
	groupsPerWorker = 4
)

// CheckAll checks blocks, which are given in an order in which ancestors come first, and calls fn for each
// in that order. Executing a block takes the states that the headers before it name, and not that those
// blocks have been checked; so CheckAll checks as many groups of small blocks at once as there are workers.
// It returns the error of the first invalid block.
func (v *Validator) CheckAll(ctx context.Context, ids []object.Hash, fn func(ClassifiedBlock) error) error {
	ctx, cancel := context.WithCancel(ctx)
	q := groupQueue{validator: v, report: fn}
	defer func() {
		cancel()
		for _, g := range q.running {
			<-g.done
		}
	}()

	maxBlocks := min(groupBlocks, max(1, len(ids)/(groupsPerWorker*v.Ledger.Workers.Workers())))
	next := &blockGroup{}
	var unreadable error // reported last, since the error of an earlier block comes first
	for _, id := range ids {
		var b ClassifiedBlock
		if b, unreadable = v.Classify(ctx, id); unreadable != nil {
			break
		}
		n := b.Body.Transactions()
		if len(next.blocks) == maxBlocks || len(next.blocks) > 0 && next.transactions+n > groupTransactions {
			if err := q.start(ctx, next); err != nil {
				return err
			}
			next = &blockGroup{}
		}
		next.blocks = append(next.blocks, b)
		next.transactions += n
	}

	err := q.start(ctx, next)
	for err == nil && len(q.running) > 0 {
		err = q.finishOldest()
	}
	if err != nil {
		return err
	}
	return unreadable
}

// blockGroup is a series of blocks that one goroutine checks.
type blockGroup struct {
	blocks       []ClassifiedBlock
	transactions uint64

	done  chan struct{} // closed once the fields below are set
	valid int           // number of blocks before the first invalid block
	err   error         // of that block
}

// groupQueue holds the groups that are being checked, and reports their blocks in order.
type groupQueue struct {
	validator    *Validator
	report       func(ClassifiedBlock) error
	running      []*blockGroup // oldest first
	transactions uint64        // of the running groups
}

// start begins to check g, after finishing as many groups as are in its way.
func (q *groupQueue) start(ctx context.Context, g *blockGroup) error {
	workers := q.validator.Ledger.Workers.Workers()
	for len(q.running) >= workers || len(q.running) > 0 && q.transactions+g.transactions > validatedTransactions {
		if err := q.finishOldest(); err != nil {
			return err
		}
	}

	g.done = make(chan struct{})
	q.running = append(q.running, g)
	q.transactions += g.transactions
	go func() {
		defer close(g.done)
		g.valid, g.err = q.validator.checkGroup(ctx, g.blocks)
	}()
	return nil
}

// finishOldest waits for the oldest group, and reports its valid blocks.
func (q *groupQueue) finishOldest() error {
	g := q.running[0]
	q.running = q.running[1:]
	<-g.done
	q.transactions -= g.transactions
	for _, b := range g.blocks[:g.valid] {
		if err := q.report(b); err != nil {
			return err
		}
	}
	return g.err
}

// checkGroup calls Check for blocks until it fails, and returns the number of valid blocks. It first tries to
// validate our own blocks together, and leaves them to Check only if that fails.
func (v *Validator) checkGroup(ctx context.Context, blocks []ClassifiedBlock) (int, error) {
	isExecuted := func(b ClassifiedBlock) bool { return b.Own && v.executes(b.ID) }
	var executed []branch.Block
	for _, b := range blocks {
		if isExecuted(b) {
			executed = append(executed, b.Block)
		}
	}
	areValid := len(executed) > 1 && v.Ledger.AreValid(ctx, executed)

	for i, b := range blocks {
		if areValid && isExecuted(b) {
			continue
		}
		if err := v.Check(ctx, b); err != nil {
			return i, err
		}
	}
	return len(blocks), nil
}
