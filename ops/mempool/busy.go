package mempool

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"aergo/internal/backoff"
	"aergo/internal/problem"
)

// ErrBusy says that a network temporarily rejects submissions, because too many are waiting to become final.
var ErrBusy = problem.New("repo.busy", "the network is busy")

// BusyError is ErrBusy with the time to wait. Nothing of the submission was kept.
type BusyError struct {
	Reason     string
	RetryAfter time.Duration // in whole milliseconds
}

// Error returns a message that ends with the time to wait.
func (e *BusyError) Error() string {
	return fmt.Sprintf("%v: %s; try again in %v", ErrBusy, e.Reason, e.RetryAfter)
}

// Unwrap returns ErrBusy.
func (e *BusyError) Unwrap() error { return ErrBusy }

// RetryAfter returns the time to wait that an error names, and 0 if it names none.
func RetryAfter(err error) time.Duration {
	if busy, ok := errors.AsType[*BusyError](err); ok {
		return busy.RetryAfter
	}
	return 0
}

// Retry calls submit, and retries after each wait that a busy network asks for, as long as that wait ends
// within patience of the first call. It calls onWait, if not nil, before the first wait. It returns the last
// error of submit, or the error of ctx.
func Retry(ctx context.Context, patience time.Duration, onWait func(*BusyError), submit func() error) error {
	began := time.Now()
	for {
		err := submit()

		busy, ok := errors.AsType[*BusyError](err)
		if !ok || busy.RetryAfter > patience-time.Since(began) {
			return err
		}
		if onWait != nil {
			onWait(busy)
			onWait = nil
		}

		// Add jitter, so that clients rejected together do not retry together.
		if err := backoff.Sleep(ctx, busy.RetryAfter+rand.N(busy.RetryAfter/4+1)); err != nil {
			return err
		}
	}
}
