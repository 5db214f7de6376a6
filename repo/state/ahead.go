package state

import (
	"context"
	"runtime"
)

const (
	// aheadLeaves is how many leaves are read together before a cursor comes to them.
	aheadLeaves = 16
	// scanLeaves is after how many leaves in a row a cursor is taken to read on.
	scanLeaves = 8
)

// ahead is a run of leaves below one node, which a goroutine reads. It ends with them, whatever becomes of
// the cursor.
type ahead struct {
	parent *node
	from   int
	leaves []*node // nil behind one that cannot be read
	done   chan struct{}
}

func (t Tree) readAhead(ctx context.Context, parent *node, from int) *ahead {
	a := &ahead{parent: parent, from: from, leaves: make([]*node, min(aheadLeaves, parent.len()-from)), done: make(chan struct{})}
	go func() {
		defer close(a.done)
		for i := range a.leaves {
			leaf, err := t.child(ctx, parent, from+i)
			if err != nil {
				return // the cursor meets it again, if it comes so far
			}
			a.leaves[i] = leaf
		}
	}()
	return a
}

// has says whether a has leaf i of a node, or would have it.
func (a *ahead) has(parent *node, i int) bool {
	return a != nil && a.parent == parent && i >= a.from && i < a.from+len(a.leaves)
}

// step reads the node to which Next comes below the top of the path. Where many leaves are read one after
// another, the next ones are read meanwhile.
func (c *Cursor) step(top *frame) (*node, error) {
	if top.n.level != 1 || runtime.GOMAXPROCS(0) == 1 {
		return c.tree.child(c.ctx, top.n, top.i)
	}
	if c.leaves++; c.leaves < scanLeaves {
		return c.tree.child(c.ctx, top.n, top.i)
	}
	if !c.now.has(top.n, top.i) {
		if c.now, c.soon = c.soon, nil; !c.now.has(top.n, top.i) {
			c.now = c.tree.readAhead(c.ctx, top.n, top.i)
		}
		if next := c.now.from + len(c.now.leaves); next < top.n.len() {
			c.soon = c.tree.readAhead(c.ctx, top.n, next)
		}
		<-c.now.done
	}
	if leaf := c.now.leaves[top.i-c.now.from]; leaf != nil {
		return leaf, nil
	}
	return c.tree.child(c.ctx, top.n, top.i)
}
