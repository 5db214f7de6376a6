package store

import (
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/repo/object"
)

// With Again set, as when a block is executed a second time, a Scratch keeps in memory only the objects that
// the store lacks.
func TestScratchKeepsOnlyWhatIsNew(t *testing.T) {
	disk := mustOpen(t, faultfs.New(), smallOptions())
	w := begin(t, disk)
	stored, data := largeChunk(1)
	must.Do(t, w.Put(object.KindChunk, stored, data))
	must.Do(t, w.Commit(t.Context()))
	s, err := NewScratch(t.Context(), disk)
	must.Do(t, err)
	s.Again = true
	fresh, other := largeChunk(2)
	must.Do(t, s.Put(object.KindChunk, stored, data))
	must.Do(t, s.Put(object.KindChunk, fresh, other))
	for _, h := range []object.Hash{stored, fresh} {
		got, err := s.Get(t.Context(), h)
		must.Do(t, err)
		if object.Sum(got) != h {
			t.Errorf("%s has other bytes", h.Short())
		}
	}
	if len(s.objects) != 1 {
		t.Errorf("%d objects are in memory, want 1", len(s.objects))
	}
}
