package chain

import (
	"context"
	"fmt"

	"aergo/internal/problem"
	"aergo/repo/object"
	"aergo/repo/store"
)

// errNoBlock wraps store.ErrNotFound for a block that has never existed, so the error does not indicate
// damage.
var errNoBlock = problem.Explain(store.ErrNotFound, "there is no such commit", "aergo log lists the commits")

// HeightIndex finds the blocks on a head's parent chain by height. It walks back on demand, and reads each
// block at most once. It is not safe for concurrent use.
type HeightIndex struct {
	chain  Chain
	ids    []object.Hash // IDs of the head, its parent and so on, down to lowest
	head   uint64        // height of the head
	lowest Block
}

// NewHeightIndex returns the index of the chain that ends with head.
func NewHeightIndex(c Chain, head Block) *HeightIndex {
	return &HeightIndex{chain: c, ids: []object.Hash{head.ID}, head: head.Height, lowest: head}
}

// At returns the ID of the block at the given height, or an error that wraps store.ErrNotFound.
func (l *HeightIndex) At(ctx context.Context, height uint64) (object.Hash, error) {
	if height > l.head {
		return object.Hash{}, fmt.Errorf("height %d: %w: the head is at %d", height, errNoBlock, l.head)
	}
	steps := l.head - height
	for uint64(len(l.ids)) <= steps {
		next, err := l.chain.Back(ctx, l.lowest, 1)
		if err != nil {
			return object.Hash{}, err
		}
		l.lowest = next
		l.ids = append(l.ids, next.ID)
	}
	return l.ids[steps], nil
}
