package receipts

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/contract/evm/wire"
	"aergo/repo/object"
	"aergo/repo/store/derived"
)

// Chain is a head and the blocks that it follows, by their parents. It is used during Index.Use, by one
// goroutine.
type Chain struct {
	ctx  context.Context
	db   *derived.Index
	head branch.Block
}

// step is a block with its height.
type step struct {
	ID     object.Hash
	Height uint64
}

// link leads from a block to earlier ones. The jumps are those of Myers' random-access stack: with them, the
// way to any height takes a logarithmic number of links.
type link struct {
	Height uint64
	Parent object.Hash
	Jump   step
	// Lacking is the height above the newest block up to this one whose receipts could not be made, because
	// the repository has pruned it. It is 0 if there is none.
	Lacking uint64
}

// link returns a block's link. The error is derived.ErrLost if it has none.
func (c *Chain) link(id object.Hash) (l link, err error) {
	record, has, err := c.db.Get(keyOf(keyLink, id[:]))
	if err != nil {
		return l, err
	}
	if !has {
		return l, derived.ErrLost
	}
	_, err = binary.Decode(record, binary.BigEndian, &l)
	return l, err
}

// linkFor returns the link of a block whose parent is indexed.
func (c *Chain) linkFor(b branch.Block) (link, error) {
	own := link{Height: b.Height, Parent: b.Parent, Jump: step{b.ID, b.Height}}
	if b.Parent.IsZero() {
		return own, nil
	}
	parent, err := c.link(b.Parent)
	if err != nil {
		return own, err
	}
	own.Lacking = parent.Lacking
	far, err := c.link(parent.Jump.ID)

	if own.Jump = (step{b.Parent, parent.Height}); parent.Height-far.Height == far.Height-far.Jump.Height {
		own.Jump = far.Jump
	}
	return own, err
}

// ancestorAt returns the block at a height among those that a block follows; the block itself if it is not
// higher.
func (c *Chain) ancestorAt(at step, height uint64) (step, error) {
	for at.Height > height {
		l, err := c.link(at.ID)
		if err != nil {
			return at, err
		}
		if at = l.Jump; at.Height < height {
			at = step{l.Parent, l.Height - 1}
		}
	}
	return at, nil
}

// At returns the block at a height, which is not above the head's.
func (c *Chain) At(height uint64) (object.Hash, error) {
	at, err := c.ancestorAt(step{c.head.ID, c.head.Height}, height)
	return at.ID, err
}

// Has reports whether a block is on the chain.
func (c *Chain) Has(id object.Hash) (bool, error) {
	if _, has, err := c.db.Get(keyOf(keyLink, id[:])); !has || err != nil {
		return false, err
	}
	l, err := c.link(id)
	if err != nil {
		return false, err
	}
	there, err := c.At(l.Height)
	return there == id, err
}

// ErrPruned says that the receipts of a block cannot be made, because the repository lacks its transactions.
var ErrPruned = errors.New("pruned history unavailable")

// checkBlock fails with ErrPruned if an indexed block lacks its receipts.
func (c *Chain) checkBlock(id object.Hash) error {
	if _, has, err := c.db.Get(keyOf(keyLink, id[:])); !has || err != nil {
		return err
	}
	l, err := c.link(id)
	if err == nil && l.Lacking > l.Height {
		err = fmt.Errorf("%w: block %d", ErrPruned, l.Height)
	}
	return err
}

// checkHeights fails with ErrPruned if a block from one height up to another lacks its receipts.
func (c *Chain) checkHeights(first, last uint64) error {
	id, err := c.At(min(last, c.head.Height))
	if err != nil {
		return err
	}
	l, err := c.link(id)
	if err == nil && l.Lacking > first {
		err = fmt.Errorf("%w: logs begin at block %d", ErrPruned, l.Lacking)
	}
	return err
}

// Receipts returns a block's receipts, in their order.
func (c *Chain) Receipts(block object.Hash) (all []*Receipt, err error) {
	if err := c.checkBlock(block); err != nil {
		return nil, err
	}
	err = c.db.Range(c.ctx, keyOf(keyReceipt, block[:]), nil, func(_, record []byte) error {
		all = append(all, &Receipt{})
		return json.Unmarshal(record, all[len(all)-1])
	})
	return all, err
}

// Receipt returns a transaction's receipt by its place, nil if there is none.
func (c *Chain) Receipt(block object.Hash, index uint64) (r *Receipt, err error) {
	record, has, err := c.db.Get(keyOf(keyReceipt, block[:], encodeNumber(index)))
	if has {
		err = json.Unmarshal(record, &r)
	}
	if !has && err == nil {
		err = c.checkBlock(block)
	}
	return r, err
}

// Find returns the receipt of a transaction on the chain, nil if it has none.
func (c *Chain) Find(hash wire.Hash) (r *Receipt, err error) {
	prefix := keyOf(keyHash, hash[:])
	err = c.db.Range(c.ctx, prefix, nil, func(key, _ []byte) error {
		block, index := parseLocation(key[len(prefix):])
		has, err := c.Has(block)
		if has && r == nil {
			r, err = c.Receipt(block, index)
		}
		return err
	})
	return r, err
}

// parseLocation reads the end of a key.
func parseLocation(end []byte) (block object.Hash, index uint64) {
	return object.Hash(end), binary.BigEndian.Uint64(end[len(block):])
}
