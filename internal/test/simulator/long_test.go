//go:build long

package simulator_test

import (
	"testing"

	"aergo/internal/test/random"
	"aergo/internal/test/simulator"
)

// TestMoreSeedsViolateNoRuleAndRepeatExactly runs more clusters than the ordinary test run has time for.
func TestMoreSeedsViolateNoRuleAndRepeatExactly(t *testing.T) {
	*replay = 10
	eachEngine(t, func(t *testing.T, engine string) {
		clusters := 40 // engines without slots send several times as many messages
		if engine == "dpos" {
			clusters = 400
		}
		runSeeds(t, engine, max(clusters, seeds.For(t)))
	})
}

func TestLongClustersOfOtherSizesTolerateMaximumFaults(t *testing.T) {
	runSizes(t, 5, 6, 8, 9, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20)
}

// TestHundredDelegatesTolerate33FaultyOnes runs clusters of 100, of which 33 have stopped or misbehave. It
// takes minutes, so its name keeps it out of make long.
func TestHundredDelegatesTolerate33FaultyOnes(t *testing.T) {
	for _, engine := range []string{"dpos", "instant"} {
		for _, faults := range []string{"stopped", "mixed"} {
			t.Run(engine+"/"+faults, func(t *testing.T) {
				options := simulator.Options{Engine: engine, Delegates: 100, Faults: 33, StormSlots: 100, AllSilent: faults == "stopped"}
				r := simulator.Run(random.Seed(t), options)
				t.Log(r)
				if len(r.Violations) > 0 {
					t.Fail()
				}
			})
		}
	}
}
