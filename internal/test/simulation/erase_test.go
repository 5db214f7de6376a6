package simulation

import (
	"slices"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
)

var erasedHistories = tier.Flag("erased", 7, "how many histories with many erasures to play")

// TestErasedHistories adds erasures, and pulls between colleagues before them, to ordinary histories.
func TestErasedHistories(t *testing.T) {
	random.Each(t, erasedHistories.For(t), func(t *testing.T, seed uint64) {
		t.Parallel()
		plan := NewPlan(seed)
		for at := len(plan.Steps) - 4; at > 8; at -= 6 {
			s := plan.Steps[at]
			plan.Steps = slices.Insert(plan.Steps, at, Step{s.Person, "pull-from-peer", s.Seed}, Step{people[0], "erase", s.Seed})
		}
		result, err := Play(t.Context(), plan, Options{})
		must.Do(t, err)
		if result.Promise != "" {
			result, err = Shrink(t.Context(), result, Options{})
			must.Do(t, err)
			t.Fatalf("AERGO_SEED=%d with -erased 1 fails, and shrinks to:\n%s", seed, result.Script)
		}
	})
}
