package cellwise

import (
	"slices"
	"testing"

	"aergo/branch"
	"aergo/repo/object"
)

// A merge may need only part of a run of exclusions, because the target has decided the rest. Each
// transaction must keep its own exclusion.
func TestPartOfARunKeepsItsOwnReasons(t *testing.T) {
	batch, block := branch.Batch{ID: object.Hash{1}}, branch.Block{ID: object.Hash{2}}
	entry := object.Entry{
		Batch: batch.ID,
		Runs: []object.Run{
			{First: 0, Count: 1, Verdict: object.VerdictPartial},
			{First: 1, Count: 1, Verdict: object.VerdictApplied},
			{First: 2, Count: 3, Verdict: object.VerdictExcluded},
		},
		Excluded: []object.Exclusion{
			{Index: 0, Reason: object.ReasonFieldChanged},
			{Index: 2, Reason: object.ReasonInherited, Block: object.Hash{3}},
			{Index: 3, Reason: object.ReasonFieldChanged},
			{Index: 4, Reason: object.ReasonInherited, Block: object.Hash{4}},
		},
	}
	decidedIn := map[uint64]object.Hash{2: {3}, 3: block.ID, 4: {4}}

	for _, wanted := range []object.Run{{First: 2, Count: 3}, {First: 2, Count: 1}, {First: 3, Count: 2}, {First: 4, Count: 1}} {
		spans := DecidedBy(block, batch, &entry, []object.Run{wanted})
		if len(spans) != int(wanted.Count) {
			t.Fatalf("%v: got %d spans", wanted, len(spans))
		}
		slices.Reverse(spans)
		for i, s := range spans {
			if index := wanted.First + uint64(i); s.First != index || s.Block != decidedIn[index] {
				t.Errorf("%v: transaction %d has the exclusion of %d, from block %s", wanted, index, s.First, s.Block.Short())
			}
		}
	}
}
