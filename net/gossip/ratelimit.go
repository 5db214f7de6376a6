package gossip

import (
	"math"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

// rateLimiter limits the rate of a member's messages, and mutes a member that sends bad ones.
//
// Messages and bytes are limited by token buckets. If a bucket is empty, this node stops reading from the
// member until there are tokens again, so that no backlog builds up here.
//
// Each bad message counts as a fault, and the number of faults halves every ten minutes. More than three
// faults mute the member, first for a second and then twice as long for each further fault, up to ten
// minutes. Messages from a muted member are read and discarded. The limits apply to the member, whatever
// address it connects from.
type rateLimiter struct {
	messages, bytes *rate.Limiter

	mu         sync.Mutex
	faults     float64
	decayedAt  time.Time // when faults was last updated
	mutedUntil time.Time
}

const (
	burstSeconds    = 4 // the capacity of each bucket, as time at the full rate
	faultHalfLife   = 10 * time.Minute
	toleratedFaults = 3
	maxMute         = 10 * time.Minute
)

func newRateLimiter(l Limits, now time.Time) *rateLimiter {
	return &rateLimiter{messages: newBucket(l.MessagesPerSecond), bytes: newBucket(l.BytesPerSecond), decayedAt: now}
}

func newBucket(perSecond int) *rate.Limiter {
	return rate.NewLimiter(rate.Limit(perSecond), perSecond*burstSeconds)
}

// take takes n tokens, and returns the time until the bucket is out of debt. It takes them in parts, since a
// Limiter refuses more than its capacity at once.
func take(bucket *rate.Limiter, now time.Time, n int) time.Duration {
	for ; n > bucket.Burst(); n -= bucket.Burst() {
		bucket.ReserveN(now, bucket.Burst())
	}
	return bucket.ReserveN(now, n).DelayFrom(now)
}

// admit takes the tokens for a message. It returns how long to pause before the next read, and whether the
// message is accepted, which is false while the member is muted.
func (a *rateLimiter) admit(now time.Time, messages, sizeBytes int) (wait time.Duration, accepted bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return max(take(a.messages, now, messages), take(a.bytes, now, sizeBytes)), !now.Before(a.mutedUntil)
}

// recordFault counts a bad message, and returns how long the member is muted now.
func (a *rateLimiter) recordFault(now time.Time) time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	if elapsed := now.Sub(a.decayedAt); elapsed > 0 {
		a.faults *= math.Exp2(-elapsed.Seconds() / faultHalfLife.Seconds())
		a.decayedAt = now
	}
	a.faults++
	over := a.faults - toleratedFaults
	if over <= 0 {
		return 0
	}
	wait := maxMute
	if over <= 10 { // a larger exponent would exceed maxMute anyway
		wait = min(maxMute, time.Duration(math.Exp2(math.Ceil(over)-1))*time.Second)
	}
	if until := now.Add(wait); until.After(a.mutedUntil) {
		a.mutedUntil = until
	}
	return wait
}
