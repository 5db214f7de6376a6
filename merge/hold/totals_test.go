package hold_test

import (
	"flag"
	"testing"

	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/internal/test/totals"
	"aergo/repo/editions"
)

var (
	histories = tier.Flag("histories", 1000, "how many random histories to play of each trade")
	steps     = flag.Int("steps", 36, "the length of a random history")
)

// withoutSides is a world in which nobody pushes, or chooses a side for a whole merge.
type withoutSides struct{ *world }

func (w withoutSides) Actions() []totals.Action { return w.world.Actions()[:3] }

func enumerate(t *testing.T, length int) {
	for _, trade := range totals.Trades() {
		t.Run(trade.Name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, editions.Latest, trade.Start)
			for _, tally := range []totals.Tally{
				totals.Enumerate(withoutSides{w}, w.save, trade, length), totals.Enumerate(w, w.save, trade, length-1),
			} {
				t.Logf("%d histories", tally.Histories)
				if tally.Wrong > 0 || tally.Histories == 0 {
					t.Errorf("%d of %d histories are wrong: %v", tally.Wrong, tally.Histories, tally.Shortest)
				}
			}
		})
	}
}

func TestAllShortHistoriesKeepTheirTotals(t *testing.T) {
	if testing.Short() {
		enumerate(t, 4)
	} else {
		enumerate(t, 5)
	}
}

func TestRandomHistoriesKeepTheirTotals(t *testing.T) {
	first, count := random.Seed(t), histories.For(t)
	for _, trade := range totals.Trades() {
		t.Run(trade.Name, func(t *testing.T) {
			t.Parallel()
			start := newWorld(t, editions.Latest, trade.Start)
			for n := uint64(0); n < uint64(count) && !t.Failed(); n++ {
				if err := totals.PlayRandom(start.fork, trade, *steps, first+n); err != nil {
					t.Error(err)
				}
			}
		})
	}
}
