package optimistic

import (
	"context"
	"fmt"
	"testing"

	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/internal/test/workload"
)

// openingLedger is a ledger that holds the initial state of the workload's machine.
type openingLedger struct{ sumLedger }

func (openingLedger) Load(u dtt.Unit) (uint64, error) { return workload.Opening(u), nil }

// BenchmarkRun runs blocks of 10,000 transactions with 0 and 10 microseconds of work each. Package compare
// benchmarks the engine against others.
func BenchmarkRun(b *testing.B) {
	const n = 10_000
	loads, err := workload.Standard(n)
	must.Do(b, err)
	perMicrosecond := workload.PerMicrosecond()
	for _, work := range []int{0, 10} {
		for _, l := range loads {
			for _, workers := range []int{1, 2} {
				b.Run(fmt.Sprintf("%s/%dus/%d", l.Name, work, workers), func(b *testing.B) {
					m := workload.NewMachine(l.Blocks[0], work*perMicrosecond)
					pool, e := newPool(b, workers), New[dtt.Unit, uint64](openingLedger{})
					for b.Loop() {
						err := e.Run(b.Context(), pool, n, func(_ context.Context, tx int, v *View[dtt.Unit, uint64]) error { return m.RunOn(tx, v) })
						must.Do(b, err)
					}
					b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*n), "ns/tx")
				})
			}
		}
	}
}
