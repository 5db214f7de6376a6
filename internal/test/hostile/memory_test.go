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

// flood is a forger's objects, and chunks of noise that are made when they are asked for: there
// is far more of it than anybody should hold in memory.
type flood struct {
	source
	mu     sync.Mutex
	chunks map[object.Hash]uint32
	asked  int
	peak   uint64 // of what was in use while nobody got anything more
}

const floodChunkBytes = 900 << 10

// noise does not compress.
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
	if f.asked++; f.asked%16 == 0 {
		f.peak = max(f.peak, heap())
	}
	return noise(n), nil
}

// heap returns what is in use.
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

// flooding is a block whose one batch is made of noise.
func (f *forger) flooding(h *history, chunks uint32) (head object.Hash, out *flood) {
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
	return f.body(h.ours, func(d *draft) { d.body.Entries[0].Batch = batch.ID }), out
}

// flooder offers the flood to who fetches.
type flooder struct {
	offer
	flood *flood
}

func (f flooder) Objects() repo.Source { return f.flood }
