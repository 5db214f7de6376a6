package branch

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"aergo/branch/chain"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
)

// ingestChunks is the number of chunks that an Ingest executes together if they come in key order.
const ingestChunks = 8

// ingestCacheBytes is the size of the cache of state tree nodes, for transactions that come in key order. It
// only has to hold the nodes for the chunks of transactions that are being executed.
const ingestCacheBytes = 64 << 20

// Ingest adds many transactions to a PendingBatch. Full chunks go to the store, and a goroutine executes them
// while the next chunks are filled. The caller must call Finish or Abort.
type Ingest struct {
	ledger  *Ledger
	fresh   *chain.FreshChunks
	pending *PendingBatch
	x       *Executor
	before  state.Tree
	sent    int // number of closed chunks that were queued

	queue      chan Batch // each batch holds one chunk
	closeQueue func()
	isComplete bool          // set by Finish before it closes the queue
	done       chan struct{} // closed when the execution has ended
	err        error         // result of the execution; valid once done is closed
}

// errAborted stops the execution after Abort.
var errAborted = errors.New("signing was cancelled")

// NewIngest returns an Ingest that adds to p on head and writes through w. It first executes the transactions
// already in p. The Ingest updates the state every few chunks, and so takes constant memory. That suits
// transactions in key order, as in an import.
func (l *Ledger) NewIngest(ctx context.Context, w store.Writer, p *PendingBatch, head Block) (*Ingest, error) {
	x, err := l.resumePending(ctx, w, p, head)
	if err != nil {
		return nil, err
	}
	if l.Nodes == nil {
		x.nodes = state.NewCache(w, ingestCacheBytes)
		x.tree = state.New(x.nodes, x.tree.Root())
	}
	x.isSorted = true
	return l.startIngest(ctx, x, w, p, 0), nil
}

// NewScatteredIngest is like NewIngest, but for transactions in any key order. The argument transactions
// estimates their number. To avoid rewriting the same nodes of the state tree, it updates the state only once
// per stage, a group of transactions that run together, unless it finds that the keys ascend.
func (l *Ledger) NewScatteredIngest(ctx context.Context, w store.Writer, p *PendingBatch, head Block, transactions int) (*Ingest, error) {
	x, err := l.resumePending(ctx, w, p, head)
	if err != nil {
		return nil, err
	}
	return l.startIngest(ctx, x, w, p, transactions), nil
}

// startIngest makes x execute the chunks that will be added to p. expected is a guess at the number of their
// transactions.
func (l *Ledger) startIngest(ctx context.Context, x *Executor, w store.Writer, p *PendingBatch, expected int) *Ingest {
	in := &Ingest{
		ledger:  l,
		fresh:   chain.NewFreshChunks(w),
		pending: p,
		x:       x,
		before:  x.tree,
		sent:    len(p.Closed),
		queue:   make(chan Batch, ingestChunks),
		done:    make(chan struct{}),
	}
	in.closeQueue = sync.OnceFunc(func() { close(in.queue) })
	x.chain.Objects = in.fresh

	count := uint64(x.Count())
	next := func() (chunkRange, bool, error) {
		chunk, more := <-in.queue
		switch {
		case !more && in.isComplete:
			return chunkRange{}, false, nil
		case !more:
			return chunkRange{}, false, errAborted
		}
		count += chunk.Count
		return chunkRange{batch: chunk, first: count - chunk.Count, count: chunk.Count}, true, nil
	}
	go func() {
		defer close(in.done)
		in.err = x.run(ctx, []Span{{Batch: Batch{Batch: &object.Batch{}}, Count: uint64(expected)}}, next, ownTree)
	}()
	return in
}

// State returns the state before the new transactions. The returned tree shares its cache of nodes with the
// code that executes these transactions.
func (in *Ingest) State() state.Tree { return in.before }

// Names returns the dictionary of names to which the next transaction's payload must refer. Transactions are
// stored in chunks, and the dictionary is reset whenever a chunk is closed.
func (in *Ingest) Names() *object.ChunkBuilder { return in.pending.Open }

// Add appends a transaction to the open [object.Chunk], and reports whether the chunk was then full and has
// been closed. The next chunk starts with a new dictionary of table and field names.
func (in *Ingest) Add(ctx context.Context, tx *object.Transaction) (closed bool, err error) {
	in.pending.Open.Add(tx)
	if in.pending.Open.SizeBytes() < object.ChunkTargetBytes {
		return false, nil
	}
	return true, in.CloseChunk(ctx)
}

// CloseChunk ends the chunk of transactions that is being filled, unless it is empty, and queues it for
// execution.
func (in *Ingest) CloseChunk(ctx context.Context) error {
	p := in.pending
	if err := p.CloseChunk(in.fresh, true); err != nil {
		return err
	}
	for ; in.sent < len(p.Closed); in.sent++ {
		chunks := p.Closed[in.sent : in.sent+1]
		select {
		case in.queue <- Batch{Batch: &object.Batch{Count: chunks[0].Count, Chunks: chunks, Extensions: p.Extensions()}}:
		case <-in.done:
			return in.err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// Finish executes the remaining transactions and stores the result in the PendingBatch. If a transaction does
// not apply, the error is an *ExcludedError and the PendingBatch must be discarded.
func (in *Ingest) Finish(ctx context.Context) error {
	err := in.CloseChunk(ctx)
	in.isComplete = err == nil
	in.Abort()
	if err := cmp.Or(err, in.err); err != nil {
		return err
	}
	return in.pending.storeResult(in.x, in.ledger)
}

// Abort waits for the execution to end. Unless Finish has succeeded, the PendingBatch must be discarded.
func (in *Ingest) Abort() {
	in.closeQueue()
	<-in.done
}
