package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// An index file that is read only in parts cannot be checked against its checksum. Whichever byte is damaged,
// every stored object must still be found, and no absent one.
func TestAnyDamageOfAnIndexIsHarmless(t *testing.T) {
	fs, commits := severalPacks(t)
	rng := random.New(t)
	absent := object.Sum([]byte("absent"))
	files := contents(t, fs)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		data := files[name]
		if _, isPack := packNumber(name); isPack {
			continue
		}
		for range 60 {
			bad := bytes.Clone(data)
			bad[rng.IntN(len(bad))] ^= 1 << rng.IntN(8)
			clone := fs.Clone()
			writeFile(t, clone, name, bad)
			for _, objects := range commits {
				d := mustOpen(t, clone, tinyOptions())
				for h, want := range objects {
					got, err := d.Get(bg, h)
					if err != nil || !bytes.Equal(got, want.data) {
						t.Fatalf("%s: %s: %v", name, h.Short(), err)
					}
					break // one object per store, so that little of the index is read
				}
				if _, err := d.Get(bg, absent); !errors.Is(err, ErrNotFound) {
					t.Fatalf("%s: %v", name, err)
				}
				must.Do(t, d.Close())
			}
		}
	}
}

// A successful look-up reads only parts of the indexes. An object is reported absent only after the whole
// indexes have been read.
func TestFewLookupsReadLittle(t *testing.T) {
	fs, commits := severalPacks(t)
	d := mustOpen(t, fs, tinyOptions())
	defer d.Close()
	for h := range commits[0] {
		_, err := d.Get(bg, h)
		must.Do(t, err)
		break
	}
	parts := 0
	for _, p := range d.packs {
		if s, ok := p.index.(*sparseIndex); ok && s.whole.Load() == nil {
			parts++
		}
	}
	if parts == 0 {
		t.Error("one look-up has read all indexes")
	}
	if _, err := d.Has(bg, object.Sum([]byte("absent"))); err != nil {
		t.Fatal(err)
	}
	for _, p := range d.packs {
		if _, ok := p.index.(*sparseIndex); ok {
			t.Errorf("%s: that an object is absent was said without the whole index", p.name)
		}
	}
}

// A look-up reads only the hashes around the predicted position, and must still find every hash.
func TestEachHashIsFoundInPartsOfAnIndex(t *testing.T) {
	var objects []packfile.IndexedObject
	for i := range 1 << 15 {
		objects = append(objects, packfile.IndexedObject{
			Hash: object.Sum(binary.BigEndian.AppendUint32(nil, uint32(i))), Entry: packfile.Entry{Kind: object.KindBlob, Size: uint32(i + 1)},
		})
	}
	for i := range 300 { // the worst case: many hashes far from their predicted positions
		h := object.Hash{0x80, byte(i / 100), byte(i)}
		objects = append(objects, packfile.IndexedObject{Hash: h, Entry: packfile.Entry{Kind: object.KindBlob, Size: uint32(i + 1)}})
	}
	table := packfile.NewTable(1, packfile.Salt{}, 1<<20, []packfile.Extent{{Offset: 24, Bytes: 1 << 10}}, objects)
	fs := faultfs.New()
	writeFile(t, fs, indexName(1), table.Raw)
	dir := packDir{FS: fs}
	var s *sparseIndex
	for i, o := range objects {
		if i%200 == 0 { // reopen before the index is read in full
			if s != nil {
				must.Do(t, s.close())
			}
			var err error
			s, err = openSparse(&dir, 1)
			must.Do(t, err)
		}
		if e, ok := s.Find(o.Hash); !ok || e.Size != o.Entry.Size {
			t.Fatalf("object %d: %+v, %t", i, e, ok)
		}
		o.Hash[31] ^= 1
		if e, ok := s.Find(o.Hash); ok {
			t.Fatalf("object %d: what is not there is at %+v", i, e)
		}
		if s.whole.Load() != nil {
			t.Fatalf("%d look-ups have read all %d entries", s.reads.Load(), s.N)
		}
	}
	must.Do(t, s.close())
}
