package state

import (
	"bytes"
	"context"
	"iter"
)

// Cursor iterates over the rows of a tree in key order. It starts before the first row. It is not safe for
// concurrent use.
type Cursor struct {
	ctx  context.Context
	tree Tree
	path []frame // from the root to the current row; empty if there is none
	key  []byte
	err  error
	past bool // the cursor is past the last row

	leaves            int       // leaves that Next has entered since the last Seek
	fetched, fetching *prefetch // the finished prefetch and the running prefetch
}

type frame struct {
	n *node
	i int
}

// Cursor returns a cursor that reads with ctx.
func (t Tree) Cursor(ctx context.Context) *Cursor { return &Cursor{ctx: ctx, tree: t} }

// Seek moves to the first row at or after key, and reports whether such a row exists. It can move backwards.
//
// It climbs to the lowest node on the path that covers key, and descends from there. The key of an inner item
// is the last key of its subtree, so the same search works on every level.
func (c *Cursor) Seek(key []byte) bool {
	if c.err != nil {
		return false
	}
	for len(c.path) > 0 {
		top := c.path[len(c.path)-1]
		i, _ := top.n.find(key)
		if i < top.n.len() && (len(c.path) == 1 || c.isAfterPrevious(key)) {
			break
		}
		c.path = c.path[:len(c.path)-1]
	}
	if len(c.path) == 0 {
		c.push(c.tree.rootNode(c.ctx))
	}
	c.past = false
	c.leaves = 0
	for c.err == nil {
		top := &c.path[len(c.path)-1]
		top.i, _ = top.n.find(key)
		if top.i == top.n.len() {
			return c.moveToEnd()
		}
		if top.n.level == 0 {
			return c.loadKey()
		}
		c.push(c.tree.child(c.ctx, top.n, top.i))
	}
	return false
}

// isAfterPrevious reports whether the last node of the path has a left sibling that ends before key.
func (c *Cursor) isAfterPrevious(key []byte) bool {
	up := c.path[len(c.path)-2]
	return up.i > 0 && up.n.compare(up.i-1, key) < 0
}

// Next moves to the next row and reports whether such a row exists.
func (c *Cursor) Next() bool {
	if c.err != nil || c.past {
		return false
	}
	if len(c.path) == 0 {
		c.push(c.tree.rootNode(c.ctx))
	} else {
		c.path[len(c.path)-1].i++
	}
	for c.err == nil {
		top := &c.path[len(c.path)-1]
		switch {
		case top.i == top.n.len():
			if len(c.path) == 1 {
				return c.moveToEnd()
			}
			c.path = c.path[:len(c.path)-1]
			c.path[len(c.path)-1].i++
		case top.n.level == 0:
			return c.loadKey()
		default:
			c.push(c.readChild(top))
		}
	}
	return false
}

// Prev moves to the previous row and reports whether such a row exists. From past the end it moves to the
// last row.
func (c *Cursor) Prev() bool {
	if c.err != nil || len(c.path) == 0 && !c.past {
		return false
	}
	if len(c.path) == 0 {
		c.push(c.tree.rootNode(c.ctx))
		if c.err != nil {
			return false
		}
		c.path[0].i = c.path[0].n.len()
	}
	c.past = false
	c.path[len(c.path)-1].i--
	for c.err == nil {
		top := &c.path[len(c.path)-1]
		switch {
		case top.i < 0:
			c.path = c.path[:len(c.path)-1]
			if len(c.path) == 0 {
				return false
			}
			c.path[len(c.path)-1].i--
		case top.n.level == 0:
			return c.loadKey()
		default:
			c.push(c.tree.child(c.ctx, top.n, top.i))
			if c.err == nil {
				c.path[len(c.path)-1].i = c.path[len(c.path)-1].n.len() - 1
			}
		}
	}
	return false
}

func (c *Cursor) push(n *node, err error) {
	if err != nil {
		c.err = err
		return
	}
	c.path = append(c.path, frame{n: n})
}

func (c *Cursor) loadKey() bool {
	top := c.path[len(c.path)-1]
	c.key = top.n.appendKey(c.key[:0], top.i)
	return true
}

func (c *Cursor) moveToEnd() bool {
	c.path = c.path[:0]
	c.past = true
	return false
}

// Key returns the key of the current row, valid until the cursor moves. Key and Value may be called only
// after a move that returned true.
func (c *Cursor) Key() []byte { return c.key }

// Value returns the value of the row, which stays valid.
func (c *Cursor) Value() []byte {
	top := c.path[len(c.path)-1]
	return top.n.value(top.i)
}

// Err returns the error that stopped the cursor, or nil.
func (c *Cursor) Err() error { return c.err }

// Range calls fn in key order for the rows with from <= key < to, until fn fails. A nil to means no upper
// bound. The key is valid only during the call, while the value stays valid.
func (t Tree) Range(ctx context.Context, from, to []byte, fn func(key, value []byte) error) error {
	c := t.Cursor(ctx)
	for ok := c.Seek(from); ok; ok = c.Next() {
		if to != nil && bytes.Compare(c.Key(), to) >= 0 {
			return nil
		}
		if err := fn(c.Key(), c.Value()); err != nil {
			return err
		}
	}
	return c.Err()
}

// Row is a key and its value.
type Row struct{ Key, Value []byte }

// Rows returns an iterator over the rows with from <= key < to, in key order. A nil to means no upper bound.
// An error ends the sequence. A key is valid until the next row, while a value stays valid.
func (t Tree) Rows(ctx context.Context, from, to []byte) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		c := t.Cursor(ctx)
		for ok := c.Seek(from); ok; ok = c.Next() {
			if to != nil && bytes.Compare(c.Key(), to) >= 0 {
				return
			}
			if !yield(Row{c.Key(), c.Value()}, nil) {
				return
			}
		}
		if c.Err() != nil {
			yield(Row{}, c.Err())
		}
	}
}
