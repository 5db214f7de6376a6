package mempool

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"aergo/branch"
	"aergo/branch/inbox"
	"aergo/internal/test/must"
	"aergo/repo/object"
)

const testWindow = 4 * time.Second

// simulatedNetwork is a Gate in front of a model of a network. In each slot a block takes as many of the
// oldest batches as the network's capacity allows. It is accepted after execution, and final after lag.
type simulatedNetwork struct {
	Gate
	slot, execution, lag time.Duration
	obedient             bool // refused clients wait for the whole RetryAfter

	now, away time.Time
	open      []*branch.AcceptedBatch
	finalAt   []time.Time // when each open batch that is in a block becomes final
	final     int
	longest   time.Duration // longest wait of any batch
}

const (
	batchSize = 10
	tick      = 50 * time.Millisecond
)

func (l *simulatedNetwork) millis() uint64 { return uint64(l.now.UnixMilli()) }

func (l *simulatedNetwork) offer(transactions uint64) error {
	keepsUp := l.keepsUp(l.open, l.millis(), func(a *branch.AcceptedBatch) bool {
		i := slices.Index(l.open, a)
		return i < len(l.finalAt) && !l.finalAt[i].Add(l.execution-l.lag).After(l.now)
	})
	if err := l.admit(0, keepsUp); err != nil {
		return err
	}

	a := &branch.AcceptedBatch{Batch: branch.Batch{Batch: &object.Batch{Count: transactions}}}
	a.Receipt.PoolReceipt = &object.PoolReceipt{TimeMillis: l.millis()}
	l.open = append(l.open, a)
	l.recordOpen("master", l.open, l.millis())
	return nil
}

// run simulates the duration d. offered is the load and capacity the network's limit, both in transactions
// per second.
func (l *simulatedNetwork) run(d time.Duration, offered, capacity int) {
	batchesIn := func(d time.Duration, rate int) int { return int(d.Milliseconds()) * rate / 1000 / batchSize }
	for range d / tick {
		l.now = l.now.Add(tick)
		l.recordOpen("master", l.open, l.millis())
		for i := 0; i < batchesIn(tick, offered) && !l.now.Before(l.away); i++ {
			if err := l.offer(batchSize); err != nil && l.obedient {
				l.away = l.now.Add(RetryAfter(err))
			} else if err != nil {
				break
			}
		}

		if l.now.UnixMilli()%l.slot.Milliseconds() == 0 {
			taken := min(len(l.open)-len(l.finalAt), batchesIn(l.slot, capacity))
			l.finalAt = append(l.finalAt, slices.Repeat([]time.Time{l.now.Add(l.lag)}, taken)...)
		}

		n := 0
		for ; n < len(l.finalAt) && !l.finalAt[n].After(l.now); n++ {
			l.longest = max(l.longest, time.Duration(l.millis()-l.open[n].Receipt.TimeMillis)*time.Millisecond)
		}
		l.recordOutcomes(nil, CountTransactions(l.open[:n]))
		l.open, l.finalAt, l.final = l.open[n:], l.finalAt[n:], l.final+n*batchSize
		l.recordOpen("master", l.open, l.millis())
	}
}

func newSimulatedNetwork() *simulatedNetwork {
	l := &simulatedNetwork{now: time.UnixMilli(1e12), slot: 100 * time.Millisecond, lag: time.Second}
	l.clock = func() time.Time { return l.now }
	l.Regulate(testWindow, l.slot, "")
	return l
}

// Under five times the load that it can carry, the network stays fully used, and no batch waits much longer
// than the gate's window.
func TestGateUnderOverload(t *testing.T) {
	l := newSimulatedNetwork()
	l.run(time.Minute, 5000, 1000)
	if f := l.Flow(); l.final < 58_000 || l.longest > testWindow*5/4 || f.Busy == 0 || f.Rate < 950 || f.Rate > 1050 {
		t.Errorf("%d became final, after %s at most: %+v", l.final, l.longest, f)
	}

	l.run(30*time.Second, 5000, 200)
	if f := l.Flow(); f.Waiting > 200*5 {
		t.Errorf("the network has become slower, and the queue is as long as before: %+v", f)
	}
}

// The figures are one node's share of a saturating load in internal/bench, where slots last 250 ms and a
// block takes six slots to become final. A gate that relied only on the measured rate would need many seconds
// to discover the capacity of such a network.
func TestGateLetsASlowlyFinalNetworkWorkAtOnce(t *testing.T) {
	const lag, window, measured = 1500 * time.Millisecond, 4500 * time.Millisecond, 12 * time.Second

	for name, c := range map[string]struct{ before, offered, capacity int }{
		"single rows after a rest":       {0, 800, 800},
		"single rows after a light load": {200, 800, 800},
		"batches after a rest":           {0, 20_000, 4800},
		"batches after a light load":     {200, 20_000, 4800},
		"batches that just fit":          {200, 4800, 4800},
	} {
		l := newSimulatedNetwork()
		l.slot, l.lag, l.obedient = 250*time.Millisecond, lag, true
		l.Regulate(window, l.slot, "")
		l.run(10*time.Second, c.before, c.capacity)

		l.run(measured/5, c.offered, c.capacity)
		l.final = 0
		l.run(measured, c.offered, c.capacity)

		if share := float64(l.final) / measured.Seconds() / float64(c.capacity); share < 0.95 || l.longest > window*5/4 {
			t.Errorf("%s: it carries %.2f of its capacity, and the longest wait is %s", name, share, l.longest)
		}
	}
}

// The wait for a slot is no backlog. With it, busy delegates need more than an eighth of the window to get a
// batch into an accepted block.
func TestGateAdmitsASuddenLoadThatSlotsCarry(t *testing.T) {
	l := newSimulatedNetwork()
	l.slot, l.execution, l.lag, l.obedient = 250*time.Millisecond, 400*time.Millisecond, 2*time.Second, true
	l.Regulate(testWindow, l.slot, "")
	l.run(12*time.Second, 800, 1000)
	if f := l.Flow(); f.Busy > 0 {
		t.Errorf("only %d became final: %+v", l.final, f)
	}
}

// Blocks that promptly take every batch must not keep the gate open if they never become final.
func TestGateWhileBlocksAreNotFinal(t *testing.T) {
	l := newSimulatedNetwork()
	l.lag = time.Hour
	l.run(5*testWindow, 1000, 1000)
	if f := l.Flow(); f.Waiting > uint64((testWindow+tick).Seconds()*1000) {
		t.Errorf("%d have piled up", f.Waiting)
	}
}

func TestGateFollowsLoadThatIsCarried(t *testing.T) {
	l := newSimulatedNetwork()
	l.run(3*time.Second, 2000, 5000)
	before := l.Flow().Busy

	l.run(20*time.Second, 2000, 5000)
	if f := l.Flow(); f.Busy != before {
		t.Errorf("%d were turned away", f.Busy-before)
	}
}

func TestGateWhileNothingBecomesFinal(t *testing.T) {
	l := newSimulatedNetwork()
	l.run(20*time.Second, 200, 0)
	if f := l.Flow(); f.Waiting > minWaiting+batchSize {
		t.Errorf("%d have piled up", f.Waiting)
	}

	l = newSimulatedNetwork()
	l.Regulate(testWindow, l.slot, "two are away")
	if err := l.offer(1); RetryAfter(err) != haltRetryAfter || err.Error() != "the network is busy: two are away; try again in 2s" {
		t.Errorf("halted: %v", err)
	}

	l.Regulate(testWindow, l.slot, "")
	if err := l.offer(1); err != nil {
		t.Errorf("afterwards: %v", err)
	}
}

// An empty gate admits a batch of any size. A batch that no block ever takes must not shut out other batches
// indefinitely.
func TestGateBehindAStuckBatch(t *testing.T) {
	l := newSimulatedNetwork()
	first := l.offer(100_000)
	l.now = l.now.Add(testWindow)
	second := l.offer(1)
	l.now = l.now.Add(staleWindows * testWindow)
	l.recordOpen("master", l.open, l.millis())
	must.Do(t, l.admit(0, false)) // a stale batch does not count, even if blocks lag
	third := l.offer(1)

	if first != nil || !errors.Is(second, ErrBusy) || third != nil || l.Flow().Waiting != 100_001 {
		t.Errorf("%v, %v, %v: %+v", first, second, third, l.Flow())
	}
}

func TestGateCountsOutcomes(t *testing.T) {
	g := newSimulatedNetwork()
	block := object.Hash{1}
	g.recordOutcomes([]inbox.Outcome{{Block: block}, {Block: block}, {Block: block, Runs: make([]object.Run, 1)}, {Refusal: "too old"}}, 4)

	if got := g.Flow().Counts; got != (Counts{Kept: 2, Changed: 1, Refused: 1}) {
		t.Errorf("%+v", got)
	}
}

func TestRetryRepeatsBusyCallsUntilTimeRunsOut(t *testing.T) {
	for name, c := range map[string]struct {
		patience    time.Duration
		busy, calls int
		fails       bool
	}{
		"no patience": {busy: 1, calls: 1, fails: true},
		"taken":       {patience: time.Minute, busy: 3, calls: 4},
		"given up":    {patience: 2900 * time.Millisecond, busy: 9, calls: 3, fails: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			calls, told, began := 0, 0, time.Now()
			err := Retry(t.Context(), c.patience, func(*BusyError) { told++ }, func() error {
				calls++
				if calls > c.busy {
					return nil
				}
				return fmt.Errorf("submit: %w", &BusyError{RetryAfter: time.Second})
			})

			if calls != c.calls || errors.Is(err, ErrBusy) != c.fails || told != min(calls-1, 1) ||
				time.Since(began) < time.Duration(calls-1)*time.Second {
				t.Errorf("%s: %d calls in %s, told %d times: %v", name, calls, time.Since(began), told, err)
			}
		})
	}

	ctx, cancel := context.WithCancel(t.Context())
	err := Retry(ctx, 2*time.Hour, func(*BusyError) { cancel() }, func() error { return &BusyError{RetryAfter: time.Hour} })
	if !errors.Is(err, context.Canceled) {
		t.Errorf("interrupted: %v", err)
	}
}
