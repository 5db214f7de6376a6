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

// arriving are the connections by TCP that have not shown a key yet. There is room for so many; then the
// oldest that has said nothing goes, or else the oldest. So those who connect and stay silent keep nobody
// out.
type arriving struct {
	limit int

	mu    sync.Mutex
	conns []*arrival // oldest first
}

// arrival is one of them.
type arrival struct {
	manet.Conn
	all   *arriving
	heard atomic.Bool // something has come
}

// Read implements net.Conn.
func (c *arrival) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 && !c.heard.Load() {
		c.heard.Store(true)
	}
	return n, err
}

// Close implements net.Conn.
func (c *arrival) Close() error {
	c.all.forget(func(other *arrival) bool { return other == c })
	return c.Conn.Close()
}

func (a *arriving) add(conn manet.Conn) *arrival {
	c := &arrival{Conn: conn, all: a}
	var leaves *arrival
	a.mu.Lock()
	if len(a.conns) >= a.limit {
		i := max(0, slices.IndexFunc(a.conns, func(c *arrival) bool { return !c.heard.Load() }))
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

func (a *arriving) forget(is func(*arrival) bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.conns = slices.DeleteFunc(a.conns, is)
}

// arrived notes that a connection has shown its key.
func (a *arriving) arrived(_ network.Network, conn network.Conn) {
	from := conn.RemoteMultiaddr()
	a.forget(func(c *arrival) bool { return c.RemoteMultiaddr().Equal(from) })
}

// arrivals is a transport by TCP that counts who arrives.
type arrivals struct {
	*tcp.TcpTransport
	upgrader transport.Upgrader
	all      *arriving
}

// Listen implements transport.Transport.
func (t arrivals) Listen(at multiaddr.Multiaddr) (transport.Listener, error) {
	l, err := manet.Listen(at)
	if err != nil {
		return nil, err
	}
	return t.upgrader.UpgradeGatedMaListener(t, counted{t.upgrader.GateMaListener(l), t.all}), nil
}

// counted is a listener whose connections are counted.
type counted struct {
	transport.GatedMaListener
	all *arriving
}

// Accept implements transport.GatedMaListener.
func (l counted) Accept() (manet.Conn, network.ConnManagementScope, error) {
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
