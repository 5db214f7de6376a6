package dttbench

import (
	"context"
	"fmt"
	"strings"
	"time"

	"aergo/internal/test/workload"
)

// Result holds the best time of each engine for the blocks of one workload.
type Result struct {
	Load string
	Best map[Engine]time.Duration
	// Eight is the theoretical speedup of eight workers over one worker. It is computed from the shape of the
	// trees that the engine [Published] runs, and counts only the transactions' work along the schedule.
	Eight float64
}

// Measure runs the blocks of load with each engine in turn, for about total overall. Other activity on the
// machine can only slow a run down, so the best run counts.
func Measure(ctx context.Context, load workload.Load, total time.Duration) (Result, error) {
	r := Result{Load: load.Name, Best: map[Engine]time.Duration{}}
	perMicrosecond := workload.PerMicrosecond()
	var fixtures []*fixture
	work, makespan := uint64(0), uint64(0)
	for _, block := range load.Blocks {
		b, err := newFixture(ctx, block, perMicrosecond)
		if err != nil {
			return r, fmt.Errorf("%s: %w", load.Name, err)
		}
		fixtures = append(fixtures, b)
		work += b.published.Work(b.costs)
		makespan += b.published.Makespan(b.costs, 8)
	}
	r.Eight = float64(max(work, 1)) / float64(max(makespan, 1))
	w := newEngineCache()
	defer w.pool.Close()
	for start := time.Now(); len(r.Best) == 0 || time.Since(start) < total; {
		for _, e := range Engines() {
			sum := time.Duration(0)
			for _, b := range fixtures {
				took, err := b.timeRun(func() error { return w.run(ctx, e, b) })
				if err != nil {
					return r, fmt.Errorf("%s, %s: %w", load.Name, e, err)
				}
				sum += took
			}
			if best, ran := r.Best[e]; !ran || sum < best {
				r.Best[e] = sum
			}
		}
	}
	return r, nil
}

// Table formats results as a Markdown table of speedups over serial execution.
func Table(results []Result) string {
	var b strings.Builder
	b.WriteString("| load | tree | published tree | the same with 8 workers, by its shape | optimistic | go-block-stm | cosmos-sdk | bor |\n|---|--:|--:|--:|--:|--:|--:|--:|\n")
	for _, r := range results {
		fmt.Fprintf(&b, "| %s |", r.Load)
		times := func(e Engine) float64 { return float64(r.Best[Serial]) / float64(max(r.Best[e], 1)) }
		for _, x := range append([]float64{times(Tree), times(Published), r.Eight, times(Optimistic)}, referenceSpeedups(r.Load)...) {
			if x == 0 {
				b.WriteString(" |")
			} else {
				fmt.Fprintf(&b, " %.2f |", x)
			}
		}
		b.WriteByte('\n')
	}
	return b.String()
}

// referenceSpeedups returns the speedups over serial execution of go-block-stm (crypto-org-chain), the
// blockstm of cosmos-sdk, and bor (maticnetwork). They were measured with two workers on another machine, for
// a block of 10,000 transfers of 10 microseconds each. A speedup of 0 is unknown.
func referenceSpeedups(load string) []float64 {
	millis, known := map[string][4]float64{ // the serial time comes first
		workload.NoConflict: {108, 202, 232, 96},
		"uniform 10k":       {111, 145, 154, 155},
		"zipf 10k":          {106, 255, 182, 404},
		"100 hot":           {105, 136, 93, 280},
		"2 hot":             {103, 556, 311, 328},
	}[load]
	if !known {
		return make([]float64, 3)
	}
	return []float64{millis[0] / millis[1], millis[0] / millis[2], millis[0] / millis[3]}
}
