package branch

import (
	"context"

	"aergo/branch/chain"
	"aergo/branch/runset"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
)

// ingestChunks is the number of chunks that an Ingest executes together.
const ingestChunks = 8

// ingestCacheBytes is the size of an Ingest's node cache. Imports come in key order, so it only has to hold
// the nodes for the current chunks.
const ingestCacheBytes = 64 << 20

// Ingest adds many transactions to a PendingBatch in constant memory. Full chunks go to the store, and a
// goroutine executes them while the next chunks are filled.
type Ingest struct {
	ledger  *Ledger
	chunks  *chain.FreshChunks
	pending *PendingBatch
	x       *Executor
	queued  []object.ChunkRef
	running chan error
}

// NewIngest returns an Ingest that adds to p on head and writes through w. It first executes the transactions
// already in p.
func (l *Ledger) NewIngest(ctx context.Context, w store.Writer, p *PendingBatch, head Block) (*Ingest, error) {
	x, err := l.resumePending(ctx, w, p, head)
	if err != nil {
		return nil, err
	}
	if l.Nodes == nil {
		x.nodes = state.NewCache(w, ingestCacheBytes)
		x.tree = state.New(x.nodes, x.tree.Root())
	}
	in := &Ingest{ledger: l, chunks: chain.NewFreshChunks(w), pending: p, x: x}
	x.chain.Objects = in.chunks
	return in, nil
}

// Names returns the dictionary that the next payload must refer to. It is reset whenever Add closes a chunk.
func (in *Ingest) Names() *object.ChunkBuilder { return in.pending.Open }

// Add appends a transaction and reports whether that closed the chunk, which starts a new dictionary.
func (in *Ingest) Add(ctx context.Context, tx *object.Transaction) (closed bool, err error) {
	p := in.pending
	p.Open.Add(tx)
	if p.Open.SizeBytes() < object.ChunkTargetBytes {
		return false, nil
	}
	return true, in.close(ctx)
}

func (in *Ingest) close(ctx context.Context) error {
	p := in.pending
	before := len(p.Closed)
	if err := p.CloseChunk(in.chunks, true); err != nil {
		return err
	}
	in.queued = append(in.queued, p.Closed[before:]...)
	if len(in.queued) < ingestChunks {
		return nil
	}
	return in.execute(ctx)
}

// execute waits for the previous chunks, and starts running the queued chunks.
func (in *Ingest) execute(ctx context.Context) error {
	if err := in.wait(); err != nil || len(in.queued) == 0 {
		return err
	}
	batch := Batch{Batch: &object.Batch{Extensions: in.pending.Extensions()}}
	for _, c := range in.queued {
		batch.Chunks = append(batch.Chunks, c)
		batch.Count += c.Count
	}
	in.queued = nil
	in.running = make(chan error, 1)
	offset := uint64(in.x.Count())
	go func(done chan<- error) {
		done <- in.x.proposeAt(ctx, batch, offset)
	}(in.running)
	return nil
}

func (in *Ingest) wait() error {
	if in.running == nil {
		return nil
	}
	err := <-in.running
	in.running = nil
	return err
}

// proposeAt runs part of a larger batch, numbering its transactions from offset.
func (x *Executor) proposeAt(ctx context.Context, part Batch, offset uint64) error {
	entries := x.entries
	x.entries = nil
	err := x.Propose(ctx, []Span{{Batch: part, Count: part.Count}})
	for i := range x.entries {
		for j := range x.entries[i].Runs {
			x.entries[i].Runs[j].First += offset
		}
		for j := range x.entries[i].Excluded {
			x.entries[i].Excluded[j].Index += offset
		}
		entries = append(entries, x.entries[i])
	}
	x.entries = joinEntries(entries)
	return err
}

// joinEntries merges adjacent entries with the same batch and order, in place.
func joinEntries(entries []object.Entry) []object.Entry {
	out := entries[:0]
	for _, e := range entries {
		n := len(out)
		if n > 0 && out[n-1].Batch == e.Batch && out[n-1].Order == e.Order {
			out[n-1].Runs = runset.Join(append(out[n-1].Runs, e.Runs...))
			out[n-1].Excluded = append(out[n-1].Excluded, e.Excluded...)
			continue
		}
		out = append(out, e)
	}
	return out
}

// Finish executes the remaining transactions and stores the result in the PendingBatch. If a transaction does
// not apply, the error is an *ExcludedError and the PendingBatch must be discarded.
func (in *Ingest) Finish(ctx context.Context) error {
	if err := in.close(ctx); err != nil {
		return err
	}
	if err := in.execute(ctx); err != nil {
		return err
	}
	if err := in.wait(); err != nil {
		return err
	}
	return in.pending.storeResult(in.x, in.ledger)
}

// Abort waits for the running chunks. The PendingBatch must be discarded afterwards.
func (in *Ingest) Abort() { _ = in.wait() }

// pendingResult returns the result of the pending transactions so far. It is empty if execution cannot safely
// resume from it; see dependencies.go.
func (x *Executor) pendingResult() PendingResult {
	if x.resumed.isReverted {
		return PendingResult{}
	}
	d := PendingResult{
		Count: uint64(x.count), State: x.tree.Root(), Tree: x.Tree(), Access: x.Access(), Receipts: x.receipts, IsOpaque: x.isOpaque,
	}
	for i := range x.entries {
		d.Runs = append(d.Runs, x.entries[i].Runs...)
	}
	d.Runs = runset.Join(d.Runs)
	return d
}
