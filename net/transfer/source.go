package transfer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/store"
)

// source provides the objects of the peer at the other end of a stream. It stores them in temporary files
// ([spool]) as they arrive.
type source struct {
	spool         *spool
	onReceived    func(sizeBytes int)                                              // called for each object gathered
	withRequester func(ctx context.Context, fn func(*objectRequester) error) error // runs fn with the stream
	bulkFetcher   func() bulkFetcher                                               // returns nil if there is only one stream

	singles atomic.Uint64 // objects requested individually, because they were not gathered
}

// Gather implements exchange.Gatherer.
func (s *source) Gather(ctx context.Context, w repo.Walk) error {
	g, err := newGatherer(ctx, s.spool, w, s.onReceived)
	if err != nil {
		return err
	}
	g.fetchBulk = s.bulkFetcher()
	return s.withRequester(ctx, func(a *objectRequester) error { return g.run(ctx, a) })
}

// Get implements repo.Source. It looks among the objects that have already been received, and requests the
// object from the peer if it is not there.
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
	err = s.withRequester(ctx, func(a *objectRequester) error {
		data, seal, err = fetchOne(a, s.spool, h)
		return err
	})
	if err != nil {
		return nil, nil, err
	}

	s.singles.Add(1)
	if data == nil && string(seal) == lackingSeal {
		// The other side's repository is shallow.
		return nil, nil, problem.Mark(&RemoteError{Code: CodeLacking, Text: "it is older than the history there"}, store.ErrNotFound)
	}
	if data == nil {
		return nil, nil, fmt.Errorf("%s: %w on the remote", h, store.ErrNotFound)
	}
	return data, seal, nil
}

// fetchOne requests one object, and adds it to s, the temporary store for received objects. data is nil if
// the other side does not have the object.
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

// progressEvery is the number of objects between two progress reports.
const progressEvery = 256

// count counts a received object. The caller must hold c.mu, as every callback of withStream does.
func (c *Client) count(sizeBytes int) {
	c.bytes += uint64(sizeBytes)
	c.objects++
	if c.objects%progressEvery == 0 {
		c.opts.Progress(c.objects, c.bytes)
	}
}

// ask runs a request for objects through withStream. If the request is interrupted, the objects received so
// far (the [spool]) are retained for the next transfer.
func (c *Client) ask(ctx context.Context, fn func(*objectRequester) error) error {
	err := c.withStream(ctx, func(w *wire) error { return fn(&objectRequester{w: w, codec: c.codec}) })

	c.mu.Lock()
	defer c.mu.Unlock()
	c.keepSpool = err != nil && (errors.Is(err, ErrCut) || ctx.Err() != nil)
	return err
}

// pushedSource provides the objects of a pushing client to the server.
type pushedSource struct {
	source

	mu        sync.Mutex
	requester objectRequester
	failed    error // the first error on the stream, which is unusable afterwards
	keepSpool bool  // the push was interrupted, so a retry can resume from the spool
}

func newPushedSource(sp *spool, a objectRequester, fetchBulk bulkFetcher) *pushedSource {
	s := &pushedSource{requester: a}
	s.source = source{spool: sp, onReceived: func(int) {}, withRequester: s.ask, bulkFetcher: func() bulkFetcher { return fetchBulk }}
	return s
}

// ask calls fn with the stream's requester. Once a call has failed, ask returns that error without calling
// fn.
func (s *pushedSource) ask(ctx context.Context, fn func(*objectRequester) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failed != nil {
		return s.failed
	}

	defer s.requester.w.guard(ctx)()
	if err := fn(&s.requester); err != nil {
		s.failed = interrupted(ctx, err)
		s.keepSpool = errors.Is(err, ErrCut) || ctx.Err() != nil
	}
	return s.failed
}
