package replica

import (
	"testing"
	"testing/synctest"
	"time"

	"aergo/internal/test/must"
)

const year = 365 * 24 * time.Hour

// TestDelegateWithClockAheadFinalizesNoFutureBlock sets the clock of one of four delegates a year ahead. None
// of its blocks may become final, and the other delegates must include the submissions that it has accepted.
func TestDelegateWithClockAheadFinalizesNoFutureBlock(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.member("d3").skew = year
		w.startAll()
		for i, k := range []string{"a", "b", "c", "d"} {
			w.member("d3").submit(k)
			w.awaitAgreement(i + 2)
		}

		head, err := w.member("d0").repo.Resolve(t.Context(), "master")
		must.Do(t, err)
		if at := time.UnixMilli(int64(head.TimeMillis)); at.After(time.Now()) {
			t.Errorf("a block of %v is final at %v", at, time.Now())
		}
	})
}

// TestDelegateWithClockBehindAppliesFinalBlocks sets the clock of one of four delegates a year back, so that
// all blocks seem to it to come from the future. It must still apply the final blocks.
func TestDelegateWithClockBehindAppliesFinalBlocks(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.member("d3").skew = -year
		w.startAll()
		w.member("d0").submit("a")
		w.awaitAgreement(2)

		w.member("d3").stop()
		w.member("d0").submit("b")
		w.member("d3").start()
		w.awaitAgreement(3)
	})
}

// TestDelegateAheadWasNotHeard submits a row to a delegate whose clock is a year ahead, while the other
// delegates are offline. They will never accept its blocks, so the submission itself must reach them when
// they return.
func TestDelegateAheadWasNotHeard(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.member("d3").skew = year
		w.startAll()

		others := w.names[:3]
		for _, name := range others {
			w.member(name).stop()
		}
		w.member("d3").submit("a")
		synctest.Wait()
		for _, name := range others {
			w.member(name).start()
		}
		w.awaitAgreement(2)
	})
}
