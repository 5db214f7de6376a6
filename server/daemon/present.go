package daemon

import (
	"context"
	"maps"
	"net/http"
	"sync"
	"time"

	"aergo/net/peer"
	"aergo/server/daemon/service"
)

// recheckEvery is how often open connections are checked for people who have left. Their new requests are
// refused at once.
const recheckEvery = 100 * time.Millisecond

// present tracks the open requests, streams and connections, so that each can be cut when its caller's access
// ends. The zero value is ready, and safe for concurrent use.
type present struct {
	mu  sync.Mutex
	all map[*stay]func() bool // whether each may go on
}

// stay is one of them.
type stay struct {
	mu  sync.Mutex
	cut func() // nil when it is over
}

type stayKey struct{}

// enter returns the context of something that cut ends. After leave has returned, cut is not called.
func (p *present) enter(ctx context.Context, cut func()) (within context.Context, leave func()) {
	s := &stay{cut: cut}
	return context.WithValue(ctx, stayKey{}, s), func() {
		s.mu.Lock()
		s.cut = nil
		s.mu.Unlock()

		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.all, s)
	}
}

// watch registers what ctx belongs to: after each change of the people it is cut unless counts returns true.
// It does nothing if ctx is not from enter, or is watched already.
func (p *present) watch(ctx context.Context, counts func() bool) {
	s, entered := ctx.Value(stayKey{}).(*stay)
	if !entered {
		return
	}

	s.mu.Lock()
	p.mu.Lock()
	if p.all == nil {
		p.all = map[*stay]func() bool{}
	}
	if s.cut != nil && p.all[s] == nil {
		p.all[s] = counts
	}
	p.mu.Unlock()
	s.mu.Unlock()
}

// recheck cuts all that count no more.
func (p *present) recheck() {
	p.mu.Lock()
	all := maps.Clone(p.all)
	p.mu.Unlock()

	for s, counts := range all {
		if !counts() {
			s.end()
		}
	}
}

func (s *stay) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cut != nil {
		s.cut()
		s.cut = nil
	}
}

// handler lets the requests of another one be cut. Those that post are left to end by themselves, which they
// do within the gateway's time: one of them may be the very request by which somebody signs out.
func (p *present) handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			next.ServeHTTP(w, r)
			return
		}

		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		ctx, leave := p.enter(ctx, func() {
			cancel()
			_ = http.NewResponseController(w).SetWriteDeadline(time.Now()) // in case the client has stopped reading
		})
		defer leave()
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

// enterStream lets the stream of a conversation be cut when the key of its peer ends.
func (d *Daemon) enterStream(ctx context.Context, stream peer.Stream) (within context.Context, leave func()) {
	within, leave = d.present.enter(ctx, func() { _ = stream.Reset() })
	if k, err := keyOf(ctx, peerOf(ctx)); err == nil && !d.isRevoked(k) { // else it is told so, unless it is an owner's
		d.present.watch(within, func() bool { return !d.isRevoked(k) })
	}
	return within, leave
}

// cutOffLeft cuts the connections of keys, tokens and sessions that are no longer valid, until ctx ends.
func (d *Daemon) cutOffLeft(ctx context.Context) {
	// Each change is checked twice, to catch a caller that was admitted just before it and registered just
	// after.
	var seen [2]uint64
	service.Every(ctx, recheckEvery, func() {
		if last, _ := d.people.Book().Last(); last != seen[0] {
			d.present.recheck()
			d.dropTokensOfLeft()
			seen = [2]uint64{seen[1], last}
		}

	})
}
