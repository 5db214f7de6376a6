package peer

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	"github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// handshakeQueue holds the TCP connections that have not authenticated yet. When it is full, it evicts the
// oldest connection that has sent nothing, or else the oldest of all. Peers that connect and stay silent
// therefore cannot lock others out.
type handshakeQueue struct {
	limit int

	mu    sync.Mutex
	conns []*pendingConn // oldest first
}

// pendingConn is a connection in a handshakeQueue.
type pendingConn struct {
	manet.Conn
	scope       network.ConnManagementScope
	queue       *handshakeQueue
	hasReceived atomic.Bool // the peer has sent at least one byte
}

// Read implements net.Conn.
func (c *pendingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 && !c.hasReceived.Load() {
		c.hasReceived.Store(true)
	}
	return n, err
}

// Close implements net.Conn.
func (c *pendingConn) Close() error {
	c.queue.remove(func(other *pendingConn) bool { return other == c })
	return c.Conn.Close()
}

func (a *handshakeQueue) add(conn manet.Conn, scope network.ConnManagementScope) *pendingConn {
	c := &pendingConn{Conn: conn, scope: scope, queue: a}
	var evicted *pendingConn
	a.mu.Lock()
	if len(a.conns) >= a.limit {
		i := max(0, slices.IndexFunc(a.conns, func(c *pendingConn) bool { return !c.hasReceived.Load() }))
		evicted = a.conns[i]
		a.conns = slices.Delete(a.conns, i, i+1)
	}
	a.conns = append(a.conns, c)
	a.mu.Unlock()
	if evicted != nil {
		evicted.evict()
	}
	return c
}

// evict closes the connection. libp2p frees its place only when its goroutine next runs, so a burst could use
// up all places meanwhile. If nothing was read, the handshake cannot finish, and the place is freed at once.
func (c *pendingConn) evict() {
	_ = c.Conn.Close()
	if !c.hasReceived.Load() {
		c.scope.Done()
	}
}

func (a *handshakeQueue) remove(match func(*pendingConn) bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.conns = slices.DeleteFunc(a.conns, match)
}

// markAuthenticated removes a connection from the queue once its peer has authenticated.
func (a *handshakeQueue) markAuthenticated(_ network.Network, conn network.Conn) {
	from := conn.RemoteMultiaddr()
	a.remove(func(c *pendingConn) bool { return c.RemoteMultiaddr().Equal(from) })
}

// trackingTransport is a TCP transport that adds incoming connections to a handshakeQueue.
type trackingTransport struct {
	*tcp.TcpTransport
	upgrader transport.Upgrader
	queue    *handshakeQueue
}

// Listen implements transport.Transport.
func (t trackingTransport) Listen(at multiaddr.Multiaddr) (transport.Listener, error) {
	l, err := manet.Listen(at)
	if err != nil {
		return nil, err
	}
	return t.upgrader.UpgradeGatedMaListener(t, trackingListener{t.upgrader.GateMaListener(l), t.queue}), nil
}

// trackingListener is the listener of a trackingTransport.
type trackingListener struct {
	transport.GatedMaListener
	queue *handshakeQueue
}

// Accept implements transport.GatedMaListener.
func (l trackingListener) Accept() (manet.Conn, network.ConnManagementScope, error) {
	conn, scope, err := l.GatedMaListener.Accept()
	if err != nil {
		return nil, nil, err
	}
	if c, ok := conn.(interface {
		SetLinger(sec int) error
		SetKeepAlive(on bool) error
		SetKeepAlivePeriod(d time.Duration) error
	}); ok {
		_ = c.SetLinger(0) // free the socket as soon as it is closed
		_ = c.SetKeepAlive(true)
		_ = c.SetKeepAlivePeriod(keepAlive)
	}
	return l.queue.add(conn, scope), scope, nil
}

// keepAlive is the interval between TCP keep-alive probes.
const keepAlive = 30 * time.Second
