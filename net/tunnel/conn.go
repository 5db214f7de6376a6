package tunnel

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"
)

// errOffset says that the other end names an offset in the stream which it cannot have reached.
var errOffset = errors.New("the offset lies outside the stream")

// conn is one end of a stream. To its user it is a net.Conn; requests fill and empty its buffers by offsets,
// so that a request which comes twice does no harm.
type conn struct {
	mu      sync.Mutex
	changed chan struct{} // is closed, and replaced, whenever a field changes

	in       []byte // has come, and has not been read
	received uint64 // offset behind in
	inErr    error  // what Read returns behind in; io.EOF after an orderly end

	out       []byte // has been written, and the other end may lack it
	confirmed uint64 // offset of out
	outErr    error  // what Write returns

	readBy, writeBy time.Time
}

func newConn() *conn { return &conn{changed: make(chan struct{})} }

// change runs fn with the lock, and wakes those who wait.
func (c *conn) change(fn func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fn()
	c.wake()
}

func (c *conn) wake() {
	close(c.changed)
	c.changed = make(chan struct{})
}

// await waits until ready says so, ctx ends or a deadline has passed. The deadline may be nil or zero, and
// may move meanwhile. The caller holds the lock.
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
		changed := c.changed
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
	if err := c.await(context.Background(), &c.readBy, func() bool { return len(c.in) > 0 || c.inErr != nil }); err != nil {
		return 0, err
	}
	if len(c.in) == 0 {
		return 0, c.inErr
	}

	n := copy(b, c.in)
	c.in = c.in[n:]
	c.wake()
	return n, nil
}

// Write implements net.Conn. It waits while the buffer is full.
func (c *conn) Write(b []byte) (written int, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for written < len(b) {
		err := c.await(context.Background(), &c.writeBy, func() bool { return len(c.out) < maxBufferBytes || c.outErr != nil })
		if err == nil {
			err = c.outErr
		}
		if err != nil {
			return written, err
		}

		n := min(len(b)-written, maxBufferBytes-len(c.out))
		c.out = append(c.out, b[written:written+n]...)
		written += n
		c.wake()
	}
	return written, nil
}

// Close implements net.Conn. What has been written can still be fetched; what comes is dropped.
func (c *conn) Close() error {
	c.change(func() { c.in, c.inErr, c.outErr = nil, net.ErrClosed, net.ErrClosed })
	return nil
}

// end says that nothing more comes or goes, and why. What has come can still be read.
func (c *conn) end(why error) {
	c.change(func() {
		if c.inErr != nil {
			return
		}
		c.inErr, c.outErr = why, why
		if errors.Is(why, io.EOF) {
			c.outErr = io.ErrClosedPipe
		}
	})
}

// put takes bytes that begin at an offset, less those that have come before. It waits for buffer space until
// ctx ends.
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
	c.wake()
	return nil
}

// take forgets what was written before an offset, and returns at most so many of the bytes behind it, which
// nobody may change. It waits for some until ctx ends. The error is io.EOF if there will be no more.
func (c *conn) take(ctx context.Context, offset uint64, maxBytes int) ([]byte, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if offset < c.confirmed || offset-c.confirmed > uint64(len(c.out)) {
		return nil, errOffset
	}
	c.out, c.confirmed = c.out[offset-c.confirmed:], offset
	c.wake()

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
	c.change(func() { c.readBy, c.writeBy = t, t })
	return nil
}

// SetReadDeadline implements net.Conn.
func (c *conn) SetReadDeadline(t time.Time) error {
	c.change(func() { c.readBy = t })
	return nil
}

// SetWriteDeadline implements net.Conn.
func (c *conn) SetWriteDeadline(t time.Time) error {
	c.change(func() { c.writeBy = t })
	return nil
}

// LocalAddr implements net.Conn. A stream has no addresses: its requests have.
func (c *conn) LocalAddr() net.Addr { return &net.TCPAddr{} }

// RemoteAddr implements net.Conn.
func (c *conn) RemoteAddr() net.Addr { return &net.TCPAddr{} }
