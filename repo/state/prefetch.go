package state

import (
	"context"
	"runtime"
)

const (
	// prefetchLeaves is the number of leaves in one prefetch.
	prefetchLeaves = 16
	// prefetchAfter is the number of consecutive leaves after which a cursor is assumed to be scanning.
	prefetchAfter = 8
)

// prefetch is a run of sibling leaves that a goroutine reads in the background. The goroutine exits when the
// run is read, so an abandoned cursor needs no Close.
type prefetch struct {
	parent *node
	from   int
	leaves []*node // nil from the first unreadable leaf on
	done   chan struct{}
}

func (t Tree) startPrefetch(ctx context.Context, parent *node, from int) *prefetch {
	a := &prefetch{parent: parent, from: from, leaves: make([]*node, min(prefetchLeaves, parent.len()-from)), done: make(chan struct{})}
	go func() {
		defer close(a.done)
		for i := range a.leaves {
			leaf, err := t.child(ctx, parent, from+i)
			if err != nil {
				return // the cursor reports the error if it gets this far
			}
			a.leaves[i] = leaf
		}
	}()
	return a
}

// covers reports whether child i of parent is among the prefetched leaves. It returns false if a is nil.
func (a *prefetch) covers(parent *node, i int) bool {
	return a != nil && a.parent == parent && i >= a.from && i < a.from+len(a.leaves)
}

// readChild reads the child node at the current position of top, the innermost frame of the cursor's path.
// During a long scan it also prefetches the next leaves.
func (c *Cursor) readChild(top *frame) (*node, error) {
	if top.n.level != 1 || runtime.GOMAXPROCS(0) == 1 {
		return c.tree.child(c.ctx, top.n, top.i)
	}
	c.leaves++
	if c.leaves < prefetchAfter {
		return c.tree.child(c.ctx, top.n, top.i)
	}
	if !c.fetched.covers(top.n, top.i) {
		c.fetched, c.fetching = c.fetching, nil
		if !c.fetched.covers(top.n, top.i) {
			c.fetched = c.tree.startPrefetch(c.ctx, top.n, top.i)
		}
		if next := c.fetched.from + len(c.fetched.leaves); next < top.n.len() {
			c.fetching = c.tree.startPrefetch(c.ctx, top.n, next)
		}
		<-c.fetched.done
	}
	if leaf := c.fetched.leaves[top.i-c.fetched.from]; leaf != nil {
		return leaf, nil
	}
	return c.tree.child(c.ctx, top.n, top.i)
}
