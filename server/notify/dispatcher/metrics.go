package dispatcher

import (
	"sync"

	"aergo/internal/lists"
	"aergo/net/monitor"
	"aergo/server/notify/outbox"
)

// The ways in which a notification can be delivered.
const (
	byWebhook = "webhook"
	byMail    = "mail"
)

// metrics holds the service's counters. The zero value is ready to use.
type metrics struct {
	mu       sync.Mutex
	attempts map[attemptKind]int
	waiting  map[string]map[string]int // by repository and channel
}

type attemptKind struct {
	channel string
	outcome outbox.Outcome
}

func (m *metrics) countAttempts(channel string, outcome outbox.Outcome, n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.attempts == nil {
		m.attempts = map[attemptKind]int{}
	}
	m.attempts[attemptKind{channel, outcome}] += n
}

// setQueued records the current number of queued events in a repository.
func (m *metrics) setQueued(state *outbox.State) {
	now := map[string]int{}
	for _, h := range state.Hooks {
		now[byWebhook] += len(h.Waiting)
	}
	for _, r := range state.Readers {
		now[byMail] += len(r.Waiting)
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	lists.Put(&m.waiting, state.Repository, now)
}

// Measure implements service.Measured. It reports every series even when it is zero, so that an alerting rule
// sees the first failure.
func (s *Service) Measure(to monitor.Scrape) {
	m := &s.metrics
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, channel := range []string{byWebhook, byMail} {
		sum := 0
		for _, ofRepository := range m.waiting {
			sum += ofRepository[channel]
		}
		to.Gauge("aergo_deliveries_waiting", "Events waiting to be delivered, by channel.", float64(sum), "channel", channel)

		for _, o := range []outbox.Outcome{outbox.Delivered, outbox.Failed, outbox.GivenUp} {
			to.Counter("aergo_deliveries_total", "Attempts to deliver an event, by channel and outcome.",
				float64(m.attempts[attemptKind{channel, o}]), "channel", channel, "outcome", string(o))
		}
	}
}
