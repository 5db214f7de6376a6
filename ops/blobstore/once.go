package blobstore

import (
	"context"

	"aergo/repo/object"
	"aergo/repo/store"
)

// once is an object.Getter for reading a file from start to end. A result is valid until the next call. While
// the caller uses one object, the next is read and checked.
type once struct {
	from   *Volumes
	memory [2]store.Passage // of what was returned last, and of what is being read
	rest   []object.BlobRef // what the last node names and nobody has asked for yet
	coming chan read        // the first one of rest; nil if nothing is being read
}

type read struct {
	data []byte
	err  error
}

// newOnce returns a getter for one file. Of a long one the volumes in object stores are told.
func newOnce(from *Volumes, long bool) *once {
	for _, v := range from.all {
		if s := v.shared(); s != nil && long {
			s.ReadOn()
		}
	}
	return &once{from: from}
}

// Get implements object.Getter.
func (o *once) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	got, came := o.wait()
	o.memory[0], o.memory[1] = o.memory[1], o.memory[0]
	follows := len(o.rest) > 0 && o.rest[0].Hash == h
	if !came || !follows {
		got = o.read(ctx, h, &o.memory[0])
	}
	if got.err != nil {
		return nil, got.err
	}
	if parts, err := object.FileParts(got.data); err == nil && len(parts) > 0 {
		o.rest = parts
		return got.data, nil
	}
	if follows {
		o.rest = o.rest[1:]
	} else {
		o.rest = nil
	}
	if len(o.rest) > 0 {
		next, memory := make(chan read, 1), &o.memory[1]
		o.coming = next
		go func(h object.Hash) { next <- o.read(ctx, h, memory) }(o.rest[0].Hash)
	}
	return got.data, nil
}

func (o *once) read(ctx context.Context, h object.Hash, memory *store.Passage) read {
	data, err := readFrom(o.from, func(disk *store.Disk) ([]byte, error) { return disk.GetOnce(ctx, h, memory) })
	return read{data, err}
}

// wait returns what was being read, and whether anything was.
func (o *once) wait() (got read, came bool) {
	if o.coming == nil {
		return read{}, false
	}
	got = <-o.coming
	o.coming = nil
	return got, true
}
