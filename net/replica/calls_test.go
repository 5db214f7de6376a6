package replica

import (
	"slices"
	"testing"

	"aergo/repo/object"
)

// TestCallsFollowTheFork sorts a call that was in blocks of two forks. It is executed again while neither
// counts, and only then.
func TestCallsFollowTheFork(t *testing.T) {
	one, other := object.Hash{1}, object.Hash{2}
	among := func(all ...object.Hash) func(object.Hash) bool {
		return func(h object.Hash) bool { return slices.Contains(all, h) }
	}
	var q callQueue
	x := &call{done: make(chan error, 1)}
	q.placeIn([]*call{x}, one)
	for _, step := range []struct {
		name           string
		final, counts  func(object.Hash) bool
		waits, settled bool
	}{
		{"its block counts", among(), among(one), false, false},
		{"another fork is longer", among(), among(), true, false},
		{"the first fork is longer again", among(), among(one), false, false},
		{"its block is final", among(one), among(), false, true},
	} {
		if settled := q.sort(step.final, step.counts); settled != step.settled || q.any() != step.waits {
			t.Errorf("%s: settled %v, waits %v", step.name, settled, q.any())
		}
	}
	if all := q.settled(); len(all) != 1 || all[0] != x {
		t.Errorf("%d calls are settled", len(all))
	}

	q.placeIn([]*call{x}, one)
	q.sort(among(), among())
	q.placeIn(q.take(), other)
	q.lost(other) // the engine has refused it
	if !q.any() {
		t.Error("a call in a block that was refused does not wait")
	}
	if q.withdraw(x) {
		t.Error("a call counts as never made, though a block of a fork has it")
	}
}
