package daemon

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"aergo/net/peer"
	"aergo/net/transfer"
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

	reads map[*trackedConn][]Request // the rights that each relies on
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
		delete(p.reads, s)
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
	ticks := 0
	jobs.Every(ctx, recheckEvery, func() {
		ticks++
		if last, _ := d.people.Registry().Last(); last != seen[0] {
			d.present.cutInvalid()
			d.dropTokensOfLeavers()
			seen = [2]uint64{seen[1], last}
		} else if ticks%5 == 0 { // tokens also expire, and the operator's are not in the registry
			d.present.cutInvalid()
		}
	})
}

// watchRight notes that the connection of ctx has been allowed to read, and must be cut when it no longer is.
func (d *Daemon) watchRight(ctx context.Context, req Request) {
	s, entered := ctx.Value(trackedConnKey{}).(*trackedConn)
	if !entered || req.Action != transfer.Read {
		return
	}

	p := &d.present
	s.mu.Lock()
	defer s.mu.Unlock()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.reads == nil {
		p.reads = map[*trackedConn][]Request{}
	}
	if s.cut != nil && !slices.Contains(p.reads[s], req) {
		p.reads[s] = append(p.reads[s], req)
	}
}

// cutDenied cuts the connections that have lost a right to read, until ctx ends. It runs beside cutRevoked,
// because it may have to wait for a Directory.
func (d *Daemon) cutDenied(ctx context.Context) {
	jobs.Every(ctx, 2*recheckEvery, func() {
		readers := map[Request][]*trackedConn{}
		d.present.mu.Lock()
		for s, rights := range d.present.reads {
			for _, req := range rights {
				readers[req] = append(readers[req], s)
			}
		}
		d.present.mu.Unlock()

		open := d.repositories.Open() // nothing is being sent from the others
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
