// Package memstore has a store of objects without files.
package memstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/repo/store/packfile"
)

// Memory is a store.Store that verifies every hash in Put.
type Memory struct {
	mu      sync.RWMutex
	objects map[object.Hash]memoryObject
	writer  *memoryWriter
	closed  bool
}

type memoryObject struct {
	kind       object.Kind
	data, seal []byte
}

func (o memoryObject) info(h object.Hash) store.Info {
	return store.Info{Hash: h, Kind: o.kind, SizeBytes: len(o.data), SealSizeBytes: len(o.seal)}
}

// New returns an empty store.
func New() *Memory { return &Memory{objects: map[object.Hash]memoryObject{}} }

func (m *Memory) find(ctx context.Context, h object.Hash) (memoryObject, error) {
	if err := ctx.Err(); err != nil {
		return memoryObject{}, err
	}
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.closed {
		return memoryObject{}, fmt.Errorf("memory store: %w", store.ErrClosed)
	}
	o, ok := m.objects[h]
	if !ok {
		return memoryObject{}, fmt.Errorf("%s: %w", h, store.ErrNotFound)
	}
	return o, nil
}

// Get implements Reader.
func (m *Memory) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	o, err := m.find(ctx, h)
	return o.data, err
}

// Seal implements Reader.
func (m *Memory) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	o, err := m.find(ctx, h)
	return o.seal, err
}

// Has implements Reader.
func (m *Memory) Has(ctx context.Context, h object.Hash) (bool, error) {
	_, err := m.find(ctx, h)
	return hasResult(err)
}

// Stat implements Store.
func (m *Memory) Stat(ctx context.Context, h object.Hash) (store.Info, error) {
	o, err := m.find(ctx, h)
	if err != nil {
		return store.Info{}, err
	}
	return o.info(h), nil
}

// infos returns a description of every object for which keep returns true, in no particular order.
func (m *Memory) infos(keep func(store.Info) bool) ([]store.Info, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.closed {
		return nil, fmt.Errorf("memory store: %w", store.ErrClosed)
	}
	var all []store.Info
	for h, o := range m.objects {
		if info := o.info(h); keep(info) {
			all = append(all, info)
		}
	}
	return all, nil
}

// Prefix implements Store.
func (m *Memory) Prefix(ctx context.Context, hexPrefix string, limit int, kinds ...object.Kind) ([]object.Hash, error) {
	low, high, err := packfile.PrefixRange(hexPrefix)
	if err != nil {
		return nil, err
	}
	infos, err := m.infos(func(i store.Info) bool {
		return low.Compare(i.Hash) <= 0 && i.Hash.Compare(high) <= 0 && (len(kinds) == 0 || slices.Contains(kinds, i.Kind))
	})
	if err != nil {
		return nil, err
	}
	hashes := make([]object.Hash, len(infos))
	for i, info := range infos {
		hashes[i] = info.Hash
	}
	slices.SortFunc(hashes, object.Hash.Compare)
	if limit > 0 && len(hashes) > limit {
		hashes = hashes[:limit]
	}
	return hashes, ctx.Err()
}

// Each implements Store.
func (m *Memory) Each(ctx context.Context, fn func(store.Info) error) error {
	infos, err := m.infos(func(store.Info) bool { return true })
	if err != nil {
		return err
	}
	for _, info := range infos {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := fn(info); err != nil {
			return err
		}
	}
	return nil
}

// Compact removes the objects for which keep returns false.
func (m *Memory) Compact(ctx context.Context, keep func(object.Hash) bool) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case m.closed:
		return fmt.Errorf("memory store: %w", store.ErrClosed)
	case m.writer != nil:
		return fmt.Errorf("memory store: %w", store.ErrBusy)
	}
	maps.DeleteFunc(m.objects, func(h object.Hash, _ memoryObject) bool { return !keep(h) })
	return nil
}

// Begin implements Store.
func (m *Memory) Begin(ctx context.Context) (store.Writer, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case m.closed:
		return nil, fmt.Errorf("memory store: %w", store.ErrClosed)
	case m.writer != nil:
		return nil, fmt.Errorf("memory store: %w", store.ErrBusy)
	}
	m.writer = &memoryWriter{store: m, pending: map[object.Hash]memoryObject{}}
	return m.writer, nil
}

// Close implements Store.
func (m *Memory) Close() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed, m.objects, m.writer = true, nil, nil
	return nil
}

type memoryWriter struct {
	store   *Memory
	mu      sync.RWMutex
	pending map[object.Hash]memoryObject // nil once the writer has ended
}

func (w *memoryWriter) Put(kind object.Kind, h object.Hash, data []byte) error {
	return w.PutSealed(kind, h, data, nil)
}

func (w *memoryWriter) PutSealed(kind object.Kind, h object.Hash, data, seal []byte) error {
	if !kind.Valid() || len(data) == 0 || len(data) > store.MaxObjectBytes || len(seal) > store.MaxSealBytes || object.Sum(data) != h {
		return fmt.Errorf("%w: %s %s", store.ErrRefused, kind, h.Short())
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.pending == nil {
		return fmt.Errorf("writer: %w", store.ErrClosed)
	}
	if _, ok := w.pending[h]; ok {
		return nil
	}
	if has, err := w.store.Has(context.Background(), h); has || err != nil {
		return err
	}
	w.pending[h] = memoryObject{kind, bytes.Clone(data), bytes.Clone(seal)}
	return nil
}

func (w *memoryWriter) find(ctx context.Context, h object.Hash) (memoryObject, error) {
	w.mu.RLock()
	defer w.mu.RUnlock()
	if w.pending == nil {
		return memoryObject{}, fmt.Errorf("writer: %w", store.ErrClosed)
	}
	if o, ok := w.pending[h]; ok {
		return o, ctx.Err()
	}
	return w.store.find(ctx, h)
}

func (w *memoryWriter) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	o, err := w.find(ctx, h)
	return o.data, err
}

func (w *memoryWriter) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	o, err := w.find(ctx, h)
	return o.seal, err
}

func (w *memoryWriter) Has(ctx context.Context, h object.Hash) (bool, error) {
	_, err := w.find(ctx, h)
	return hasResult(err)
}

// Replaces implements Writer: nothing is ever replaced here.
func (w *memoryWriter) Replaces(object.Hash) bool { return false }

func (w *memoryWriter) Commit(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	if w.pending == nil || w.store.closed {
		return fmt.Errorf("writer: %w", store.ErrClosed)
	}
	maps.Copy(w.store.objects, w.pending)
	w.pending, w.store.writer = nil, nil
	return nil
}

func (w *memoryWriter) Rollback() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.pending == nil {
		return nil
	}
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	w.pending, w.store.writer = nil, nil
	return nil
}

func hasResult(err error) (bool, error) {
	if errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}
