package state

import (
	"fmt"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
)

// However often the same rows are updated, every node that the cache returns matches its hash.
func TestPatchedNodesMatchTheirHashes(t *testing.T) {
	rng := random.New(t)
	tree, store := emptyTree(t)
	m := model{}
	row := func(i int) Edit {
		return Edit{Key: fmt.Appendf(nil, "row %03d", i), Value: bytesOf(rng, 1+rng.IntN(22))} // all these sizes have the same weight
	}
	var rows []Edit
	for i := range 400 {
		rows = append(rows, row(i))
	}
	cache := NewCache(store, 1<<30)
	tree = New(cache, update(t, tree, store, rows, 1).Root())
	m.apply(rows)
	for range 60 {
		var edits []Edit
		for i, share := 0, 1+rng.IntN(60); i < len(rows); i += 1 + rng.IntN(share) {
			edits = append(edits, row(i))
		}
		tree = update(t, tree, cache.Through(store), edits, 2)
		m.apply(edits)
		checkTree(t, tree, m)
		must.Do(t, tree.Walk(t.Context(), func(h object.Hash, _ int) (bool, error) {
			data, err := cache.Get(t.Context(), h)
			if err == nil && object.Sum(data) != h {
				err = fmt.Errorf("node %s is not what it is called", h.Short())
			}
			return true, err
		}))
	}
}
