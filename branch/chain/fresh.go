package chain

import (
	"context"
	"sync"

	"aergo/repo/object"
	"aergo/repo/store"
)

// FreshChunks is a store.Writer that keeps each written chunk in memory until its first read, so that
// executing new chunks does not read them back from disk. An erased chunk is not kept: the store holds its
// replacement, which all executions must see.
type FreshChunks struct {
	store.Writer
	mu   sync.Mutex
	held map[object.Hash][]byte
}

// NewFreshChunks returns a FreshChunks that writes to w.
func NewFreshChunks(w store.Writer) *FreshChunks {
	return &FreshChunks{Writer: w, held: map[object.Hash][]byte{}}
}

// Put implements store.Writer. The caller must not modify data afterwards.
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
