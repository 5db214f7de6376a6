// Package parallel gives work to several goroutines.
//
// It refuses to know what the work is.
package parallel

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
)

// eachShare is how many calls are worth giving to another goroutine.
const eachShare = 64

// Each calls fn for 0 to n-1, on up to workers goroutines if there is enough to share. The
// error is that of the lowest number that failed, as if they had been called in order.
func Each(ctx context.Context, workers, n int, fn func(i int) error) error {
	shares := (n + eachShare - 1) / eachShare
	errs := make([]error, shares)
	var next atomic.Int64
	var failed atomic.Bool
	work := func() {
		for !failed.Load() {
			share := int(next.Add(1)) - 1
			if share >= shares {
				return
			}
			err := ctx.Err()
			for i := share * eachShare; err == nil && i < min(n, (share+1)*eachShare); i++ {
				err = fn(i)
			}
			if err != nil {
				errs[share] = err
				failed.Store(true)
			}
		}
	}
	var group sync.WaitGroup
	for range min(workers, shares) - 1 {
		group.Go(work)
	}
	work()
	group.Wait()
	return cmp.Or(errs...)
}

// sortShare is how many elements are worth sorting on another goroutine.
const sortShare = 2048

// Sort sorts a slice as slices.SortFunc does, on up to workers goroutines if there is enough to share.
func Sort[T any](workers int, all []T, compare func(a, b T) int) {
	if workers < 2 || len(all) < 2*sortShare {
		slices.SortFunc(all, compare)
		return
	}
	low, high := slices.Clone(all[:len(all)/2]), all[len(all)/2:]
	var group sync.WaitGroup
	group.Go(func() { Sort(workers/2, low, compare) })
	Sort(workers-workers/2, high, compare)
	group.Wait()

	// What is left of the upper half is in its place, and is never overtaken.
	for at := 0; len(low) > 0; at++ {
		if len(high) > 0 && compare(high[0], low[0]) < 0 {
			all[at], high = high[0], high[1:]
		} else {
			all[at], low = low[0], low[1:]
		}
	}
}
