package mempool

import (
	"context"
	"time"

	"aergo/repo/object"
	"aergo/repo/ref"
)

// A block becomes final at one node of a network a few milliseconds before another, and by then a client may
// have signed a batch that refers to it (see [object.Mark]). So a node that lacks the block waits for it up
// to markWait, if the block is at most markBlocks above the node's head.
const (
	markWait   = time.Second
	markBlocks = 64
)

// awaitMark waits briefly until a branch has reached the height of the block on which a batch was signed, and
// reports whether it has.
func (p *Pool) awaitMark(ctx context.Context, name ref.Name, mark object.Mark) bool {
	ctx, cancel := context.WithTimeout(ctx, markWait)
	defer cancel()
	for {
		moved := p.settled.Next()

		l, err := p.home.Ledger(ctx)
		if err != nil {
			return false
		}
		_, head, err := SealingHead(ctx, p.home, l, name)
		if err != nil || mark.Height > head.Height+markBlocks {
			return false
		}
		if mark.Height <= head.Height {
			return true
		}

		select {
		case <-moved:
		case <-ctx.Done():
			return false
		}
	}
}
