package state

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
)

// A Tracker returns the same value as Get for every tree, whether the trees grow, shrink or change at other
// keys.
func TestTrackerAgreesWithGet(t *testing.T) {
	rng := random.New(t)
	for _, like := range shapes() {
		tree, nodes := emptyTree(t)
		trees, rows, keys := []Tree{tree}, model{}, map[string]bool{}
		for range tier.Rounds(t, 40) {
			edits := like.randomEdits(rng, rows, 1+rng.IntN(600), 0.4)
			rows.apply(edits)
			for _, e := range edits {
				keys[string(e.Key)] = len(keys) < 300 || keys[string(e.Key)]
			}
			tree = update(t, tree, nodes, edits, 1)
			trees = append(trees, tree)
		}
		checkTracker(t, rng, trees, keys)
	}
}

func checkTracker(t *testing.T, rng *rand.Rand, trees []Tree, keys map[string]bool) {
	t.Helper()
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if !keys[key] {
			continue
		}
		k := NewTracker([]byte(key))
		last, there := []byte(nil), false
		for i := range 40 {
			tree := trees[rng.IntN(len(trees))]
			want, ok, err := tree.Get(t.Context(), []byte(key))
			must.Do(t, err)
			got, found, same, err := k.Get(t.Context(), tree)
			must.Do(t, err)
			if found != ok || !bytes.Equal(got, want) || same && (i == 0 || found != there || !bytes.Equal(got, last)) {
				t.Fatalf("%x is %x, %t, same %t; want %x, %t", key, got, found, same, want, ok)
			}
			last, there = got, found
		}
	}
}
