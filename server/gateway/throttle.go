package gateway

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"aergo/internal/hint"
	"aergo/repo/object"
)

// ErrBusy is returned if a request is not admitted because too many requests are running.
var ErrBusy = hint.With(errors.New("too many concurrent requests"), "try again in a moment")

// maxWaiting is the number of one client's requests that can wait for their turn.
const maxWaiting = 256

// Throttle is a semaphore that limits concurrent requests, in total and per client. A request waits first
// behind its client's other requests, so that one client cannot fill the queue that all share.
type Throttle struct {
	slots     chan struct{}
	perClient int
	maxWait   time.Duration

	mu      sync.Mutex
	clients map[string]*clientQueue
}

type clientQueue struct {
	slots    chan struct{}
	requests int // running or waiting
}

// NewThrottle returns a Throttle that admits total concurrent requests, and at most perClient from one
// client. Further requests wait for up to maxWait.
func NewThrottle(total, perClient int, maxWait time.Duration) *Throttle {
	return &Throttle{slots: make(chan struct{}, total), perClient: perClient, maxWait: maxWait, clients: map[string]*clientQueue{}}
}

// Enter waits for a free slot. leave releases the slot.
func (g *Throttle) Enter(ctx context.Context, client string) (leave func(), err error) {
	own := g.addRequest(client)
	if own == nil {
		return nil, ErrBusy
	}
	ctx, cancel := context.WithTimeoutCause(ctx, g.maxWait, ErrBusy)
	defer cancel()

	if takeSlot(ctx, own.slots) {
		if takeSlot(ctx, g.slots) {
			return func() { <-g.slots; <-own.slots; g.removeRequest(client) }, nil
		}
		<-own.slots
	}
	g.removeRequest(client)
	return nil, context.Cause(ctx)
}

// takeSlot prefers a free slot to an expired context.
func takeSlot(ctx context.Context, slots chan<- struct{}) bool {
	select {
	case slots <- struct{}{}:
		return true
	default:
	}
	select {
	case slots <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// addRequest returns nil if the client's queue is full.
func (g *Throttle) addRequest(client string) *clientQueue {
	g.mu.Lock()
	defer g.mu.Unlock()
	q := g.clients[client]
	if q == nil {
		q = &clientQueue{slots: make(chan struct{}, g.perClient)}
		g.clients[client] = q
	}
	if q.requests >= g.perClient+maxWaiting {
		return nil
	}
	q.requests++
	return q
}

func (g *Throttle) removeRequest(client string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.clients[client].requests--
	if g.clients[client].requests == 0 {
		delete(g.clients, client)
	}
}

// client returns the name under which a request is throttled: the caller's key, or the address of a caller
// who has not signed in. A whole office may have one address.
func (v *Visit) client() string {
	if v.who == (object.Identity{}) {
		return v.g.clientOf(v.req)
	}
	return string(v.who.Key[:])
}

// ClientAddress returns the address that a request comes from, without its port. For a request forwarded by
// trusted proxies, it returns the last address in X-Forwarded-For that is not a proxy's, since the client may
// have forged the earlier entries.
func ClientAddress(r *http.Request, proxies []netip.Prefix) string {
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil {
		return r.RemoteAddr
	}
	forwarded := strings.Split(strings.Join(r.Header.Values("X-Forwarded-For"), ","), ",")
	for _, earlier := range slices.Backward(forwarded) {
		at, err := netip.ParseAddr(strings.TrimSpace(earlier))
		if err != nil || !isProxy(host, proxies) {
			break
		}
		host = at.Unmap().String()
	}
	return host
}

func isProxy(host string, proxies []netip.Prefix) bool {
	at, err := netip.ParseAddr(host)
	return err == nil && slices.ContainsFunc(proxies, func(p netip.Prefix) bool { return p.Contains(at.Unmap()) })
}
