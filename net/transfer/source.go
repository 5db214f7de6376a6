package transfer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/store"
)

// source is the objects of the other side of a stream, by way of a spool.
type source struct {
	spool *spool
	came  func(sizeBytes int)                                              // called for each object gathered
	turn  func(ctx context.Context, fn func(*objectRequester) error) error // runs fn with the stream

	singles atomic.Uint64 // objects that were not gathered, and were asked for one by one
}

func (s *source) gather(ctx context.Context, w repo.Walk, fetchBulk bulkFetcher) error {
	g, err := newGatherer(ctx, s.spool, w, s.came)
	if err != nil {
		return err
	}
	g.fetchBulk = fetchBulk
	return s.turn(ctx, func(a *objectRequester) error { return g.run(ctx, a) })
}

// Get implements repo.Source: it asks for an object that was not gathered.
func (s *source) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	data, _, err := s.object(ctx, h)
	return data, err
}

// Seal implements repo.Source.
func (s *source) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	_, seal, err := s.object(ctx, h)
	return seal, err
}

// Stored implements repo.StoredSource.
func (s *source) Stored(ctx context.Context, h object.Hash) (packed []byte, sizeBytes int) {
	return s.spool.packed(ctx, h)
}

// Pass implements repo.Passing.
func (s *source) Pass(fn func() error) error { return s.spool.pass(fn) }

func (s *source) object(ctx context.Context, h object.Hash) (data, seal []byte, err error) {
	if data, seal, err = s.spool.get(ctx, h); !errors.Is(err, store.ErrNotFound) {
		return data, seal, err
	}
	err = s.turn(ctx, func(a *objectRequester) error {
		data, seal, err = fetchOne(a, s.spool, h)
		return err
	})
	if err != nil {
		return nil, nil, err
	}

	s.singles.Add(1)
	if data == nil && string(seal) == lackingSeal {
		return nil, nil, lackingError{}
	}
	if data == nil {
		return nil, nil, fmt.Errorf("%s: %w on the remote", h, store.ErrNotFound)
	}
	return data, seal, nil
}

// lackingError reports an object that lies beyond the boundary of the other side.
type lackingError struct{}

func (lackingError) Error() string { return "it is older than the history there" }

func (e lackingError) Unwrap() []error {
	return []error{&RemoteError{Code: CodeLacking, Text: e.Error()}, store.ErrNotFound}
}

// fetchOne asks for one object, and returns none if the other side does not have it.
func fetchOne(a *objectRequester, s *spool, h object.Hash) (data, seal []byte, err error) {
	if err := a.want([]object.Hash{h}); err != nil {
		return nil, nil, err
	}
	err = a.receive(func(r reply) error {
		if len(r.data) == 0 {
			seal = slices.Clone(r.seal)
			return nil
		}
		if err := checkReply(h, r); err != nil {
			return err
		}
		data, seal = slices.Clone(r.data), slices.Clone(r.seal)
		return s.put(h, r)
	})
	return data, seal, err
}

// remoteSource is the objects of a server, for its Client.
type remoteSource struct {
	source
	c *Client
}

// Gather implements repo.Gatherer.
func (s *remoteSource) Gather(ctx context.Context, w repo.Walk) error {
	return s.gather(ctx, w, s.c.bulkFetcher())
}

// progressEvery is how many objects come between two reports of progress.
const progressEvery = 256

// count counts an object that came. The lock is held, as in every call of withStream.
func (c *Client) count(sizeBytes int) {
	c.bytes += uint64(sizeBytes)
	if c.objects++; c.objects%progressEvery == 0 {
		c.opts.Progress(c.objects, c.bytes)
	}
}

// ask runs a request for objects through withStream. After a cut the spool is kept for the next transfer.
func (c *Client) ask(ctx context.Context, fn func(*objectRequester) error) error {
	err := c.withStream(ctx, func(w *wire) error { return fn(&objectRequester{w: w, codec: c.codec}) })

	c.mu.Lock()
	defer c.mu.Unlock()
	c.keep = err != nil && (errors.Is(err, ErrCut) || ctx.Err() != nil)
	return err
}

// pushedSource is the objects of a client that pushes, for the server.
type pushedSource struct {
	source
	fetchBulk bulkFetcher // nil if the client knows no further streams

	mu     sync.Mutex
	asker  objectRequester
	failed error // first error of the stream, which is useless from then on
	cut    bool  // the spool is worth keeping
}

func newPushedSource(sp *spool, a objectRequester) *pushedSource {
	s := &pushedSource{asker: a}
	s.source = source{spool: sp, came: func(int) {}, turn: s.ask}
	return s
}

// Gather implements repo.Gatherer.
func (s *pushedSource) Gather(ctx context.Context, w repo.Walk) error {
	return s.gather(ctx, w, s.fetchBulk)
}

// ask runs fn with the stream, unless that has failed.
func (s *pushedSource) ask(ctx context.Context, fn func(*objectRequester) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failed != nil {
		return s.failed
	}

	defer s.asker.w.guard(ctx)()
	if err := fn(&s.asker); err != nil {
		s.failed = interrupted(ctx, err)
		s.cut = errors.Is(err, ErrCut) || ctx.Err() != nil
	}
	return s.failed
}
