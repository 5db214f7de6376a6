package tunnel

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"aergo/internal/backoff"
)

const (
	firstSendBytes  = 128 << 10
	modestSendBytes = 32 << 10
	minSendBytes    = 2 << 10
	// fastSendTime is the time within which a request must be answered for the next one to be larger. Over a
	// slow connection requests thus stay small, so that no proxy times out waiting for their bodies.
	fastSendTime = 2 * time.Second

	minHold     = 250 * time.Millisecond
	maxFailures = 4 // consecutive failed requests that are retried
	retryPause  = 50 * time.Millisecond
	leaveWait   = 2 * time.Second
)

// courier moves the data of a client's stream. One request at a time uploads written data, while another
// long-polls the server for data to read.
type courier struct {
	client *Client
	id     streamID
	conn   *conn

	stop         context.CancelFunc
	sent         chan struct{} // closed when the send loop has ended
	running      sync.WaitGroup
	shutDownOnce sync.Once
}

func startCourier(c *Client, id streamID) *courier {
	ctx, stop := context.WithCancel(context.Background())
	k := &courier{client: c, id: id, conn: new(conn), stop: stop, sent: make(chan struct{})}

	k.running.Go(func() {
		defer close(k.sent)
		if err := k.send(ctx); err != nil {
			k.conn.end(err)
		}
	})
	k.running.Go(func() { k.conn.end(k.receive(ctx)) })
	return k
}

// shutDown ends the HTTP requests that carry the stream, and tells the server that the stream is closed. The
// server would otherwise retain the stream for a while. If orderly is set, shutDown first waits briefly for
// written data to be sent.
func (k *courier) shutDown(orderly bool) {
	k.shutDownOnce.Do(func() {
		if orderly {
			select {
			case <-k.sent:
			case <-time.After(leaveWait):
			}
		}

		// Let the server end the pending long poll, so that no proxy logs an aborted request.
		ctx, cancel := context.WithTimeout(context.Background(), leaveWait)
		defer cancel()
		if _, rest, err := k.client.post(ctx, request{verb: verbEnd, stream: k.id}, nil); err == nil {
			rest.Close()
		}
		k.stop()
		k.running.Wait()
	})
}

// send uploads written data to the server, until the stream is closed and all data has been sent.
func (k *courier) send(ctx context.Context) error {
	var offset uint64
	retry := retryState{hold: maxHold}
	sizeBytes, maxBytes := firstSendBytes, maxSendBytes
	for {
		data, err := k.conn.take(ctx, offset, sizeBytes)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}

		began := time.Now()
		outcome, rest, err := k.client.post(ctx, request{verbSend, k.id, offset, retry.hold}, data)
		if err != nil {
			if isTooLarge(err, len(data)) {
				maxBytes = max(len(data)/2, minSendBytes)
				sizeBytes = maxBytes
			} else if !retry.shouldRetry(ctx, err, began) {
				return err
			}
			continue
		}
		rest.Close()
		retry.failures = 0

		switch outcome {
		case stateDone:
			offset += uint64(len(data))
			if len(data) == sizeBytes && time.Since(began) < fastSendTime {
				sizeBytes = min(2*sizeBytes, maxBytes)
			}
		case stateLater:
		default:
			return errGone
		}
	}
}

// isTooLarge reports whether a request failed because of its size. A proxy either answers with status 413, or
// hangs up during the upload. A hang-up can have other causes, so it counts only for requests above
// modestSendBytes, lest the stream be left with tiny requests.
func isTooLarge(err error, sizeBytes int) bool {
	if errors.Is(err, ErrUnreachable) {
		return sizeBytes > modestSendBytes
	}
	return sizeBytes > minSendBytes && statusIs(err, http.StatusRequestEntityTooLarge)
}

// receive fetches the data that the server writes, until the stream ends. It returns the cause, which is
// io.EOF after a clean end.
func (k *courier) receive(ctx context.Context) error {
	var offset uint64
	retry := retryState{hold: maxHold}
	buffer := make([]byte, 64<<10)
	for {
		began, before := time.Now(), offset
		outcome, rest, err := k.client.post(ctx, request{verbReceive, k.id, offset, retry.hold}, nil)
		if err == nil {
			offset, err = k.deliver(ctx, rest, offset, buffer)
			rest.Close()
		}
		if err == nil || offset > before {
			retry.failures = 0
		}

		switch {
		case err != nil:
			if !retry.shouldRetry(ctx, err, began) {
				return err
			}
		case outcome == stateEnded:
			return io.EOF
		case outcome != stateDone && outcome != stateLater:
			return errGone
		}
	}
}

// deliver copies the bytes of an answer to the stream as they arrive, and returns the offset after them.
func (k *courier) deliver(ctx context.Context, answer io.Reader, offset uint64, buffer []byte) (uint64, error) {
	for {
		n, err := answer.Read(buffer)
		if err := k.conn.put(ctx, offset, buffer[:n]); err != nil {
			return offset, err
		}
		offset += uint64(n)

		if errors.Is(err, io.EOF) {
			return offset, nil
		}
		if err != nil {
			return offset, explainNoAnswer(err, k.client.to, nil)
		}
	}
}

// retryState tracks the failures of the requests in one direction.
type retryState struct {
	hold     time.Duration // how long the server may hold the next request
	failures int           // consecutive failures
}

// shouldRetry reports whether a failed request should be retried, and pauses briefly if so.
func (p *retryState) shouldRetry(ctx context.Context, err error, began time.Time) bool {
	transient := errors.Is(err, ErrUnreachable) || statusIs(err, http.StatusRequestTimeout, http.StatusTooManyRequests,
		http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout)
	p.failures++
	if !transient || p.failures > maxFailures {
		return false
	}

	// A proxy that has timed out will do so again, so ask the server to hold requests for less time.
	if waited := time.Since(began); waited > minHold {
		p.hold = min(p.hold, max(waited/2, minHold))
	}
	return backoff.Sleep(ctx, retryPause<<(p.failures-1)) == nil
}
