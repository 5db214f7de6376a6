package outbox

import (
	"slices"
	"time"

	"aergo/internal/backoff"
	"aergo/server/notify"
	"aergo/server/notify/webhook"
)

// A failed delivery is retried after firstRetry, and the delay doubles up to lastRetry. MaxAttempts attempts
// of one event thus take about three days.
const (
	firstRetry  = 5 * time.Second
	lastRetry   = time.Hour
	MaxAttempts = 80
)

// Outcome is the result of a delivery attempt.
type Outcome string

// The outcomes of an attempt to deliver an event.
const (
	Delivered Outcome = "delivered"
	Failed    Outcome = "failed" // the delivery will be retried
	GivenUp   Outcome = "given-up"
)

// Attempt is one try to deliver an event.
type Attempt struct {
	Event   uint64      `json:"event"` // the event's number in the repository's outbox
	ID      string      `json:"id"`
	Type    notify.Type `json:"type"`
	Time    time.Time   `json:"time"`
	Outcome Outcome     `json:"outcome"`
	Tries   int         `json:"tries"`            // number of attempts, including this one
	Status  int         `json:"status,omitempty"` // HTTP status code
	Error   string      `json:"error,omitempty"`

	RetryAfter time.Duration `json:"-"` // minimum delay requested by the receiver
}

// Queue holds the undelivered events of one receiver, and its recent delivery attempts.
type Queue struct {
	Waiting  []uint64  `json:"waiting,omitempty"`  // numbers of events, in the order of delivery
	Failures int       `json:"failures,omitempty"` // failed attempts of the first event
	Next     time.Time `json:"next,omitzero"`      // when the first event is due; zero means now
	Dropped  uint64    `json:"dropped,omitempty"`  // events dropped because the queue was full
	Recent   []Attempt `json:"recent,omitempty"`   // newest first; a retry replaces the previous attempt
}

// Due returns the time until the first event is due, and whether any event is queued.
func (q *Queue) Due(now time.Time) (in time.Duration, waits bool) {
	in = q.Next.Sub(now)
	if in < 0 || in > webhook.MaxRetryAfter { // overdue, or the clock was set back
		in = 0
	}
	return in, len(q.Waiting) > 0
}

// push appends an event to the queue. If the queue is full, it drops the oldest event after the first, which
// may be in flight, and returns false.
func (q *Queue) push(number uint64, capacity int) bool {
	q.Waiting = append(q.Waiting, number)
	if len(q.Waiting) <= capacity {
		return true
	}
	q.Waiting = slices.Delete(q.Waiting, 1, 2)
	q.Dropped++
	return false
}

// recordAttempt records an attempt to deliver the first event, and retains at most keep recent attempts. It
// returns the outcome, which becomes GivenUp after MaxAttempts failures.
func (q *Queue) recordAttempt(a Attempt, keep int) Outcome {
	if len(q.Waiting) == 0 || q.Waiting[0] != a.Event {
		return a.Outcome // the queue was emptied meanwhile
	}
	a.Tries = q.Failures + 1
	if a.Outcome == Failed && a.Tries >= MaxAttempts {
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
