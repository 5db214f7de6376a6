package tunnel

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"aergo/internal/wake"
)

// errOffset is returned when the other end names a stream offset that it cannot have reached.
var errOffset = errors.New("the offset lies outside the stream")

// conn is one end of a stream. To its user it is a net.Conn. HTTP requests fill and drain its buffers by
// stream offset, so a repeated request is harmless.
type conn struct {
	mu      sync.Mutex
	changed wake.Signal // raised whenever a field changes

	in       []byte // received bytes that have not been read
	received uint64 // the stream offset of the end of in
	inErr    error  // returned by Read once in is empty; io.EOF after a clean end

	out       []byte // written bytes that the other end has not confirmed
	confirmed uint64 // the stream offset of the start of out
	outErr    error  // returned by Write

	readDeadline, writeDeadline time.Time
}

// change calls fn with the lock held, and wakes all waiters.
func (c *conn) change(fn func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fn()
	c.changed.Raise()
}

// await blocks until ready returns true, ctx is done or the deadline passes. deadline may be nil or zero, and
// may change during the wait. The caller must hold c.mu.
func (c *conn) await(ctx context.Context, deadline *time.Time, ready func() bool) error {
	for {
		bounded := deadline != nil && !deadline.IsZero()
		switch {
		case bounded && !time.Now().Before(*deadline):
			return os.ErrDeadlineExceeded
		case ready():
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		}

		var late <-chan time.Time
		if bounded {
			late = time.After(time.Until(*deadline))
		}
		changed := c.changed.Next()
		c.mu.Unlock()
		select {
		case <-changed:
		case <-late:
		case <-ctx.Done():
		}
		c.mu.Lock()
	}
}

// Read implements net.Conn.
func (c *conn) Read(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.await(context.Background(), &c.readDeadline, func() bool { return len(c.in) > 0 || c.inErr != nil }); err != nil {
		return 0, err
	}
	if len(c.in) == 0 {
		return 0, c.inErr
	}

	n := copy(b, c.in)
	c.in = c.in[n:]
	c.changed.Raise()
	return n, nil
}

// Write implements net.Conn. It waits while the buffer is full.
func (c *conn) Write(b []byte) (written int, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for written < len(b) {
		err := c.await(context.Background(), &c.writeDeadline, func() bool { return len(c.out) < maxBufferBytes || c.outErr != nil })
		if err == nil {
			err = c.outErr
		}
		if err != nil {
			return written, err
		}

		n := min(len(b)-written, maxBufferBytes-len(c.out))
		c.out = append(c.out, b[written:written+n]...)
		written += n
		c.changed.Raise()
	}
	return written, nil
}

// Close implements net.Conn. The other end can still fetch the data already written. Incoming data is
// dropped.
func (c *conn) Close() error {
	c.change(func() { c.in, c.inErr, c.outErr = nil, net.ErrClosed, net.ErrClosed })
	return nil
}

// end ends the stream in both directions with the given cause, unless it has already ended. Data already
// received can still be read.
func (c *conn) end(cause error) {
	c.change(func() {
		if c.inErr != nil {
			return
		}
		c.inErr, c.outErr = cause, cause
		if errors.Is(cause, io.EOF) {
			c.outErr = io.ErrClosedPipe
		}
	})
}

// put appends received data that begins at offset, skipping bytes that have arrived before. It waits for
// buffer space until ctx is done.
func (c *conn) put(ctx context.Context, offset uint64, data []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if offset > c.received {
		return errOffset
	}
	fresh := func() []byte { return data[min(c.received-offset, uint64(len(data))):] }
	if err := c.await(ctx, nil, func() bool { return len(c.in)+len(fresh()) <= maxBufferBytes || c.inErr != nil }); err != nil {
		return err
	}

	data = fresh()
	c.received += uint64(len(data))
	if c.inErr == nil {
		c.in = append(c.in, data...)
	}
	c.changed.Raise()
	return nil
}

// take discards the written data before offset, and returns up to maxBytes of the data after it, which the
// caller must not modify. If there is none yet, it waits until ctx is done. The error is io.EOF if no more
// data will be written.
func (c *conn) take(ctx context.Context, offset uint64, maxBytes int) ([]byte, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if offset < c.confirmed || offset-c.confirmed > uint64(len(c.out)) {
		return nil, errOffset
	}
	c.out, c.confirmed = c.out[offset-c.confirmed:], offset
	c.changed.Raise()

	if err := c.await(ctx, nil, func() bool { return len(c.out) > 0 || c.outErr != nil }); err != nil {
		return nil, err
	}
	switch {
	case c.confirmed != offset: // a later request has overtaken this one
		return nil, errOffset
	case len(c.out) == 0:
		return nil, io.EOF
	}
	return c.out[:min(len(c.out), maxBytes)], nil
}

// SetDeadline implements net.Conn.
func (c *conn) SetDeadline(t time.Time) error {
	c.change(func() { c.readDeadline, c.writeDeadline = t, t })
	return nil
}

// SetReadDeadline implements net.Conn.
func (c *conn) SetReadDeadline(t time.Time) error {
	c.change(func() { c.readDeadline = t })
	return nil
}

// SetWriteDeadline implements net.Conn.
func (c *conn) SetWriteDeadline(t time.Time) error {
	c.change(func() { c.writeDeadline = t })
	return nil
}

// LocalAddr implements net.Conn. It returns an empty address, because only a stream's requests have
// addresses.
func (c *conn) LocalAddr() net.Addr { return &net.TCPAddr{} }

// RemoteAddr implements net.Conn.
func (c *conn) RemoteAddr() net.Addr { return &net.TCPAddr{} }
