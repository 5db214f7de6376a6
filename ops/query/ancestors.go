package query

import (
	"cmp"
	"context"
	"slices"

	"aergo/branch"
	"aergo/repo/object"
)

// An ancestor is a block that a walk has reached.
type ancestor struct {
	branch.Block
	// via is the oldest block on the chain of the walk's start that has this one in its history. For a block
	// of that chain, it is the block itself.
	via     branch.Block
	isFinal bool // a network has made one of its children final
}

func (a *ancestor) isOnChain() bool { return a.via.ID == a.ID }

// A frontier walks a history through all parents, newest first. A block is always later than its parents, so
// it is returned once, after all of its children. No more of the history is read than the caller asks for.
type frontier struct {
	chain  branch.Chain
	queued []*ancestor // oldest first
}

// add queues a block, or updates it if another child has queued it.
func (f *frontier) add(a *ancestor) {
	i, isQueued := slices.BinarySearchFunc(f.queued, a, func(x, y *ancestor) int {
		return cmp.Or(cmp.Compare(x.TimeMillis, y.TimeMillis), cmp.Compare(x.Height, y.Height), x.ID.Compare(y.ID))
	})
	if !isQueued {
		f.queued = slices.Insert(f.queued, i, a)
		return
	}

	known := f.queued[i]
	known.isFinal = known.isFinal || a.isFinal
	if a.via.TimeMillis < known.via.TimeMillis {
		known.via = a.via
	}
}

// addHead queues a block at which the walk starts.
func (f *frontier) addHead(b branch.Block) { f.add(&ancestor{Block: b, via: b}) }

// addParent queues the block id, which is a parent of child, and returns it.
func (f *frontier) addParent(ctx context.Context, child *ancestor, id object.Hash) (branch.Block, error) {
	b, err := f.chain.Block(ctx, id)
	if err != nil {
		return b, err
	}
	a := &ancestor{Block: b, via: child.via, isFinal: child.isFinal}
	if child.isOnChain() && id == child.Parent {
		a.via = b
	}
	f.add(a)
	return b, nil
}

// next removes the newest block from the queue and returns it, or nil at the end.
func (f *frontier) next() *ancestor {
	if len(f.queued) == 0 {
		return nil
	}
	a := f.queued[len(f.queued)-1]
	f.queued = f.queued[:len(f.queued)-1]
	return a
}
