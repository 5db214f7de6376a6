package hostile

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"runtime"
	"sync"

	"aergo/branch"
	"aergo/internal/test/must"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/store"
)

// flood serves a forger's objects, plus chunks of noise that it generates on demand. There is far more noise
// than a receiver should hold in memory.
type flood struct {
	source
	mu     sync.Mutex
	chunks map[object.Hash]uint32
	served int
	peak   uint64 // the largest heap size, sampled while serving was paused
}

const floodChunkBytes = 900 << 10

// noise returns the n-th chunk of noise, which does not compress.
func noise(n uint32) []byte {
	b := make([]byte, floodChunkBytes)
	_, _ = rand.NewChaCha8([32]byte{byte(n), byte(n >> 8), 1}).Read(b)
	return append(binary.BigEndian.AppendUint32([]byte{0x83, 1, byte(object.KindChunk), 0x1a}, n), b...)
}

// Get implements repo.Source.
func (f *flood) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	n, ok := f.chunks[h]
	if !ok {
		return f.source.Get(ctx, h)
	}
	f.served++
	if f.served%16 == 0 {
		f.peak = max(f.peak, heap())
	}
	return noise(n), nil
}

// heap returns the size of the live heap after a garbage collection.
func heap() uint64 {
	var now runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&now)
	return now.HeapAlloc
}

// Seal implements repo.Source.
func (f *flood) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	if _, ok := f.chunks[h]; ok {
		return nil, nil
	}
	return f.source.Seal(ctx, h)
}

// floodBlock returns a block whose only batch consists of noise chunks, and the source that serves them.
func (f *forger) floodBlock(h *history, chunks uint32) (head object.Hash, out *flood) {
	f.t.Helper()
	out = &flood{source: source{f}, chunks: map[object.Hash]uint32{}}
	record := *h.oursBatch.Batch
	record.Chunks, record.Count = nil, uint64(chunks)
	for n := range chunks {
		id := object.Sum(noise(n))
		out.chunks[id] = n
		record.Chunks = append(record.Chunks, object.ChunkRef{Hash: id, Count: 1})
	}
	var batch branch.Batch
	f.write(func(w store.Writer) {
		var err error
		batch, err = branch.PutBatch(w, &record, f.ada)
		must.Do(f.t, err)
	})
	return f.alterBody(h.ours, func(d *draft) { d.body.Entries[0].Batch = batch.ID }), out
}

// flooder offers the flood to clients that fetch.
type flooder struct {
	offer
	flood *flood
}

func (f flooder) Objects() repo.Source { return f.flood }
