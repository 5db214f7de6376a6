package worker

import (
	"errors"
	"fmt"

	"aergo/internal/codec"
)

// session holds the daemon's state while it uses one connection to a worker.
type session struct {
	wire       *wire
	metrics    *metrics
	roundTrips int
	broken     error // the error that made the connection unusable
	isReusable bool
}

// run sends a job, answers the worker's questions, and returns its report. If answer fails, run cancels the
// job and returns that error unchanged.
func (s *session) run(k kind, body []byte, answer func(question []byte) ([]byte, error)) (r report, err error) {
	for {
		if len(body) > maxBodyBytes {
			return r, s.cancel(k == kindAnswer, fmt.Errorf("%w: %w", errFailed, errTooLarge))
		}
		s.roundTrips++
		s.broken = s.wire.send(k, body)
		if s.broken == nil {
			k, body, s.broken = s.wire.receive()
		}

		switch {
		case s.broken != nil:
			return r, s.broken
		case k == kindDone:
			s.broken = codec.Decode(body, r.layout)
			return r, s.broken
		case k == kindFailed:
			return r, fmt.Errorf("%w: %s", errFailed, body)
		case k != kindAsk:
			s.broken = codec.ErrMalformed
			return r, s.broken
		}

		if body, err = answer(body); err != nil {
			return r, s.cancel(true, err)
		}
		k = kindAnswer
	}
}

// cancel ends the contract call or aggregate that the worker is running, and returns cause. If isWaiting is
// set, the worker is waiting for a message, and is told of the cancellation.
func (s *session) cancel(isWaiting bool, cause error) error {
	if isWaiting {
		s.broken = s.wire.send(kindCancel, nil)
	}
	if errors.Is(cause, codec.ErrMalformed) {
		s.broken = cause
	}
	return cause
}

// count adds the cache hits and misses of one request to a worker to the metrics of the workers' caches.
func (s *session) count(hits, misses uint64) {
	s.metrics.hits.Add(float64(hits))
	s.metrics.misses.Add(float64(misses))
}
