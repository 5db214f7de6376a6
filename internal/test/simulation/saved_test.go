package simulation

import (
	"testing"

	"aergo/internal/test/exempt"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
)

var savedHistories = tier.Flag("saved", 7, "how many histories with saved files to play")

// TestHistoriesWithSavedFiles lets the saved versions of a file meet erasures or one other feature. They
// rarely do in TestHistories.
func TestHistoriesWithSavedFiles(t *testing.T) {
	exemptions := exempt.NewCounter(t)
	random.Each(t, savedHistories.For(t), func(t *testing.T, seed uint64) {
		t.Parallel()
		var common []operation
		all := families()
		for _, f := range all {
			if f.isCommon {
				common = append(common, f.operations...)
			}
		}
		other := []family{eraseFamily(), all[seed/2%uint64(len(all))]}[seed%2]
		plan := drawPlan(seed, common, layoutFamily().operations, workingFileFamily().operations, other.operations)
		result, err := Play(t.Context(), plan, Options{Exemptions: exemptions})
		must.Do(t, err)
		if result.Promise != "" && *shrinks {
			result, err = Shrink(t.Context(), result, Options{})
			must.Do(t, err)
		}
		if result.Promise != "" {
			t.Fatalf("AERGO_SEED=%d with -saved 1 fails:\n%s", seed, result.Script)
		}
	})
}
