package state

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/internal/problem"
	"aergo/repo/object"
)

// ErrNoNode is wrapped when a node is missing from a proof, or from an Overlay with no underlying reader.
var ErrNoNode = problem.New("state.no-node", "part of the stored data is missing")

func errNoNode(h object.Hash) error { return fmt.Errorf("%w: %s", ErrNoNode, h.Short()) }

// Tree is an immutable snapshot of the map. It is a small value, read lazily, and safe for
// concurrent use.
type Tree struct {
	reader NodeReader
	root   object.Hash
}

// New returns the tree of the given root, which it does not read yet. If r is a *Cache,
// the tree shares its decoded nodes.
func New(r NodeReader, root object.Hash) Tree { return Tree{reader: r, root: root} }

// EmptyRoot returns the root of the tree without rows.
func EmptyRoot() object.Hash {
	data, _ := appendNode(nil, 0, nil)
	return object.Sum(data)
}

// WriteEmpty stores the node of the tree without rows and returns its hash.
func WriteEmpty(w NodeWriter) (object.Hash, error) {
	data, _ := appendNode(nil, 0, nil)
	h := object.Sum(data)
	return h, w.Put(object.KindStateNode, h, data)
}

// Root returns the root hash, which identifies the content of the tree.
func (t Tree) Root() object.Hash { return t.root }

// Reader returns the reader of the tree's nodes.
func (t Tree) Reader() NodeReader { return t.reader }

func readNode(ctx context.Context, r NodeReader, h object.Hash) (*node, error) {
	if c, ok := r.(*Cache); ok {
		return c.node(ctx, h)
	}
	if p, ok := r.(noFillReader); ok {
		if p.cache.shard(h).get(h) != nil { // the cached node may be decoded already
			return p.cache.node(ctx, h)
		}
		r = p.cache.next
	}
	data, err := r.Get(ctx, h)
	if err != nil {
		return nil, fmt.Errorf("tree node %s: %w", h.Short(), err)
	}
	return decodeNamed(h, data)
}

func decodeNamed(h object.Hash, data []byte) (*node, error) {
	n, err := decode(data)
	if err != nil {
		return nil, fmt.Errorf("tree node %s: %w", h.Short(), err)
	}
	return n, nil
}

func (t Tree) rootNode(ctx context.Context) (*node, error) {
	n, err := readNode(ctx, t.reader, t.root)
	if err != nil {
		return nil, err
	}
	if n.level > 0 && n.len() == 1 {
		return nil, fmt.Errorf("%w: root %s has a single child", ErrCorrupt, t.root.Short())
	}
	return n, nil
}

// child reads child i of n and checks its level, row count and key range against n.
func (t Tree) child(ctx context.Context, n *node, i int) (*node, error) {
	h := n.hash(i)
	c, err := readNode(ctx, t.reader, h)
	if err != nil {
		return nil, err
	}
	if n.isVerified(i) {
		return c, nil
	}
	switch {
	case c.level != n.level-1:
		err = fmt.Errorf("level %d below level %d", c.level, n.level)
	case c.rows != n.count(i):
		err = fmt.Errorf("%d rows, its parent says %d", c.rows, n.count(i))
	case compareKeys(n, i, c, c.len()-1) != 0:
		err = errors.New("last key is not the one in its parent")
	case i > 0 && compareKeys(n, i-1, c, 0) >= 0:
		err = errors.New("first key is in the node before")
	}
	if err != nil {
		return nil, fmt.Errorf("%w: node %s: %w", ErrCorrupt, h.Short(), err)
	}
	n.setVerified(i)
	return c, nil
}

// compareKeys compares the key of item i of a with that of item j of b.
func compareKeys(a *node, i int, b *node, j int) int {
	var buf [256]byte
	return a.compare(i, b.appendKey(buf[:0], j))
}

// Get returns the value of key and reports whether it is present.
func (t Tree) Get(ctx context.Context, key []byte) (value []byte, ok bool, err error) {
	n, err := t.rootNode(ctx)
	for err == nil {
		i, found := n.find(key)
		switch {
		case i == n.len() || n.level == 0 && !found:
			return nil, false, nil
		case n.level == 0:
			return n.value(i), true, nil
		}
		n, err = t.child(ctx, n, i)
	}
	return nil, false, err
}

// Count returns the number of rows.
func (t Tree) Count(ctx context.Context) (uint64, error) {
	n, err := t.rootNode(ctx)
	if err != nil {
		return 0, err
	}
	return n.rows, nil
}

// CountRange returns the number of rows with from <= key < to. A nil to means no upper bound. It reads only
// two paths from the root.
func (t Tree) CountRange(ctx context.Context, from, to []byte) (uint64, error) {
	if to != nil && bytes.Compare(from, to) >= 0 {
		return 0, nil
	}
	low, err := t.rank(ctx, from)
	if err != nil {
		return 0, err
	}
	high, err := t.Count(ctx)
	if err == nil && to != nil {
		high, err = t.rank(ctx, to)
	}
	if err != nil {
		return 0, err
	}
	return high - low, nil
}

// KeyAfter seeks to from, skips that many rows and returns the key there, or nil if too few rows remain. It
// reads only two paths from the root.
func (t Tree) KeyAfter(ctx context.Context, from []byte, skip uint64) ([]byte, error) {
	before, err := t.rank(ctx, from)
	if err != nil {
		return nil, err
	}

	skip += before
	n, err := t.rootNode(ctx)
	for err == nil {
		i := 0
		for ; i < n.len() && skip >= n.count(i); i++ {
			skip -= n.count(i)
		}
		if i == n.len() {
			return nil, nil
		}
		if n.level == 0 {
			return n.appendKey(nil, i), nil
		}
		n, err = t.child(ctx, n, i)
	}
	return nil, err
}

// rank returns the number of rows before key.
func (t Tree) rank(ctx context.Context, key []byte) (uint64, error) {
	n, err := t.rootNode(ctx)
	rank := uint64(0)
	for err == nil {
		i, _ := n.find(key)
		for j := range i {
			rank += n.count(j)
		}
		if i == n.len() || n.level == 0 {
			return rank, nil
		}
		n, err = t.child(ctx, n, i)
	}
	return 0, err
}

// Walk calls fn for the nodes in depth-first preorder, and descends into a node if fn returns true. A node
// that occurs twice is visited twice. Apart from the root, Walk reads only the inner nodes that it descends
// into.
func (t Tree) Walk(ctx context.Context, fn func(h object.Hash, level int) (descend bool, err error)) error {
	root, err := t.rootNode(ctx)
	if err != nil {
		return err
	}
	descend, err := fn(t.root, root.level)
	if err != nil || !descend {
		return err
	}
	return t.walk(ctx, root, fn)
}

func (t Tree) walk(ctx context.Context, n *node, fn func(object.Hash, int) (bool, error)) error {
	if n.level == 0 {
		return nil
	}
	for i := range n.len() {
		descend, err := fn(n.hash(i), n.level-1)
		if err != nil {
			return err
		}
		if !descend || n.level == 1 {
			continue
		}
		c, err := t.child(ctx, n, i)
		if err != nil {
			return err
		}
		if err := t.walk(ctx, c, fn); err != nil {
			return err
		}
	}
	return nil
}

// Span is the key range [From, To). A nil To means no upper bound.
type Span struct{ From, To []byte }

// overlaps reports whether any span may hold a key in (after, last]. A nil after means no lower bound.
func overlaps(spans []Span, after, last []byte) bool {
	return slices.ContainsFunc(spans, func(s Span) bool {
		return bytes.Compare(last, s.From) >= 0 && (after == nil || s.To == nil || bytes.Compare(after, s.To) < 0)
	})
}

// ChildrenWithin decodes a node, and returns its level and the hashes of the children that are needed to read
// the spans: their rows, the neighbouring rows, and the row counts. A leaf has no children.
//
// The choice depends only on the node, so a node that is stored with its needed descendants serves every tree
// that contains it. The function is meant for graph walks such as a filtered fetch, and validates only the
// node itself. Errors wrap ErrCorrupt.
func ChildrenWithin(data []byte, spans []Span) (level int, hashes []object.Hash, err error) {
	n, err := decode(data)
	if err != nil || n.level == 0 {
		return 0, nil, err
	}
	hashes = make([]object.Hash, 0, n.len())
	var after, last []byte
	for i := range n.len() {
		last = n.appendKey(last[:0], i)
		if overlaps(spans, after, last) {
			hashes = append(hashes, n.hash(i))
		}
		after, last = last, after
	}
	return n.level, hashes, nil
}
