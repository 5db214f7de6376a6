package daemon

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"aergo/net/peer"
	"aergo/net/transfer"
	"aergo/server/jobs"
)

// recheckInterval is how often open connections are checked for users whose access has ended. Their new
// requests are refused immediately.
const recheckInterval = 100 * time.Millisecond

// connTracker tracks the open requests, streams and connections, so that each can be cut when its caller's
// access ends. The zero value is ready, and safe for concurrent use.
type connTracker struct {
	conns sync.Map // its keys are the *trackedConn
}

// trackedConn is an open request, stream or connection.
type trackedConn struct {
	mu      sync.Mutex
	cut     func()      // closes the connection; nil once it has ended
	isValid func() bool // nil until watch sets it
	reads   []Request   // the read rights that the connection relies on
}

type trackedConnKey struct{}

// track registers a connection, and returns the connection's context. cut is the function that closes the
// connection. It is not called after untrack has returned.
func (p *connTracker) track(ctx context.Context, cut func()) (connCtx context.Context, untrack func()) {
	s := &trackedConn{cut: cut}
	p.conns.Store(s, nil)
	return context.WithValue(ctx, trackedConnKey{}, s), func() {
		p.conns.Delete(s)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.cut = nil
	}
}

// watch sets the validity check for the connection of ctx: cutInvalid closes the connection once isValid
// returns false. It does nothing if ctx is not from track, or already has a check.
func (p *connTracker) watch(ctx context.Context, isValid func() bool) {
	s, isTracked := ctx.Value(trackedConnKey{}).(*trackedConn)
	if !isTracked {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isValid == nil {
		s.isValid = isValid
	}
}

// each calls fn for each connection, with what its access depends on. It holds no lock meanwhile.
func (p *connTracker) each(fn func(s *trackedConn, isValid func() bool, reads []Request)) {
	for k := range p.conns.Range {
		s := k.(*trackedConn)
		s.mu.Lock()
		isValid, reads := s.isValid, s.reads
		s.mu.Unlock()
		fn(s, isValid, reads)
	}
}

// cutInvalid cuts the connections that fail their validity check.
func (p *connTracker) cutInvalid() {
	p.each(func(s *trackedConn, isValid func() bool, _ []Request) {
		if isValid != nil && !isValid() {
			s.end()
		}
	})
}

func (s *trackedConn) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cut != nil {
		s.cut()
		s.cut = nil
	}
}

// handler wraps a handler so that its requests can be aborted when the caller loses access. POST requests are
// left to finish, which they do within the gateway's time limit: one of them may be the very request that
// signs the user out.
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

// trackPeerAccess registers a peer's stream, so that it is reset when the peer's key is revoked.
func (d *Daemon) trackPeerAccess(ctx context.Context, from peer.ID, stream peer.Stream) (within context.Context, leave func()) {
	within, leave = d.conns.track(ctx, func() { _ = stream.Reset() })
	if k, err := from.Key(); err == nil && !d.isRevoked(k) { // a revoked key is refused later, unless it is an owner's
		d.conns.watch(within, func() bool { return !d.isRevoked(k) })
	}
	return within, leave
}

// cutRevoked cuts the connections of keys, tokens and sessions that are no longer valid, until ctx ends.
func (d *Daemon) cutRevoked(ctx context.Context) {
	// Connections are checked twice after each change of the registry of people, to catch a caller that was
	// admitted just before the change and whose connection was registered just after the first check.
	var seen [2]uint64
	ticks := 0
	jobs.Every(ctx, cmp.Or(d.opts.recheckEvery, recheckInterval), func() {
		ticks++
		if last, _ := d.people.Registry().Last(); last != seen[0] {
			d.conns.cutInvalid()
			d.dropTokensOfLeavers()
			seen = [2]uint64{seen[1], last}
		} else if ticks%5 == 0 { // tokens also expire, and the operator's are not in the registry
			d.conns.cutInvalid()
		}
	})
}

// watchRight records that the connection of ctx was allowed to read, so that it is cut when it loses that
// right.
func (d *Daemon) watchRight(ctx context.Context, req Request) {
	s, isTracked := ctx.Value(trackedConnKey{}).(*trackedConn)
	if !isTracked || req.Action != transfer.Read {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Contains(s.reads, req) {
		s.reads = append(s.reads, req)
	}
}

// cutDenied cuts the connections that have lost a right to read, until ctx ends. It runs separately from
// cutRevoked, because it may have to wait for a Directory.
func (d *Daemon) cutDenied(ctx context.Context) {
	jobs.Every(ctx, 2*cmp.Or(d.opts.recheckEvery, recheckInterval), func() {
		readers := map[Request][]*trackedConn{}
		d.conns.each(func(s *trackedConn, _ func() bool, reads []Request) {
			for _, req := range reads {
				readers[req] = append(readers[req], s)
			}
		})

		open := d.repositories.Open() // closed repositories are sending nothing
		for req, conns := range readers {
			if !slices.Contains(open, req.Repository) || !errors.Is(d.allowByName(ctx, req), transfer.ErrDenied) {
				continue
			}
			d.log.Warn("denied", "key", req.Who.Short(), "repository", req.Repository, "reason", "the right to read has ended")
			for _, s := range conns {
				s.end()
			}
		}
	})
}
