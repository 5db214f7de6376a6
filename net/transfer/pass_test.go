package transfer

import (
	"errors"
	"testing"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/store"
)

// TestPassDiscardsOnlyItsObjects checks that a spool discards the objects that were added during a call of
// pass, and keeps all others.
func TestPassDiscardsOnlyItsObjects(t *testing.T) {
	ctx := t.Context()
	codec, err := newCodec()
	must.Do(t, err)
	s, err := openSpool(memfs.New(), 4<<20, 4, codec)
	must.Do(t, err)
	put := func(fill byte) object.Hash {
		data := make([]byte, 900<<10)
		data[0] = fill
		h := object.Sum(data)
		must.Do(t, s.put(h, reply{data: data}))
		return h
	}
	kept := put(1)
	for i := range 20 { // in total more than the spool's capacity
		var passing object.Hash
		must.Do(t, s.pass(func() error {
			passing = put(byte(2 + i))
			put(byte(100 + i))
			return nil
		}))
		if _, _, err := s.get(ctx, passing); !errors.Is(err, store.ErrNotFound) {
			t.Fatalf("what has passed: %v", err)
		}
	}
	after := put(200)
	for _, h := range []object.Hash{kept, after} {
		if data, _, err := s.get(ctx, h); err != nil || object.Sum(data) != h {
			t.Errorf("what was to stay: %v", err)
		}
	}
}
