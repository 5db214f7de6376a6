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

// Chain is a head block and its first-parent ancestors. It is valid only during Index.Use, and is not safe
// for concurrent use.
type Chain struct {
	ctx  context.Context
	db   *derived.Index
	head branch.Block
}

// blockRef is a block's ID and height.
type blockRef struct {
	ID     object.Hash
	Height uint64
}

// skipLink points from a block to its parent and to an earlier ancestor. The jumps follow Myers'
// random-access stack, so any height is reached in a logarithmic number of links.
type skipLink struct {
	Height uint64
	Parent object.Hash
	Jump   blockRef
	// Lacking is 0 if this block and all earlier blocks have receipts. Otherwise it is one more than the
	// height of the newest of these blocks whose receipts are missing because the repository has pruned it.
	Lacking uint64
}

// readLink returns the [skipLink] that the index stores for a block. The error is derived.ErrLost if the
// index has none.
func (c *Chain) readLink(id object.Hash) (l skipLink, err error) {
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

// linkFor computes the [skipLink] of b, which points to b's parent and to an earlier ancestor. The parent
// must already be indexed.
func (c *Chain) linkFor(b branch.Block) (skipLink, error) {
	own := skipLink{Height: b.Height, Parent: b.Parent, Jump: blockRef{b.ID, b.Height}}
	if b.Parent.IsZero() {
		return own, nil
	}
	parent, err := c.readLink(b.Parent)
	if err != nil {
		return own, err
	}
	own.Lacking = parent.Lacking
	far, err := c.readLink(parent.Jump.ID)

	own.Jump = (blockRef{b.Parent, parent.Height})
	if parent.Height-far.Height == far.Height-far.Jump.Height {
		own.Jump = far.Jump
	}
	return own, err
}

// ancestorAt returns a block's ancestor at the given height, or the block itself if it is not above that
// height.
func (c *Chain) ancestorAt(at blockRef, height uint64) (blockRef, error) {
	for at.Height > height {
		l, err := c.readLink(at.ID)
		if err != nil {
			return at, err
		}
		at = l.Jump
		if at.Height < height {
			at = blockRef{l.Parent, l.Height - 1}
		}
	}
	return at, nil
}

// At returns the block at a height, which must not be above the head's.
func (c *Chain) At(height uint64) (object.Hash, error) {
	at, err := c.ancestorAt(blockRef{c.head.ID, c.head.Height}, height)
	return at.ID, err
}

// Has reports whether a block is on the chain.
func (c *Chain) Has(id object.Hash) (bool, error) {
	if _, has, err := c.db.Get(keyOf(keyLink, id[:])); !has || err != nil {
		return false, err
	}
	l, err := c.readLink(id)
	if err != nil {
		return false, err
	}
	found, err := c.At(l.Height)
	return found == id, err
}

// ErrPruned is returned when a block's receipts cannot be computed, because the repository lacks its
// transactions.
var ErrPruned = errors.New("pruned history unavailable")

// checkBlock fails with ErrPruned if an indexed block lacks its receipts.
func (c *Chain) checkBlock(id object.Hash) error {
	if _, has, err := c.db.Get(keyOf(keyLink, id[:])); !has || err != nil {
		return err
	}
	l, err := c.readLink(id)
	if err == nil && l.Lacking > l.Height {
		err = fmt.Errorf("%w: block %d", ErrPruned, l.Height)
	}
	return err
}

// checkHeights fails with ErrPruned if a block with a height from first to last lacks its receipts.
func (c *Chain) checkHeights(first, last uint64) error {
	id, err := c.At(min(last, c.head.Height))
	if err != nil {
		return err
	}
	l, err := c.readLink(id)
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

// Receipt returns the receipt of the transaction at index in a block, or nil if there is none.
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

// Find returns the receipt of the transaction with the given hash, or nil if it is not on the chain.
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

// parseLocation decodes the block ID and transaction index at the end of a key.
func parseLocation(end []byte) (block object.Hash, index uint64) {
	return object.Hash(end), binary.BigEndian.Uint64(end[len(block):])
}
