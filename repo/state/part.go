package state

import (
	"context"

	"aergo/repo/object"
)

// Part is a subtree of a few hundred rows: the leaves below one node. Trees that contain the same rows share
// the part, so results computed from it can be cached under its hash. It is safe for concurrent use.
type Part struct {
	Hash object.Hash
	Last []byte // the part's last key

	tree   Tree
	parent *node // nil if the part is the whole tree
	item   int
}

// PartAt returns the subtree ([Part]) that holds the first row at or after key, and false if there is no such
// row. It reads only the nodes above that subtree.
func (t Tree) PartAt(ctx context.Context, key []byte) (Part, bool, error) {
	n, err := t.rootNode(ctx)
	for err == nil {
		i, _ := n.find(key)
		switch {
		case i == n.len():
			return Part{}, false, nil
		case n.level < 2:
			return Part{Hash: t.root, Last: n.lastKey(), tree: t}, true, nil
		case n.level == 2:
			return Part{Hash: n.hash(i), Last: n.appendKey(nil, i), tree: t, parent: n, item: i}, true, nil
		}
		n, err = t.child(ctx, n, i)
	}
	return Part{}, false, err
}

// Range is like Tree.Range for the rows in the subtree p. It does not add nodes to the tree's cache.
func (p Part) Range(ctx context.Context, within Span, fn func(key, value []byte)) error {
	t := p.tree.WithoutFilling()
	var top *node
	var err error
	if p.parent == nil {
		top, err = t.rootNode(ctx)
	} else {
		top, err = t.child(ctx, p.parent, p.item)
	}
	if err != nil {
		return err
	}
	if top.level == 0 {
		top.eachRow(within, nil, fn)
		return nil
	}

	var key []byte
	for i, _ := top.find(within.From); i < top.len(); i++ {
		leaf, err := t.child(ctx, top, i)
		if err != nil {
			return err
		}
		key = leaf.eachRow(within, key, fn)
		if within.To != nil && top.compare(i, within.To) >= 0 {
			break
		}
	}
	return nil
}

// eachRow calls fn for the rows of a leaf that lie in a span. It builds their keys in the buffer key, which
// it returns for reuse.
func (n *node) eachRow(within Span, key []byte, fn func(key, value []byte)) []byte {
	from, _ := n.find(within.From)
	to := n.len()
	if within.To != nil {
		to, _ = n.find(within.To)
	}
	for i := from; i < to; i++ {
		key = n.appendKey(key[:0], i)
		fn(key, n.value(i))
	}
	return key
}

// WithoutFilling returns a tree whose reads add no nodes to its cache.
func (t Tree) WithoutFilling() Tree {
	if c, ok := t.reader.(*Cache); ok {
		t.reader = noFillReader{c}
	}
	return t
}

// noFillReader reads through a cache without adding nodes to it.
type noFillReader struct{ cache *Cache }

// Get implements NodeReader.
func (p noFillReader) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	if p.cache.shard(h).get(h) != nil {
		return p.cache.Get(ctx, h)
	}
	return p.cache.next.Get(ctx, h)
}
