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
)

// ErrBusy is returned if a request is not admitted because too many requests are running.
var ErrBusy = hint.With(errors.New("too many concurrent requests"), "try again in a moment")

// maxWait is how long a request waits to be admitted while too many others are running.
const maxWait = 2 * time.Second

// Throttle is a semaphore that limits concurrent requests, in total and per client.
type Throttle struct {
	slots     chan struct{}
	perClient int

	mu      sync.Mutex
	clients map[string]int
}

// NewThrottle returns a Gate that admits total concurrent requests, and at most perClient from one client.
func NewThrottle(total, perClient int) *Throttle {
	return &Throttle{slots: make(chan struct{}, total), perClient: perClient, clients: map[string]int{}}
}

// Enter waits briefly for a free slot. leave releases the slot.
func (g *Throttle) Enter(ctx context.Context, client string) (leave func(), err error) {
	if !g.addRequest(client) {
		return nil, ErrBusy
	}
	timeout := time.NewTimer(maxWait)
	defer timeout.Stop()
	select {
	case g.slots <- struct{}{}:
		return func() { <-g.slots; g.removeRequest(client) }, nil
	case <-timeout.C:
		err = ErrBusy
	case <-ctx.Done():
		err = ctx.Err()
	}
	g.removeRequest(client)
	return nil, err
}

// Clients returns the number of clients that have a request running or waiting to be admitted.
func (g *Throttle) Clients() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.clients)
}

func (g *Throttle) addRequest(client string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.clients[client] >= g.perClient {
		return false
	}
	g.clients[client]++
	return true
}

func (g *Throttle) removeRequest(client string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.clients[client]--
	if g.clients[client] == 0 {
		delete(g.clients, client)
	}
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
