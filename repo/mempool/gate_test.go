package mempool

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"aergo/branch"
	"aergo/branch/inbox"
	"aergo/repo/object"
)

const testWindow = 4 * time.Second

// line is a gate before a network that makes so many transactions a second final, a second after their receipts at the earliest.
type line struct {
	Gate
	now     time.Time
	open    []*branch.Accepted
	final   int
	longest time.Duration // that a batch has waited
}

const batchSize = 10

func (l *line) millis() uint64 { return uint64(l.now.UnixMilli()) }

func (l *line) offer(transactions uint64) error {
	l.count("master", l.open, l.millis())
	if err := l.admit(0); err != nil {
		return err
	}

	a := &branch.Accepted{Batch: branch.Batch{Batch: &object.Batch{Count: transactions}}}
	a.Receipt.PoolReceipt = &object.PoolReceipt{TimeMillis: l.millis()}
	l.open = append(l.open, a)
	l.count("master", l.open, l.millis())
	return nil
}

// run offers transactions for a time, in steps of a tenth of a second. Rates are by the second.
func (l *line) run(d time.Duration, offered, capacity int) {
	for range d / (100 * time.Millisecond) {
		l.now = l.now.Add(100 * time.Millisecond)
		for range offered / 10 / batchSize {
			if l.offer(batchSize) != nil {
				break
			}
		}

		n := 0
		for ; n < min(len(l.open), capacity/10/batchSize) && l.open[n].Receipt.TimeMillis+1000 <= l.millis(); n++ {
			l.longest = max(l.longest, time.Duration(l.millis()-l.open[n].Receipt.TimeMillis)*time.Millisecond)
		}
		l.settle(nil, transactionsOf(l.open[:n]))
		l.open, l.final = l.open[n:], l.final+n*batchSize
		l.count("master", l.open, l.millis())
	}
}

func newLine() *line {
	l := &line{now: time.UnixMilli(1e12)}
	l.clock = func() time.Time { return l.now }
	l.Regulate(testWindow, "")
	return l
}

// Under five times the load that a network carries, it stays at work, and nothing waits much longer than the window.
func TestGateUnderOverload(t *testing.T) {
	l := newLine()
	l.run(time.Minute, 5000, 1000)
	if f := l.Flow(); l.final < 58_000 || l.longest > testWindow*5/4 || f.Busy == 0 || f.Rate < 950 || f.Rate > 1050 {
		t.Errorf("%d became final, after %s at most: %+v", l.final, l.longest, f)
	}

	l.run(30*time.Second, 5000, 200)
	if f := l.Flow(); f.Waiting > 200*5 {
		t.Errorf("the network has become slower, and the queue is as long as before: %+v", f)
	}
}

func TestGateFollowsLoadThatIsCarried(t *testing.T) {
	l := newLine()
	l.run(3*time.Second, 2000, 5000)
	before := l.Flow().Busy

	l.run(20*time.Second, 2000, 5000)
	if f := l.Flow(); f.Busy != before {
		t.Errorf("%d were turned away", f.Busy-before)
	}
}

func TestGateWhileNothingBecomesFinal(t *testing.T) {
	l := newLine()
	l.run(20*time.Second, 100, 0)
	if f := l.Flow(); f.Waiting > minWaiting+batchSize {
		t.Errorf("%d have piled up", f.Waiting)
	}

	l = newLine()
	l.Regulate(testWindow, "two are away")
	if err := l.offer(1); RetryAfter(err) != haltRetryAfter || err.Error() != "the network is busy: two are away; try again in 2s" {
		t.Errorf("halted: %v", err)
	}

	l.Regulate(testWindow, "")
	if err := l.offer(1); err != nil {
		t.Errorf("afterwards: %v", err)
	}
}

// A batch of any size enters, and one that no block ever takes does not keep others out for good.
func TestGateBehindAStuckBatch(t *testing.T) {
	l := newLine()
	first := l.offer(100_000)
	l.now = l.now.Add(testWindow)
	second := l.offer(1)
	l.now = l.now.Add(staleWindows * testWindow)
	third := l.offer(1)

	if first != nil || !errors.Is(second, ErrBusy) || third != nil || l.Flow().Waiting != 100_001 {
		t.Errorf("%v, %v, %v: %+v", first, second, third, l.Flow())
	}
}

func TestGateCountsOutcomes(t *testing.T) {
	g := newLine()
	block := object.Hash{1}
	g.settle([]inbox.Settled{{Block: block}, {Block: block}, {Block: block, Runs: make([]object.Run, 1)}, {Refusal: "too old"}}, 4)

	if got := g.Flow().Counts; got != (Counts{Kept: 2, Changed: 1, Refused: 1}) {
		t.Errorf("%+v", got)
	}
}

func TestRetry(t *testing.T) {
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
				if calls++; calls > c.busy {
					return nil
				}
				return fmt.Errorf("submit: %w", &BusyError{RetryAfter: time.Second})
			})

			if calls != c.calls || errors.Is(err, ErrBusy) != c.fails || told != min(calls-1, 1) || time.Since(began) < time.Duration(calls-1)*time.Second {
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

func FuzzParseBusy(f *testing.F) {
	for _, wait := range []string{"250ms", "1.5s", "-1s", "0", "9999h", "soon"} {
		f.Add("submit: the network is busy: many wait; try again in " + wait)
	}

	f.Fuzz(func(t *testing.T, text string) {
		busy := ParseBusy(text)
		if busy == nil {
			return
		}
		if again := ParseBusy(busy.Error()); again == nil || *again != *busy || busy.RetryAfter <= 0 || busy.RetryAfter > maxRetryAfter {
			t.Errorf("%+v, and then %+v", busy, again)
		}
	})
}
