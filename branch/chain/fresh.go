package chain

import (
	"context"
	"sync"

	"aergo/repo/object"
	"aergo/repo/store"
)

// FreshChunks writes chunks, and keeps each until it is read for the first time. So executing what was just
// written does not read it back from a pack. An erased chunk is not kept: the writer stores a replacement,
// which every later execution sees.
type FreshChunks struct {
	store.Writer
	mu   sync.Mutex
	held map[object.Hash][]byte
}

// NewFreshChunks returns a FreshChunks that writes to w.
func NewFreshChunks(w store.Writer) *FreshChunks {
	return &FreshChunks{Writer: w, held: map[object.Hash][]byte{}}
}

// Put implements store.Writer. The caller leaves data as it is.
func (f *FreshChunks) Put(kind object.Kind, h object.Hash, data []byte) error {
	if err := f.Writer.Put(kind, h, data); err != nil || f.Replaces(h) {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.held[h] = data
	return nil
}

// Get implements store.Reader.
func (f *FreshChunks) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	f.mu.Lock()
	data, held := f.held[h]
	delete(f.held, h)
	f.mu.Unlock()
	if held {
		return data, nil
	}
	return f.Writer.Get(ctx, h)
}
