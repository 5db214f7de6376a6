package state

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/repo/object"
)

// TestDiffStopsCleanlyOnError checks that a large diff ends cleanly when the callback stops it, and when a
// node is missing. The earlier differences arrive in order, and no node is read after Diff has returned.
func TestDiffStopsCleanlyOnError(t *testing.T) {
	empty, store := emptyTree(t)
	var edits []Edit
	for i := range 20_000 {
		edits = append(edits, Edit{Key: fmt.Appendf(nil, "%06d", i), Value: fmt.Appendf(nil, "the value of row %d", i)})
	}
	tree := update(t, empty, store, edits, 1)
	errEnough := errors.New("enough")
	for _, most := range []int{1, parallelAfter - 1, parallelAfter, parallelAfter + 1, 3 * parallelAfter, 7000} {
		reads, seen := &readCounter{next: store, reads: map[object.Hash]int{}}, 0
		err := Diff(t.Context(), empty, New(reads, tree.Root()), func(key, _, _ []byte) error {
			if string(key) != string(edits[seen].Key) {
				t.Fatalf("difference %d is at %s", seen, key)
			}
			seen++
			if seen == most {
				return errEnough
			}
			return nil
		})
		if !errors.Is(err, errEnough) || seen != most {
			t.Errorf("%d differences, want %d; %v", seen, most, err)
		}
		clear(reads.reads) // the race detector reports any read that is still running
	}

	var last object.Hash
	must.Do(t, tree.Walk(t.Context(), func(h object.Hash, level int) (bool, error) {
		if level == 0 {
			last = h
		}
		return true, nil
	}))
	seen := 0
	err := Diff(t.Context(), empty, New(lackingStore{store, last}, tree.Root()), func(_, _, _ []byte) error { seen++; return nil })
	if !errors.Is(err, ErrNoNode) || seen < len(edits)*9/10 || seen == len(edits) {
		t.Errorf("without the last leaf there are %d differences of %d; %v", seen, len(edits), err)
	}
}

// TestDiffInParts diffs trees that differ densely in some ranges and sparsely in others, and compares the
// result with the models.
func TestDiffInParts(t *testing.T) {
	rng := random.New(t)
	empty, store := emptyTree(t)
	before := model{}
	for i := range 40_000 {
		before[fmt.Sprintf("row/%07d", 10*i)] = fmt.Sprintf("the value that row %d has had before", i)
	}
	a := update(t, empty, store, before.puts(), 2)
	for range tier.Rounds(t, 8) {
		after, b := maps.Clone(before), a
		var edits []Edit
		for from := 0; from < 400_000; {
			to, every := from+rng.IntN(100_000), 1+rng.IntN(2000)
			for n := from; n < min(to, 400_000); n += every {
				e := Edit{Key: fmt.Appendf(nil, "row/%07d", n), Value: fmt.Appendf(nil, "new %d", n), Delete: rng.IntN(3) == 0}
				after[string(e.Key)] = string(e.Value)
				if e.Delete {
					delete(after, string(e.Key))
				}
				edits = append(edits, e)
			}
			from = to + 10*rng.IntN(5000)
		}
		b = update(t, b, store, edits, 2)
		checkDiff(t, a, b, before, after)
		checkDiff(t, b, a, after, before)
		from, to := fmt.Appendf(nil, "row/%07d", rng.IntN(200_000)), fmt.Appendf(nil, "row/%07d", 200_000+rng.IntN(200_000))
		within := changes(t, a, b, Span{From: from, To: to})
		all := slices.DeleteFunc(changes(t, a, b, Span{}), func(line string) bool {
			return line < fmt.Sprintf("%q", from) || line >= fmt.Sprintf("%q", to)
		})
		if !slices.Equal(within, all) {
			t.Fatalf("%d differences from %s to %s, want %d", len(within), from, to, len(all))
		}
	}
}
