package replica

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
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

func (m *member) now() time.Time { return time.Now().Add(time.Duration(m.clockError.Load())) }

func (m *member) report() (Report, map[string]Report) {
	s, err := m.node.Status(m.w.t.Context())
	must.Do(m.w.t, err)
	return s.Report, s.Reports
}

// TestDelegateVotesAgainOnceItsClockIsRight sets a clock wrong for 15 seconds while the network works.
// Afterwards the network must do without another delegate.
func TestDelegateVotesAgainOnceItsClockIsRight(t *testing.T) {
	onEachEngine(t, func(t *testing.T, engine string) {
		w := newWorldWithEngine(t, engine, 4)
		w.startAll()
		first, wrong, rows := w.member("d0"), w.member("d3"), 1
		write := func() {
			rows++
			first.submitFinal("d0", repotest.PutLine(fmt.Sprint(rows), 1))
		}
		for _, c := range []struct {
			offset   time.Duration
			restarts bool
		}{{time.Hour, false}, {-time.Hour, false}, {time.Hour, true}} {
			write()
			w.awaitAgreement(rows)
			w.pass(time.Second)
			began := time.Now()
			wrong.clockError.Store(int64(c.offset))
			if c.restarts {
				wrong.stop()
				wrong.start()
			}
			for time.Since(began) < 15*time.Second {
				w.pass(3 * time.Second)
				write()
			}

			own, _ := wrong.report()
			_, others := first.report()
			seen := others[string(wrong.id)]
			if own.Silence != WrongClock || seen.Silence != WrongClock || seen.LastVote.After(began) ||
				own.Offset.Round(time.Second) != c.offset || seen.Offset.Round(time.Second) != c.offset {
				t.Errorf("%+v: the node reports %+v, and another sees %+v", c, own, seen)
			}

			wrong.clockError.Store(0)
			w.member("d1").stop()
			began = time.Now()
			write()
			if own, _ := wrong.report(); own.Silence != NotSilent || time.Since(began) > 10*time.Second {
				t.Errorf("%+v: after the correction a write takes %v, and the node reports %+v", c, time.Since(began), own)
			}
			w.member("d1").start()
		}
	})
}

// A sole delegate has nobody to ask. Its clock silences it only if it has signed, and then it says so.
func TestSoleDelegateSaysThatItHasSignedAhead(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		for _, engine := range []string{directory.DPoS, directory.Solo} {
			w := newWorldWithEngine(t, engine, 1)
			w.startAll()
			m := w.member("d0")
			m.clockError.Store(int64(time.Hour))
			w.pass(time.Second)
			m.clockError.Store(0)
			m.submit("a")
			w.awaitAgreement(2)

			m.clockError.Store(int64(time.Hour))
			m.submit("b")
			w.awaitAgreement(3)
			m.clockError.Store(0)
			w.pass(time.Second)
			if own, _ := m.report(); own.Silence != SignedAhead {
				t.Errorf("%s: %+v", engine, own)
			}
		}
	})
}

func TestDelegateWhoseBlocksNeverCountSaysSo(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorldWithEngine(t, directory.DPoS, 4)
		w.startAll()
		m := w.member("d3")
		for offset, want := range []Silence{MissesVotes, NotSilent} {
			m.clockError.Store(int64(time.Duration(offset-1) * minDisagreement * 3 / 4))
			w.member("d0").writeUntil(fmt.Sprint("the silence ", want), func() bool {
				own, _ := m.report()
				return own.Silence == want
			})
		}
	})
}
