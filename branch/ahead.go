package branch

import (
	"context"
	"errors"

	"aergo/branch/chain"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
)

// Ahead executes many transactions together that an author adds to a pool, and reads them while the next are
// written. Unlike an Ingest, which writes the new state part by part, it writes it once, which suits changes
// that are scattered over a table.
type Ahead struct {
	ledger  *Ledger
	fresh   *chain.FreshChunks
	pending *Pending
	x       *Executor
	before  state.Tree
	read    int // of the closed chunks
	chunks  chan Batch
	whole   bool       // nothing is missing, once chunks is closed
	done    chan error // closed behind what became of them
}

// errAborted ends the execution of what will not be pending.
var errAborted = errors.New("author has given up")

// NewAhead executes what is pending, and prepares for the given number of further transactions. The caller
// must call Finish or Abort.
func (l *Ledger) NewAhead(ctx context.Context, w store.Writer, p *Pending, head Block, transactions int) (*Ahead, error) {
	x, err := l.goOn(ctx, w, p, head)
	if err != nil {
		return nil, err
	}
	a := &Ahead{ledger: l, fresh: chain.NewFreshChunks(w), pending: p, x: x, before: x.tree, read: len(p.Closed), chunks: make(chan Batch), done: make(chan error, 1)}
	x.chain.Objects = a.fresh
	go func(first uint64) {
		defer close(a.done)
		next := func() (piece, bool, error) {
			b, more := <-a.chunks
			if !more {
				if !a.whole {
					return piece{}, false, errAborted
				}
				return piece{}, false, nil
			}
			first += b.Count
			return piece{batch: b, first: first - b.Count, count: b.Count}, true, nil
		}
		a.done <- x.run(ctx, []Span{{Batch: Batch{Batch: &object.Batch{}}, Count: uint64(transactions)}}, next, ownTree)
	}(uint64(x.Count()))
	return a, nil
}

// State returns the state before the new transactions. Its nodes are not read again when they are executed.
func (a *Ahead) State() state.Tree { return a.before }

// Advance closes the pool's open chunk if it is long enough, and passes it on for execution.
func (a *Ahead) Advance() error { return a.close(false) }

func (a *Ahead) close(all bool) error {
	if err := a.pending.CloseChunk(a.fresh, all); err != nil {
		return err
	}
	for ; a.read < len(a.pending.Closed); a.read++ {
		c := a.pending.Closed[a.read]
		select {
		case a.chunks <- Batch{Batch: &object.Batch{Count: c.Count, Chunks: []object.ChunkRef{c}, Extensions: a.pending.Extensions()}}:
		case err := <-a.done:
			return err
		}
	}
	return nil
}

// Finish executes what is left and records the result in the pool. If a transaction does not apply, the error
// is an *ExcludedError and the pool is void.
func (a *Ahead) Finish() error {
	if err := a.close(true); err != nil {
		return err
	}
	a.whole = true
	close(a.chunks)
	if err := <-a.done; err != nil {
		return err
	}
	return a.pending.take(a.x, a.ledger)
}

// Abort ends the execution, unless it has ended by itself. The pool is void if it has not.
func (a *Ahead) Abort() {
	if !a.whole {
		close(a.chunks)
	}
	for range a.done { // what has become of them is of no interest
	}
}
