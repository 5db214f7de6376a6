package state

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"aergo/repo/object"
)

// NodeReader reads nodes by hash. What it returns hashes to h, and nobody writes to it
// afterwards; a node that is missing or damaged is an error. It is safe for concurrent use.
type NodeReader interface {
	Get(ctx context.Context, h object.Hash) ([]byte, error)
}

// NodeWriter stores nodes. The kind is object.KindStateNode, and h is the hash of data,
// which the caller may reuse after the call. It is safe for concurrent use, and takes the
// same node any number of times.
type NodeWriter interface {
	Put(kind object.Kind, h object.Hash, data []byte) error
}

const cacheShards = 16

// Cache is a NodeReader in front of another. A Tree that reads from a Cache finds nodes
// that were read lately already decoded. It is safe for concurrent use and holds nodes of
// about maxBytes, by two generations: a node that is used moves to the young one; when the
// young is half of the size it becomes the old, and the old is forgotten.
type Cache struct {
	next   NodeReader
	shards *[cacheShards]cacheShard
	shares bool // nodes keep the memory that they came in, and others with them
}

type cacheShard struct {
	mu         sync.Mutex
	young, old map[object.Hash]*cached
	youngBytes int
	halfBytes  int // at which the young become the old

	brief        bool // see NewBriefCache
	added, found int  // nodes that came, and leaves that were found, since the young were none
	vain         int  // generations in a row in which hardly any leaf was found
}

const (
	// vainGenerations is how many of those there are before the cache shrinks. A merge reads a tree of each
	// side, and then the first of them again: what holds both is to stay.
	vainGenerations = 3
	// vainShare is how many nodes come for each leaf that is found, at least, in such a generation.
	vainShare = 8
	// shrunkenShare is how many times as small the cache is then.
	shrunkenShare = 8
)

// cached is a node in a cache: decoded, or only its bytes until it is first read.
type cached struct {
	data []byte
	node atomic.Pointer[node]
}

// NewCache returns a Cache of about maxBytes in front of next.
func NewCache(next NodeReader, maxBytes int) *Cache {
	c := &Cache{next: next, shards: new([cacheShards]cacheShard)}
	for i := range c.shards {
		c.shards[i].halfBytes = maxBytes / cacheShards / 2
		c.shards[i].young = make(map[object.Hash]*cached)
	}
	return c
}

// NewBriefCache returns a Cache for a single piece of work. If that work repeatedly goes over more of a tree
// than the cache holds, each leaf is evicted before it is needed again, and the cache shrinks to an eighth.
// Nodes are not copied, since such work soon needs most of what came with them.
func NewBriefCache(next NodeReader, maxBytes int) *Cache {
	c := NewCache(next, maxBytes)
	c.shares = true
	for i := range c.shards {
		c.shards[i].brief = true
	}
	return c
}

// Clear forgets all nodes, of this cache and of those that share its nodes.
func (c *Cache) Clear() {
	for i := range c.shards {
		s := &c.shards[i]
		s.mu.Lock()
		s.young, s.old, s.youngBytes = map[object.Hash]*cached{}, nil, 0
		s.mu.Unlock()
	}
}

// Over returns a cache that shares its nodes with c, in front of another reader.
func (c *Cache) Over(next NodeReader) *Cache {
	return &Cache{next: next, shards: c.shards, shares: c.shares}
}

// Cached returns the tree as it is read through a cache, unless it has one. Trees of one store can share it.
func (t Tree) Cached(c *Cache) Tree {
	if _, has := t.reader.(*Cache); has {
		return t
	}
	return Tree{reader: c.Over(t.reader), root: t.root}
}

// Through returns a writer that keeps in the cache what it writes to w. A node may be in the
// cache then and never come into a store, if w is rolled back: no tree of a store leads to it.
func (c *Cache) Through(w NodeWriter) NodeWriter { return throughWriter{c, w} }

type throughWriter struct {
	cache *Cache
	next  NodeWriter
}

// Put implements NodeWriter.
func (w throughWriter) Put(kind object.Kind, h object.Hash, data []byte) error {
	if err := w.next.Put(kind, h, data); err != nil {
		return err
	}
	w.cache.shard(h).put(h, &cached{data: bytes.Clone(data)})
	return nil
}

func (c *Cache) shard(h object.Hash) *cacheShard { return &c.shards[h[0]%cacheShards] }

// Get returns a node's bytes.
func (c *Cache) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	n, err := c.node(ctx, h)
	if err != nil {
		return nil, err
	}
	return n.bytes(), nil
}

func (c *Cache) node(ctx context.Context, h object.Hash) (*node, error) {
	s := c.shard(h)
	if held := s.get(h); held != nil {
		if n := held.node.Load(); n != nil {
			return n, nil
		}
		n, err := decodeNamed(h, held.data)
		if err == nil {
			held.node.Store(n)
		}
		return n, err
	}
	data, err := c.next.Get(ctx, h)
	if err != nil {
		return nil, fmt.Errorf("state node %s: %w", h.Short(), err)
	}
	if !c.shares { // a store gives a piece of a frame with others: the cache would hold all of that for each
		data = bytes.Clone(data)
	}
	n, err := decodeNamed(h, data)
	if err != nil {
		return nil, err
	}
	c.keep(h, n)
	return n, nil
}

// keep puts a decoded node, which nobody else has yet, into the cache.
func (c *Cache) keep(h object.Hash, n *node) {
	n.held.data = n.data
	n.held.node.Store(n)
	c.shard(h).put(h, &n.held)
}

func (s *cacheShard) get(h object.Hash) *cached {
	s.mu.Lock()
	defer s.mu.Unlock()
	held := s.young[h]
	if held == nil {
		if held = s.old[h]; held != nil {
			s.add(h, held)
		}
	}
	if held != nil && held.mayBeLeaf() {
		s.found++
	}
	return held
}

// mayBeLeaf says whether the node is a leaf, or not decoded yet.
func (c *cached) mayBeLeaf() bool {
	n := c.node.Load()
	return n == nil || n.level == 0
}

func (s *cacheShard) put(h object.Hash, fresh *cached) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.add(h, fresh) {
		s.added++
	}
}

// add makes a node one of the young, and says whether it was none. It counts it as if it were decoded, with
// items of about 64 bytes.
func (s *cacheShard) add(h object.Hash, held *cached) bool {
	const overheadBytes = 280
	before := len(s.young)
	if s.young[h] = held; len(s.young) == before {
		return false
	}
	s.youngBytes += len(held.data) + len(held.data)/4 + overheadBytes
	if s.youngBytes > s.halfBytes {
		s.old, s.young, s.youngBytes = s.young, make(map[object.Hash]*cached), 0
		s.fit()
	}
	return true
}

// fit shrinks the shard of a brief cache if it has been of no use for long.
func (s *cacheShard) fit() {
	if s.found*vainShare < s.added {
		s.vain++
	} else {
		s.vain = 0
	}
	if s.brief && s.vain >= vainGenerations {
		s.halfBytes, s.brief = s.halfBytes/shrunkenShare, false
	}
	s.added, s.found = 0, 0
}

// Overlay keeps nodes in memory, in front of a NodeReader that it never writes to: for
// trial runs, and for tests. It is a NodeReader and a NodeWriter.
type Overlay struct {
	next  NodeReader // or nil
	mu    sync.RWMutex
	nodes map[object.Hash][]byte
}

// NewOverlay returns an empty Overlay in front of next, or of nothing if next is nil.
func NewOverlay(next NodeReader) *Overlay {
	return &Overlay{next: next, nodes: make(map[object.Hash][]byte)}
}

// Get returns a node that was put, or asks next.
func (o *Overlay) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	o.mu.RLock()
	data, ok := o.nodes[h]
	o.mu.RUnlock()
	switch {
	case ok:
		return data, nil
	case o.next == nil:
		return nil, errNoNode(h)
	}
	return o.next.Get(ctx, h)
}

// Put keeps a copy of data.
func (o *Overlay) Put(_ object.Kind, h object.Hash, data []byte) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, ok := o.nodes[h]; !ok {
		o.nodes[h] = append([]byte(nil), data...)
	}
	return nil
}

// Len returns the number of nodes that were put.
func (o *Overlay) Len() int {
	o.mu.RLock()
	defer o.mu.RUnlock()
	return len(o.nodes)
}
