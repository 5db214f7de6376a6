package statemachine

import (
	"testing"

	"aergo/branch"
	"aergo/repo/object"
)

// Lowercase letters stand for batches that this node has accepted, and uppercase letters for batches of other
// nodes. A batch that has not been relayed yet must not overtake the batches accepted before it.
func TestBatchesKeepTheOrderOfTheirReceipts(t *testing.T) {
	t.Parallel()
	batches := func(letters string) (all []*branch.AcceptedBatch) {
		for _, letter := range []byte(letters) {
			all = append(all, &branch.AcceptedBatch{Batch: branch.Batch{ID: object.Hash{letter}}})
		}
		return all
	}

	for _, c := range [][3]string{
		{"ab", "a", "ab"}, {"abcd", "XbYcZ", "aXbYcZd"}, {"ab", "X", "abX"}, {"abc", "cXa", "abcX"}, {"", "XY", "XY"},
	} {
		var got []byte
		for _, a := range mergeByArrival(batches(c[0]), batches(c[1])) {
			got = append(got, a.Batch.ID[0])
		}
		if string(got) != c[2] {
			t.Errorf("accepted %q and relayed %q come as %q", c[0], c[1], got)
		}
	}
}
