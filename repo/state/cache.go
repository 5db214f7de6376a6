package state

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"aergo/repo/object"
)

// NodeReader reads nodes by hash. The bytes that Get returns must hash to h and must never be modified; a
// missing or damaged node is an error. Implementations must be safe for concurrent use.
type NodeReader interface {
	Get(ctx context.Context, h object.Hash) ([]byte, error)
}

// NodeWriter stores nodes. The kind is always object.KindStateNode, and h is the hash of data, which the
// caller may reuse after the call. Implementations must be safe for concurrent use and accept duplicates.
type NodeWriter interface {
	Put(kind object.Kind, h object.Hash, data []byte) error
}

const cacheShards = 16

// Cache is a NodeReader that holds recently used nodes of another NodeReader in decoded form. It is safe for
// concurrent use.
//
// Nodes are evicted in the order of their arrival, but a node that has been used meanwhile gets a second
// chance. So a tree that fits stays complete, however often it is read.
type Cache struct {
	next   NodeReader
	shards *[cacheShards]cacheShard
	noCopy bool // retain the reader's buffers instead of cloning them
}

type cacheShard struct {
	mu              sync.Mutex
	entries         map[object.Hash]*cacheEntry
	queue           []object.Hash // the keys of entries, oldest first
	bytes, maxBytes int

	// A generation is a period in which new nodes fill half of the shard.
	brief           bool // see NewBriefCache
	addedBytes      int  // in this generation
	added, leafHits int  // insertions and leaf hits in this generation
	coldStreak      int  // consecutive generations with hardly any leaf hits
}

const (
	// coldGenerations is the number of consecutive generations (see [cacheShard]) with few hits after
	// which a cache from NewBriefCache shrinks; coldRatio defines few. A merge reads the trees of both sides
	// and then the first tree again. A cache that is large enough for both trees must not shrink before that
	// second reading.
	coldGenerations = 3
	// A generation of cache entries counts as cold, that is, rarely reused, if it has more than coldRatio
	// insertions for each cache hit on a leaf node.
	coldRatio = 8
	// shrinkFactor is the factor by which a cache's size is reduced when it shrinks.
	shrinkFactor = 8
)

// cacheEntry is a cached node. A node that was cached on writing is decoded on first use.
type cacheEntry struct {
	data   []byte
	node   atomic.Pointer[node]
	isUsed bool // since it was last queued; guarded by the shard
}

// NewCache returns a Cache of about maxBytes in front of next.
func NewCache(next NodeReader, maxBytes int) *Cache {
	c := &Cache{next: next, shards: new([cacheShards]cacheShard)}
	for i := range c.shards {
		c.shards[i].maxBytes = maxBytes / cacheShards
		c.shards[i].entries = make(map[object.Hash]*cacheEntry)
	}
	return c
}

// NewBriefCache returns a Cache that serves a single operation. If the operation keeps scanning more leaves
// than fit, so that each is evicted before its reuse, the cache shrinks to an eighth of its size. The cache
// retains the reader's buffers without copying them, since the operation soon needs most of the other nodes
// in these buffers too.
func NewBriefCache(next NodeReader, maxBytes int) *Cache {
	c := NewCache(next, maxBytes)
	c.noCopy = true
	for i := range c.shards {
		c.shards[i].brief = true
	}
	return c
}

// Clear drops all cached nodes. That also empties the caches that share these nodes with c (see
// [Cache.Over]).
func (c *Cache) Clear() {
	for i := range c.shards {
		s := &c.shards[i]
		s.mu.Lock()
		s.entries, s.queue = map[object.Hash]*cacheEntry{}, nil
		s.bytes = 0
		s.mu.Unlock()
	}
}

// Over returns a cache that shares its cached nodes with c, but reads missing nodes from the argument next.
func (c *Cache) Over(next NodeReader) *Cache {
	return &Cache{next: next, shards: c.shards, noCopy: c.noCopy}
}

// Cached returns a copy of t that reads its nodes through c, or t itself if it already has a cache. Trees of
// the same store can share c.
func (t Tree) Cached(c *Cache) Tree {
	if _, has := t.reader.(*Cache); has {
		return t
	}
	return Tree{reader: c.Over(t.reader), root: t.root}
}

// Through returns a writer that writes to w and also fills the cache. If w is rolled back, the cache holds
// nodes that the store lacks. That is harmless, because no stored tree refers to them.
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
	w.cache.shard(h).put(h, &cacheEntry{data: bytes.Clone(data)})
	return nil
}

func (c *Cache) shard(h object.Hash) *cacheShard { return &c.shards[h[0]%cacheShards] }

// Get returns a node's bytes.
func (c *Cache) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	n, err := c.node(ctx, h)
	if err != nil {
		return nil, err
	}
	return n.data, nil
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
		return nil, fmt.Errorf("tree node %s: %w", h.Short(), err)
	}
	if !c.noCopy { // data is a slice of a store frame, and would pin all of it in memory
		data = bytes.Clone(data)
	}
	n, err := decodeNamed(h, data)
	if err != nil {
		return nil, err
	}
	n.entry.data = n.data
	n.entry.node.Store(n)
	s.put(h, &n.entry)
	return n, nil
}

func (s *cacheShard) get(h object.Hash) *cacheEntry {
	s.mu.Lock()
	defer s.mu.Unlock()
	held := s.entries[h]
	if held == nil {
		return nil
	}
	held.isUsed = true
	if held.mayBeLeaf() {
		s.leafHits++
	}
	return held
}

// mayBeLeaf reports whether the node is a leaf or has not been decoded yet.
func (c *cacheEntry) mayBeLeaf() bool {
	n := c.node.Load()
	return n == nil || n.level == 0
}

func (s *cacheShard) put(h object.Hash, fresh *cacheEntry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if held := s.entries[h]; held != nil {
		held.isUsed = true
		return
	}

	size := fresh.sizeBytes()
	s.added++
	s.addedBytes += size
	if s.addedBytes > s.maxBytes/2 {
		s.shrinkIfCold()
	}
	s.evictDownTo(s.maxBytes - size)
	s.entries[h], s.queue = fresh, append(s.queue, h)
	s.bytes += size
}

// sizeBytes estimates the memory of the decoded node, assuming that items have about 64 bytes.
func (c *cacheEntry) sizeBytes() int {
	const overheadBytes = 350
	return len(c.data) + len(c.data)/4 + overheadBytes
}

func (s *cacheShard) evictDownTo(limit int) {
	for ; s.bytes > limit && len(s.queue) > 0; s.queue = s.queue[1:] {
		h := s.queue[0]
		oldest := s.entries[h]
		if oldest.isUsed {
			oldest.isUsed, s.queue = false, append(s.queue, h)
			continue
		}
		delete(s.entries, h)
		s.bytes -= oldest.sizeBytes()
	}
}

// shrinkIfCold ends a generation. In a cache from NewBriefCache, it shrinks the shard after coldGenerations
// consecutive generations with few hits.
func (s *cacheShard) shrinkIfCold() {
	if s.leafHits*coldRatio < s.added {
		s.coldStreak++
	} else {
		s.coldStreak = 0
	}
	if s.brief && s.coldStreak >= coldGenerations {
		s.maxBytes /= shrinkFactor
		s.brief = false
	}
	s.added, s.addedBytes, s.leafHits = 0, 0, 0
}

// Overlay holds written nodes in memory, in front of a NodeReader that it never modifies. It is a NodeReader
// and a NodeWriter, for dry runs and tests.
type Overlay struct {
	next  NodeReader // may be nil
	mu    sync.RWMutex
	nodes map[object.Hash][]byte
}

// NewOverlay returns an empty Overlay in front of next, which may be nil.
func NewOverlay(next NodeReader) *Overlay {
	return &Overlay{next: next, nodes: make(map[object.Hash][]byte)}
}

// Get returns a node from memory, or else from the underlying reader.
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

// Put stores a copy of data.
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
