package walk

import (
	"context"

	"aergo/branch"
	"aergo/repo/object"
)

const (
	// validatedTransactions limits the total number of transactions in the blocks that are executed
	// concurrently. A block with more transactions keeps all workers busy by itself.
	validatedTransactions = 1 << 16
	// groupBlocks bounds a blockGroup. Long groups are cheaper, since a block finds the nodes that its parent
	// has written in the cache, while the first block of a group reads them from the store.
	groupBlocks = 256
	// unreportedPerWorker limits the groups that run or wait behind a slow one.
	unreportedPerWorker = 8
)

// CheckAll checks the blocks ids, which must be ordered with ancestors first, and calls fn for each in that
// order. Executing a block needs only the states that its ancestors' headers name, and does not need the
// ancestors to be checked first. So CheckAll checks groups of small blocks concurrently, one group per
// worker. It returns the error of the first invalid block.
func (v *Validator) CheckAll(ctx context.Context, ids []object.Hash, fn func(ClassifiedBlock) error) error {
	ctx, cancel := context.WithCancel(ctx)
	concurrent := *v
	concurrent.Ledger = v.Ledger.ForConcurrentChecks()
	q := groupQueue{validator: &concurrent, report: fn, busy: make(chan struct{}, v.Ledger.Workers.Workers())}
	defer func() {
		cancel()
		for _, g := range q.running {
			<-g.done
		}
	}()

	workers := v.Ledger.Workers.Workers()
	next := &blockGroup{}
	var unreadable error // reported last, since the error of an earlier block comes first
	for i, id := range ids {
		var b ClassifiedBlock
		b, unreadable = v.Classify(ctx, id)
		if unreadable != nil {
			break
		}
		n := b.Body.Transactions()
		// Groups shrink towards the end, so that the workers finish together.
		isFull := len(next.blocks) >= min(groupBlocks, (len(ids)-i)/workers) || next.transactions+n > uint64(validatedTransactions/(2*workers))
		if isFull && len(next.blocks) > 0 {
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
	err   error         // the error of the first invalid block
}

// groupQueue holds the groups of blocks that are being validated, and reports their blocks in order.
type groupQueue struct {
	validator    *Validator
	report       func(ClassifiedBlock) error
	busy         chan struct{} // semaphore, held while a group is checked
	running      []*blockGroup // not reported yet, oldest first
	transactions uint64        // total transactions in the running groups
}

// start begins to check g. It first finishes older groups until g fits within the limits on groups and
// transactions, and then waits for any worker: the oldest group may be the slowest.
func (q *groupQueue) start(ctx context.Context, g *blockGroup) error {
	for len(q.running) >= unreportedPerWorker*cap(q.busy) || len(q.running) > 0 && q.transactions+g.transactions > validatedTransactions {
		if err := q.finishOldest(); err != nil {
			return err
		}
	}

	q.busy <- struct{}{}
	g.done = make(chan struct{})
	q.running = append(q.running, g)
	q.transactions += g.transactions
	go func() {
		defer close(g.done)
		defer func() { <-q.busy }()
		g.valid, g.err = q.validator.checkGroup(ctx, g.blocks)
	}()
	return nil
}

// finishOldest waits until the oldest running group of blocks has been checked, and calls q.report for each
// valid block in the group.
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

// checkGroup checks blocks until one fails, and returns the number of valid blocks. It first tries to
// validate, all at once, the blocks marked Own, which are allowed on this repository's chains without a
// merge. It calls Check for each of them only if that fails.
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
