package gossip

import (
	"math"
	"sync"
	"time"
)

// rateLimiter limits the rate of a member's messages and mutes members that send bad ones.
//
// Messages and bytes are limited by token buckets. If a bucket is empty, this node stops to read
// from the member until there are tokens again, so that nothing piles up here.
//
// Each bad message counts as a fault. The number of faults halves every ten minutes. More than
// three faults mute the member, first for a second and then twice as long for each further one, up
// to ten minutes. Messages of a muted member are read and discarded. Addresses do not matter.
type rateLimiter struct {
	limits Limits

	mu              sync.Mutex
	at              time.Time // time of the values below
	messages, bytes float64   // tokens left
	faults          float64
	muted           time.Time // end of the muting
}

const (
	burst        = 4 * time.Second // capacity of the buckets, in time
	faultsHalve  = 10 * time.Minute
	faultsFree   = 3
	longestMuted = 10 * time.Minute
)

func newRateLimiter(l Limits, now time.Time) *rateLimiter {
	a := &rateLimiter{limits: l, at: now}
	a.messages, a.bytes = float64(l.MessagesPerSecond)*burst.Seconds(), float64(l.BytesPerSecond)*burst.Seconds()
	return a
}

// refill updates the account to the current time. The caller holds the lock.
func (a *rateLimiter) refill(now time.Time) {
	elapsed := now.Sub(a.at).Seconds()
	if elapsed <= 0 {
		return
	}
	a.at = now
	fill := func(bucket *float64, perSecond int) {
		*bucket = min(*bucket+elapsed*float64(perSecond), burst.Seconds()*float64(perSecond))
	}
	fill(&a.messages, a.limits.MessagesPerSecond)
	fill(&a.bytes, a.limits.BytesPerSecond)
	a.faults *= math.Exp2(-elapsed / faultsHalve.Seconds())
}

// admit takes the tokens for a message. It returns the pause before the next read, and whether the
// message is accepted.
func (a *rateLimiter) admit(now time.Time, messages, sizeBytes int) (wait time.Duration, heard bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refill(now)
	a.messages -= float64(messages)
	a.bytes -= float64(sizeBytes)
	debt := max(-a.messages/float64(a.limits.MessagesPerSecond), -a.bytes/float64(a.limits.BytesPerSecond), 0)
	return time.Duration(debt * float64(time.Second)), !now.Before(a.muted)
}

// recordFault counts a bad message, and returns how long the member is muted now.
func (a *rateLimiter) recordFault(now time.Time) time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refill(now)
	a.faults++
	over := a.faults - faultsFree
	if over <= 0 {
		return 0
	}
	wait := longestMuted
	if over <= 10 { // more would exceed the maximum
		wait = min(longestMuted, time.Duration(math.Exp2(math.Ceil(over)-1))*time.Second)
	}
	if until := now.Add(wait); until.After(a.muted) {
		a.muted = until
	}
	return wait
}

// status returns the score and the end of the muting.
func (a *rateLimiter) status(now time.Time) (score int, muted time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refill(now)
	return -int(math.Ceil(a.faults - 0.05)), a.muted
}
