package daemon

import (
	"context"
	"maps"
	"net/http"
	"sync"
	"time"

	"aergo/net/peer"
	"aergo/server/jobs"
)

// recheckEvery is how often open connections are checked for people who have left. Their new requests are
// refused at once.
const recheckEvery = 100 * time.Millisecond

// connTracker tracks the open requests, streams and connections, so that each can be cut when its caller's
// access ends. The zero value is ready, and safe for concurrent use.
type connTracker struct {
	mu  sync.Mutex
	all map[*trackedConn]func() bool // whether each may go on
}

// trackedConn is an open request, stream or connection.
type trackedConn struct {
	mu  sync.Mutex
	cut func() // nil when it is over
}

type trackedConnKey struct{}

// track returns the context of a connection that the function cut ends. After leave has returned, cut is not
// called.
func (p *connTracker) track(ctx context.Context, cut func()) (within context.Context, leave func()) {
	s := &trackedConn{cut: cut}
	return context.WithValue(ctx, trackedConnKey{}, s), func() {
		s.mu.Lock()
		s.cut = nil
		s.mu.Unlock()

		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.all, s)
	}
}

// watch sets the validity check of the connection of ctx: after each change of the people, the connection is
// cut unless counts returns true. It does nothing if ctx is not from track, or has a check already.
func (p *connTracker) watch(ctx context.Context, counts func() bool) {
	s, entered := ctx.Value(trackedConnKey{}).(*trackedConn)
	if !entered {
		return
	}

	s.mu.Lock()
	p.mu.Lock()
	if p.all == nil {
		p.all = map[*trackedConn]func() bool{}
	}
	if s.cut != nil && p.all[s] == nil {
		p.all[s] = counts
	}
	p.mu.Unlock()
	s.mu.Unlock()
}

// cutInvalid cuts the connections that fail their validity check.
func (p *connTracker) cutInvalid() {
	p.mu.Lock()
	all := maps.Clone(p.all)
	p.mu.Unlock()

	for s, counts := range all {
		if !counts() {
			s.end()
		}
	}
}

func (s *trackedConn) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cut != nil {
		s.cut()
		s.cut = nil
	}
}

// handler wraps a handler so that its requests can be cut. POST requests are left to finish, which they do
// within the gateway's time limit: one of them may be the very request that signs the user out.
func (p *connTracker) handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			next.ServeHTTP(w, r)
			return
		}

		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		ctx, leave := p.track(ctx, func() {
			cancel()
			_ = http.NewResponseController(w).SetWriteDeadline(time.Now()) // in case the client has stopped reading
		})
		defer leave()
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

// trackPeerAccess lets the stream of a conversation be cut when the key of its peer ends.
func (d *Daemon) trackPeerAccess(ctx context.Context, stream peer.Stream) (within context.Context, leave func()) {
	within, leave = d.present.track(ctx, func() { _ = stream.Reset() })
	if k, err := keyOf(ctx, peerOf(ctx)); err == nil && !d.isRevoked(k) { // else it is told so, unless it is an owner's
		d.present.watch(within, func() bool { return !d.isRevoked(k) })
	}
	return within, leave
}

// cutRevoked cuts the connections of keys, tokens and sessions that are no longer valid, until ctx ends.
func (d *Daemon) cutRevoked(ctx context.Context) {
	// Each change is checked twice, to catch a caller that was admitted just before it and registered just
	// after.
	var seen [2]uint64
	jobs.Every(ctx, recheckEvery, func() {
		if last, _ := d.people.Registry().Last(); last != seen[0] {
			d.present.cutInvalid()
			d.dropTokensOfLeavers()
			seen = [2]uint64{seen[1], last}
		}

	})
}
