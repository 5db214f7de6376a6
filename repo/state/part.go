package state

import (
	"context"

	"aergo/repo/object"
)

// Part is a run of some hundred rows that has a hash of its own: the leaves below one node. Trees that have
// these rows have the same part, so that what is worked out from it can be kept under its hash. Several
// goroutines may read parts.
type Part struct {
	Hash object.Hash
	Last []byte // its last key

	tree   Tree
	parent *node // nil if the part is the whole tree
	item   int
}

// PartAt returns the part with the first row whose key is not below key, and false if there is no such row.
// It reads the nodes above the part.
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

// Range is Tree.Range for the rows of the part. It adds no nodes to a cache.
func (p Part) Range(ctx context.Context, within Span, fn func(key, value []byte)) error {
	t := p.tree
	if c, ok := t.reader.(*Cache); ok {
		t.reader = passing{c}
	}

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
		top.each(within, nil, fn)
		return nil
	}

	var key []byte
	for i, _ := top.find(within.From); i < top.len(); i++ {
		leaf, err := t.child(ctx, top, i)
		if err != nil {
			return err
		}
		key = leaf.each(within, key, fn)
		if within.To != nil && top.compare(i, within.To) >= 0 {
			break
		}
	}
	return nil
}

// each calls fn for the rows of a leaf that are in a span. It writes their keys into a buffer, which it
// returns.
func (n *node) each(within Span, key []byte, fn func(key, value []byte)) []byte {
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

// passing reads through a cache, and leaves nothing in it.
type passing struct{ cache *Cache }

// Get implements NodeReader.
func (p passing) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	if p.cache.shard(h).get(h) != nil {
		return p.cache.Get(ctx, h)
	}
	return p.cache.next.Get(ctx, h)
}
