package blobstore

import (
	"context"

	"aergo/repo/object"
	"aergo/repo/store"
)

// sequentialGetter is an object.Getter for reading a file from start to end. A result is valid until the next
// call. While the caller uses one object, the next is read and checked.
type sequentialGetter struct {
	from     *Volumes
	memory   [2]store.Passage // buffers of the last result and of the prefetch
	rest     []object.BlobRef // children of the last tree node that have not been requested yet
	prefetch chan readResult  // delivers rest[0]; nil if no read is in progress
}

type readResult struct {
	data []byte
	err  error
}

// newSequentialGetter returns a getter for one file. If long is set, it tells the volumes in object stores to
// expect a sequential read.
func newSequentialGetter(from *Volumes, long bool) *sequentialGetter {
	for _, v := range from.all {
		if s := v.bucketFolder(); s != nil && long {
			s.ReadOn()
		}
	}
	return &sequentialGetter{from: from}
}

// Get implements object.Getter.
func (g *sequentialGetter) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	got, prefetched := g.wait()
	g.memory[0], g.memory[1] = g.memory[1], g.memory[0]
	follows := len(g.rest) > 0 && g.rest[0].Hash == h
	if !prefetched || !follows {
		got = g.read(ctx, h, &g.memory[0])
	}
	if got.err != nil {
		return nil, got.err
	}
	if parts, err := object.FileParts(got.data); err == nil && len(parts) > 0 {
		g.rest = parts
		return got.data, nil
	}
	if follows {
		g.rest = g.rest[1:]
	} else {
		g.rest = nil
	}
	if len(g.rest) > 0 {
		next, memory := make(chan readResult, 1), &g.memory[1]
		g.prefetch = next
		go func(h object.Hash) { next <- g.read(ctx, h, memory) }(g.rest[0].Hash)
	}
	return got.data, nil
}

func (g *sequentialGetter) read(ctx context.Context, h object.Hash, memory *store.Passage) readResult {
	data, err := readFirst(g.from, func(disk *store.Disk) ([]byte, error) { return disk.GetOnce(ctx, h, memory) })
	return readResult{data, err}
}

// wait waits for the prefetch and returns its result. ok is false if none was in progress.
func (g *sequentialGetter) wait() (got readResult, ok bool) {
	if g.prefetch == nil {
		return readResult{}, false
	}
	got = <-g.prefetch
	g.prefetch = nil
	return got, true
}
