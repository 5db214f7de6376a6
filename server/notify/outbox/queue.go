package outbox

import (
	"slices"
	"time"

	"aergo/internal/backoff"
	"aergo/server/notify"
	"aergo/server/notify/webhook"
)

// A queue is tried again after firstRetry, then after twice as long each time, up to lastRetry. So
// MaxAttempts of one event take about three days.
const (
	firstRetry  = 5 * time.Second
	lastRetry   = time.Hour
	MaxAttempts = 80
)

// Outcome is what has become of an attempt.
type Outcome string

// The outcomes.
const (
	Delivered Outcome = "delivered"
	Failed    Outcome = "failed" // and will be tried again
	GivenUp   Outcome = "given-up"
)

// Attempt is one try to deliver an event.
type Attempt struct {
	Event   uint64      `json:"event"` // its number in the repository's outbox
	ID      string      `json:"id"`
	Type    notify.Type `json:"type"`
	Time    time.Time   `json:"time"`
	Outcome Outcome     `json:"outcome"`
	Tries   int         `json:"tries"`            // with this one
	Status  int         `json:"status,omitempty"` // of HTTP
	Error   string      `json:"error,omitempty"`

	RetryAfter time.Duration `json:"-"` // the least pause that the receiver has asked for
}

// Queue is what one receiver has yet to get, and what it has got last.
type Queue struct {
	Waiting  []uint64  `json:"waiting,omitempty"`  // numbers of events, in the order of delivery
	Failures int       `json:"failures,omitempty"` // of the first of them
	Next     time.Time `json:"next,omitzero"`      // when that is due; zero for at once
	Dropped  uint64    `json:"dropped,omitempty"`  // events dropped because the queue was full
	Recent   []Attempt `json:"recent,omitempty"`   // the newest first; of tries in a row the last
}

// Due returns how long it is until the first event is to be tried, and false if none waits.
func (q *Queue) Due(now time.Time) (in time.Duration, waits bool) {
	if in = q.Next.Sub(now); in < 0 || in > webhook.MaxRetryAfter { // the clock was set back
		in = 0
	}
	return in, len(q.Waiting) > 0
}

// push adds an event, and returns false if the oldest that is not being tried has had to go for it.
func (q *Queue) push(number uint64, capacity int) bool {
	if q.Waiting = append(q.Waiting, number); len(q.Waiting) <= capacity {
		return true
	}
	q.Waiting = slices.Delete(q.Waiting, 1, 2)
	q.Dropped++
	return false
}

// recordAttempt records an attempt of the first event, keeps a number of attempts, and returns the outcome,
// which is GivenUp for the last failure.
func (q *Queue) recordAttempt(a Attempt, keep int) Outcome {
	if len(q.Waiting) == 0 || q.Waiting[0] != a.Event {
		return a.Outcome // the queue was emptied meanwhile
	}
	if a.Tries = q.Failures + 1; a.Outcome == Failed && a.Tries >= MaxAttempts {
		a.Outcome = GivenUp
	}

	if q.Failures > 0 && len(q.Recent) > 0 {
		q.Recent = q.Recent[1:]
	}
	q.Recent = slices.Insert(q.Recent[:min(len(q.Recent), keep-1)], 0, a)

	if a.Outcome == Failed {
		q.Next = a.Time.Add(max(a.RetryAfter, backoff.Delay(firstRetry, lastRetry, q.Failures)))
		q.Failures++
	} else {
		q.Waiting, q.Failures, q.Next = q.Waiting[1:], 0, time.Time{}
	}
	return a.Outcome
}
