package store

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// sharing makes a store with several packs in a folder, the last of which is small and sealed, or open.
func sharing(t *testing.T) (*Disk, sample, string) {
	t.Helper()
	folder := t.TempDir()
	from, all := mustOpen(t, durable.Disk(folder), small()), sample{}
	w := begin(t, from)
	for _, o := range chunks(rand.New(rand.NewPCG(1, 1)), 400) {
		put(t, w, o)
		all[o.hash()] = o
	}
	must.Do(t, w.Commit(bg))
	t.Cleanup(func() { must.Do(t, from.Close()) })
	return from, all, folder
}

// chunks makes objects that are of the kind that their bytes say.
func chunks(rng *rand.Rand, n int) []sampleObject {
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

// takeShared puts all that one store holds into another one, and says whether packs are shared.
func takeShared(t *testing.T, from *Disk, w SharedWriter) bool {
	t.Helper()
	s, err := from.Share()
	must.Do(t, err)
	linked := w.Link(s)
	_, own := large(1)
	must.Do(t, w.Put(object.KindChunk, object.Sum(own), own)) // it may lie in a pack before the others come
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
	from, all, folder := sharing(t)
	other := t.TempDir()
	to := mustOpen(t, durable.Disk(other), small())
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
	_, own := large(1)
	with := all.clone()
	with[object.Sum(own)] = sampleObject{kind: object.KindChunk, data: own}
	with.check(t, to)
	must.Do(t, to.Close())

	// Each goes on as if the other were not there, whatever happens to its indexes.
	to = mustOpen(t, durable.Disk(other), small())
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
		for _, o := range chunks(rand.New(rand.NewPCG(2, uint64(i))), 100) {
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
		if found, _ := problems(t, s); len(found) > 0 {
			t.Errorf("store %d: %v", i, found)
		}
		if s == to {
			all.check(t, from)
		}
	}
	must.Do(t, to.Close())
}

// What cannot be shared leaves nothing behind, so that it can be copied.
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
			from, all, folder := sharing(t)
			fs := faultfs.New()
			to := mustOpen(t, fs, small())
			if damage != nil {
				to = mustOpen(t, durable.Disk(t.TempDir()), small())
				_, err := from.Share() // the indexes are known
				must.Do(t, err)
				damage(t, folder)
			}
			w := begin(t, to).(SharedWriter)
			if takeShared(t, from, w) {
				t.Fatal("its packs are shared")
			}
			must.Do(t, w.Commit(bg))
			if found, stats := problems(t, to); len(found) > 0 || stats.Packs != 1 || stats.Objects >= len(all) {
				t.Errorf("%+v: %v", stats, found)
			}
			must.Do(t, to.Close())
		})
	}
}

func TestSharedPacksAreRolledBack(t *testing.T) {
	from, all, _ := sharing(t)
	for _, put := range []bool{true, false} {
		folder := t.TempDir()
		to := mustOpen(t, durable.Disk(folder), small())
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

// Packs that were linked and not put are no part of the store.
func TestLinkedPacksThatAreNotPut(t *testing.T) {
	from, _, _ := sharing(t)
	to := mustOpen(t, durable.Disk(t.TempDir()), small())
	w := begin(t, to).(SharedWriter)
	s, err := from.Share()
	must.Do(t, err)
	must.Do(t, w.Link(s))
	h, own := large(1)
	must.Do(t, w.Put(object.KindChunk, h, own))
	must.Do(t, w.Commit(bg))
	if _, stats := problems(t, to); stats.Packs != 1 || stats.Objects != 1 {
		t.Errorf("%+v", stats)
	}
	must.Do(t, to.Close())
}
