package store

import (
	"bytes"
	"context"
	"sync"

	"aergo/repo/object"
)

// Scratch is a Writer for dry runs. Objects that are put into it stay in memory, and all others are read from
// an underlying store that it never writes to. It is safe for concurrent use.
type Scratch struct {
	Reader
	// Again is set if the dry run repeats work that has been executed before. Objects that the underlying
	// store already has are then not kept in memory.
	Again bool

	mu      sync.RWMutex
	objects map[object.Hash]scratchObject
}

type scratchObject struct {
	kind       object.Kind
	data, seal []byte
}

// NewScratch returns an empty [Scratch], a temporary store in memory that reads from objects any object that
// it lacks.
func NewScratch(ctx context.Context, objects Reader) (*Scratch, error) {
	return &Scratch{Reader: objects, objects: map[object.Hash]scratchObject{}}, ctx.Err()
}

// Put implements Writer and state.NodeWriter.
func (s *Scratch) Put(kind object.Kind, h object.Hash, data []byte) error {
	return s.PutSealed(kind, h, data, nil)
}

// PutSealed implements Writer.
func (s *Scratch) PutSealed(kind object.Kind, h object.Hash, data, seal []byte) error {
	if s.Again {
		if has, err := s.Reader.Has(context.Background(), h); has || err != nil {
			return err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, ok := s.objects[h]; !ok {
		s.objects[h] = scratchObject{kind, bytes.Clone(data), bytes.Clone(seal)}
	}
	return nil
}

// Flush writes all objects that s holds in memory to w.
func (s *Scratch) Flush(w Writer) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for h, o := range s.objects {
		if err := w.PutSealed(o.kind, h, o.data, o.seal); err != nil {
			return err
		}
	}
	return nil
}

// Replaces implements Writer. A scratch never replaces objects.
func (s *Scratch) Replaces(object.Hash) bool { return false }

// Commit implements Writer. It persists nothing.
func (s *Scratch) Commit(ctx context.Context) error { return ctx.Err() }

// Rollback implements Writer.
func (s *Scratch) Rollback() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.objects)
	return nil
}

// Len returns the number of objects that s holds in memory.
func (s *Scratch) Len() int {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return len(s.objects)
}

// Held returns an object if s holds it in memory.
func (s *Scratch) Held(h object.Hash) (data []byte, ok bool) {
	o, ok := s.find(h)
	return o.data, ok
}

func (s *Scratch) find(h object.Hash) (scratchObject, bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	o, ok := s.objects[h]
	return o, ok
}

// Get implements Reader.
func (s *Scratch) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	if o, ok := s.find(h); ok {
		return o.data, nil
	}
	return s.Reader.Get(ctx, h)
}

// Seal implements Reader.
func (s *Scratch) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	if o, ok := s.find(h); ok {
		return o.seal, nil
	}
	return s.Reader.Seal(ctx, h)
}

// Has implements Reader.
func (s *Scratch) Has(ctx context.Context, h object.Hash) (bool, error) {
	if _, ok := s.find(h); ok {
		return true, nil
	}
	return s.Reader.Has(ctx, h)
}
