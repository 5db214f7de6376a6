package transfer

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/backoff"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Dialer opens a stream to a server. Every call must reach the same server.
type Dialer func(ctx context.Context) (Stream, error)

// ClientOptions configure a Client.
type ClientOptions struct {
	// Spool is an existing folder for received objects that the repository has not stored yet. Transfers may
	// share it, even concurrently, and resume from the objects that an interrupted one has left.
	Spool billy.Filesystem
	// MaxBytes limits the total size of the received objects in the folder Spool; 0 means 64 GiB.
	MaxBytes int64
	// Lineage is the hash that identifies the expected repository and all its clones. The server's repository
	// must have this lineage, unless it is zero.
	Lineage object.Hash
	// Signer, if not zero, signs a Warrant for each push. It is the key by which the server knows the client.
	Signer key.Private
	// ExtraDial, if not nil, opens a further stream for a large transfer with a distant server. It must use a
	// connection of its own, and be safe for concurrent use.
	ExtraDial Dialer
	// Timeouts limit the waits for the server.
	Timeouts Timeouts
	// Attempts limits consecutive reconnections without a received object. 0 means 5, and a negative value
	// disables reconnecting.
	Attempts int
	// Wait pauses between two attempts. If it is nil, the client sleeps.
	Wait func(ctx context.Context, d time.Duration) error
	// Progress is called from time to time with the totals received; it may be nil.
	Progress func(objects, bytes uint64)
	// Sent is called from time to time with the number of objects sent in a merge; it may be nil.
	Sent func(objects uint64)

	limits limits
}

func (o ClientOptions) withDefaults() ClientOptions {
	o.MaxBytes = cmp.Or(o.MaxBytes, 64<<30)
	o.Attempts = cmp.Or(o.Attempts, 5)
	if o.Wait == nil {
		o.Wait = wait
	}
	if o.Progress == nil {
		o.Progress = func(uint64, uint64) {}
	}
	o.limits = o.limits.withDefaults()
	return o
}

// Client is a repo.Remote for a repository at the other end of a stream. If the stream is lost, the client
// opens a new one and resumes. It is safe for concurrent use; requests are serialized.
type Client struct {
	dial       Dialer
	repository string
	opts       ClientOptions
	codec      *codec
	spool      *spool
	source     *source
	meter      meter
	submits    submitQueue
	follower   *Client // has only a stream, which it opens at the first call of Submission that waits

	mu        sync.Mutex
	w         *wire // the main stream; nil after it was lost
	home      welcome
	keepSpool bool // Close leaves the spool for the next transfer
	objects   uint64
	bytes     uint64

	roundTrip time.Duration // the fastest handshake or listing of refs so far
	extras    extraStreams
}

// Open connects to a server and begins a conversation about a repository. The error wraps ErrCut if the
// server does not answer, is a *RemoteError if it refuses, or comes from dial.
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
	c.follower = &Client{dial: dial, repository: repository, opts: opts, home: c.home}
	c.source = &source{spool: c.spool, onReceived: c.count, withRequester: c.ask, bulkFetcher: c.bulkFetcher}
	return c, nil
}

// connect opens the main stream. The caller must hold c.mu, except during Open.
func (c *Client) connect(ctx context.Context) error {
	var dialed time.Time
	w, home, err := c.openConversation(ctx, func(ctx context.Context) (Stream, error) {
		defer func() { dialed = time.Now() }()
		return c.dial(ctx)
	})
	if err != nil {
		return err
	}
	c.w, c.home, c.roundTrip = w, *home, time.Since(dialed)
	return nil
}

// openConversation dials a stream and performs the handshake. It does not modify the client.
func (c *Client) openConversation(ctx context.Context, dial Dialer) (*wire, *welcome, error) {
	s, err := dial(ctx)
	if err != nil {
		return nil, nil, interrupted(ctx, err)
	}
	w := newWire(s, c.opts.Timeouts, c.opts.limits)
	w.meter = &c.meter
	home, err := c.greet(ctx, w)
	if err != nil {
		w.abort()
		return nil, nil, interrupted(ctx, err)
	}
	return w, home, nil
}

func (c *Client) greet(ctx context.Context, w *wire) (*welcome, error) {
	defer w.guard(ctx)()
	want := cmp.Or(c.home.Lineage, c.opts.Lineage)
	if err := w.send(&hello{Min: oldestVersion, Max: Version, Repository: c.repository, Lineage: want}); err != nil {
		return nil, err
	}
	m, err := w.answer(2 * maxTextBytes)
	if err != nil {
		return nil, err
	}
	home, ok := m.(*welcome)
	switch {
	case !ok:
		return nil, unexpected(m)
	case home.Version < oldestVersion || home.Version > Version:
		return nil, checkVersions("server", home.Version, home.Version)
	case home.Lineage.IsZero() || !want.IsZero() && home.Lineage != want:
		return nil, problem.Explain(
			fmt.Errorf("%w: the remote is an unrelated repository, with lineage %s", ErrProtocol, home.Lineage.Short()),
			"cannot exchange commits with this remote",
			"check the remote's address with aergo remote; only clones of the same repository can exchange commits")
	}
	return home, nil
}

// Traffic returns the bytes sent and received so far, over all streams.
func (c *Client) Traffic() Traffic { return c.meter.read() }

// ReceivedBytes returns the number of bytes received so far. It does not wait for the current request to end.
func (c *Client) ReceivedBytes() uint64 { return c.meter.received.Load() }

// dropStream aborts the main stream, if there is one.
func (c *Client) dropStream() {
	if c.w == nil {
		return
	}
	c.w.abort()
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
	if remote, ok := errors.AsType[*RemoteError](err); ok && remote.Code != CodeBusy || errors.Is(err, ErrProtocol) ||
		errors.Is(err, ErrVersion) || errors.Is(err, ErrCut) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrCut, err)
}

// withStream calls fn with the main stream. If the stream is lost, it reconnects and calls fn again. It sends
// nothing if ctx is already done.
func (c *Client) withStream(ctx context.Context, fn func(w *wire) error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	if c.w == nil { // an earlier request lost the stream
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
			c.dropStream() // ctx is done, so the guard is aborting the stream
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

// Home implements repo.Remote. It returns the repository's lineage and newest Directory block, as the server
// stated them in the latest handshake.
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
		r, err := call[*description](w, &describe{})
		if err != nil {
			return err
		}
		c.roundTrip = min(c.roundTrip, time.Since(began)) // the handshake may have waited for the server's disk
		if r.Lineage != c.home.Lineage {                  // compare only the lineage: the Directory may have grown
			return fmt.Errorf("%w: the remote listed the branches of another repository", ErrProtocol)
		}
		out = r.RemoteRefs
		return nil
	})
	return out, err
}

// Objects implements repo.Remote. The source is an exchange.Gatherer.
func (c *Client) Objects() repo.Source { return c.source }

// Merge implements repo.Remote. If the request is repeated after a lost connection, the server makes the
// merge only once, provided that it still remembers the outcome.
func (c *Client) Merge(ctx context.Context, from repo.Source, req repo.RemoteMerge) (repo.RemoteMergeResult, error) {
	return c.Forward(ctx, from, req, nil)
}

// Forward is like Merge, but passes on a push that someone else has requested. The argument by holds that
// person's signature, or is nil if the client acts in its own name.
func (c *Client) Forward(ctx context.Context, from repo.Source, req repo.RemoteMerge, by *Warrant) (repo.RemoteMergeResult, error) {
	m := &merge{RemoteMerge: req}
	_, _ = rand.Read(m.Nonce[:]) // rand.Read never fails
	if size := len(appendMessage(nil, m)); size > c.opts.limits.requestBytes {
		return repo.RemoteMergeResult{}, fmt.Errorf("%w: %d tags at once", ErrTooLarge, len(req.Tags))
	}
	var out *mergeReply
	err := c.withStream(ctx, func(w *wire) error {
		addressed, err := c.sourceFor(w, from)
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
	defer u.running.Wait()
	defer cancel()

	a := &objectServer{w: w, codec: c.codec, source: from, sent: u.countSent}
	for {
		came, err := a.serve(ctx, w.limits.answerBytes, w.timeouts.Turn)
		if m, ok := came.(*invite); ok {
			if err = u.accept(ctx, w, m); err == nil {
				continue
			}
		}
		if isEnd(err) {
			err = errClosed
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

// Close implements repo.Remote. If the transfer was interrupted, the files of received objects are kept, so
// that the next transfer can resume from them.
func (c *Client) Close() error {
	c.follower.closeStreams()
	c.closeStreams()
	return c.spool.close(c.keepSpool)
}

func (c *Client) closeStreams() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.w != nil {
		c.w.stream.Close()
	}
	for _, w := range c.extras.all {
		if w != nil {
			w.stream.Close()
		}
	}
	c.dial = func(context.Context) (Stream, error) {
		return nil, hint.With(errors.New("transfer: the connection is closed"),
			"check your connection, and run the command again")
	}
}

// The pause before reconnecting after a lost connection doubles from firstRetry up to lastRetry.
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
