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
	all         *handshakeQueue
	hasReceived atomic.Bool // something has come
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
	c.all.remove(func(other *pendingConn) bool { return other == c })
	return c.Conn.Close()
}

func (a *handshakeQueue) add(conn manet.Conn) *pendingConn {
	c := &pendingConn{Conn: conn, all: a}
	var leaves *pendingConn
	a.mu.Lock()
	if len(a.conns) >= a.limit {
		i := max(0, slices.IndexFunc(a.conns, func(c *pendingConn) bool { return !c.hasReceived.Load() }))
		leaves = a.conns[i]
		a.conns = slices.Delete(a.conns, i, i+1)
	}
	a.conns = append(a.conns, c)
	a.mu.Unlock()
	if leaves != nil {
		_ = leaves.Conn.Close()
	}
	return c
}

func (a *handshakeQueue) remove(is func(*pendingConn) bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.conns = slices.DeleteFunc(a.conns, is)
}

// markAuthenticated notes that a connection has shown its key.
func (a *handshakeQueue) markAuthenticated(_ network.Network, conn network.Conn) {
	from := conn.RemoteMultiaddr()
	a.remove(func(c *pendingConn) bool { return c.RemoteMultiaddr().Equal(from) })
}

// trackingTransport is a TCP transport that adds incoming connections to a handshakeQueue.
type trackingTransport struct {
	*tcp.TcpTransport
	upgrader transport.Upgrader
	all      *handshakeQueue
}

// Listen implements transport.Transport.
func (t trackingTransport) Listen(at multiaddr.Multiaddr) (transport.Listener, error) {
	l, err := manet.Listen(at)
	if err != nil {
		return nil, err
	}
	return t.upgrader.UpgradeGatedMaListener(t, trackingListener{t.upgrader.GateMaListener(l), t.all}), nil
}

// trackingListener is the listener of a trackingTransport.
type trackingListener struct {
	transport.GatedMaListener
	all *handshakeQueue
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
		_ = c.SetLinger(0) // so that nothing lingers of a connection that is closed
		_ = c.SetKeepAlive(true)
		_ = c.SetKeepAlivePeriod(keepAlive)
	}
	return l.all.add(conn), scope, nil
}

// keepAlive is how often the system asks whether the other side is still there.
const keepAlive = 30 * time.Second
