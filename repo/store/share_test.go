package store

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// newSharingSource creates a store on disk with several packs, the last of which is small or unsealed. It
// returns the store, its objects and its folder.
func newSharingSource(t *testing.T) (*Disk, sample, string) {
	t.Helper()
	folder := t.TempDir()
	from, all := mustOpen(t, durable.Disk(folder), smallOptions()), sample{}
	w := begin(t, from)
	for _, o := range randomChunks(rand.New(rand.NewPCG(1, 1)), 400) {
		put(t, w, o)
		all[o.hash()] = o
	}
	must.Do(t, w.Commit(bg))
	t.Cleanup(func() { must.Do(t, from.Close()) })
	return from, all, folder
}

// randomChunks returns n random objects that are valid chunks, so that their stated kind matches their bytes.
func randomChunks(rng *rand.Rand, n int) []sampleObject {
	all := make([]sampleObject, n)
	for i := range all {
		c := object.NewChunkBuilder()
		payload := make([]byte, 1+rng.IntN(300))
		for k := range payload {
			payload[k] = byte(rng.Uint32())
		}
		c.Add(&object.Transaction{Payload: payload})
		all[i] = sampleObject{kind: object.KindChunk, data: c.Encode(), seal: payload[:min(4, len(payload))]}
	}
	return all
}

// takeShared puts all objects of from into w by linking its packs, and reports whether the packs could be
// shared.
func takeShared(t *testing.T, from *Disk, w SharedWriter) bool {
	t.Helper()
	s, err := from.Share()
	must.Do(t, err)
	return takeSnapshot(t, s, w)
}

// takeSnapshot is takeShared for a snapshot that was made earlier.
func takeSnapshot(t *testing.T, s *SharedPacks, w SharedWriter) bool {
	t.Helper()
	from := s.from
	linked := w.Link(s)
	_, own := largeChunk(1)
	must.Do(t, w.Put(object.KindChunk, object.Sum(own), own)) // may be written to a pack before the shared ones arrive
	if linked != nil {
		return false
	}
	copied := 0
	must.Do(t, s.Frames(bg, func(frame []byte) error {
		n, _, err := w.PutFrame(frame)
		copied += n
		return err
	}))
	objects, _, err := w.PutShared(bg)
	if err != nil {
		return false
	}
	objects += uint64(copied)
	if int(objects) < from.objects(t) {
		t.Errorf("%d objects were put, there are %d", objects, from.objects(t))
	}
	return true
}

func (d *Disk) objects(t *testing.T) (n int) {
	t.Helper()
	must.Do(t, d.Each(bg, func(Info) error { n++; return nil }))
	return n
}

func TestStoresSharePacks(t *testing.T) {
	from, all, folder := newSharingSource(t)
	other := t.TempDir()
	to := mustOpen(t, durable.Disk(other), smallOptions())
	w := begin(t, to).(SharedWriter)
	if !takeShared(t, from, w) {
		t.Fatal("packs of one file system are not shared")
	}
	all.checkReader(t, w)
	must.Do(t, w.Commit(bg))
	one, err := os.Stat(filepath.Join(folder, packName(1)))
	must.Do(t, err)
	two, err := os.Stat(filepath.Join(other, packName(1)))
	must.Do(t, err)
	if !os.SameFile(one, two) {
		t.Error("the first pack was copied")
	}
	_, own := largeChunk(1)
	with := all.clone()
	with[object.Sum(own)] = sampleObject{kind: object.KindChunk, data: own}
	with.check(t, to)
	must.Do(t, to.Close())

	// The two stores are independent afterwards, even if the indexes of the shared packs are deleted.
	to = mustOpen(t, durable.Disk(other), smallOptions())
	indexes, err := filepath.Glob(filepath.Join(other, "*"+indexSuffix))
	must.Do(t, err)
	for _, name := range indexes {
		must.Do(t, os.Remove(name))
	}
	for i, s := range []*Disk{to, from} {
		mine := with
		if s == from {
			mine = all
		}
		mine = mine.clone()
		w := begin(t, s)
		for _, o := range randomChunks(rand.New(rand.NewPCG(2, uint64(i))), 100) {
			put(t, w, o)
			mine[o.hash()] = o
		}
		must.Do(t, w.Commit(bg))
		for h := range mine {
			if h[0]%2 == byte(i) {
				delete(mine, h)
			}
		}
		must.Do(t, s.Compact(bg, func(h object.Hash) bool { _, ok := mine[h]; return ok }))
		mine.check(t, s)
		if found, _ := runFsck(t, s); len(found) > 0 {
			t.Errorf("store %d: %v", i, found)
		}
		if s == to {
			all.check(t, from)
		}
	}
	must.Do(t, to.Close())
}

// A failed attempt to share packs leaves nothing behind, so that the objects can be copied instead.
func TestPacksThatAreNotShared(t *testing.T) {
	for name, damage := range map[string]func(t *testing.T, folder string){
		"elsewhere": nil,
		"damaged": func(t *testing.T, folder string) {
			name := filepath.Join(folder, packName(1))
			b, err := os.ReadFile(name)
			must.Do(t, err)
			b[len(b)/2] ^= 1
			must.Do(t, os.WriteFile(name, b, 0o666))
		},
		"collected": func(t *testing.T, folder string) {
			must.Do(t, os.Remove(filepath.Join(folder, packName(2))))
		},
		"no index": func(t *testing.T, folder string) { must.Do(t, os.Remove(filepath.Join(folder, indexName(2)))) },
	} {
		t.Run(name, func(t *testing.T) {
			from, all, folder := newSharingSource(t)
			fs := faultfs.New()
			to := mustOpen(t, fs, smallOptions())
			snapshot, err := from.Share()
			must.Do(t, err)
			if damage != nil {
				to = mustOpen(t, durable.Disk(t.TempDir()), smallOptions())
				damage(t, folder)
			}
			w := begin(t, to).(SharedWriter)
			if takeSnapshot(t, snapshot, w) {
				t.Fatal("its packs are shared")
			}
			must.Do(t, w.Commit(bg))
			if found, stats := runFsck(t, to); len(found) > 0 || stats.Packs != 1 || stats.Objects >= len(all) {
				t.Errorf("%+v: %v", stats, found)
			}
			must.Do(t, to.Close())
		})
	}
}

func TestSharedPacksAreRolledBack(t *testing.T) {
	from, all, _ := newSharingSource(t)
	for _, put := range []bool{true, false} {
		folder := t.TempDir()
		to := mustOpen(t, durable.Disk(folder), smallOptions())
		w := begin(t, to).(SharedWriter)
		if !put {
			s, err := from.Share()
			must.Do(t, err)
			must.Do(t, w.Link(s))
		} else if !takeShared(t, from, w) {
			t.Fatal("packs are not shared")
		}
		must.Do(t, w.Rollback())
		left, err := os.ReadDir(folder)
		must.Do(t, err)
		if len(left) > 0 {
			t.Errorf("%v are left", left)
		}
		must.Do(t, to.Close())
	}
	all.check(t, from)
}

// Packs that were linked, but not added with PutShared, do not become part of the store.
func TestLinkedPacksThatAreNotPut(t *testing.T) {
	from, _, _ := newSharingSource(t)
	to := mustOpen(t, durable.Disk(t.TempDir()), smallOptions())
	w := begin(t, to).(SharedWriter)
	s, err := from.Share()
	must.Do(t, err)
	must.Do(t, w.Link(s))
	h, own := largeChunk(1)
	must.Do(t, w.Put(object.KindChunk, h, own))
	must.Do(t, w.Commit(bg))
	if _, stats := runFsck(t, to); stats.Packs != 1 || stats.Objects != 1 {
		t.Errorf("%+v", stats)
	}
	must.Do(t, to.Close())
}

// vanishingFS misses each of the files in gone once, in that order.
type vanishingFS struct {
	billy.Filesystem
	gone []string
}

func (v *vanishingFS) Open(name string) (billy.File, error) {
	if len(v.gone) > 0 && v.gone[0] == name {
		v.gone = v.gone[1:]
		return nil, os.ErrNotExist
	}
	return v.Filesystem.Open(name)
}

// A pack that vanishes makes the store list its packs again, and leaves an unreadable index in place. Without
// its index, a pack cannot be searched for unpublished values.
func TestNoPackIsSharedWithoutItsIndex(t *testing.T) {
	_, _, folder := newSharingSource(t)
	disk := &vanishingFS{Filesystem: durable.Disk(folder)}
	from := mustOpen(t, disk, smallOptions())
	defer from.Close()
	must.Do(t, from.refresh())

	disk.gone = []string{indexName(1), packName(1)}
	if _, err := from.Share(); !errors.Is(err, ErrCorrupt) {
		t.Errorf("got %v", err)
	}
}
