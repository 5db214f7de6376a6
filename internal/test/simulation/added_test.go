package simulation

import (
	"testing"

	"aergo/internal/test/exempt"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
)

var addedHistories = tier.Flag("added", 14, "how many histories with tables from aergo add to play")

// TestHistoriesWithAddedTables spends half of its steps on tables whose key is guessed or hidden.
func TestHistoriesWithAddedTables(t *testing.T) {
	exemptions := exempt.NewCounter(t)
	random.Each(t, addedHistories.For(t), func(t *testing.T, seed uint64) {
		t.Parallel()
		edits := addedTableFamily().operations
		plan := drawPlan(seed, edits, edits, exchangeFamily().operations, decisionFamily().operations)
		result, err := Play(t.Context(), plan, Options{Exemptions: exemptions})
		must.Do(t, err)
		if result.Promise != "" && *shrinks {
			result, err = Shrink(t.Context(), result, Options{})
			must.Do(t, err)
		}
		if result.Promise != "" {
			t.Fatalf("AERGO_SEED=%d with -added 1 fails:\n%s", seed, result.Script)
		}
	})
}
