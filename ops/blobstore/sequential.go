package blobstore

import (
	"context"

	"aergo/repo/object"
	"aergo/repo/store"
)

// sequentialGetter is an object.Getter for reading a file from start to end. A result is valid until the next
// call. While the caller uses one object, the next is read and checked.
type sequentialGetter struct {
	from   *Volumes
	memory [2]store.Passage // of what was returned last, and of what is being read
	rest   []object.BlobRef // what the last node names and nobody has asked for yet
	coming chan readResult  // the first one of rest; nil if nothing is being read
}

type readResult struct {
	data []byte
	err  error
}

// newSequentialGetter returns a getter for one file. For a long file it notifies the volumes in object
// stores.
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
	got, came := g.wait()
	g.memory[0], g.memory[1] = g.memory[1], g.memory[0]
	follows := len(g.rest) > 0 && g.rest[0].Hash == h
	if !came || !follows {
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
		g.coming = next
		go func(h object.Hash) { next <- g.read(ctx, h, memory) }(g.rest[0].Hash)
	}
	return got.data, nil
}

func (g *sequentialGetter) read(ctx context.Context, h object.Hash, memory *store.Passage) readResult {
	data, err := readFirst(g.from, func(disk *store.Disk) ([]byte, error) { return disk.GetOnce(ctx, h, memory) })
	return readResult{data, err}
}

// wait returns what was being read, and whether anything was.
func (g *sequentialGetter) wait() (got readResult, came bool) {
	if g.coming == nil {
		return readResult{}, false
	}
	got = <-g.coming
	g.coming = nil
	return got, true
}
