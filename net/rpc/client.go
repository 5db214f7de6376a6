package rpc

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"sync"
	"time"

	"aergo/internal/problem"
	"aergo/repo"
)

// Client is the API of a repository in another process. It is safe for concurrent use, even from the
// callbacks of its own methods: overlapping calls get separate connections.
type Client struct {
	path   string // of the socket
	caller Caller
	notes  Notes

	mu     sync.Mutex
	closed bool
	idle   []*connection
}

var _ repo.API = (*Client)(nil)

// Dial returns the API of the repository at an absolute path, on behalf of a caller. The error wraps
// ErrNoServer unless a server of this user answers in time and speaks this version of the protocol; the
// caller can then open the repository itself. The caller closes the client.
func Dial(ctx context.Context, repository string, caller Caller, tell Notes) (*Client, error) {
	c := &Client{path: filepath.Join(repository, SocketFile), caller: caller, notes: tell}
	first, err := c.connect(ctx)
	if err != nil {
		return nil, cmp.Or(ctx.Err(), fmt.Errorf("%w: %w", ErrNoServer, err))
	}
	c.idle = []*connection{first}
	return c, nil
}

// connection is a connection that both sides have agreed to talk on.
type connection struct {
	conn net.Conn
	in   *bufio.Reader
	out  *sender
	last uint32 // number of the last call
}

func newConnection(conn net.Conn) *connection {
	return &connection{conn: conn, in: bufio.NewReader(conn), out: &sender{conn: conn}}
}

// connect makes a connection. A server that does not answer in time counts as absent.
func (c *Client) connect(ctx context.Context) (*connection, error) {
	conn, err := connect(ctx, c.path)
	if err != nil {
		return nil, err
	}
	n := newConnection(conn)
	if err := n.greet(c.caller); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return n, nil
}

func (n *connection) greet(caller Caller) error {
	if err := n.conn.SetDeadline(time.Now().Add(connectTimeout)); err != nil {
		return err
	}
	err := n.out.sendJSON(kindHello, 0, greeting{Protocol: protocolName, Versions: []int{protocolVersion}, Caller: caller})
	if err != nil {
		return err
	}
	m, err := readMessage(n.in)
	if err != nil {
		return err
	}
	switch m.kind {
	case kindWelcome:
		var w welcome
		if err := decode(m.payload, &w); err != nil {
			return err
		}
		if w.Version != protocolVersion {
			return fmt.Errorf("%w: version %d", ErrProtocol, w.Version)
		}
		return n.conn.SetDeadline(time.Time{})
	case kindRefuse:
		f := &fault{}
		if err := decode(m.payload, f); err != nil {
			return err
		}
		return f.err()
	default:
		return fmt.Errorf("%w: no reply to the handshake", ErrProtocol)
	}
}

// take returns an idle connection, or a new one.
func (c *Client) take(ctx context.Context) (_ *connection, wasIdle bool, _ error) {
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		return nil, false, fmt.Errorf("rpc: %w", net.ErrClosed)
	}
	if last := len(c.idle) - 1; last >= 0 {
		n := c.idle[last]
		c.idle = c.idle[:last]
		c.mu.Unlock()
		return n, true, nil
	}
	c.mu.Unlock()
	n, err := c.connect(ctx)
	if err != nil {
		return nil, false, cmp.Or(ctx.Err(), fmt.Errorf("%w: %w", problem.ErrStopping, err))
	}
	return n, false, nil
}

// sendCall sends a call, and returns its connection. An idle connection may belong to a server that has
// restarted since. A server runs no call that it has not received in full, so it is safe to try the next.
func (c *Client) sendCall(ctx context.Context, asked call) (*connection, error) {
	for {
		n, wasIdle, err := c.take(ctx)
		if err != nil {
			return nil, err
		}
		n.last++
		if err = n.out.sendJSON(kindCall, n.last, asked); err == nil {
			return n, nil
		}

		_, isBroken := errors.AsType[*net.OpError](err)
		err = errors.Join(connectionLost(err), n.conn.Close())
		if !wasIdle || !isBroken {
			return nil, err
		}
	}
}

// give keeps a connection for the next call.
func (c *Client) give(n *connection) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		_ = n.conn.Close()
		return
	}
	c.idle = append(c.idle, n)
}

// Close ends the connections. Calls in progress continue.
func (c *Client) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	var err error
	for _, n := range c.idle {
		err = errors.Join(err, n.conn.Close())
	}
	c.idle = nil
	return err
}

// request is a call as the client makes it.
type request struct {
	verb  string
	args  []any
	in    io.Reader                  // an argument, nil for none
	items func(payload []byte) error // takes an array of items
	out   []any                      // pointers to the results
}

// do makes a call and waits until it is over, even if ctx ends: the server is then asked to cancel, and
// reports the outcome.
func (c *Client) do(ctx context.Context, r request) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	asked, err := callOf(r.verb, r.args)
	if err != nil {
		return err
	}

	n, err := c.sendCall(ctx, asked)
	if err != nil {
		return err
	}
	told := make(chan struct{})
	cancel := context.AfterFunc(ctx, func() {
		defer close(told)
		_ = n.out.send(message{kind: kindCancel, call: n.last}) // reading finds out
	})
	e := &clientCall{request: r, client: c, connection: n}
	done, err := e.wait()
	if !cancel() {
		<-told
	}
	if err != nil { // of the connection, or on this side
		return errors.Join(err, n.conn.Close())
	}
	c.give(n)
	return e.decodeResults(ctx, done)
}

// callOf encodes a call. If any of its texts is not UTF-8, all of them are escaped.
func callOf(verb string, args []any) (asked call, err error) {
	asked = call{Verb: verb, Args: make([]json.RawMessage, len(args))}
	for i, a := range args {
		if asked.Args[i], err = encode(a); err != nil {
			return asked, err
		}
		asked.Escaped = asked.Escaped || mayHideBytes(asked.Args[i])
	}

	for i := 0; asked.Escaped && err == nil && i < len(args); i++ {
		asked.Args[i], err = encode(escaped(args[i]))
	}
	return asked, err
}

// connectionLost is the error of a call whose connection has failed.
func connectionLost(err error) error { return fmt.Errorf("%w: %w", problem.ErrLost, err) }

// clientCall is a call under way, on the side of the client.
type clientCall struct {
	request
	client     *Client
	connection *connection
	buf        []byte
	values     [][]byte
	stopped    error // by the function that takes the items
	unread     error // the reader's error, other than io.EOF
}

// wait answers what the server says until it says that the call is over.
func (e *clientCall) wait() (*result, error) {
	for {
		m, err := readMessage(e.connection.in)
		if err != nil {
			return nil, connectionLost(unexpected(err))
		}
		if m.call != e.connection.last {
			return nil, fmt.Errorf("%w: %w: an answer to call %d", problem.ErrLost, ErrProtocol, m.call)
		}
		switch m.kind {
		case kindItems:
			err = e.take(m.payload)
		case kindWant:
			err = e.read()
		case kindNote:
			err = e.handleNote(m.payload)
		case kindValue:
			if e.values = append(e.values, m.payload); len(e.values) > len(e.out) {
				err = fmt.Errorf("%w: more results than %s has", ErrProtocol, e.verb)
			}
		case kindResult:
			done := &result{}
			if err := decode(m.payload, done); err != nil {
				return nil, connectionLost(err)
			}
			return done, nil
		default:
			err = fmt.Errorf("%w: kind %d", ErrProtocol, m.kind)
		}
		if err != nil {
			return nil, connectionLost(err)
		}
	}
}

// take passes items to the callback, until that returns an error.
func (e *clientCall) take(payload []byte) error {
	if e.stopped != nil {
		return nil
	}
	if e.items == nil {
		return fmt.Errorf("%w: items of %s", ErrProtocol, e.verb)
	}
	if e.stopped = e.items(payload); e.stopped == nil {
		return nil
	}
	return e.connection.out.send(message{kind: kindStop, call: e.connection.last})
}

// read reads the reader once, and sends what it gives.
func (e *clientCall) read() error {
	if e.in == nil {
		return fmt.Errorf("%w: %s takes no reader", ErrProtocol, e.verb)
	}
	if e.buf == nil {
		e.buf = make([]byte, framePayloadBytes)
	}
	for {
		n, err := e.in.Read(e.buf)
		if n > 0 {
			// An error comes back with the next read.
			return e.connection.out.send(message{kindData, e.connection.last, e.buf[:n]})
		}
		if err == nil {
			continue
		}
		var end streamEnd
		if !errors.Is(err, io.EOF) {
			e.unread = err
			end.Error = faultOf(context.Background(), err)
		}
		return e.connection.out.sendJSON(kindEnd, e.connection.last, end)
	}
}

func (e *clientCall) handleNote(payload []byte) error {
	var n note
	if err := decode(payload, &n); err != nil {
		return err
	}
	if n.Waiting != nil && e.client.notes.Waiting != nil {
		e.client.notes.Waiting(*n.Waiting)
	}
	if n.Progress != nil && e.client.notes.Progress != nil {
		e.client.notes.Progress(*n.Progress)
	}
	if n.Note != nil && e.client.notes.Note != nil {
		e.client.notes.Note(*n.Note)
	}
	if n.Detail != nil && e.client.notes.Detail != nil {
		e.client.notes.Detail(*n.Detail)
	}
	return nil
}

// decodeResults fills in the results of a call that is over.
func (e *clientCall) decodeResults(ctx context.Context, done *result) error {
	if e.stopped != nil {
		return e.stopped
	}
	err := done.Error.err()
	if err == nil && len(e.values) != len(e.out) {
		return fmt.Errorf("%w: %d results of %s", ErrProtocol, len(e.values), e.verb)
	}
	for i, v := range e.values {
		if failed := decode(v, e.out[i]); failed != nil {
			return errors.Join(err, failed)
		}
	}
	if err == nil {
		return nil
	}
	if e.unread != nil {
		return &unreadError{err, e.unread}
	}
	if cause := ctx.Err(); cause != nil && errors.Is(err, context.Canceled) && !errors.Is(err, cause) {
		return &unreadError{err, cause}
	}
	return err
}

// unreadError is what the other side says about an error that happened on this one.
type unreadError struct{ said, cause error }

// Error returns what the other side says.
func (e *unreadError) Error() string { return e.said.Error() }

// Unwrap lets errors.Is and errors.As find the error itself.
func (e *unreadError) Unwrap() []error { return []error{e.said, e.cause} }
