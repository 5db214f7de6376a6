package peer

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libpeer "github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"
	"github.com/libp2p/go-libp2p/p2p/host/peerstore/pstoremem"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/multiformats/go-multiaddr"

	"aergo/internal/test/must"
)

var errAbsent = errors.New("the peer is absent")

// absentTransport fails every dial, and opens no socket.
type absentTransport struct{ transport.Transport }

func (absentTransport) CanDial(multiaddr.Multiaddr) bool { return true }
func (absentTransport) Protocols() []int                 { return []int{multiaddr.P_TCP} }
func (absentTransport) Proxy() bool                      { return false }

func (absentTransport) Dial(context.Context, multiaddr.Multiaddr, libpeer.ID) (transport.CapableConn, error) {
	return nil, errAbsent
}

// countDials tries to reach an absent peer 150 times, and returns how often the swarm has really tried.
func countDials(t *testing.T, address string, opts []swarm.Option) (dials int) {
	t.Helper()
	peers, err := pstoremem.NewPeerstore()
	must.Do(t, err)
	s, err := swarm.NewSwarm("self", peers, eventbus.NewBus(), opts...)
	must.Do(t, err)
	defer func() { must.Do(t, errors.Join(s.Close(), peers.Close())) }()
	must.Do(t, s.AddTransport(absentTransport{}))

	const absent libpeer.ID = "absent"
	peers.AddAddr(absent, multiaddr.StringCast(address), time.Hour)
	for range 150 {
		s.Backoff().Clear(absent)
		if _, err := s.DialPeer(t.Context(), absent); errors.Is(err, errAbsent) {
			dials++
		}
	}
	return dials
}

func TestAnAbsentPeerIsStillDialled(t *testing.T) {
	t.Parallel()
	// libp2p watches only addresses that look public. Nothing is sent to them.
	for _, address := range []string{"/ip6/2000::1/tcp/7846", "/ip6/2000::1/udp/7846/quic-v1"} {
		if dials := countDials(t, address, nil); dials == 150 {
			t.Errorf("%s: libp2p's defaults refuse no dial, so this test shows nothing", address)
		}
		if dials := countDials(t, address, swarmOptions(&network.NullResourceManager{}, time.Minute)); dials != 150 {
			t.Errorf("%s: %d of 150 dials were made", address, dials)
		}
	}
}
