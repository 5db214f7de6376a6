package store

import (
	"bytes"
	"errors"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
)

// TestGetOnceReadsObjectsAndNeverReturnsDamagedData checks that GetOnce reads objects of all sizes,
// compressed or not, through one reused buffer, and never returns damaged data.
func TestGetOnceReadsObjectsAndNeverReturnsDamagedData(t *testing.T) {
	for _, opt := range []Options{{Quick: true}, {}} {
		fs := faultfs.New()
		d, all := mustOpen(t, fs, opt), sample{}
		w := begin(t, d)
		for _, o := range randomObjects(random.New(t), 300) {
			all[o.hash()] = o
			put(t, w, o)
		}
		must.Do(t, w.Commit(bg))
		var memory Passage
		for h, o := range all {
			if got, err := d.GetOnce(bg, h, &memory); err != nil || !bytes.Equal(got, o.data) {
				t.Fatalf("%d bytes, %v; want %d", len(got), err, len(o.data))
			}
		}
		must.Do(t, d.Close())
		for name, data := range contents(t, fs) {
			for i := 1000; i < len(data); i += 1000 {
				data[i] ^= 1
			}
			writeFile(t, fs, name, data)
		}
		d = mustOpen(t, fs, opt)
		for h, o := range all {
			if got, err := d.GetOnce(bg, h, &memory); !errors.Is(err, ErrCorrupt) && !errors.Is(err, ErrNotFound) && !bytes.Equal(got, o.data) {
				t.Fatalf("damaged: %d bytes, %v", len(got), err)
			}
		}
		must.Do(t, d.Close())
	}
}

// TestLargeObjectsKeepTheirOrder checks that large objects are stored in the order in which they were put,
// although several are compressed concurrently.
func TestLargeObjectsKeepTheirOrder(t *testing.T) {
	rng := random.New(t)
	d := mustOpen(t, faultfs.New(), Options{Quick: true})
	defer func() { must.Do(t, d.Close()) }()
	w := begin(t, d)
	var hashes []object.Hash
	for i := range 200 {
		o := sampleObject{kind: object.KindBlob, data: bytes.Repeat([]byte{byte(i)}, 20_000+rng.IntN(300_000))}
		for j := range o.data[:len(o.data)*(i%3)/2] {
			o.data[j] = byte(rng.Uint32())
		}
		hashes = append(hashes, o.hash())
		put(t, w, o)
	}
	must.Do(t, w.Commit(bg))
	last := int64(0)
	for i, h := range hashes {
		at, ok, err := d.find(h)
		must.Do(t, err)
		if !ok || at.slot.offset <= last {
			t.Fatalf("object %d lies at %d, the one before it at %d", i, at.slot.offset, last)
		}
		last = at.slot.offset
	}
}
