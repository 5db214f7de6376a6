package store

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/store/packfile"

	"github.com/go-git/go-billy/v5/util"
)

// Frames are copied whole from one store to another, including their seals. Unwanted objects are left out.
func TestFramesGoFromStoreToStore(t *testing.T) {
	from, fs := mustOpen(t, faultfs.New(), smallOptions()), faultfs.New()
	w := begin(t, from)
	stored := map[object.Hash][]byte{}
	for i := range 200 {
		h, data := largeChunk(i)
		if i%2 == 0 {
			c := object.NewChunkBuilder()
			c.Add(&object.Transaction{Payload: fmt.Appendf(nil, "small %d", i)})
			data = c.Encode()
			h = object.Sum(data)
		}
		stored[h] = data
		must.Do(t, w.PutSealed(object.KindChunk, h, data, []byte(h.Short())))
	}
	must.Do(t, w.Commit(t.Context()))
	unwanted, _ := largeChunk(1)
	to := mustOpen(t, fs, smallOptions())
	out := begin(t, to).(FrameWriter)
	twice, data := largeChunk(3)
	must.Do(t, out.PutSealed(object.KindChunk, twice, data, []byte(twice.Short()))) // a frame will bring this object again
	frames, objects := 0, 0
	must.Do(t, from.Frames(t.Context(), func(h object.Hash) bool { return h != unwanted }, func(frame []byte) error {
		n, _, err := out.PutFrame(frame)
		frames, objects = frames+1, objects+n
		return err
	}))
	if frames == 0 || objects != len(stored)-1 {
		t.Fatalf("%d frames with %d objects of %d", frames, objects, len(stored))
	}
	if out.Kind(twice) != object.KindChunk || out.Kind(unwanted) != 0 {
		t.Errorf("kinds %s and %s", out.Kind(twice), out.Kind(unwanted))
	}
	must.Do(t, out.Commit(t.Context()))
	must.Do(t, to.Close())
	to = mustOpen(t, fs, smallOptions())
	here := 0
	for h, want := range stored {
		got, err := to.Get(t.Context(), h)
		if errors.Is(err, ErrNotFound) {
			continue
		}
		must.Do(t, err)
		seal, err := to.Seal(t.Context(), h)
		must.Do(t, err)
		if !bytes.Equal(got, want) || string(seal) != h.Short() {
			t.Fatalf("%s is not what it was", h.Short())
		}
		here++
	}
	if here != objects {
		t.Errorf("%d objects are here, %d came", here, objects)
	}
	for _, p := range to.packs {
		if _, ok := p.index.(*packfile.LazyIndex); ok && p.sealed {
			t.Errorf("%s has no good index", p.name)
		}
	}
}

// A frame with any defect is refused as a whole.
func TestForgedFramesAreRefused(t *testing.T) {
	h, data := largeChunk(1)
	other, _ := largeChunk(2)
	entry := packfile.DirEntry{Hash: h, Kind: object.KindChunk, Size: uint32(len(data))}
	for name, frame := range map[string][]byte{
		"hash": packfile.AppendFrame(nil, packfile.CodecRaw,
			[]packfile.DirEntry{{Hash: other, Kind: entry.Kind, Size: entry.Size}}, len(data), data),
		"kind": packfile.AppendFrame(nil, packfile.CodecRaw,
			[]packfile.DirEntry{{Hash: h, Kind: object.KindBlob, Size: entry.Size}}, len(data), data),
		"size": packfile.AppendFrame(nil, packfile.CodecRaw,
			[]packfile.DirEntry{{Hash: h, Kind: entry.Kind, Size: entry.Size - 1}}, len(data), data),
		"cut":  packfile.AppendFrame(nil, packfile.CodecRaw, []packfile.DirEntry{entry}, len(data), data)[:100],
		"zstd": packfile.AppendFrame(nil, packfile.CodecZstd, []packfile.DirEntry{entry}, len(data), data[:100]),
		"none": nil,
	} {
		s := mustOpen(t, faultfs.New(), smallOptions())
		w := begin(t, s).(FrameWriter)
		if _, _, err := w.PutFrame(frame); !errors.Is(err, ErrRefused) {
			t.Errorf("%s: %v, want a refusal", name, err)
		}
		if has, err := w.Has(t.Context(), h); has || err != nil {
			t.Errorf("%s: it is there, %v", name, err)
		}
		must.Do(t, w.Rollback())
	}
}

// A store that earlier releases must be able to read holds no columnar frames, even if it receives some.
func TestColumnsAreForStoresThatWantThem(t *testing.T) {
	columns := Options{Columns: true, Verify: true}
	from := mustOpen(t, faultfs.New(), columns)
	w := begin(t, from)
	var hashes []object.Hash
	for i := range 3 {
		h, data := similarRowsChunk(t, i)
		must.Do(t, w.Put(object.KindChunk, h, data))
		hashes = append(hashes, h)
	}
	must.Do(t, w.Commit(t.Context()))
	var frames [][]byte
	must.Do(t, from.Frames(t.Context(), func(object.Hash) bool { return true }, func(frame []byte) error {
		frames = append(frames, frame)
		return nil
	}))
	if got := countCodecs(t, from); got[packfile.CodecColumns] != len(hashes) {
		t.Fatalf("codecs are %v, want %d of columns", got, len(hashes))
	}
	if packed, _ := from.Stored(t.Context(), hashes[0]); packed == nil {
		t.Error("what is in columns is not given as it is stored")
	}
	for name, c := range map[string]struct {
		opt  Options
		want byte
	}{
		"as they are":      {columns, packfile.CodecColumns},
		"for who has none": {Options{}, packfile.CodecZstd},
	} {
		fs := faultfs.New()
		to := mustOpen(t, fs, c.opt)
		out := begin(t, to).(FrameWriter)
		for _, frame := range frames {
			_, _, err := out.PutFrame(bytes.Clone(frame))
			must.Do(t, err)
		}
		must.Do(t, out.Commit(t.Context()))
		if got := countCodecs(t, to); got[c.want] != len(hashes) {
			t.Errorf("%s: codecs are %v, want %d of %d", name, got, len(hashes), c.want)
		}
		must.Do(t, to.Close())
		to = mustOpen(t, fs, Options{Verify: true})
		for i, h := range hashes {
			_, want := similarRowsChunk(t, i)
			if got, err := to.Get(t.Context(), h); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s: %v", name, err)
			}
			packed, _ := to.Stored(t.Context(), h)
			if (packed == nil) != (c.want == packfile.CodecColumns) {
				t.Errorf("%s: a store without columns gives %d packed bytes", name, len(packed))
			}
		}
	}
}

// similarRowsChunk returns the hash and encoding of a chunk of similar transactions, which differs for each
// n.
func similarRowsChunk(t testing.TB, n int) (object.Hash, []byte) {
	t.Helper()
	c := object.NewChunkBuilder()
	for i := range 4000 {
		c.Add(&object.Transaction{Payload: object.AppendText(object.AppendUint(object.AppendArray(nil, 2), uint64(i*i+n)), "paid")})
	}
	data := c.Encode()
	return object.Sum(data), data
}

// A pack that was started without the columnar codec never gets a columnar frame, so that older releases can
// still read it.
func TestPacksOfTheFirstVersionStayThat(t *testing.T) {
	fs := faultfs.New()
	h, data := similarRowsChunk(t, 0)
	later, more := similarRowsChunk(t, 1)
	for _, c := range []struct {
		opt  Options
		h    object.Hash
		data []byte
	}{{Options{}, h, data}, {Options{Columns: true}, later, more}} {
		d := mustOpen(t, fs, c.opt)
		w := begin(t, d)
		must.Do(t, w.Put(object.KindChunk, c.h, c.data))
		must.Do(t, w.Commit(t.Context()))
		must.Do(t, d.Close())
	}
	for number, version := range map[uint32]byte{1: packfile.PackVersion, 2: packfile.PackVersionColumns} {
		head, err := util.ReadFile(fs, packName(number))
		must.Do(t, err)
		if got, err := packfile.DecodePackHeader(head, number); err != nil || got.Version != version {
			t.Errorf("pack %d has version %d, want %d; %v", number, got.Version, version, err)
		}
	}
	d := mustOpen(t, fs, Options{Columns: true})
	if found, stats := runFsck(t, d); len(found) > 0 || stats.Packs != 2 || stats.Objects != 2 {
		t.Errorf("%v, %+v", found, stats)
	}
}
