package mempool

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"aergo/internal/backoff"
	"aergo/internal/problem"
)

// ErrBusy says that a network takes no more submissions for now, since enough of them wait to become final.
var ErrBusy = problem.New("repo.busy", "the network is busy")

// BusyError is ErrBusy with the time to wait. Nothing of the submission was kept.
type BusyError struct {
	Reason     string
	RetryAfter time.Duration // in whole milliseconds
}

// retryWords come before the time at the end of the text of a BusyError. They are part of the protocol
// between repositories.
const retryWords = "; try again in "

// maxRetryAfter bounds the wait that another machine can ask for.
const maxRetryAfter = time.Hour

// Error ends with the time to wait.
func (e *BusyError) Error() string {
	return fmt.Sprintf("%v: %s%s%v", ErrBusy, e.Reason, retryWords, e.RetryAfter)
}

// Unwrap returns ErrBusy.
func (e *BusyError) Unwrap() error { return ErrBusy }

// ParseBusy returns the BusyError with which the text of an error from another machine ends; nil if there is
// none.
func ParseBusy(text string) *BusyError {
	_, rest, _ := strings.Cut(text, ErrBusy.Error()+": ")
	reason, wait, _ := strings.Cut(rest, retryWords)

	after, err := time.ParseDuration(wait)
	if err != nil || after < time.Millisecond || after > maxRetryAfter {
		return nil
	}
	return &BusyError{Reason: reason, RetryAfter: after}
}

// RetryAfter returns the time to wait that an error names, and 0 if it names none.
func RetryAfter(err error) time.Duration {
	var busy *BusyError
	if errors.As(err, &busy) {
		return busy.RetryAfter
	}
	return 0
}

// Retry calls submit, and again after each wait that a busy network asks for, as long as that wait ends
// within patience of the first call. It calls waits, unless that is nil, before the first wait. The error is
// the last one of submit, or that of ctx.
func Retry(ctx context.Context, patience time.Duration, waits func(*BusyError), submit func() error) error {
	began := time.Now()
	for {
		err := submit()

		var busy *BusyError
		if !errors.As(err, &busy) || busy.RetryAfter > patience-time.Since(began) {
			return err
		}
		if waits != nil {
			waits(busy)
			waits = nil
		}

		// Those who were turned away together do not come back together.
		if err := backoff.Sleep(ctx, busy.RetryAfter+rand.N(busy.RetryAfter/4+1)); err != nil {
			return err
		}
	}
}
