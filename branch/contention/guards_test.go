package contention_test

import (
	"errors"
	"testing"

	"aergo/branch/contention"
	"aergo/dtt"
)

func TestClaimsNameARowOfTheStage(t *testing.T) {
	s := parseStage("a.n=", "a.n=")
	s.Claimed = func(name dtt.Unit) (uint32, bool) { return 0, name == 1 }
	for unit, want := range map[dtt.Unit]error{1: nil, 2: contention.ErrClaim} {
		tree := dtt.Halves(dtt.Serial(1), dtt.Serial(1), []dtt.Claim{{Unit: unit}})
		if err := contention.NewCounter(tree, 4).Add(s); !errors.Is(err, want) {
			t.Errorf("unit %d: error is %v, want %v", unit, err, want)
		}
	}
}
