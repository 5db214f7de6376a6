package packfile

import (
	"testing"

	"aergo/internal/test/random"
	"aergo/repo/object"
)

// The filter never hides an object, and spares most searches for what is not there.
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
	if passed > 500 {
		t.Errorf("%d of 10000 absent hashes pass the filter", passed)
	}
}
