package mempool

import (
	"context"
	"time"

	"aergo/repo/object"
	"aergo/repo/ref"
)

// A block is final at one node of a network some milliseconds before it is at another, and a client may have
// signed on it by then. So a node waits a little for a block that is not far above its head.
const (
	markWait   = time.Second
	markBlocks = 64
)

// awaitMark reports whether a branch has reached the height of a mark, or does in time.
func (p *Pool) awaitMark(ctx context.Context, name ref.Name, mark object.Mark) bool {
	ctx, cancel := context.WithTimeout(ctx, markWait)
	defer cancel()
	for {
		p.mu.Lock()
		moved := p.settled
		p.mu.Unlock()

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
