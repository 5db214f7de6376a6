package packfile

import (
	"testing"

	"aergo/internal/test/random"
	"aergo/repo/object"
)

// The filter never excludes a stored object, and excludes most absent ones without a search.
func TestFilter(t *testing.T) {
	rng := random.New(t)
	random := func() (h object.Hash) {
		for i := range h {
			h[i] = byte(rng.Uint32())
		}
		return h
	}
	objects := MapIndex{}
	for range 5000 {
		objects[random()] = Entry{Kind: object.KindStateNode, Size: 1}
	}
	table := NewTable(1, Salt{}, 1<<20, []Extent{{Bytes: 1 << 10}}, objects.All())
	for range filterMisses {
		if _, ok := table.Find(random()); ok {
			t.Fatal("the table holds what it was not given")
		}
	}
	for h := range objects {
		if _, ok := table.Find(h); !ok {
			t.Fatalf("the filter hides %s", h)
		}
	}
	passed := 0
	for range 10_000 {
		if h := random(); !table.filter.excludes(table, h) {
			passed++
		}
	}
	if passed > 20 {
		t.Errorf("%d of 10000 absent hashes pass the filter", passed)
	}
}

// TestFindAmongUnevenHashes checks Find on clustered hashes, whose positions cannot be predicted.
func TestFindAmongUnevenHashes(t *testing.T) {
	rng := random.New(t)
	hash := func() object.Hash {
		return object.Hash{byte(rng.IntN(2)), byte(rng.IntN(3) * 127), byte(rng.IntN(40)), 31: byte(rng.IntN(9))}
	}
	objects := MapIndex{}
	for i := range 1000 {
		objects[hash()] = Entry{Kind: object.KindStateNode, Size: uint32(1 + i)}
	}
	table := NewTable(1, Salt{}, 1<<20, []Extent{{Bytes: 1 << 10}}, objects.All())
	for range 3000 {
		h := hash()
		want, has := objects[h]
		if got, ok := table.Find(h); ok != has || got != want {
			t.Fatalf("%s: got %+v, want %+v", h, got, want)
		}
	}
}
