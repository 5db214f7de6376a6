package simulator_test

import (
	"flag"
	"testing"
	"time"

	"aergo/internal/test/random"
	"aergo/internal/test/simulator"
	"aergo/internal/test/tier"
)

// For long runs: go test ./internal/test/simulator -run TestSeedsViolateNoRuleAndRepeatExactly -v -seeds
// 10000 -timeout 2h.
var (
	seeds     = tier.Flag("seeds", 20, "clusters that TestSeedsViolateNoRuleAndRepeatExactly runs")
	engine    = flag.String("engine", "", "the one engine that TestSeedsViolateNoRuleAndRepeatExactly runs; empty for all")
	delegates = flag.Int("delegates", 0, "delegates of each cluster; 0 draws them from the seed")
	oracle    = flag.Bool("oracle", true, "compute every chain again")
	replay    = flag.Int("replay", 3, "every how many seeds one is run twice and compared")
)

// maxFailures is the number of failed seeds after which a run stops.
const maxFailures = 5

// eachEngine runs test for every engine, or only for the engine that the -engine flag names.
func eachEngine(t *testing.T, test func(t *testing.T, engine string)) {
	t.Helper()
	for _, name := range []string{"dpos", "instant", "unrotated", "raft"} {
		if *engine == "" || *engine == name {
			t.Run(name, func(t *testing.T) { test(t, name) })
		}
	}
}

func TestSeedsViolateNoRuleAndRepeatExactly(t *testing.T) {
	eachEngine(t, func(t *testing.T, engine string) { runSeeds(t, engine, seeds.For(t)) })
}

func runSeeds(t *testing.T, engine string, clusters int) {
	begin := time.Now()
	total, late, bySize := simulator.Report{}, 0, map[int]int{}
	replayed, active, worst, failed := 0, 0, 0.0, 0
	first := random.Seed(t)
	options := simulator.Options{Engine: engine, Delegates: *delegates, WithoutOracle: !*oracle}
	for i := 0; i < clusters && failed < maxFailures; i++ {
		seed := first + uint64(i)
		r := simulator.Run(seed, options)
		if len(r.Violations) > 0 {
			failed++
			t.Errorf("%s", r)
		}
		if i%*replay == 0 {
			if again := simulator.Run(seed, options); again.Trace != r.Trace {
				t.Errorf("seed %d: the second run differs: trace %s, then %s", seed, r.Trace, again.Trace)
			}
			replayed++
		}
		total.Slots += r.Slots
		total.Final += r.Final
		total.Events += r.Events
		total.Messages += r.Messages
		total.Restarts += r.Restarts
		total.Convicted += r.Convicted
		total.Certified += r.Certified
		bySize[r.RoundSlots-1]++
		if r.Late {
			late++
		}
		if r.Excuse > 0 {
			active++
		}
		worst = max(worst, r.ResumedSlots/float64(r.RoundSlots))
	}
	t.Logf("seeds %d to %d in %.0f s, %d of them run twice", first, first+uint64(clusters)-1, time.Since(begin).Seconds(), replayed)
	t.Logf("clusters by number of delegates: %v", bySize)
	t.Logf("%d slots, %d blocks final, %d events, %d messages, %d restarts, %d convicted, %d certificates",
		total.Slots, total.Final, total.Events, total.Messages, total.Restarts, total.Convicted, total.Certified)
	if engine != "dpos" {
		t.Logf("progress after healing at the latest after %.1f rounds of slots", worst)
		return
	}
	t.Logf("progress after healing within two whole rounds but in %d clusters of %d that had an excuse; at the latest after %.1f rounds",
		late, active, worst)
}

// TestRareSeedsThatOnceFailedViolateNoRule runs the seeds that once exposed a violation which thousands of
// other seeds missed.
func TestRareSeedsThatOnceFailedViolateNoRule(t *testing.T) {
	for seed, rule := range map[uint64]string{
		4000: "equal heads, one of them late to some, are chosen between without another block",
	} {
		if r := simulator.Run(seed, simulator.Options{}); len(r.Violations) > 0 {
			t.Errorf("%s:\n%s", rule, r)
		}
	}
	if r := simulator.Run(61, simulator.Options{Engine: "instant"}); len(r.Violations) > 0 {
		t.Errorf("a delegate that wastes the turns that are yielded to it keeps no other from returning:\n%s", r)
	}
	if r := simulator.Run(12019435940381478002, simulator.Options{Engine: "raft"}); len(r.Violations) > 0 {
		t.Errorf("a delegate attests the last block of its era before it can continue from a snapshot:\n%s", r)
	}
}

// TestClustersOfSeveralSizesTolerateMaximumFaults runs clusters of 4, 7, 10 and 21 delegates, each with as
// many faulty delegates as it tolerates. TestLongClustersOfOtherSizesTolerateMaximumFaults runs the sizes in
// between.
func TestClustersOfSeveralSizesTolerateMaximumFaults(t *testing.T) { runSizes(t, 4, 7, 10, 21) }

func runSizes(t *testing.T, sizes ...int) {
	t.Helper()
	for _, n := range sizes {
		r := simulator.Run(uint64(1000+n), simulator.Options{Delegates: n, Faults: n})
		t.Logf("%s", r)
		if len(r.Violations) > 0 {
			t.Fail()
		}
	}
}

// TestHonestClustersViolateNoRule runs clusters in which all delegates are honest, and only the network, the
// clocks and the disks misbehave.
func TestHonestClustersViolateNoRule(t *testing.T) {
	eachEngine(t, func(t *testing.T, engine string) {
		clusters := 3
		if engine == "dpos" {
			clusters = 20
		}
		for seed := range uint64(tier.Rounds(t, clusters)) {
			if r := simulator.Run(seed, simulator.Options{Engine: engine, Faults: -1}); len(r.Violations) > 0 || r.Convicted > 0 {
				t.Errorf("%s", r)
			}
		}
	})
}
