package gossip

import (
	"math"
	"sync"
	"time"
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
	limits Limits

	mu              sync.Mutex
	updatedAt       time.Time // when the values below were last updated
	messages, bytes float64   // tokens left
	faults          float64
	mutedUntil      time.Time
}

const (
	burst           = 4 * time.Second // the capacity of each bucket, as time at the full rate
	faultHalfLife   = 10 * time.Minute
	toleratedFaults = 3
	maxMute         = 10 * time.Minute
)

func newRateLimiter(l Limits, now time.Time) *rateLimiter {
	a := &rateLimiter{limits: l, updatedAt: now}
	a.messages, a.bytes = float64(l.MessagesPerSecond)*burst.Seconds(), float64(l.BytesPerSecond)*burst.Seconds()
	return a
}

// refill adds the tokens and decays the faults for the time elapsed until now. The caller holds the lock.
func (a *rateLimiter) refill(now time.Time) {
	elapsed := now.Sub(a.updatedAt).Seconds()
	if elapsed <= 0 {
		return
	}
	a.updatedAt = now
	fill := func(bucket *float64, perSecond int) {
		*bucket = min(*bucket+elapsed*float64(perSecond), burst.Seconds()*float64(perSecond))
	}
	fill(&a.messages, a.limits.MessagesPerSecond)
	fill(&a.bytes, a.limits.BytesPerSecond)
	a.faults *= math.Exp2(-elapsed / faultHalfLife.Seconds())
}

// admit takes the tokens for a message. It returns how long to pause before the next read, and whether the
// message is accepted, which is false while the member is muted.
func (a *rateLimiter) admit(now time.Time, messages, sizeBytes int) (wait time.Duration, accepted bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refill(now)
	a.messages -= float64(messages)
	a.bytes -= float64(sizeBytes)
	debt := max(-a.messages/float64(a.limits.MessagesPerSecond), -a.bytes/float64(a.limits.BytesPerSecond), 0)
	return time.Duration(debt * float64(time.Second)), !now.Before(a.mutedUntil)
}

// recordFault counts a bad message, and returns how long the member is muted now.
func (a *rateLimiter) recordFault(now time.Time) time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refill(now)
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

// status returns the member's score, and the time until which it is muted.
func (a *rateLimiter) status(now time.Time) (score int, muted time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refill(now)
	return -int(math.Ceil(a.faults - 0.05)), a.mutedUntil
}
