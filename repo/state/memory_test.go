package state

import (
	"context"
	"fmt"
	"runtime"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/object"
)

// frameBytes is the size of the frames in which framed has its nodes.
const frameBytes = 64 << 10

// framedReader gives each node as a piece of something larger, as a store does.
type framedReader struct{ NodeReader }

// Get implements NodeReader.
func (f framedReader) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	data, err := f.NodeReader.Get(ctx, h)
	frame := make([]byte, max(frameBytes, len(data)))
	n := copy(frame, data)
	return frame[:n:n], err
}

// TestFewRowsKeepNoFrames reads a row of most leaves, as a merge of scattered changes does, and wants the
// rows not to hold on to the frames that they came in.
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

// TestCacheKeepsNoFrames reads all of a tree through a cache that holds a part of it, and wants the cache to
// take about what it is to hold, and not the frames that its nodes came in.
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

// TestBriefCacheShrinks goes over trees that fit into a cache, and that do not: only a brief cache shrinks,
// and only where it is of no use.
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
		before := c.cache.shards[0].halfBytes
		for range 4 {
			must.Do(t, New(c.cache, tree.root).Range(t.Context(), nil, nil, func(_, _ []byte) error { return nil }))
		}
		want := before
		if c.shrinks {
			want /= shrinkFactor
		}
		if got := c.cache.shards[0].halfBytes; got != want {
			t.Errorf("%s: a generation is of %d bytes, want %d", c.name, got, want)
		}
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
