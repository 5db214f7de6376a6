// Package parallel spreads loops and sorts over several goroutines.
//
// Unlike errgroup, it returns the error that a sequential loop would return, not the one that occurred
// first in time. Validation relies on that: every node must reject a bad block for the same reason.
package parallel

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"aergo/internal/lists"
)

// For calls fn for each i from 0 to n-1, on at most workers goroutines, including the caller's. The argument
// worker identifies the goroutine and is less than max(workers, 1), so fn can use it to pick scratch space.
//
// For returns the error of the lowest i that failed, and starts no more calls after a failure or once ctx is
// done. Indexes are handed out in ascending order, so when one call fails, every lower index has already
// been handed out and still runs to its end.
func For(ctx context.Context, workers, n int, fn func(worker, i int) error) error {
	var (
		next   atomic.Int64
		failed atomic.Bool

		mu       sync.Mutex
		firstErr error
		errIndex int
	)
	run := func(worker int) {
		for !failed.Load() {
			i := int(next.Add(1)) - 1
			if i >= n {
				return
			}
			err := ctx.Err()
			if err == nil {
				err = fn(worker, i)
			}
			if err != nil {
				mu.Lock()
				if firstErr == nil || i < errIndex {
					firstErr, errIndex = err, i
				}
				mu.Unlock()
				failed.Store(true)
			}
		}
	}

	var group sync.WaitGroup
	for worker := 1; worker < min(workers, n); worker++ {
		group.Go(func() { run(worker) })
	}
	run(0)
	group.Wait()
	return firstErr
}

// eachShare is the number of consecutive indexes that Each hands to a goroutine at a time.
const eachShare = 64

// Each is like For, for calls that are too cheap to be handed out one by one.
func Each(ctx context.Context, workers, n int, fn func(i int) error) error {
	shares := (n + eachShare - 1) / eachShare
	return For(ctx, workers, shares, func(_, share int) error {
		for i := share * eachShare; i < min(n, (share+1)*eachShare); i++ {
			if err := fn(i); err != nil {
				return err
			}
		}
		return nil
	})
}

// sortShare is the smallest number of elements that is worth sorting on another goroutine.
const sortShare = 2048

// Sort sorts a slice as slices.SortFunc does, on up to workers goroutines if there is enough to share.
func Sort[T any](workers int, all []T, compare func(a, b T) int) {
	if workers < 2 || len(all) < 2*sortShare {
		slices.SortFunc(all, compare)
		return
	}
	low, high := all[:len(all)/2], slices.Clone(all[len(all)/2:])
	var group sync.WaitGroup
	group.Go(func() { Sort(workers/2, low, compare) })
	Sort(workers-workers/2, high, compare)
	group.Wait()
	lists.Merge(low, high, compare) // fills all, which low has as its capacity
}
