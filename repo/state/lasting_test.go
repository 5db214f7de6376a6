package state_test

import (
	"testing"

	"aergo/repo/object"
	"aergo/repo/state"
)

func TestLastingCacheStartsAnewAfterManyVersions(t *testing.T) {
	var c state.LastingCache
	get := func(version int, generation uint64) *state.Cache {
		return c.For(object.Hash{byte(version), byte(version >> 8)}, generation, 1<<20)
	}
	first := get(0, 0)
	for _, versions := range []int{2, 300} {
		for i := range 300 {
			get(i%versions, 0)
		}
		if isKept := get(0, 0) == first; isKept != (versions == 2) {
			t.Errorf("after %d versions the cache is kept: %v", versions, isKept)
		}
	}
	if get(0, 0) == get(0, 1) {
		t.Error("the cache outlives its generation")
	}
}
