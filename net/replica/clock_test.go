package replica

import (
	"testing"
	"testing/synctest"
	"time"

	"aergo/internal/test/must"
)

const year = 365 * 24 * time.Hour

// TestDelegateAhead has one of four delegates date its blocks a year ahead. None of them becomes final, and
// the others take over what it has accepted.
func TestDelegateAhead(t *testing.T) {
	inOwnTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.member("d3").skew = year
		w.begin()
		for i, k := range []string{"a", "b", "c", "d"} {
			w.member("d3").submit(k)
			w.agree(i + 2)
		}

		head, err := w.member("d0").repo.Resolve(t.Context(), "master")
		must.Do(t, err)
		if at := time.UnixMilli(int64(head.TimeMillis)); at.After(time.Now()) {
			t.Errorf("a block of %v is final at %v", at, time.Now())
		}
	})
}

// TestDelegateBehind has one of four delegates take all blocks for ones of the future. It gets what is final.
func TestDelegateBehind(t *testing.T) {
	inOwnTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.member("d3").skew = -year
		w.begin()
		w.member("d0").submit("a")
		w.agree(2)

		w.member("d3").stop()
		w.member("d0").submit("b")
		w.member("d3").start()
		w.agree(3)
	})
}

// TestDelegateAheadWasNotHeard has it accept a row while the others are away. No block of its own will ever
// bring them that.
func TestDelegateAheadWasNotHeard(t *testing.T) {
	inOwnTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.member("d3").skew = year
		w.begin()

		others := w.names[:3]
		for _, name := range others {
			w.member(name).stop()
		}
		w.member("d3").submit("a")
		synctest.Wait()
		for _, name := range others {
			w.member(name).start()
		}
		w.agree(2)
	})
}
