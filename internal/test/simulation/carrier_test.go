package simulation

import (
	"testing"

	"aergo/internal/test/gitserver"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
)

var carriedHistories = tier.Flag("carried", 1, "how many histories to play with the hub in a git remote, and in a site")

// TestHistoriesInCarriers is apart from TestHistories because each look at the hub starts git several times.
func TestHistoriesInCarriers(t *testing.T) {
	random.Each(t, carriedHistories.For(t), func(t *testing.T, seed uint64) {
		t.Parallel()
		plan := NewPlan(seed)
		if seed%2 == 1 {
			plan = drawPlan(seed, editFamily().operations, exchangeFamily().operations, eraseFamily().operations)
		}
		plan.Steps = plan.Steps[:tier.Rounds(t, len(plan.Steps))]
		for _, carrier := range gitserver.Carriers() {
			plan.IsInStore, plan.Carrier = true, carrier
			result, err := Play(t.Context(), plan, Options{})
			must.Do(t, err)
			if result.Promise != "" {
				t.Fatalf("AERGO_SEED=%d with -carried 1 fails:\n%s", seed, result.Script)
			}
		}
	})
}
