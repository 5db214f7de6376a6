package peer

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p-pubsub/pb"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"aergo/internal/test/must"
)

// Both the open connections and the rate of new connections are limited for each IP address, and one address
// cannot lock out others. The test uses only the resource manager and opens no sockets.
func TestConnectionsAreLimitedPerAddress(t *testing.T) {
	for name, c := range map[string]struct {
		limits Limits
		keep   bool
		taken  int // connections accepted out of 100
	}{
		"at the same time":      {Limits{ConnsPerIP: 5, ConnsPerSecond: 1e9}, true, 5},
		"one after the other":   {Limits{ConnsPerIP: 7, ConnsPerSecond: 1e-9}, false, 7},
		"unless something else": {Limits{}, false, 100},
	} {
		resources, err := c.limits.withDefaults().manager()
		must.Do(t, err)
		from := func(address string) bool {
			conn, err := resources.OpenConnection(network.DirInbound, true, multiaddr.StringCast("/ip4/"+address+"/tcp/4001"))
			if err == nil && !c.keep {
				conn.Done()
			}
			return err == nil
		}
		taken := 0
		for range 100 {
			if from("192.0.2.1") {
				taken++
			}
		}
		if taken != c.taken || !from("198.51.100.1") {
			t.Errorf("%s: %d of 100 connections are taken, not %d", name, taken, c.taken)
		}
		must.Do(t, resources.Close())
	}
}

// Clients that connect and send nothing useful must not lock out other clients, even if they exceed the
// connection limit.
func TestSilentConnectionsKeepNobodyOut(t *testing.T) {
	t.Parallel()
	server := startEcho(t, Options{Limits: Limits{Conns: 40}})
	at, err := multiaddr.NewMultiaddr(tcpAddress(t, server))
	must.Do(t, err)
	for i := range 100 {
		conn, err := manet.Dial(at)
		must.Do(t, err)
		defer conn.Close()
		if i%2 == 0 {
			_, err = conn.Write([]byte("x")) // the server may have closed the connection
			var closed net.Error
			if err != nil && !errors.As(err, &closed) {
				t.Fatal(err)
			}
		}
	}
	client := start(t, Options{})
	if _, err := roundTrip(t, client, server.Addresses()[0]); err != nil {
		t.Errorf("with 100 silent connections: %v", err)
	}
}

// unreadConn is a connection whose goroutine has not run yet.
type unreadConn struct{ manet.Conn }

func (unreadConn) Close() error { return nil }

func TestEvictionFreesThePlaceOfAnUnreadConnection(t *testing.T) {
	resources, err := Limits{Conns: 8}.withDefaults().manager()
	must.Do(t, err)
	defer resources.Close()
	queue := &handshakeQueue{limit: 3}
	for range 20 {
		scope, err := resources.OpenConnection(network.DirInbound, true, multiaddr.StringCast("/ip4/127.0.0.1/tcp/4001"))
		must.Do(t, err)
		queue.add(unreadConn{}, scope)
	}
	must.Do(t, resources.ViewTransient(func(s network.ResourceScope) error {
		if n := s.Stat().NumConnsInbound; n != queue.limit {
			t.Errorf("%d places are taken, want %d", n, queue.limit)
		}
		return nil
	}))
}

// tcpAddress returns the multiaddress at which a host listens for TCP.
func tcpAddress(t *testing.T, h *Host) string {
	t.Helper()
	for _, at := range h.net.ListenAddresses() {
		if _, err := at.ValueForProtocol(multiaddr.P_TCP); err == nil {
			return at.String()
		}
	}
	t.Fatal("the host does not listen by TCP")
	return ""
}

// wantStreamEnd fails the test unless the remote side ends the stream.
func wantStreamEnd(t *testing.T, s interface {
	io.Reader
	SetReadDeadline(at time.Time) error
}) {
	t.Helper()
	must.Do(t, s.SetReadDeadline(time.Now().Add(2*time.Minute)))
	_, err := io.Copy(io.Discard, s)
	var late net.Error
	if errors.As(err, &late) && late.Timeout() {
		t.Error("the other side waits for more")
	}
}

// A stream is closed if the peer that opened it does not negotiate a protocol in time.
func TestStreamWithoutProtocolTimesOut(t *testing.T) {
	t.Parallel()
	server := startEcho(t, Options{negotiationTimeout: 50 * time.Millisecond})
	client := start(t, Options{})
	_, err := client.connect(t.Context(), server.Addresses()[0]) // only connect: on a busy machine, negotiation would time out
	must.Do(t, err)
	peers := client.net.Peers()
	s, err := client.net.NewStream(t.Context(), peers[0])
	must.Do(t, err)
	wantStreamEnd(t, s)
}

// A topic ignores messages above its size limit, and ends a stream that announces an oversized message
// instead of buffering it.
func TestTopicsHaveALimit(t *testing.T) {
	t.Parallel()
	const name = "/aergo/test-topic/1"
	server, client := startEcho(t, Options{}), start(t, Options{})
	_, err := roundTrip(t, client, server.Addresses()[0])
	must.Do(t, err)
	topic, err := server.Join(TopicOptions{
		Name: name, MaxBytes: 100, Member: func(ID) bool { return true },
		Admit: func(ID, int, int) (time.Duration, bool) { return 0, true }, Receive: func(ID, []byte) bool { return true },
	})
	must.Do(t, err)
	defer topic.Close()
	for size, want := range map[int]pubsub.ValidationResult{100: pubsub.ValidationAccept, 101: pubsub.ValidationIgnore} {
		message := &pubsub.Message{Message: &pubsub_pb.Message{Data: make([]byte, size)}}
		if got := topic.receive(t.Context(), client.net.LocalPeer(), message); got != want {
			t.Errorf("a message of %d bytes: %v", size, got)
		}
	}
	s, err := client.OpenTo(t.Context(), server.ID(), nil, name)
	must.Do(t, err)
	_, err = s.Write(binary.AppendUvarint(nil, 100+uint64(len(name))+topicControlBytes+1))
	must.Do(t, err)
	wantStreamEnd(t, s)
}

// endlessFS is a file system whose files never reach EOF.
type endlessFS struct{ billy.Filesystem }

type endlessFile struct {
	billy.File
	left int
}

func (e endlessFS) Open(name string) (billy.File, error) {
	f, err := e.Filesystem.Open(name)
	return &endlessFile{f, 10 * identityMaxBytes}, err
}

var errRead = errors.New("it is read without end")

func (f *endlessFile) Read(b []byte) (int, error) {
	f.left -= len(b)
	if f.left < 0 {
		return 0, errRead
	}
	return len(b), nil
}

// An oversized identity file is rejected without being read in full.
func TestLongIdentityIsNotRead(t *testing.T) {
	fs := memfs.New()
	_, err := LoadIdentity(fs, "identity")
	must.Do(t, err)
	if _, err := ReadIdentity(endlessFS{fs}, "identity"); !errors.Is(err, ErrBadIdentity) {
		t.Errorf("%v", err)
	}
}
