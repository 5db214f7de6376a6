package replica

import (
	"context"
	"errors"
	"sync"
	"time"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/net/peer"
	"aergo/repo"
	"aergo/repo/object"
)

// remoteCache caches open connections to other nodes' copies of the repository. It is safe for
// concurrent use.
type remoteCache struct {
	mu    sync.Mutex
	known map[peer.ID]*connection
}

// connection wraps a remote so that it can be compared by pointer, since interface values may not be
// comparable.
type connection struct{ remote repo.Remote }

// open returns the cached connection to a peer, dialing it if necessary.
func (r *remoteCache) open(ctx context.Context, at peer.ID, dial func(context.Context, peer.ID) (repo.Remote, error)) (*connection, error) {
	r.mu.Lock()
	other := r.known[at]
	r.mu.Unlock()
	if other != nil {
		return other, nil
	}
	fresh, err := dial(ctx, at)
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	other = r.known[at]
	if other != nil { // another goroutine was faster
		_ = fresh.Close()
		return other, nil
	}
	lists.Put(&r.known, at, &connection{fresh})
	return r.known[at], nil
}

// evict closes a connection and removes it from the cache, unless it has been replaced already. The next open
// dials again.
func (r *remoteCache) evict(at peer.ID, other *connection) {
	r.mu.Lock()
	current := r.known[at] == other
	if current {
		delete(r.known, at)
	}
	r.mu.Unlock()
	if current {
		_ = other.remote.Close()
	}
}

// close closes all connections.
func (r *remoteCache) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for at, other := range r.known {
		_ = other.remote.Close()
		delete(r.known, at)
	}
}

// timeLimitedSource is a repo.Source with a budget for the total time of all reads. The repository is locked
// during these reads, so a slow peer must not hold them up. Nearly all objects have been prefetched by then.
type timeLimitedSource struct {
	repo.Source
	mu   sync.Mutex
	left time.Duration
}

var errSlow = hint.With(errors.New("the transfer timed out"),
	"another node was too slow to send data; check the connections with aergo network status, and try again")

// Get implements repo.Source.
func (s *timeLimitedSource) Get(ctx context.Context, id object.Hash) ([]byte, error) {
	return readWithinLimit(ctx, s, func(ctx context.Context) ([]byte, error) { return s.Source.Get(ctx, id) })
}

// Seal implements repo.Source.
func (s *timeLimitedSource) Seal(ctx context.Context, id object.Hash) ([]byte, error) {
	return readWithinLimit(ctx, s, func(ctx context.Context) ([]byte, error) { return s.Source.Seal(ctx, id) })
}

// Stored implements repo.StoredSource. It does not block.
func (s *timeLimitedSource) Stored(ctx context.Context, id object.Hash) (packed []byte, sizeBytes int) {
	if from, ok := s.Source.(repo.StoredSource); ok {
		return from.Stored(ctx, id)
	}
	return nil, 0
}

// readWithinLimit calls fn with the remaining time as its timeout. It returns at the timeout even if fn
// ignores ctx.
func readWithinLimit(ctx context.Context, s *timeLimitedSource, fn func(context.Context) ([]byte, error)) ([]byte, error) {
	s.mu.Lock()
	left := s.left
	s.mu.Unlock()
	if left <= 0 {
		return nil, errSlow
	}
	began := time.Now()
	defer func() {
		s.mu.Lock()
		s.left -= time.Since(began)
		s.mu.Unlock()
	}()
	ctx, cancel := context.WithTimeoutCause(ctx, left, errSlow)
	defer cancel()
	type answer struct {
		data []byte
		err  error
	}
	done := make(chan answer, 1)
	go func() {
		data, err := fn(ctx)
		done <- answer{data, err}
	}()
	select {
	case a := <-done:
		return a.data, a.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}
