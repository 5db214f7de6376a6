// Package chain reads blocks and the objects that they refer to, and implements the tree of a branch's
// verdicts.
//
// It checks that objects are well-formed, but neither executes transactions nor validates blocks.
package chain

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch/ancestry"
	"aergo/branch/conflicts"
	"aergo/branch/conflictsv1"
	"aergo/dtt"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
)

// Block is a header with its ID.
type Block struct {
	ID object.Hash
	*object.Header
}

// Batch is a batch with its ID.
type Batch struct {
	ID object.Hash
	*object.Batch
}

// Chain reads blocks and the objects that they refer to. It is safe for concurrent use if its store is.
type Chain struct {
	Objects store.Reader
	Decoded Decoded // may be nil
}

// Decoded holds batches in memory, so that a [Chain] need not read and decode them again.
type Decoded interface {
	// Decoded returns a batch and all its chunks, or nil. Nobody may modify them.
	Decoded(id object.Hash) (*object.Batch, []*object.Chunk)
}

func (c Chain) decoded(id object.Hash) (*object.Batch, []*object.Chunk) {
	if c.Decoded == nil {
		return nil, nil
	}
	return c.Decoded.Decoded(id)
}

// load reads and decodes the record named id. Its errors call it what.
func load[T any](ctx context.Context, c Chain, id object.Hash, what string, decode func([]byte) (*T, error), fault Fault) (*T, error) {
	data, err := c.Objects.Get(ctx, id)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", what, id.Short(), err)
	}
	record, err := decode(data)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", what, id.Short(), fault.Of(err))
	}
	return record, nil
}

// Block loads the header named id.
func (c Chain) Block(ctx context.Context, id object.Hash) (Block, error) {
	h, err := load(ctx, c, id, "commit", object.DecodeHeader, FaultHeader)
	if err != nil {
		return Block{}, err
	}
	return Block{ID: id, Header: h}, nil
}

// BlockPair loads two headers, such as the sides of a merge, or a head before and after a change.
func (c Chain) BlockPair(ctx context.Context, a, b object.Hash) (first, second Block, err error) {
	if first, err = c.Block(ctx, a); err != nil {
		return Block{}, Block{}, err
	}
	second, err = c.Block(ctx, b)
	return first, second, err
}

// Fork returns the newest block that is on the chains of both a and b, and its ID. If there is none, it
// returns the first block of one chain, and a zero ID.
func (c Chain) Fork(ctx context.Context, a, b Block) (_ Block, shared object.Hash, err error) {
	for a.ID != b.ID {
		if a.Height < b.Height {
			a, b = b, a
		}
		if a.Parent.IsZero() {
			return a, object.Hash{}, nil
		}
		if a, err = c.Block(ctx, a.Parent); err != nil {
			return Block{}, object.Hash{}, err
		}
	}
	return a, a.ID, nil
}

// Mark returns the block's ID and height, by which a batch or an order states that it was signed on top of
// the block.
func (b Block) Mark() object.Mark { return object.Mark{Block: b.ID, Height: b.Height} }

// Node returns the block as a node of the ancestry graph.
func (b Block) Node() ancestry.Block {
	node := ancestry.Block{ID: b.ID, Parent: b.Parent, Absorbed: b.Absorbed, TimeMillis: b.TimeMillis, Shortcuts: b.shortcuts()}
	node.OpaqueRows, node.IsOpaque = b.opaqueRows()
	return node
}

// Node implements ancestry.Reader.
func (c Chain) Node(ctx context.Context, id object.Hash) (ancestry.Block, error) {
	b, err := c.Block(ctx, id)
	if err != nil {
		return ancestry.Block{}, err
	}
	return b.Node(), nil
}

// Body loads the body of b: its orders, and its entries, which list its batches with their verdicts.
func (c Chain) Body(ctx context.Context, b Block) (*object.Body, error) {
	data, err := object.Join(ctx, c.Objects, b.Entries, object.MaxLargeBytes)
	if err != nil {
		return nil, fmt.Errorf("contents of commit %s: %w", b.ID.Short(), err)
	}
	body, err := object.DecodeBody(data)
	if err != nil {
		return nil, fmt.Errorf("contents of commit %s: %w", b.ID.Short(), FaultBody.Of(err))
	}
	return body, nil
}

// BodyOf loads the body of the block named id.
func (c Chain) BodyOf(ctx context.Context, id object.Hash) (*object.Body, error) {
	b, err := c.Block(ctx, id)
	if err != nil {
		return nil, err
	}
	return c.Body(ctx, b)
}

// Batches loads the body of b, and the batch of each of its entries.
func (c Chain) Batches(ctx context.Context, b Block) ([]Batch, *object.Body, error) {
	body, err := c.Body(ctx, b)
	if err != nil {
		return nil, nil, err
	}
	batches := make([]Batch, len(body.Entries))
	for i, entry := range body.Entries {
		if batches[i], err = c.Batch(ctx, entry.Batch); err != nil {
			return nil, nil, err
		}
	}
	return batches, body, nil
}

// Batch loads the batch named id.
func (c Chain) Batch(ctx context.Context, id object.Hash) (Batch, error) {
	if b, _ := c.decoded(id); b != nil {
		return Batch{ID: id, Batch: b}, nil
	}
	b, err := load(ctx, c, id, "changes", object.DecodeBatch, FaultBatch)
	if err != nil {
		return Batch{}, err
	}
	return Batch{ID: id, Batch: b}, nil
}

// SignedOn loads the block on which the batch id was signed.
func (c Chain) SignedOn(ctx context.Context, id object.Hash) (Block, error) {
	batch, err := c.Batch(ctx, id)
	if err != nil {
		return Block{}, err
	}
	return c.Block(ctx, batch.Mark.Block)
}

// Order loads the order named id.
func (c Chain) Order(ctx context.Context, id object.Hash) (*object.Order, error) {
	return load(ctx, c, id, "order", object.DecodeOrder, FaultOrder)
}

// Chunk loads chunk i of a batch.
func (c Chain) Chunk(ctx context.Context, b Batch, i int) (*object.Chunk, error) {
	if _, chunks := c.decoded(b.ID); chunks != nil {
		return chunks[i], nil
	}
	ref := b.Chunks[i]
	data, err := c.Objects.Get(ctx, ref.Hash)
	if err != nil {
		return nil, fmt.Errorf("batch %s, chunk %d: %w", b.ID.Short(), i, err)
	}
	chunk, err := object.DecodeChunk(data)
	if err != nil {
		return nil, fmt.Errorf("batch %s, chunk %d: %w", b.ID.Short(), i, FaultChunkRecord.Of(err))
	}
	if uint64(len(chunk.Transactions)) != ref.Count {
		return nil, fmt.Errorf("batch %s, chunk %d: %w: it holds %d transactions, but the batch declares %d",
			b.ID.Short(), i, FaultChunkCount, len(chunk.Transactions), ref.Count)
	}
	if !b.NamesValues() {
		chunk.HideValues()
	}
	return chunk, nil
}

// Transactions calls fn for count transactions of b from index first, in order. It also passes each
// transaction's chunk, whose dictionary the payload refers to.
func (c Chain) Transactions(ctx context.Context, b Batch, first, count uint64,
	fn func(index uint64, tx *object.Transaction, chunk *object.Chunk) error) error {
	r := ChunkReader{Chain: c}
	return r.Transactions(ctx, b, first, count, fn)
}

// ChunkReader reads the transactions of successive spans. It caches the last chunk, in which the next span
// often begins, and reads ahead within a span. If single transactions make it return to a chunk, it keeps
// that one for good, so they may be read in any order. It is not safe for concurrent use.
type ChunkReader struct {
	Chain   Chain
	Kept    map[ChunkID]*object.Chunk // if not nil, receives each chunk that is read
	last    chunkKey
	chunk   *object.Chunk
	visited map[chunkKey]*object.Chunk // for single transactions; nil after the first visit
	batch   Batch                      // the last that Each has loaded
}

// chunkKey has all that the result of Chain.Chunk depends on.
type chunkKey struct {
	object.ChunkRef
	namesValues bool
}

// ChunkID names a chunk by its batch, and its index there.
type ChunkID struct {
	Batch object.Hash
	Index int
}

// chunkRead is a background read of a chunk. The other fields are valid once done is closed.
type chunkRead struct {
	chunk *object.Chunk
	err   error
	done  chan struct{}
}

// StoredTx is a transaction with its place in a batch.
type StoredTx struct {
	Batch Batch
	Index uint64
	Tx    *object.Transaction
	Chunk *object.Chunk
}

// Each calls fn for the transactions in some runs of the batch id. It loads nothing if there are no runs.
func (r *ChunkReader) Each(ctx context.Context, id object.Hash, runs []object.Run, fn func(StoredTx) error) (err error) {
	visit := func(index uint64, tx *object.Transaction, c *object.Chunk) error {
		return fn(StoredTx{r.batch, index, tx, c})
	}
	if len(runs) > 0 && (r.batch.Batch == nil || r.batch.ID != id) {
		r.batch, err = r.Chain.Batch(ctx, id)
	}
	for i := 0; i < len(runs) && err == nil; i++ {
		err = r.Transactions(ctx, r.batch, runs[i].First, runs[i].Count, visit)
	}
	return err
}

// Transactions is like Chain.Transactions.
func (r *ChunkReader) Transactions(ctx context.Context, b Batch, first, count uint64,
	fn func(index uint64, tx *object.Transaction, chunk *object.Chunk) error) error {
	if first+count > b.Count || first+count < first {
		return fmt.Errorf("batch %s: %w: it has %d transactions, too few for %d starting at number %d",
			b.ID.Short(), FaultNoTransaction, b.Count, count, first)
	}
	var ahead *chunkRead
	defer func() {
		if ahead != nil {
			<-ahead.done
		}
	}()
	var start uint64
	for i, ref := range b.Chunks {
		end := start + ref.Count
		if end <= first {
			start = end
			continue
		}
		if start >= first+count {
			return nil
		}
		chunk, err := r.read(ctx, b, i, ahead, count == 1)
		if err != nil {
			return err
		}
		if r.Kept != nil {
			r.Kept[ChunkID{b.ID, i}] = chunk
		}
		ahead = nil
		if end < first+count && i+1 < len(b.Chunks) {
			ahead = r.Chain.readAhead(ctx, b, i+1)
		}
		for at := max(first, start); at < min(end, first+count); at++ {
			if err := fn(at, &chunk.Transactions[at-start], chunk); err != nil {
				return err
			}
		}
		start = end
	}
	return nil
}

// readAhead starts reading chunk i of b in the background.
func (c Chain) readAhead(ctx context.Context, b Batch, i int) *chunkRead {
	ahead := &chunkRead{done: make(chan struct{})}
	go func() {
		defer close(ahead.done)
		ahead.chunk, ahead.err = c.Chunk(ctx, b, i)
	}()
	return ahead
}

// read returns chunk i of a batch, which may have been read ahead.
func (r *ChunkReader) read(ctx context.Context, b Batch, i int, ahead *chunkRead, isSingle bool) (chunk *object.Chunk, err error) {
	at := chunkKey{b.Chunks[i], b.NamesValues()}
	if ahead == nil && r.chunk != nil && r.last == at {
		return r.chunk, nil
	}
	chunk, isVisited := r.visited[at]
	if ahead != nil {
		<-ahead.done
		chunk, err = ahead.chunk, ahead.err
	} else if chunk == nil {
		chunk, err = r.Chain.Chunk(ctx, b, i)
	}
	if err != nil {
		return nil, err
	}
	if isSingle && isVisited {
		r.visited[at] = chunk
	} else if isSingle && r.chunk != nil { // most readers need only one chunk
		if r.visited == nil {
			r.visited = map[chunkKey]*object.Chunk{}
		}
		r.visited[at] = nil
	}
	r.last, r.chunk = at, chunk
	return chunk, nil
}

// State returns the state after a block.
func (c Chain) State(b Block) state.Tree { return state.New(c.Objects, b.Header.State) }

// RowAt returns the row under a state key after the block named id, or nil.
func (c Chain) RowAt(ctx context.Context, id object.Hash, key []byte) ([]byte, error) {
	b, err := c.Block(ctx, id)
	if err != nil {
		return nil, err
	}
	row, _, err := c.State(b).Get(ctx, key)
	return row, err
}

// RunsAt returns the verdicts of the batch named id after b.
func (c Chain) RunsAt(ctx context.Context, b Block, id object.Hash) ([]object.Run, error) {
	batch, err := c.Batch(ctx, id)
	if err != nil {
		return nil, err
	}
	return c.Verdicts(b).Runs(ctx, batch.Mark.Height, id)
}

// Verdicts returns the verdict tree after b.
func (c Chain) Verdicts(b Block) VerdictTree {
	return VerdictTree{state.New(c.Objects, b.Header.Account)}
}

// Disputes returns the cells with open conflicts after a block, recorded by any edition, sorted by row and
// field.
func (c Chain) Disputes(ctx context.Context, at Block) ([]conflictsv1.Dispute, error) {
	return conflicts.Disputes(ctx, c.State(at))
}

// Tree loads the transaction tree of b.
func (c Chain) Tree(ctx context.Context, b Block) (dtt.Tree, error) {
	data, err := object.Join(ctx, c.Objects, b.Header.Tree, object.MaxLargeBytes)
	if err != nil {
		return dtt.Tree{}, fmt.Errorf("tree: %w", err)
	}
	tree, err := dtt.Decode(data)
	if err != nil {
		return dtt.Tree{}, fmt.Errorf("tree: %w", FaultTreeRecord.Of(err))
	}
	return tree, nil
}

// Access loads the access lists of b, or returns nil if it publishes none.
func (c Chain) Access(ctx context.Context, b Block) (*object.Access, error) {
	if b.Header.Access.IsZero() {
		return nil, nil
	}
	data, err := object.Join(ctx, c.Objects, b.Header.Access, object.MaxAccessBytes)
	var lists *object.Access
	if err == nil {
		lists, err = object.DecodeAccess(data)
	}
	if errors.Is(err, object.ErrMalformed) {
		err = FaultAccessRecord.Of(err)
	}
	if err != nil {
		return nil, fmt.Errorf("access lists: %w", err)
	}
	return lists, nil
}

// Receipts returns the receipts of a block.
func (c Chain) Receipts(ctx context.Context, b Block) (*object.Receipts, error) {
	data, err := object.Join(ctx, c.Objects, b.Receipts, object.MaxLargeBytes)
	if err != nil {
		return nil, fmt.Errorf("receipts: %w", err)
	}
	return object.DecodeReceipts(data)
}

// Seal returns the signature that is stored with the object id.
func (c Chain) Seal(ctx context.Context, id object.Hash) (key.Signature, error) {
	seal, err := c.Objects.Seal(ctx, id)
	if err != nil {
		return key.Signature{}, err
	}
	if len(seal) != object.SealSize {
		return key.Signature{}, fmt.Errorf("%s: %w: signature of %d bytes", id.Short(), FaultSeal, len(seal))
	}
	return key.Signature(seal), nil
}

// AtHeight returns the block at the given height on the parent chain of head.
func (c Chain) AtHeight(ctx context.Context, head Block, height uint64) (Block, error) {
	if height > head.Height {
		return Block{}, fmt.Errorf("height %d: %w: the head is at %d", height, errNoBlock, head.Height)
	}
	return c.Back(ctx, head, head.Height-height)
}

// Back returns the n-th ancestor of b on its parent chain, using shortcuts where it can.
func (c Chain) Back(ctx context.Context, b Block, n uint64) (Block, error) {
	for n > 0 {
		if b.Parent.IsZero() {
			return Block{}, fmt.Errorf("block %s: %w: it is the first block", b.ID.Short(), errNoBlock)
		}
		next, span := b.Parent, uint64(1)
		for i, s := range b.shortcuts().Decode() {
			if ancestry.Span(i) <= n {
				next, span = s.To, ancestry.Span(i)
			}
		}

		var err error
		if b, err = c.Block(ctx, next); err != nil {
			return Block{}, err
		}
		n -= span
	}
	return b, nil
}
