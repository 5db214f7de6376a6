package branch

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"slices"

	"aergo/branch/accesslist"
	"aergo/branch/chain"
	"aergo/internal/parallel"
	"aergo/repo/object"
	"aergo/table/execution"
)

// feed reads transactions ahead of an executor, in groups (see [portion]). For several groups concurrently,
// it decodes the stored transactions and computes their access lists. It hands the groups out in block order.
// Memory is bounded by the size and number of the groups.
type feed struct {
	chain     Chain
	runtime   Runtime
	declarer  execution.Declarer
	plain     execution.PlainDeclarer // if not nil, portions of plain transactions are left undeclared
	lists     *accesslist.Lists       // access lists, which replace the declarations of calls
	assigned  int                     // index in the block of the first transaction not yet in a portion
	spans     []Span
	nextRange func() (chunkRange, bool, error)
	ahead     []*portion
	last      *portion   // returned by the last call of next
	free      []*portion // finished portions, for reuse
	workers   int
	// isStream is set if an author is still adding chunks of transactions. To bound memory, each [portion]
	// then holds only one chunk.
	isStream bool
}

// chunkRange is the run of transactions that lie both in one chunk of a batch and in one [Span].
type chunkRange struct {
	span  int
	batch Batch
	chunk int    // index in the batch
	first uint64 // index in the batch of the first transaction
	skip  uint64 // index in the chunk of the first transaction
	count uint64
}

// portion is a group of a block's transactions that one goroutine reads, given as ranges within the stored
// chunks of their batches.
type portion struct {
	ranges   []chunkRange
	first    int // index in the block of the first transaction
	txs      []stageTx
	ends     []uint32 // end of each transaction's accesses
	accesses []execution.Access
	keys     arena // backs the keys in accesses and rows
	err      error
	done     chan struct{}

	// isPlain is set if each transaction is plain (see plain.go). The field rows is then filled in instead
	// of accesses.
	isPlain bool
	rows    []namedRow
}

// namedRow holds two state keys for a transaction that is a single operation on one row: the key of that row,
// and the key of its table's schema.
type namedRow struct{ key, schemaKey []byte }

// portionTransactions is the number of transactions at which a [portion], the group that one goroutine reads,
// is full. A range of transactions within one stored chunk is never split, so a portion may have more.
const portionTransactions = 512

// usualAccesses is the number of accesses that a transaction of one or two operations declares.
const usualAccesses = 8

func newFeed(chain Chain, runtime Runtime, declarer execution.Declarer, spans []Span, workers int) *feed {
	return &feed{
		chain:     chain,
		runtime:   runtime,
		declarer:  declarer,
		lists:     &accesslist.Lists{},
		spans:     spans,
		nextRange: chunkRanges(spans),
		workers:   workers,
	}
}

// chunkRanges returns an iterator over the transactions of the spans, in block order. It yields them as
// ranges that each lie within one [object.Chunk] of a batch.
func chunkRanges(spans []Span) func() (chunkRange, bool, error) {
	span, chunk, start := 0, 0, uint64(0)
	return func() (chunkRange, bool, error) {
		for ; span < len(spans); span, chunk, start = span+1, 0, 0 {
			s := &spans[span]
			end := s.First + s.Count
			if end > s.Batch.Count || end < s.First {
				return chunkRange{}, false, fmt.Errorf("batch %s: %w: it has %d transactions, too few for %d starting at number %d",
					s.Batch.ID.Short(), FaultNoTransaction, s.Batch.Count, s.Count, s.First)
			}
			for chunk < len(s.Batch.Chunks) && start < end {
				at, from := chunk, start
				start += s.Batch.Chunks[chunk].Count
				chunk++
				if first, last := max(s.First, from), min(end, start); first < last {
					return chunkRange{
						span:  span,
						batch: s.Batch,
						chunk: at,
						first: first,
						skip:  first - from,
						count: last - first,
					}, true, nil
				}
			}
		}
		return chunkRange{}, false, nil
	}
}

// next returns the next [portion] of the transactions to execute, or nil after the last. The portion is valid
// until the next call.
func (f *feed) next(ctx context.Context) (*portion, error) {
	if f.last != nil {
		f.free = append(f.free, f.last)
		f.last = nil
	}
	for len(f.ahead) < f.workers+1 {
		p, err := f.newPortion()
		if err != nil {
			f.drain()
			return nil, err
		}
		if p == nil {
			break
		}
		f.ahead = append(f.ahead, p)
		if f.workers > 1 && (len(f.ahead) > 1 || f.isStream) { // read the first portion inline: it is often the only one
			p.done = make(chan struct{})
			go func(plain execution.PlainDeclarer) {
				defer close(p.done)
				p.err = p.read(ctx, f, plain)
			}(f.plain)
		}
	}
	if len(f.ahead) == 0 {
		return nil, nil
	}

	p := f.ahead[0]
	f.ahead = slices.Delete(f.ahead, 0, 1)
	if p.done == nil {
		p.err = p.read(ctx, f, f.plain)
	} else {
		<-p.done
	}
	if p.err != nil {
		f.drain()
		return nil, p.err
	}
	f.last = p
	return p, nil
}

// drain waits until the background reads of transactions that have been started ahead are done.
func (f *feed) drain() {
	for _, p := range f.ahead {
		if p.done != nil {
			<-p.done
		}
	}
	f.ahead = nil
}

// newPortion returns the next group of transactions to read, as ranges within the stored chunks of their
// batches. It does not read them yet. It returns nil if no transactions are left.
func (f *feed) newPortion() (*portion, error) {
	p := &portion{}
	n := len(f.free)
	if n > 0 {
		p, f.free = f.free[n-1], f.free[:n-1]
		p.ranges = p.ranges[:0]
		p.done = nil
	}

	for p.first = f.assigned; f.assigned-p.first < portionTransactions; {
		next, ok, err := f.nextRange()
		if err != nil {
			return nil, err
		}
		if !ok {
			break
		}
		p.ranges = append(p.ranges, next)
		f.assigned += int(next.count)
		if f.isStream {
			break
		}
	}
	if len(p.ranges) == 0 {
		f.free = append(f.free, p)
		return nil, nil
	}
	return p, nil
}

// read decodes the transactions of p from their stored chunks, and determines their access lists. It skips
// the access lists if the parameter plain is not nil and each transaction is plain.
func (p *portion) read(ctx context.Context, f *feed, plain execution.PlainDeclarer) error {
	if err := p.readChunks(ctx, f); err != nil {
		return err
	}
	p.keys.reset()
	p.isPlain = plain != nil && p.findRows(f, plain)
	if p.isPlain {
		return nil
	}
	return p.declare(ctx, f)
}

// readChunks decodes the portion's chunks into p.txs.
func (p *portion) readChunks(ctx context.Context, f *feed) (err error) {
	decoded := map[chain.ChunkID]*object.Chunk{} // an order may jump between chunks, which p.txs retains anyway
	var chunk *object.Chunk
	var last object.Hash
	var names []string
	var dict any
	n := uint64(0)
	for _, piece := range p.ranges {
		n += piece.count
	}

	p.txs = slices.Grow(p.txs[:0], int(n))
	for _, at := range p.ranges {
		ref := at.batch.Chunks[at.chunk]
		if chunk == nil || ref.Hash != last || ref.Count != uint64(len(chunk.Transactions)) {
			if chunk, err = f.readChunk(ctx, at, decoded); err != nil {
				return err
			}
			last = ref.Hash
			// Consecutive small batches mostly use the same table and field names, so reuse the prepared
			// dictionary of names.
			if dict == nil || !slices.Equal(names, chunk.Names) {
				names = chunk.Names
				dict = f.runtime.Prepare(chunk.Names)
			}
		}
		for i := range at.count {
			it := stageTx{tx: &chunk.Transactions[at.skip+i], dict: dict, span: at.span, index: at.first + i}
			it.list, it.ruling = f.lists.At(p.first+len(p.txs)), f.spans[at.span].ruling(it.index)
			p.txs = append(p.txs, it)
		}
	}
	return nil
}

func (f *feed) readChunk(ctx context.Context, at chunkRange, decoded map[chain.ChunkID]*object.Chunk) (_ *object.Chunk, err error) {
	id := chain.ChunkID{Batch: at.batch.ID, Index: at.chunk}
	if r := f.spans[at.span].Reconciled; r != nil && r.Chunks[id] != nil {
		return r.Chunks[id], nil
	}
	if decoded[id] == nil {
		decoded[id], err = f.chain.Chunk(ctx, at.batch, at.chunk)
	}
	return decoded[id], err
}

// findRows reports whether each transaction is plain, and if so fills p.rows. The row changes that a merge
// has precomputed for a transaction affect only rows that it names, but perhaps other columns.
func (p *portion) findRows(f *feed, plain execution.PlainDeclarer) bool {
	var k, plainSchema []byte
	p.rows = slices.Grow(p.rows[:0], len(p.txs))
	for i := range p.txs {
		it := &p.txs[i]
		span := &f.spans[it.span]
		if it.list != nil || span.Decided || span.Resolving != nil {
			return false
		}

		var schema []byte
		k, schema = plain.AppendRowKey(k[:0], it.tx, it.dict)
		if schema == nil {
			return false
		}
		if bytes.Equal(schema, plainSchema) || plain.PlainPremise(schema) != 0 {
			plainSchema = schema
		} else if it.ruling != nil && len(it.ruling.Effects) > 0 || !plain.IsPlainEdit(it.tx, it.dict) {
			return false
		}
		p.rows = append(p.rows, namedRow{key: p.keys.clone(k), schemaKey: schema})
	}
	return true
}

// declare computes the rows that each transaction in p may read and write. It stores these accesses in
// p.accesses, and the end of each transaction's accesses in p.ends.
// Once calls turn out to be costly to predict, it shares the rest among all workers.
func (p *portion) declare(ctx context.Context, f *feed) error {
	maxSteps := uint64(math.MaxUint64)
	if f.workers > 1 {
		maxSteps = serialPredictionSteps
	}
	if err := p.declareUntil(f, maxSteps); err != nil {
		return err
	}

	rest := p.txs[len(p.ends):]
	parts := make([]portion, min(len(rest), partsPerWorker*f.workers))
	if len(parts) == 0 {
		return nil
	}
	err := parallel.For(ctx, f.workers, len(parts), func(_, i int) error {
		parts[i].txs = rest[i*len(rest)/len(parts) : (i+1)*len(rest)/len(parts)]
		return parts[i].declareUntil(f, math.MaxUint64)
	})
	if err != nil {
		return err
	}
	for i := range parts {
		for _, end := range parts[i].ends {
			p.ends = append(p.ends, uint32(len(p.accesses))+end)
		}
		p.accesses = append(p.accesses, parts[i].accesses...)
	}
	return nil
}

const (
	// serialPredictionSteps is the work after which predicting calls is worth further goroutines.
	serialPredictionSteps = 32 * transferSteps
	// partsPerWorker lets workers share calls of unequal cost evenly.
	partsPerWorker = 8
)

// declareUntil is the serial part of declare. It stops once the predictions have taken maxSteps.
func (p *portion) declareUntil(f *feed, maxSteps uint64) error {
	p.keys.reset()
	p.ends = slices.Grow(p.ends[:0], len(p.txs))
	p.accesses = slices.Grow(p.accesses[:0], usualAccesses*len(p.txs))
	take := func(a execution.Access) {
		// The runtime reuses its key buffer, so the key is copied. Consecutive accesses of a row share the
		// copy.
		if n := len(p.accesses); n > 0 && bytes.Equal(p.accesses[n-1].Key, a.Key) {
			a.Key = p.accesses[n-1].Key
		} else {
			a.Key = p.keys.clone(a.Key)
		}
		p.accesses = append(p.accesses, a)
	}

	for i, steps := 0, uint64(0); i < len(p.txs) && steps < maxSteps; i++ {
		if err := f.declare(&p.txs[i], take); err != nil {
			return err
		}
		steps += uint64(p.txs[i].steps)
		p.ends = append(p.ends, uint32(len(p.accesses)))
		p.txs[i].isCompound = p.txs[i].tx.Kind == object.TransactionCall || changesSeveralRows(p.declared(i))
	}
	return nil
}

// declare calls take for every access that the transaction may make.
func (f *feed) declare(it *stageTx, take func(execution.Access)) error {
	span := &f.spans[it.span]
	switch {
	case it.list != nil && !it.runsCall(span):
		return fmt.Errorf("access lists: %w: transaction %s.%d has one, but is not an executed call",
			FaultAccess, span.Batch.ID.Short(), it.index)
	case it.list != nil:
		f.lists.Declare(it.list, take)
		return nil
	case span.Decided:
		return nil
	}

	err := f.declareTx(it, span, take)
	ruling := it.ruling
	if err != nil || ruling == nil {
		return err
	}
	if err := f.declarer.DeclareRuled(ruling, take); err != nil {
		return err
	}
	if ruling.Wide {
		declareWide(ruling, take)
	}
	return nil
}

// declareWide declares the rows that a merge changes on behalf of a transaction (see execution.Ruling). The
// transaction itself need not name them.
func declareWide(ruling *execution.Ruling, take func(execution.Access)) {
	for i := range ruling.Effects {
		e := &ruling.Effects[i]
		grow := len(e.Row)
		for _, f := range e.Fields {
			grow += len(f.Name) + len(f.Value) + wideSlackBytes
		}
		take(execution.Access{Key: e.Key, Part: execution.PartExistence, Mode: execution.Write})
		take(execution.Access{Key: e.Key, Part: execution.PartRow, Mode: execution.Write, GrowBytes: grow})
	}
}

// wideSlackBytes bounds the encoding overhead of a field, beyond its name and value.
const wideSlackBytes = 32

// resolver returns the merge logic that decides the conflicts of the transactions in s, or nil.
func (s *Span) resolver() execution.Resolver {
	if s.Resolving == nil {
		return nil
	}
	return s.Resolving.Logic
}

// declared returns the accesses of transaction i.
func (p *portion) declared(i int) []execution.Access {
	from := uint32(0)
	if i > 0 {
		from = p.ends[i-1]
	}
	return p.accesses[from:p.ends[i]]
}

// each calls fn for every transaction that the [feed] reads, in order, with the transaction's access list. It
// calls f.drain before it returns.
func (f *feed) each(ctx context.Context, fn func(*stageTx, []execution.Access) error) error {
	defer f.drain()
	for {
		p, err := f.next(ctx)
		if err != nil || p == nil {
			return err
		}
		for i := range p.txs {
			if err := fn(&p.txs[i], p.declared(i)); err != nil {
				return err
			}
		}
	}
}
