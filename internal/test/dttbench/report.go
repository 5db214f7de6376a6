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
	b.WriteString("| load | tree | published tree | the same with 8 workers, by its shape | optimistic |\n|---|--:|--:|--:|--:|\n")
	for _, r := range results {
		times := func(e Engine) float64 { return float64(r.Best[Serial]) / float64(max(r.Best[e], 1)) }
		fmt.Fprintf(&b, "| %s | %.2f | %.2f | %.2f | %.2f |\n", r.Load, times(Tree), times(Published), r.Eight, times(Optimistic))
	}
	return b.String()
}
