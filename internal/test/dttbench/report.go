package dttbench

import (
	"context"
	"fmt"
	"strings"
	"time"

	"aergo/internal/test/workload"
)

// Result is what the blocks of a load took.
type Result struct {
	Load string
	Best map[Engine]time.Duration
	// Eight is how many times as fast as one worker eight are, by the shape of the published
	// trees: work alone, added up along the schedule.
	Eight float64
}

// Measure runs the blocks of a load by every engine, in turns, for about so long in all. Whatever
// else the machine does makes a run slower, never faster, so the best run counts.
func Measure(ctx context.Context, load workload.Load, long time.Duration) (Result, error) {
	r := Result{Load: load.Name, Best: map[Engine]time.Duration{}}
	perMicrosecond := workload.PerMicrosecond()
	var beds []*fixture
	work, makespan := uint64(0), uint64(0)
	for _, block := range load.Blocks {
		b, err := newBed(ctx, block, perMicrosecond)
		if err != nil {
			return r, fmt.Errorf("%s: %w", load.Name, err)
		}
		beds = append(beds, b)
		work += b.published.Work(b.costs)
		makespan += b.published.Makespan(b.costs, 8)
	}
	r.Eight = float64(max(work, 1)) / float64(max(makespan, 1))
	w := newWorkshop()
	defer w.pool.Close()
	for start := time.Now(); len(r.Best) == 0 || time.Since(start) < long; {
		for _, e := range Engines() {
			sum := time.Duration(0)
			for _, b := range beds {
				took, err := b.time(func() error { return w.run(ctx, e, b) })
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

// Table returns results as a table in Markdown: how many times as fast as serial execution.
func Table(results []Result) string {
	var b strings.Builder
	b.WriteString("| load | tree | published tree | the same with 8 workers, by its shape | optimistic | go-block-stm | cosmos-sdk | bor |\n|---|--:|--:|--:|--:|--:|--:|--:|\n")
	for _, r := range results {
		fmt.Fprintf(&b, "| %s |", r.Load)
		times := func(e Engine) float64 { return float64(r.Best[Serial]) / float64(max(r.Best[e], 1)) }
		for _, x := range append([]float64{times(Tree), times(Published), r.Eight, times(Optimistic)}, elsewhere(r.Load)...) {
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

// elsewhere returns how many times as fast as serial execution go-block-stm
// (crypto-org-chain), the blockstm of cosmos-sdk and bor (maticnetwork) were with two workers on
// another machine, for a block of 10,000 transfers of 10 microseconds; 0 where that is not known.
func elsewhere(load string) []float64 {
	millis, known := map[string][4]float64{ // serial first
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
