package simulation

import (
	"maps"
	"slices"
	"testing"

	"aergo/internal/test/exempt"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
)

var paidHistories = tier.Flag("paid", 7, "how many histories of a network with fees to play")

func TestPaidHistories(t *testing.T) {
	t.Parallel()
	played := map[string]int{}
	exemptions := exempt.NewCounter(t)
	random.Each(t, paidHistories.For(t), func(t *testing.T, seed uint64) {
		result, err := Play(t.Context(), NewPaidPlan(seed), Options{Exemptions: exemptions})
		must.Do(t, err)
		if result.Promise != "" {
			result, err = Shrink(t.Context(), result, Options{})
			must.Do(t, err)
			t.Fatalf("AERGO_SEED=%d with -paid 1 fails, and shrinks to:\n%s", seed, result.Script)
		}
		for name, count := range result.Played {
			played[name] += count
		}
	})

	for _, name := range slices.Sorted(maps.Keys(played)) {
		t.Logf("operation %s: %d", name, played[name])
	}
}
