package store

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/repo/object"
)

// largeChunk returns the hash and encoding of a compressible chunk that is large enough to get a frame of its
// own.
func largeChunk(n int) (object.Hash, []byte) {
	c := object.NewChunkBuilder()
	for i := range 400 {
		c.Add(&object.Transaction{Payload: fmt.Appendf(nil, "transaction %d of chunk %d", i, n)})
	}
	data := c.Encode()
	return object.Sum(data), data
}

// An object that one store has compressed is copied to another store without being compressed again.
func TestPackedObjectsGoFromStoreToStore(t *testing.T) {
	from, fs := mustOpen(t, faultfs.New(), smallOptions()), faultfs.New()
	to := mustOpen(t, fs, smallOptions())
	w := begin(t, from)
	for i := range 20 {
		h, data := largeChunk(i)
		must.Do(t, w.Put(object.KindChunk, h, data))
	}
	must.Do(t, w.Commit(t.Context()))
	out := begin(t, to).(PackedWriter)
	for i := range 20 {
		h, data := largeChunk(i)
		zstd, size := from.Stored(t.Context(), h)
		if zstd == nil || size != len(data) || len(zstd) >= size {
			t.Fatalf("packed in %d bytes of %d, want %d", len(zstd), size, len(data))
		}
		must.Do(t, out.PutPacked(object.KindChunk, h, zstd, size))
		if got, err := out.Get(t.Context(), h); err != nil || !bytes.Equal(got, data) {
			t.Fatalf("before the commit: %v", err)
		}
	}
	must.Do(t, out.Commit(t.Context()))
	must.Do(t, to.Close())
	to = mustOpen(t, fs, smallOptions())
	for i := range 20 {
		h, data := largeChunk(i)
		if got, err := to.Get(t.Context(), h); err != nil || !bytes.Equal(got, data) {
			t.Fatal(err)
		}
		ours, _ := from.Stored(t.Context(), h)
		if theirs, _ := to.Stored(t.Context(), h); !bytes.Equal(ours, theirs) {
			t.Error("it was compressed again")
		}
	}
}

func TestPackedIsForWhatIsStoredAlone(t *testing.T) {
	d := mustOpen(t, faultfs.New(), smallOptions())
	w := begin(t, d)
	little := []byte("a little object")
	must.Do(t, w.Put(object.KindBlob, object.Sum(little), little))
	h, sealed := largeChunk(1)
	must.Do(t, w.PutSealed(object.KindChunk, h, sealed, []byte("seal")))
	must.Do(t, w.Commit(t.Context()))
	for _, h := range []object.Hash{h, object.Sum(little), object.Sum([]byte("absent"))} {
		if zstd, size := d.Stored(t.Context(), h); zstd != nil || size != 0 {
			t.Errorf("%s is packed in %d bytes of %d", h.Short(), len(zstd), size)
		}
	}
}

func TestPutPackedTrustsNothing(t *testing.T) {
	d := mustOpen(t, faultfs.New(), smallOptions())
	h, data := largeChunk(1)
	other, _ := largeChunk(2)
	w := begin(t, d)
	must.Do(t, w.Put(object.KindChunk, h, data))
	must.Do(t, w.Commit(t.Context()))
	zstd, size := d.Stored(t.Context(), h)
	bent := bytes.Clone(zstd)
	bent[len(bent)/2] ^= 1
	into := begin(t, mustOpen(t, faultfs.New(), smallOptions())).(PackedWriter)
	for name, c := range map[string]struct {
		kind object.Kind
		hash object.Hash
		zstd []byte
		size int
	}{
		"bent":         {object.KindChunk, h, bent, size},
		"cut":          {object.KindChunk, h, zstd[:len(zstd)-3], size},
		"no frame":     {object.KindChunk, h, []byte("nothing"), size},
		"empty":        {object.KindChunk, h, nil, size},
		"more":         {object.KindChunk, h, zstd, size + 1},
		"less":         {object.KindChunk, h, zstd, size - 1},
		"much":         {object.KindChunk, h, zstd, MaxObjectBytes + 1},
		"none":         {object.KindChunk, h, zstd, 0},
		"no smaller":   {object.KindChunk, h, data, size},
		"another hash": {object.KindChunk, other, zstd, size},
		"another kind": {object.KindBlob, h, zstd, size},
	} {
		if err := into.PutPacked(c.kind, c.hash, c.zstd, c.size); !errors.Is(err, ErrRefused) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if has, err := into.Has(t.Context(), h); err != nil || has {
		t.Errorf("it is there: %v, %v", has, err)
	}
	must.Do(t, into.PutPacked(object.KindChunk, h, zstd, size))
	must.Do(t, into.Rollback())
}
