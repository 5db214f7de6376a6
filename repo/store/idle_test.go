package store

import (
	"bytes"
	"maps"
	"runtime"
	"testing"
	"time"
	"weak"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// agingStore is a store that has written several packs, and whose clock the test moves.
type agingStore struct {
	*Disk
	fs  *faultfs.FS
	all sample
	now time.Time
}

func newAgingStore(t *testing.T) *agingStore {
	s, rng := &agingStore{fs: faultfs.New(), now: time.Unix(1, 0)}, random.New(t)
	s.Disk = mustOpen(t, s.fs, tinyOptions())
	s.cache.now = func() time.Time { return s.now }
	past := history{sample{}, sample{}, sample{}}
	for len(s.packs) < 5 {
		must.Do(t, past.write(s.Disk, randomObjects(rng, 6), true))
	}
	s.all = past.committed
	s.wait(t, 0)
	return s
}

// wait lets time pass, and then begins a change.
func (s *agingStore) wait(t *testing.T, d time.Duration) {
	s.now = s.now.Add(d)
	must.Do(t, begin(t, s.Disk).Rollback())
}

// watchIndexes returns a function that counts how many of the present indexes are still in memory.
func (s *agingStore) watchIndexes() func() int {
	var tables []weak.Pointer[packfile.Table]
	for _, p := range s.packs {
		table, _ := p.index.(*packfile.Table)
		tables = append(tables, weak.Make(table))
	}
	return func() (n int) {
		runtime.GC()
		for _, table := range tables {
			if table.Value() != nil {
				n++
			}
		}
		runtime.KeepAlive(s)
		return n
	}
}

func TestDiskKeepsOnlyBusyIndexesInMemory(t *testing.T) {
	s := newAgingStore(t)
	countIndexes, busy := s.watchIndexes(), s.infos(s.packs[1], nil)[0].Hash
	for range sparseReads {
		_, err := s.Get(bg, busy)
		must.Do(t, err)
	}
	for _, want := range []int{1, 0} {
		s.wait(t, idleTime)
		if n := countIndexes(); n != want {
			t.Fatalf("%d indexes are in memory, want %d", n, want)
		}
	}

	large := s.packs[0]
	must.Do(t, s.Join(bg))
	for i := range 2 * sparseReads {
		if has, err := s.Has(bg, object.Hash{byte(i)}); has || err != nil {
			t.Fatal(has, err)
		}
	}
	index, ok := large.index.(*sparseIndex)
	if !ok || index.whole.Load() != nil {
		t.Error("a join or absent objects have brought an index back")
	}
	s.all.check(t, s.Disk)
}

func TestCompactFreesTheIndexesOfReplacedPacks(t *testing.T) {
	s := newAgingStore(t)
	countIndexes := s.watchIndexes()
	must.Do(t, s.Compact(bg, func(object.Hash) bool { return false }))
	if n := countIndexes(); n > 0 {
		t.Errorf("%d indexes are in memory", n)
	}
}

func TestDiskSurvivesDamageOfADroppedIndex(t *testing.T) {
	for _, compacts := range []bool{false, true} {
		s := newAgingStore(t)
		s.wait(t, idleTime)
		data := bytes.Clone(contents(t, s.fs)[indexName(1)])
		clear(data[packfile.IndexHeaderBytes+packfile.FanoutBytes:])
		writeFile(t, s.fs, indexName(1), data)
		if compacts {
			must.Do(t, s.Compact(bg, keepMost))
			maps.DeleteFunc(s.all, func(h object.Hash, _ sampleObject) bool { return !keepMost(h) })
		}
		s.all.check(t, s.Disk)
	}
}

func TestDiskKeepsAnIndexWhoseFileIsOfAnotherPack(t *testing.T) {
	s := newAgingStore(t)
	countIndexes := s.watchIndexes()
	writeFile(t, s.fs, indexName(1), contents(t, newAgingStore(t).fs)[indexName(1)])
	s.wait(t, idleTime)
	if n := countIndexes(); n != 1 {
		t.Errorf("%d indexes are in memory, want 1", n)
	}
}

func TestEachVisitsAllObjectsWhileIndexesAreDropped(t *testing.T) {
	s, seen := newAgingStore(t), 0
	must.Do(t, s.Each(bg, func(Info) error {
		seen++
		s.wait(t, idleTime)
		return s.Compact(bg, keepMost)
	}))
	if seen != len(s.all) {
		t.Errorf("visited %d of %d objects", seen, len(s.all))
	}
}
