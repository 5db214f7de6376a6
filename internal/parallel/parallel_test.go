package parallel

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"

	"aergo/internal/test/random"
)

func TestSortOrdersElementsWithAnyWorkerCount(t *testing.T) {
	rng := random.New(t)
	for _, n := range []int{0, 1, 2 * sortShare, 9*sortShare + 1} {
		for _, workers := range []int{1, 2, 3, 16} {
			all := make([]int, n)
			for i := range all {
				all[i] = rng.IntN(n)
			}
			want := slices.Sorted(slices.Values(all))
			Sort(workers, all, cmp.Compare[int])
			if !slices.Equal(all, want) {
				t.Errorf("%d elements on %d workers are not in order", n, workers)
			}
		}
	}
}

func TestForReturnsTheErrorOfTheLowestIndex(t *testing.T) {
	errLow, errHigh := errors.New("low"), errors.New("high")
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		result := make(chan error)
		go func() {
			result <- For(t.Context(), 2, 100, func(_, i int) error {
				switch i {
				case 0:
					<-release
					return errLow
				case 1:
					return errHigh
				}
				t.Errorf("call %d was started after a failure", i)
				return nil
			})
		}()

		synctest.Wait() // index 1 has failed, and index 0 is still running
		close(release)
		if err := <-result; !errors.Is(err, errLow) {
			t.Errorf("got the error %q, want %q", err, errLow)
		}
	})
}

func TestForStartsNothingOnceCancelled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	err := For(ctx, 4, 10, func(_, _ int) error { return errors.New("called") })
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

func TestEachCallsEveryIndexOnce(t *testing.T) {
	for _, n := range []int{0, 1, eachShare, 5*eachShare + 1} {
		for _, workers := range []int{0, 1, 3} {
			calls := make([]int, n)
			err := Each(t.Context(), workers, n, func(i int) error {
				calls[i]++
				return nil
			})
			if err != nil || !slices.Equal(calls, slices.Repeat([]int{1}, n)) {
				t.Errorf("%d indexes on %d workers: calls %v, error %v", n, workers, calls, err)
			}
		}
	}
}
