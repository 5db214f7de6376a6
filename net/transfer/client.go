package transfer

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/backoff"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Dialer opens a stream to the other side, which must be the same one each time.
type Dialer func(ctx context.Context) (Stream, error)

// ClientOptions configure a Client.
type ClientOptions struct {
	// Spool is an existing folder for received objects that the repository has not stored yet. Transfers may
	// share it, even concurrently, and resume from the objects that an interrupted one has left.
	Spool billy.Filesystem
	// MaxBytes bounds what the spool holds: 64 GiB if it is 0.
	MaxBytes int64
	// Lineage is the required lineage of the repository; zero for any.
	Lineage object.Hash
	// Signer, if not zero, signs a Warrant for each push. It is the key by which the server knows the client.
	Signer key.Private
	// ExtraDial, if not nil, opens a further stream for a large transfer with a distant server. It must use a
	// connection of its own, and be safe for concurrent use.
	ExtraDial Dialer
	// Timeouts bound the waiting for the other side.
	Timeouts Timeouts
	// Attempts bounds the reconnections in a row that bring no object: 5 if it is 0, none if it is negative.
	Attempts int
	// Wait passes the time between two attempts; nil is a real wait.
	Wait func(ctx context.Context, d time.Duration) error
	// Progress is called from time to time with the totals received; it may be nil.
	Progress func(objects, bytes uint64)
	// Sent is called from time to time with the number of objects sent in a merge; it may be nil.
	Sent func(objects uint64)

	limits limits
}

func (o ClientOptions) withDefaults() ClientOptions {
	if o.MaxBytes <= 0 {
		o.MaxBytes = 64 << 30
	}
	if o.Attempts == 0 {
		o.Attempts = 5
	}
	if o.Wait == nil {
		o.Wait = wait
	}
	if o.Progress == nil {
		o.Progress = func(uint64, uint64) {}
	}
	o.limits = o.limits.withDefaults()
	return o
}

// Client is a repository on the other side of a stream. It is a repo.Remote. When the
// stream is lost it opens another one and goes on from where it was. It is safe for
// concurrent use; requests wait for each other.
type Client struct {
	dial       Dialer
	repository string
	opts       ClientOptions
	codec      *codec
	spool      *spool
	source     *remoteSource
	received   atomic.Uint64 // bytes

	mu      sync.Mutex
	w       *wire // nil if it is lost
	home    welcome
	keep    bool // the spool, for the next transfer
	objects uint64
	bytes   uint64
	wire    Traffic // of streams that are over

	roundTrip time.Duration // the shortest that a greeting or a listing has taken
	extras    extraStreams
}

// Traffic is what has gone over streams, in bytes.
type Traffic struct{ Sent, Received uint64 }

// add adds the traffic of a wire, which may be nil.
func (t *Traffic) add(w *wire) {
	if w != nil {
		t.Sent, t.Received = t.Sent+w.sent, t.Received+w.got
	}
}

// Open begins a conversation about a repository. The error wraps ErrCut if the other side
// is silent, is a *RemoteError if it refuses, or is the Dialer's.
func Open(ctx context.Context, dial Dialer, repository string, opts ClientOptions) (*Client, error) {
	if err := CheckRepository(repository); err != nil {
		return nil, err
	}
	if opts.Spool == nil {
		return nil, errors.New("transfer: no folder for temporary files")
	}
	opts = opts.withDefaults()
	codec, err := newCodec()
	if err != nil {
		return nil, err
	}
	c := &Client{dial: dial, repository: repository, opts: opts, codec: codec}
	c.extras = extraStreams{open: c.openExtra, limit: maxStreams - 1}
	if err := c.connect(ctx); err != nil {
		return nil, err
	}
	if c.spool, err = openSpool(opts.Spool, opts.MaxBytes, opts.limits.spoolFiles, codec); err != nil {
		c.w.abort()
		return nil, err
	}
	c.source = &remoteSource{c: c, source: source{spool: c.spool, came: c.count, turn: c.ask}}
	return c, nil
}

// connect opens the main stream. The caller holds the lock, but in Open.
func (c *Client) connect(ctx context.Context) error {
	var dialed time.Time
	w, home, err := c.converse(ctx, func(ctx context.Context) (Stream, error) {
		defer func() { dialed = time.Now() }()
		return c.dial(ctx)
	})
	if err != nil {
		return err
	}
	c.w, c.home, c.roundTrip = w, *home, time.Since(dialed)
	return nil
}

// converse opens a stream, and a conversation on it. It does not change the client.
func (c *Client) converse(ctx context.Context, dial Dialer) (*wire, *welcome, error) {
	s, err := dial(ctx)
	if err != nil {
		return nil, nil, interrupted(ctx, err)
	}
	w := newWire(s, c.opts.Timeouts, c.opts.limits)
	w.received = &c.received
	home, err := c.greet(ctx, w)
	if err != nil {
		w.abort()
		return nil, nil, interrupted(ctx, err)
	}
	if !c.home.Lineage.IsZero() && home.Lineage != c.home.Lineage {
		w.abort()
		return nil, nil, problem.Explain(fmt.Errorf("%w: the name %q now belongs to another repository", ErrProtocol, c.repository),
			"the remote is no longer the same repository",
			"check the remote's address with aergo remote; if it is right, ask the host's operator what became of the repository")
	}
	w.version = home.Version
	return w, home, nil
}

func (c *Client) greet(ctx context.Context, w *wire) (*welcome, error) {
	defer w.guard(ctx)()
	want := c.opts.Lineage
	if !c.home.Lineage.IsZero() {
		want = c.home.Lineage
	}
	if err := w.send(&hello{Min: 1, Max: Version, Repository: c.repository, Lineage: want}); err != nil {
		return nil, err
	}
	m, err := w.receive(2*maxTextBytes, w.timeouts.Turn)
	if isEnd(err) {
		err = fmt.Errorf("%w: the remote closed the connection", ErrCut)
	}
	if err != nil {
		return nil, err
	}
	home, ok := m.(*welcome)
	switch {
	case !ok:
		return nil, unexpected(m)
	case home.Version < 1 || home.Version > Version:
		return nil, fmt.Errorf("%w: the remote chose version %d", ErrVersion, home.Version)
	case home.Lineage.IsZero() || !want.IsZero() && home.Lineage != want:
		return nil, problem.Explain(
			fmt.Errorf("%w: the remote is an unrelated repository, with lineage %s", ErrProtocol, home.Lineage.Short()),
			"cannot exchange commits with this remote",
			"check the remote's address with aergo remote; only clones of the same repository can exchange commits")
	}
	return home, nil
}

// Traffic returns what has gone over the wire so far.
func (c *Client) Traffic() Traffic {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.wire
	t.add(c.w)
	for _, x := range c.extras.all {
		t.Sent, t.Received = t.Sent+x.past.Sent, t.Received+x.past.Received
		t.add(x.w)
	}
	return t
}

// ReceivedBytes returns how much has come so far. Unlike Traffic, it does not wait for a request to end.
func (c *Client) ReceivedBytes() uint64 { return c.received.Load() }

// dropStream gives the stream up.
func (c *Client) dropStream() {
	if c.w == nil {
		return
	}
	c.w.abort()
	c.wire.add(c.w)
	c.w = nil
}

// reconnect opens a new stream after the old one was cut, or returns the cause if there have been too many
// attempts. Attempts count from 1.
func (c *Client) reconnect(ctx context.Context, attempt int, cause error) error {
	for ; ; attempt++ {
		c.dropStream()
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case !errors.Is(cause, ErrCut) || attempt > c.opts.Attempts:
			return cause
		}
		if attempt > 1 {
			if err := c.opts.Wait(ctx, backoff.Delay(firstRetry, lastRetry, attempt-2)); err != nil {
				return err
			}
		}
		err := c.connect(ctx)
		if err == nil {
			return nil
		}
		cause = markRetryable(err)
	}
}

// markRetryable marks the error of a failed connection as worth another try, unless it is permanent.
func markRetryable(err error) error {
	var remote *RemoteError
	if errors.As(err, &remote) && remote.Code != CodeBusy || errors.Is(err, ErrProtocol) ||
		errors.Is(err, ErrVersion) || errors.Is(err, ErrCut) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrCut, err)
}

// withStream runs fn with a stream, and again with another one when that is cut. It sends nothing if ctx has
// ended.
func (c *Client) withStream(ctx context.Context, fn func(w *wire) error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	if c.w == nil { // the last turn lost it
		if err := c.connect(ctx); err != nil {
			if err := c.reconnect(ctx, 1, markRetryable(err)); err != nil {
				return err
			}
		}
	}
	for attempt := 1; ; attempt++ {
		before := c.objects
		stop := c.w.guard(ctx)
		err := fn(c.w)
		if !stop() {
			c.dropStream() // it has been ended, or is just being ended
		}
		if err == nil {
			return nil
		}
		if c.objects > before {
			attempt = 1
		}
		if err := c.reconnect(ctx, attempt, err); err != nil {
			return err
		}
	}
}

// Home implements repo.Remote. It is what the other side said when the conversation began.
func (c *Client) Home(context.Context) (repo.Home, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.home.Home, nil
}

// Refs implements repo.Remote.
func (c *Client) Refs(ctx context.Context) (repo.RemoteRefs, error) {
	var out repo.RemoteRefs
	err := c.withStream(ctx, func(w *wire) error {
		began := time.Now()
		r, err := listRefs(w)
		if err != nil {
			return err
		}
		c.roundTrip = min(c.roundTrip, time.Since(began)) // the greeting may have waited for the disk
		if r.Lineage != c.home.Lineage {                  // its Directory may have grown
			return fmt.Errorf("%w: the remote listed the branches of another repository", ErrProtocol)
		}
		out = r.RemoteRefs
		return nil
	})
	return out, err
}

// Objects implements repo.Remote. The source is a repo.Gatherer.
func (c *Client) Objects() repo.Source { return c.source }

// Merge implements repo.Remote. A merge that is asked for again after a cut is made once
// only, as long as the other side remembers it.
func (c *Client) Merge(ctx context.Context, from repo.Source, req repo.RemoteMerge) (repo.RemoteMergeResult, error) {
	return c.merge(ctx, from, req, nil)
}

// merge asks for a merge under another pusher's warrant, or in the client's own name if that is nil.
func (c *Client) merge(ctx context.Context, from repo.Source, req repo.RemoteMerge, by *Warrant) (repo.RemoteMergeResult, error) {
	m := &merge{RemoteMerge: req}
	_, _ = rand.Read(m.Nonce[:]) // it never fails
	if size := len(m.append(nil)); size > c.opts.limits.askedBytes {
		return repo.RemoteMergeResult{}, fmt.Errorf("%w: %d tags at once", ErrTooLarge, len(req.Tags))
	}
	var out *mergeReply
	err := c.withStream(ctx, func(w *wire) error {
		var err error
		if m.RemoteMerge, err = mergeFor(c.home.Version, req); err != nil {
			return err
		}
		addressed, err := c.address(w, from)
		if err != nil {
			return err
		}
		if err := c.sendWarrant(w, req, by); err != nil {
			return err
		}
		if err := w.send(m); err != nil {
			return err
		}
		out, err = expect[*mergeReply](c.serveObjects(ctx, w, addressed, from))
		return err
	})
	if err != nil {
		return repo.RemoteMergeResult{}, err
	}
	return out.RemoteMergeResult, out.Failed.failure()
}

// serveObjects serves the objects of a source until the other side reports the outcome of a request, and
// returns that message. public is the source without private files.
func (c *Client) serveObjects(ctx context.Context, w *wire, from, public repo.Source) (message, error) {
	u := &upload{c: c, public: public}
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		u.running.Wait()
		c.wire.Sent += u.traffic.Sent
		c.wire.Received += u.traffic.Received
	}()

	a := &objectServer{w: w, codec: c.codec, source: from, sent: u.countSent}
	for {
		came, err := a.serve(ctx, w.limits.answerBytes, w.timeouts.Turn)
		if m, ok := came.(*invite); ok {
			if err = u.accept(ctx, w, m); err == nil {
				continue
			}
		}
		if isEnd(err) {
			err = fmt.Errorf("%w: %w", ErrCut, io.ErrUnexpectedEOF)
		}
		if err != nil {
			w.refuse(err)
			return nil, err
		}
		if _, waits := came.(*keepAlive); !waits {
			return came, nil
		}
	}
}

// Close implements repo.Remote. The spool is kept for the next transfer if this one was cut.
func (c *Client) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.w != nil {
		c.w.stream.Close()
	}
	for _, x := range c.extras.all {
		if x.w != nil {
			x.w.stream.Close()
		}
	}
	c.dial = func(context.Context) (Stream, error) {
		return nil, hint.With(errors.New("transfer: the connection is closed"),
			"check your connection, and run the command again")
	}
	return c.spool.close(c.keep)
}

// The pauses before reconnecting after a cut double from firstRetry to lastRetry.
const (
	firstRetry = 100 * time.Millisecond
	lastRetry  = 10 * time.Second
)

// wait is the default of ClientOptions.Wait.
func wait(ctx context.Context, d time.Duration) error {
	if err := backoff.Sleep(ctx, d); err != nil {
		return fmt.Errorf("waiting to try again: %w", err)
	}
	return nil
}
