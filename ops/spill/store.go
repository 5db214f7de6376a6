package spill

import (
	"cmp"
	"context"
	"sync"

	"aergo/repo/object"
	"aergo/repo/store"
)

// A Store is like a [store.Scratch], but holds only its first objects in memory, and the others in a File.
// These lose their seals.
type Store struct {
	*store.Scratch
	file *File

	mu        sync.RWMutex
	freeBytes int
	objects   map[object.Hash]Extent
	blobs     []object.Hash // those among objects
}

// NewStore returns an empty Store on top of base, which holds at most heldBytes in memory.
func NewStore(ctx context.Context, base store.Reader, file *File, heldBytes int) (*Store, error) {
	held, err := store.NewScratch(ctx, base)
	return &Store{Scratch: held, file: file, freeBytes: heldBytes, objects: map[object.Hash]Extent{}}, err
}

func (s *Store) find(h object.Hash) (Extent, bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	at, ok := s.objects[h]
	return at, ok
}

// Put implements store.Writer.
func (s *Store) Put(kind object.Kind, h object.Hash, data []byte) error {
	return s.PutSealed(kind, h, data, nil)
}

// PutSealed implements store.Writer.
func (s *Store) PutSealed(kind object.Kind, h object.Hash, data, seal []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, ok := s.objects[h]; ok {
		return nil
	}
	if len(data) < s.freeBytes {
		s.freeBytes -= len(data)
		return s.Scratch.PutSealed(kind, h, data, seal)
	}

	at, err := s.file.Write(data)
	if err != nil {
		return err
	}
	s.objects[h] = at
	if kind == object.KindBlob {
		s.blobs = append(s.blobs, h)
	}
	return nil
}

// Get implements store.Reader.
func (s *Store) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	if at, ok := s.find(h); ok {
		data, err := s.file.Read(at)
		return data, cmp.Or(err, ctx.Err())
	}
	return s.Scratch.Get(ctx, h)
}

// Has implements store.Reader.
func (s *Store) Has(ctx context.Context, h object.Hash) (bool, error) {
	if _, ok := s.find(h); ok {
		return true, nil
	}
	return s.Scratch.Has(ctx, h)
}

// CopyBlobs writes the blobs that are in the file to w, which must not read from s.
func (s *Store) CopyBlobs(w store.Writer) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, h := range s.blobs {
		data, err := s.file.Read(s.objects[h])
		if err != nil {
			return err
		}
		if err := w.Put(object.KindBlob, h, data); err != nil {
			return err
		}
	}
	return nil
}
