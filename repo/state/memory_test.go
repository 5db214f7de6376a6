package state

import (
	"context"
	"fmt"
	"runtime"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/object"
)

// frameBytes is the size of the buffers in which framedReader returns nodes.
const frameBytes = 64 << 10

// framedReader returns each node as a slice of a larger buffer, as a store does.
type framedReader struct{ NodeReader }

// Get implements NodeReader.
func (f framedReader) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	data, err := f.NodeReader.Get(ctx, h)
	frame := make([]byte, max(frameBytes, len(data)))
	n := copy(frame, data)
	return frame[:n:n], err
}

// TestFewRowsKeepNoFrames reads one row from most leaves, as a merge of scattered changes does, and checks
// that the rows do not keep their frames in memory.
func TestFewRowsKeepNoFrames(t *testing.T) {
	tree, nodes := emptyTree(t)
	edits := manyRows(100_000)
	tree = update(t, tree, nodes, edits, 2)
	var keys [][]byte
	for i := 0; i < len(edits); i += 200 {
		keys = append(keys, edits[i].Key)
	}
	before := heapBytes()
	rows := make([][]byte, len(keys))
	must.Do(t, New(framedReader{nodes}, tree.root).GetMany(t.Context(), keys, 1, func(i int, value []byte, _ bool) error {
		rows[i] = value
		return nil
	}))
	if kept := heapBytes() - before; kept > len(keys)*frameBytes/8 {
		t.Errorf("%d rows keep %d bytes", len(rows), kept)
	}
	runtime.KeepAlive(rows)
}

// TestCacheKeepsNoFrames scans a tree through a cache that is too small for it, and checks that the cache
// stays near its size limit instead of keeping its nodes' frames in memory.
func TestCacheKeepsNoFrames(t *testing.T) {
	const maxBytes = 1 << 20
	tree, nodes := emptyTree(t)
	tree = update(t, tree, nodes, manyRows(100_000), 2)
	before := heapBytes()
	c := NewCache(framedReader{nodes}, maxBytes)
	must.Do(t, New(c, tree.root).Range(t.Context(), nil, nil, func(_, _ []byte) error { return nil }))
	if kept := heapBytes() - before; kept > 2*maxBytes {
		t.Errorf("a cache of %d bytes takes %d", maxBytes, kept)
	}
	runtime.KeepAlive(c)
}

// TestBriefCacheShrinks scans a tree through caches that are too small or large enough for it. Only a brief
// cache may shrink, and only if it is too small to be useful.
func TestBriefCacheShrinks(t *testing.T) {
	tree, nodes := emptyTree(t)
	tree = update(t, tree, nodes, manyRows(100_000), 2)
	for _, c := range []struct {
		name    string
		cache   *Cache
		shrinks bool
	}{
		{"brief, too small", NewBriefCache(nodes, 1<<20), true},
		{"brief, large enough", NewBriefCache(nodes, 64<<20), false},
		{"too small", NewCache(nodes, 1<<20), false},
	} {
		before := c.cache.shards[0].maxBytes
		for range 4 {
			must.Do(t, New(c.cache, tree.root).Range(t.Context(), nil, nil, func(_, _ []byte) error { return nil }))
		}
		want := before
		if c.shrinks {
			want /= shrinkFactor
		}
		if got := c.cache.shards[0].maxBytes; got != want {
			t.Errorf("%s: a shard is of %d bytes, want %d", c.name, got, want)
		}
	}
}

func TestCacheKeepsWholeTreeThatFits(t *testing.T) {
	tree, nodes := emptyTree(t)
	tree = update(t, tree, nodes, manyRows(100_000), 2)
	scan := func(c *Cache) {
		must.Do(t, New(c, tree.root).Range(t.Context(), nil, nil, func(_, _ []byte) error { return nil }))
	}
	large, fullest := NewCache(nodes, 1<<30), 0
	scan(large)
	for i := range large.shards {
		fullest = max(fullest, large.shards[i].bytes)
	}

	tight := NewCache(nodes, fullest*cacheShards)
	scan(tight)
	for range 2 {
		scan(tight.Over(NewOverlay(nil))) // fails if it has to read a node again
	}
}

func manyRows(n int) []Edit {
	edits := make([]Edit, n)
	for i := range edits {
		edits[i] = Edit{Key: fmt.Appendf(nil, "row%08d", i), Value: []byte("value")}
	}
	return edits
}

func heapBytes() int {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}
