package ancestry

import (
	"container/heap"
	"context"

	"aergo/repo/object"
)

// Ancestors tests whether blocks are ancestors of one head. The blocks must be tested latest first, so that
// one walk serves all of them.
type Ancestors struct {
	read  Reader
	queue frontier
	known map[object.Hash]bool
}

// NewAncestors returns the Ancestors of head. It reads blocks on demand.
func NewAncestors(read Reader, head Block) *Ancestors {
	return &Ancestors{read: read, queue: frontier{head}, known: map[object.Hash]bool{head.ID: true}}
}

// Has reports whether b is the head or an ancestor of it. b must not be later than the block of an earlier
// call.
func (a *Ancestors) Has(ctx context.Context, b Block) (bool, error) {
	for a.queue.Len() > 0 && a.queue[0].TimeMillis > b.TimeMillis {
		at := heap.Pop(&a.queue).(Block)
		for _, up := range [...]object.Hash{at.Parent, at.Absorbed} {
			if up.IsZero() || a.known[up] {
				continue
			}
			a.known[up] = true
			next, err := a.read(ctx, up)
			if err != nil {
				return false, err
			}
			heap.Push(&a.queue, next)
		}
	}
	return a.known[b.ID], nil
}
