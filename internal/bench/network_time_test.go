package bench

import (
	"bytes"
	"flag"
	"fmt"
	"slices"
	"testing"

	"aergo/consensus/directory"
)

var networkRounds = flag.Int("network-rounds", 3, "how often BenchmarkNetworkTime measures each network")

// BenchmarkNetworkTime compares the processor time per row of four delegates with the engine instant and of
// four CometBFT validators. It needs an idle machine: under other load, fewer rows share the cost of a block.
//
//	go test -run '^$' -bench 'NetworkTime$' -benchtime 1x ./internal/bench -network-time 5s
func BenchmarkNetworkTime(b *testing.B) {
	program, peer := buildAergo(b), buildComet(b)
	for b.Loop() {
		r := newNetworkReport()
		r.measureProcessorTime(b, program, peer)

		var out bytes.Buffer
		r.processorTime(&out)
		fmt.Printf("%s", out.Bytes())
	}
}

// timeRound holds the processor time per row, in milliseconds, of four consecutive runs.
type timeRound struct{ single, gathered, defaults, tuned float64 }

// measureProcessorTime alternates between the networks, so that changes in the machine's speed affect all of
// them. Each run starts a new network.
func (r *networkReport) measureProcessorTime(b *testing.B, program, peer string) {
	own := func(load networkLoad) float64 {
		l := startCluster(b, program, networkValidators, settingsOf(directory.Instant)[0])
		defer l.Stop()
		if load.gathered {
			return runNetwork(b, l.withGatherers(b), load, 0).rowMillis
		}
		return runNetwork(b, l, load, 0).rowMillis
	}
	theirs := func(settings cometSettings) float64 {
		c := startComet(b, peer, networkValidators, settings)
		defer c.Stop()
		return runNetwork(b, c, networkLoads()[0], 0).rowMillis
	}

	for range *networkRounds {
		r.rounds = append(r.rounds, timeRound{
			single: own(networkLoads()[0]), defaults: theirs(cometDefaults()),
			gathered: own(gatheringLoad()), tuned: theirs(cometTuned()),
		})
	}
	r.roundsLoad = LoadAverage()
}

// processorTime writes the medians of the rounds, and the range of their ratios.
func (r *networkReport) processorTime(out *bytes.Buffer) {
	if len(r.rounds) == 0 {
		return
	}
	fmt.Fprintf(out, `
## Processor time

User and system time of all validators under as much load as they take, from the first submission until the last row is final,
divided by the rows. The networks take turns, each run on a new one; figures are the medians of %d rounds. A ratio is
CometBFT's time over aergo's in the same round.

| aergo, instant | peer | aergo, ms a row | peer, ms a row | ratio | lowest | highest |
|---|---|--:|--:|--:|--:|--:|
`, len(r.rounds))

	row := func(load string, peer cometSettings, pick func(timeRound) (ours, theirs float64)) {
		var own, other, ratios []float64
		for _, round := range r.rounds {
			ours, theirs := pick(round)
			own, other, ratios = append(own, ours), append(other, theirs), append(ratios, theirs/ours)
		}
		middle := func(all []float64) float64 { return slices.Sorted(slices.Values(all))[(len(all)-1)/2] }
		fmt.Fprintf(out, "| %s | %s | %.3f | %.3f | %.2f | %.2f | %.2f |\n",
			load, peer.name, middle(own), middle(other), middle(ratios), slices.Min(ratios), slices.Max(ratios))
	}
	row("one signature a row", cometDefaults(), func(t timeRound) (float64, float64) { return t.single, t.defaults })
	row("rows gathered", cometTuned(), func(t timeRound) (float64, float64) { return t.gathered, t.tuned })

	fmt.Fprintf(out, "\n`-bench 'NetworkTime$' -network-time %s` measures this table alone. Load when its run began: %s; when it ended: %s.\n",
		*networkTime, r.load, r.roundsLoad)
}
