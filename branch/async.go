package branch

import (
	"context"
	"errors"

	"aergo/branch/chain"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
)

// AsyncExecutor executes transactions in the background while an author is still adding them to a
// PendingBatch. It updates the state once per stage, which suits changes that are scattered over a table. For
// changes in key order, see Ingest.
type AsyncExecutor struct {
	ledger     *Ledger
	fresh      *chain.FreshChunks
	pending    *PendingBatch
	x          *Executor
	before     state.Tree
	sent       int // number of closed chunks that were sent
	chunks     chan Batch
	isComplete bool       // set by Finish before it closes chunks
	done       chan error // receives the result, and is then closed
}

// errAborted stops the execution after Abort.
var errAborted = errors.New("signing was cancelled")

// NewAsyncExecutor executes the transactions already in p, and prepares for the given number of further
// transactions. The caller must call Finish or Abort.
func (l *Ledger) NewAsyncExecutor(
	ctx context.Context, w store.Writer, p *PendingBatch, head Block, transactions int,
) (*AsyncExecutor, error) {
	x, err := l.resumePending(ctx, w, p, head)
	if err != nil {
		return nil, err
	}
	a := &AsyncExecutor{
		ledger:  l,
		fresh:   chain.NewFreshChunks(w),
		pending: p,
		x:       x,
		before:  x.tree,
		sent:    len(p.Closed),
		chunks:  make(chan Batch),
		done:    make(chan error, 1),
	}

	x.chain.Objects = a.fresh
	go func(first uint64) {
		defer close(a.done)
		next := func() (chunkRange, bool, error) {
			b, more := <-a.chunks
			if !more {
				if !a.isComplete {
					return chunkRange{}, false, errAborted
				}
				return chunkRange{}, false, nil
			}
			first += b.Count
			return chunkRange{batch: b, first: first - b.Count, count: b.Count}, true, nil
		}
		a.done <- x.run(ctx, []Span{{Batch: Batch{Batch: &object.Batch{}}, Count: uint64(transactions)}}, next, ownTree)
	}(uint64(x.Count()))
	return a, nil
}

// State returns the state before the new transactions. It shares its node cache with the execution.
func (a *AsyncExecutor) State() state.Tree { return a.before }

// Advance closes the open chunk if it is large enough, and queues it for execution.
func (a *AsyncExecutor) Advance() error { return a.close(false) }

func (a *AsyncExecutor) close(all bool) error {
	if err := a.pending.CloseChunk(a.fresh, all); err != nil {
		return err
	}
	for ; a.sent < len(a.pending.Closed); a.sent++ {
		c := a.pending.Closed[a.sent]
		select {
		case a.chunks <- Batch{Batch: &object.Batch{Count: c.Count, Chunks: []object.ChunkRef{c}, Extensions: a.pending.Extensions()}}:
		case err := <-a.done:
			return err
		}
	}
	return nil
}

// Finish executes the remaining transactions and stores the result in the PendingBatch. If a transaction does
// not apply, the error is an *ExcludedError and the PendingBatch must be discarded.
func (a *AsyncExecutor) Finish() error {
	if err := a.close(true); err != nil {
		return err
	}
	a.isComplete = true
	close(a.chunks)
	if err := <-a.done; err != nil {
		return err
	}
	return a.pending.storeResult(a.x, a.ledger)
}

// Abort stops the execution and waits for it. Unless Finish has succeeded, the PendingBatch must be
// discarded.
func (a *AsyncExecutor) Abort() {
	if !a.isComplete {
		close(a.chunks)
	}
	for range a.done { // discard the result
	}
}
