package simulator_test

import (
	"maps"
	"slices"
	"testing"

	"aergo/internal/test/random"
	"aergo/internal/test/simulator"
	"aergo/internal/test/tier"
)

var economies = tier.Flag("economies", 10, "clusters that TestEconomiesViolateNoRuleUnderFaults runs")

// TestEconomiesViolateNoRuleUnderFaults runs networks with stakes, fees and rewards through crashes,
// partitions, double signing and broken governors. Even seeds use the engine dpos, and odd seeds use instant.
func TestEconomiesViolateNoRuleUnderFaults(t *testing.T) {
	first, total, failed := random.Seed(t), simulator.Tally{}, 0
	var governors simulator.Governors
	for i := 0; i < economies.For(t) && failed < maxFailures; i++ {
		seed := first + uint64(i)
		engine := [...]string{"dpos", "instant"}[seed%2]
		r, tally := simulator.RunGoverned(seed, engine, &governors)
		if len(r.Violations) > 0 {
			failed++
			t.Errorf("%s: %s", engine, r)
		}

		total["seeds"]++
		total["crashes"] += r.Restarts
		total["final blocks"] += int(r.Final)
		for name, n := range tally {
			total[name] += n
		}
	}
	for _, name := range slices.Sorted(maps.Keys(total)) {
		t.Logf("%8d %s", total[name], name)
	}
}
