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
	// briskSend is the time within which a request has to be answered for the next one to be larger. Over a
	// slow line they stay small, so that nobody on the way tires of waiting for their ends.
	briskSend = 2 * time.Second

	minHold     = 250 * time.Millisecond
	maxFailures = 4 // of requests in a row
	retryPause  = 50 * time.Millisecond
	leaveWait   = 2 * time.Second
)

// courier carries a client's stream: one request at a time brings the server what was written, and another
// one waits there for what is to be read.
type courier struct {
	client *Client
	id     streamID
	conn   *conn

	stop    context.CancelFunc
	sent    chan struct{} // is closed when nothing more is sent
	running sync.WaitGroup
	left    sync.Once
}

func startCourier(c *Client, id streamID) *courier {
	ctx, stop := context.WithCancel(context.Background())
	k := &courier{client: c, id: id, conn: newConn(), stop: stop, sent: make(chan struct{})}

	k.running.Go(func() {
		defer close(k.sent)
		if err := k.send(ctx); err != nil {
			k.conn.end(err)
		}
	})
	k.running.Go(func() { k.conn.end(k.receive(ctx)) })
	return k
}

// leave ends the requests, and tells the server, which would otherwise keep the stream for a while.
func (k *courier) leave(orderly bool) {
	k.left.Do(func() {
		if orderly {
			select {
			case <-k.sent:
			case <-time.After(leaveWait):
			}
		}

		// The server ends the request that waits, so that no proxy logs one that was broken off.
		ctx, cancel := context.WithTimeout(context.Background(), leaveWait)
		defer cancel()
		if _, rest, err := k.client.post(ctx, request{verb: verbEnd, stream: k.id}, nil); err == nil {
			rest.Close()
		}
		k.stop()
		k.running.Wait()
	})
}

// send brings the server what is written, until the stream is closed and all has gone.
func (k *courier) send(ctx context.Context) error {
	var offset uint64
	pace := retryState{hold: maxHold}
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
		outcome, rest, err := k.client.post(ctx, request{verbSend, k.id, offset, pace.hold}, data)
		if err != nil {
			if isTooLarge(err, len(data)) {
				maxBytes = max(len(data)/2, minSendBytes)
				sizeBytes = maxBytes
			} else if !pace.shouldRetry(ctx, err, began) {
				return err
			}
			continue
		}
		rest.Close()
		pace.failures = 0

		switch outcome {
		case stateDone:
			offset += uint64(len(data))
			if len(data) == sizeBytes && time.Since(began) < briskSend {
				sizeBytes = min(2*sizeBytes, maxBytes)
			}
		case stateLater:
		default:
			return errGone
		}
	}
}

// isTooLarge reports whether a request has failed for its size. A proxy says so, or hangs up while the body
// is on its way; but that may have other reasons, which are not to leave the stream with tiny requests.
func isTooLarge(err error, sizeBytes int) bool {
	if errors.Is(err, ErrUnreachable) {
		return sizeBytes > modestSendBytes
	}
	return sizeBytes > minSendBytes && statusIs(err, http.StatusRequestEntityTooLarge)
}

// receive fetches what the server writes, and returns why there is no more: io.EOF after an orderly end.
func (k *courier) receive(ctx context.Context) error {
	var offset uint64
	pace := retryState{hold: maxHold}
	buffer := make([]byte, 64<<10)
	for {
		began, before := time.Now(), offset
		outcome, rest, err := k.client.post(ctx, request{verbReceive, k.id, offset, pace.hold}, nil)
		if err == nil {
			offset, err = k.deliver(ctx, rest, offset, buffer)
			rest.Close()
		}
		if err == nil || offset > before {
			pace.failures = 0
		}

		switch {
		case err != nil:
			if !pace.shouldRetry(ctx, err, began) {
				return err
			}
		case outcome == stateEnded:
			return io.EOF
		case outcome != stateDone && outcome != stateLater:
			return errGone
		}
	}
}

// deliver passes the bytes of an answer on as they come, and returns the offset behind them.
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
	hold     time.Duration // that the server may keep the next one
	failures int           // in a row
}

// shouldRetry reports whether a request that has failed is to be made again, and waits a moment if so.
func (p *retryState) shouldRetry(ctx context.Context, err error, began time.Time) bool {
	passing := errors.Is(err, ErrUnreachable) || statusIs(err, http.StatusRequestTimeout, http.StatusTooManyRequests,
		http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout)
	if p.failures++; !passing || p.failures > maxFailures {
		return false
	}

	// A proxy that has given up after some time will do so again.
	if waited := time.Since(began); waited > minHold {
		p.hold = min(p.hold, max(waited/2, minHold))
	}
	return backoff.Sleep(ctx, retryPause<<(p.failures-1)) == nil
}
