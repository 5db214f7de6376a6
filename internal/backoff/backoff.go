// Package backoff computes the pauses between retries, and waits for them.
//
// It keeps no state: callers count their own failures, so they can store the count or reset it as they need.
package backoff

import (
	"context"
	"math/rand/v2"
	"time"
)

// Delay returns the duration first multiplied by 2^n, but at most limit. It does not overflow, however large
// n is.
func Delay(first, limit time.Duration, n int) time.Duration {
	n = max(n, 0)
	if first > limit>>n {
		return limit
	}
	return first << n
}

// Jitter returns a random duration between d/2 and d, so that callers that failed at the same moment do not
// retry at the same moment. d must not be negative.
func Jitter(d time.Duration) time.Duration {
	return d/2 + rand.N(d/2+1)
}

// Sleep waits until d has passed or ctx is done, and returns ctx.Err().
func Sleep(ctx context.Context, d time.Duration) error {
	if d > 0 {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}
