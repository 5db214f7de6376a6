// Package receipts indexes Ethereum's blocks, transactions and logs on a branch: by height, by hash, and by
// address and topic.
//
// The index is derived from blocks, and records nothing about branches. An entry for a block stays true for
// ever, and a Chain selects the blocks that are reachable from a head. So a new branch costs nothing, and a
// reset or a merge removes nothing.
//
// The package does not execute transactions and checks no rights.
package receipts

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"slices"
	"sync"

	"aergo/branch"
	"aergo/contract/evm/wire"
	"aergo/repo/crypt"
	"aergo/repo/object"
	"aergo/repo/store/derived"
)

// Receipt is a transaction with its outcome.
type Receipt struct {
	Location
	Transaction wire.Transaction // unsigned if an aergo call made it
	From        wire.Address
	Failed      bool
	Price       wire.Big // the effective gas price
	GasUsed     wire.Uint
	GasSoFar    wire.Uint     // cumulative gas in the block, including this transaction
	Created     *wire.Address // nil unless the transaction creates a contract
	Logs        []Log
}

// Location names a transaction and its block.
type Location struct {
	Block   wire.Hash `json:"blockHash"`
	Height  wire.Uint `json:"blockNumber"`
	Seconds wire.Uint `json:"blockTimestamp"`
	Hash    wire.Hash `json:"transactionHash"`
	Index   wire.Uint `json:"transactionIndex"`
}

// Log is an Ethereum log in its JSON-RPC form.
type Log struct {
	Address wire.Address `json:"address"`
	Topics  []wire.Hash  `json:"topics"`
	Data    wire.Bytes   `json:"data"`
	Location
	LogIndex wire.Uint `json:"logIndex"` // position among the block's logs
	Removed  bool      `json:"removed"`
}

// Source supplies the blocks of a repository and their receipts.
type Source interface {
	Block(ctx context.Context, id object.Hash) (branch.Block, error)
	// Receipts returns a block's receipts in order. The index fills in the block, and the fields that depend
	// on the order. The error wraps ErrPruned if the repository lacks the data needed to execute the block.
	Receipts(ctx context.Context, b branch.Block) ([]Receipt, error)
}

// The first bytes of the index's keys. Numbers in keys are big-endian uint64s.
const (
	keyLink    = 'b' // block -> skipLink; a block with a link is indexed, as are its ancestors
	keyReceipt = 'r' // block, index -> receipt as JSON
	keyHash    = 'h' // transaction hash, block, index
	keyTerm    = 't' // lineage, term, height, block, index: the transaction has a log with this term
)

// format is the version of the index's format, which is stored with the index. An index with another version
// is rebuilt.
const format = "2"

// Index looks up Ethereum's blocks, transactions and logs in any number of repositories. It is safe for
// concurrent use.
type Index struct {
	db       *derived.Index
	addLocks sync.Map // a semaphore for each lineage, held while adding blocks
}

// Open opens the index in a folder, creating it if necessary. cipher may be nil.
func Open(path string, cipher *crypt.Cipher) (*Index, error) {
	db, err := derived.OpenEncrypted(path, cipher)
	if err != nil {
		return nil, err
	}
	if had, err := db.Watermark(); err == nil && had != nil && string(had) != format {
		return &Index{db: db}, db.Reset()
	}
	return &Index{db: db}, nil
}

// Close implements io.Closer.
func (x *Index) Close() error { return x.db.Close() }

// Use indexes any missing blocks up to head, and calls fn with their chain. fn is called twice if the index
// turns out to be damaged. Blocks that were indexed stay indexed if ctx ends.
func (x *Index) Use(ctx context.Context, from Source, head branch.Block, fn func(*Chain) error) error {
	c := &Chain{ctx: ctx, db: x.db, head: head}
	return x.db.Use(ctx,
		func(context.Context, *derived.Index) error { return x.catchUp(c, from) },
		func(context.Context, *derived.Index) error { return fn(c) })
}

func (x *Index) catchUp(c *Chain, from Source) error {
	if _, has, err := c.db.Get(keyOf(keyLink, c.head.ID[:])); has || err != nil {
		return err
	}
	found, _ := x.addLocks.LoadOrStore(c.head.Lineage, make(chan struct{}, 1))
	addLock, _ := found.(chan struct{})
	select {
	case addLock <- struct{}{}:
		defer func() { <-addLock }()
	case <-c.ctx.Done():
		return c.ctx.Err()
	}

	missing, err := c.unindexed(from)
	if err != nil {
		return err
	}
	for _, id := range slices.Backward(missing) {
		if err := c.add(from, id); err != nil {
			return err
		}
	}
	return nil
}

// unindexed returns the blocks of the chain that are not indexed, the newest first.
func (c *Chain) unindexed(from Source) (all []object.Hash, err error) {
	for id := c.head.ID; !id.IsZero(); {
		if _, has, err := c.db.Get(keyOf(keyLink, id[:])); has || err != nil {
			return all, err
		}
		b, err := from.Block(c.ctx, id)
		if err != nil {
			return nil, err
		}
		all, id = append(all, id), b.Parent
	}
	return all, nil
}

// add atomically indexes a block whose parent is indexed.
func (c *Chain) add(from Source, id object.Hash) error {
	b, err := from.Block(c.ctx, id)
	if err != nil {
		return err
	}
	own, err := c.linkFor(b)
	if err != nil {
		return err
	}
	all, err := from.Receipts(c.ctx, b)
	if errors.Is(err, ErrPruned) {
		all, own.Lacking, err = nil, b.Height+1, nil
	}
	if err != nil {
		return err
	}

	var batch derived.Batch
	var gas, logs wire.Uint
	for i := range all {
		r, at := &all[i], slices.Concat(id[:], encodeNumber(uint64(i)))
		gas += r.GasUsed
		r.Block, r.Height, r.Index, r.GasSoFar = wire.Hash(id), wire.Uint(b.Height), wire.Uint(i), gas

		for j := range r.Logs {
			r.Logs[j].Location, r.Logs[j].LogIndex = r.Location, logs
			logs++
			for _, term := range termsOf(&r.Logs[j]) {
				batch.Put(keyOf(keyTerm, b.Lineage[:], term, encodeNumber(b.Height), at), nil)
			}
		}

		record, _ := json.Marshal(r) // cannot fail for these types
		batch.Put(keyOf(keyReceipt, at), record)
		batch.Put(keyOf(keyHash, r.Hash[:], at), nil)
	}

	record, _ := binary.Append(nil, binary.BigEndian, own) // cannot fail for a fixed-size struct
	batch.Put(keyOf(keyLink, id[:]), record)
	return c.db.Write(&batch, []byte(format))
}

func keyOf(kind byte, parts ...[]byte) []byte {
	return append([]byte{kind}, slices.Concat(parts...)...)
}

func encodeNumber(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }
