package merges

import (
	"slices"
	"testing"

	"aergo/ops/exchange"
	"aergo/repo"
	"aergo/repo/object"
)

func TestDependentsAreCountedBeyondThoseListed(t *testing.T) {
	const later = 999
	m := repo.MergeResult{
		Excluded: slices.Repeat([]exchange.Exclusion{{Reason: object.ReasonFieldChanged}}, 1+later),
		Cells:    []repo.OpenCell{{Others: []exchange.Claim{{DependentCount: later, Dependents: make([]exchange.Claim, 100)}}}},
	}
	if n := countDependents(m); n != later {
		t.Errorf("%d changes wait with the first, want %d", n, later)
	}
}
