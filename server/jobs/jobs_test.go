package jobs

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// callTimes runs a job for ten seconds of fake time, and checks the seconds at which it calls record.
func callTimes(t *testing.T, want []int, job func(ctx context.Context, record func() (calls int))) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()

		start := time.Now()
		var got []int
		job(ctx, func() int {
			got = append(got, int(time.Since(start).Seconds()))
			return len(got)
		})
		<-ctx.Done()
		synctest.Wait()

		if !slices.Equal(got, want) {
			t.Errorf("called at the seconds %v, want %v", got, want)
		}
	})
}

func TestEveryCallsJobAtFixedInterval(t *testing.T) {
	callTimes(t, []int{3, 6, 9}, func(ctx context.Context, record func() int) {
		Every(ctx, 3*time.Second, func() { record() })
	})
}

func TestRepeatWaitsForThePauseThatEachCallReturns(t *testing.T) {
	callTimes(t, []int{2, 3, 5, 8}, func(ctx context.Context, record func() int) {
		Repeat(ctx, 2*time.Second, func() time.Duration { return time.Duration(record()) * time.Second })
	})
}

func newDrainer(ctx context.Context, step func(key string) (time.Duration, bool, error)) *Drainer[string] {
	return &Drainer[string]{
		Go:         func(fn func(context.Context)) { go fn(ctx) },
		Step:       func(_ context.Context, key string) (time.Duration, bool, error) { return step(key) },
		ErrorPause: 7 * time.Second,
	}
}

func TestWakeAfterAStep(t *testing.T) {
	for name, c := range map[string]struct {
		more bool
		err  error
		want []int
	}{
		"restarts an empty queue":    {want: []int{0, 1}},
		"cuts a pause short":         {more: true, want: []int{0, 1, 5, 9}},
		"waits out an error's pause": {err: errors.New("disk full"), want: []int{0, 7}},
	} {
		t.Run(name, func(t *testing.T) {
			callTimes(t, c.want, func(ctx context.Context, record func() int) {
				d := newDrainer(ctx, func(string) (time.Duration, bool, error) {
					record()
					return 4 * time.Second, c.more, c.err
				})
				d.Wake("a")
				time.AfterFunc(time.Second, func() { d.Wake("a") })
			})
		})
	}
}

func TestWakeDuringTheLastStepIsNotLost(t *testing.T) {
	callTimes(t, []int{0, 0}, func(ctx context.Context, record func() int) {
		var d *Drainer[string]
		d = newDrainer(ctx, func(key string) (time.Duration, bool, error) {
			if record() == 1 {
				d.Wake(key)
			}
			return time.Hour, false, nil
		})
		d.Wake("a")
	})
}

func TestABlockedQueueDelaysNoOther(t *testing.T) {
	callTimes(t, []int{0}, func(ctx context.Context, record func() int) {
		d := newDrainer(ctx, func(key string) (time.Duration, bool, error) {
			if key == "blocked" {
				<-ctx.Done()
			} else {
				record()
			}
			return 0, false, nil
		})
		d.Wake("blocked")
		d.Wake("free")
	})
}
