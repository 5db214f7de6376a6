package simulation

import (
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/repo/editions"
)

var linkedHistories = tier.Flag("linked", 14, "how many histories of linked ledgers to play")

func TestLinkedLedgers(t *testing.T) {
	t.Parallel()
	opts := Options{Stage: &Stage{}}
	defer func() { must.Do(t, opts.Stage.Close()) }()

	played, commands := map[string]int{}, 0
	random.Each(t, linkedHistories.For(t), func(t *testing.T, seed uint64) {
		result, err := Play(t.Context(), NewLinkedPlan(seed), opts)
		must.Do(t, err)
		if result.Promise != "" {
			result, err = Shrink(t.Context(), result, opts)
			must.Do(t, err)
			t.Fatalf("AERGO_SEED=%d with -linked 1 fails, and shrinks to:\n%s", seed, result.Script)
		}
		for name, count := range result.Played {
			played[name] += count
		}
		commands += result.Commands
	})
	t.Logf("%d commands; operations that were carried out: %v", commands, played)
}

// A forced reset drops a payment that has arrived, or a split.
func TestAChangedSupplyIsFound(t *testing.T) {
	t.Parallel()
	opts := Options{Stage: &Stage{}, Wrap: func(r repo.API) repo.API { return forcedReset{r} }}
	defer func() { must.Do(t, opts.Stage.Close()) }()

	for steps, want := range map[string]string{
		"north:move north:commit south:relay east:relay north:reset": "supply",
		"north:split north:reset north:reset":                        "rows",
	} {
		plan := Plan{Edition: editions.Latest, StaysOpen: true, IsLinked: true}
		for _, step := range strings.Fields(steps) {
			at, operation, _ := strings.Cut(step, ":")
			plan.Steps = append(plan.Steps, Step{at, operation, 1})
		}
		result, err := Play(t.Context(), plan, opts)
		must.Do(t, err)
		if result.Promise != want {
			t.Errorf("broken promise %q, want %q:\n%s", result.Promise, want, result.Script)
		}
	}
}
