package optimistic

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"aergo/dtt"
	"aergo/internal/test/must"
)

// While the first transaction is slow, later ones run only a limited distance ahead of it. Their workers then
// sleep, and wake when it has finished.
func TestWorkersRunLimitedDistanceAheadOfSlowTransaction(t *testing.T) {
	const workers, n = 3, 1000
	e := New[dtt.Unit, uint64](sumLedger{})
	var ran atomic.Int64
	woken, once := make(chan struct{}), sync.Once{}
	err := e.Run(t.Context(), newPool(t, workers), n, func(_ context.Context, tx int, _ *View[dtt.Unit, uint64]) error {
		switch tx {
		case 0:
			for e.scheduler.sleepers.Load() < workers-1 {
				runtime.Gosched()
			}
			if got := ran.Load(); got != workers*initialWindow/windowSteps-1 {
				t.Errorf("%d transactions ran ahead", got)
			}
		case n - 2: // blocks until another worker runs the last one
			<-woken
		case n - 1:
			once.Do(func() { close(woken) })
		}
		ran.Add(1)
		return nil
	})
	must.Do(t, err)
}

// As long as no speculation has failed, the distance that transactions may run ahead grows, up to a bound.
func TestRunAheadWithTrust(t *testing.T) {
	const n = 1000
	e := New[dtt.Unit, uint64](sumLedger{})
	var ran atomic.Int64
	err := e.Run(t.Context(), newPool(t, 2), n, func(_ context.Context, tx int, _ *View[dtt.Unit, uint64]) error {
		if tx == 300 {
			// The other worker may still be asleep from earlier. Wait until it has woken, run as far ahead as
			// it may, and gone to sleep again.
			for e.scheduler.sleepers.Load() == 0 || ran.Load() < 350 {
				runtime.Gosched()
			}
			if got := ran.Load(); got > 450 {
				t.Errorf("%d transactions ran", got)
			}
		}
		ran.Add(1)
		return nil
	})
	must.Do(t, err)
}

// Repeated reads of a unit return the same value, and are recorded as one read.
func TestRepeatedReadsOfUnitAreRecordedOnce(t *testing.T) {
	for _, units := range []dtt.Unit{3, 3 * maxLinear} {
		e := New[dtt.Unit, uint64](sumLedger{})
		err := e.Run(t.Context(), newPool(t, 1), 1, func(_ context.Context, _ int, v *View[dtt.Unit, uint64]) error {
			for i := range 4 * units {
				value, err := v.Read(i % units)
				if want, _ := (sumLedger{}).Load(i % units); err != nil || value != want {
					t.Errorf("read %d, %v", value, err)
				}
			}
			if got := len(v.reads.entries); got != int(units) {
				t.Errorf("%d reads of %d units", got, units)
			}
			return nil
		})
		must.Do(t, err)
	}
}

// An engine reuses its memory: running a similar block again allocates only the little that the pool needs.
func TestMemoryIsKept(t *testing.T) {
	const n = 2000
	pool, e := newPool(t, 1), New[dtt.Unit, uint64](sumLedger{})
	run := func() {
		err := e.Run(t.Context(), pool, n, func(_ context.Context, tx int, v *View[dtt.Unit, uint64]) error {
			value, err := v.Read(dtt.Unit(tx % 700))
			v.Write(dtt.Unit(tx%900), value)
			v.Delta(1000, 1)
			return err
		})
		must.Do(t, err)
	}
	for range 12 {
		run()
	}
	if got := testing.AllocsPerRun(5, run); got > 40 {
		t.Errorf("%v allocations for %d transactions", got, n)
	}
}
