package peer_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"regexp"
	"strings"
	"testing"

	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
)

// startTraced starts a peer, and returns its client, its trace, and a function that stops it.
func startTraced(t *testing.T, service string) (*client, <-chan string, context.CancelFunc) {
	l := newLedger(t, service)
	lines := make(chan string, 100)
	config := l.config("ada")
	config.Trace = func(line string) { lines <- line }
	ctx, stop := context.WithCancel(t.Context())
	return l.connect(startPeerUntil(ctx, t, config)), lines, stop
}

// wantTrace checks the next lines of a trace, in which ID stands for a transaction's id.
func wantTrace(t *testing.T, lines <-chan string, want ...string) {
	t.Helper()
	for _, line := range want {
		got := regexp.MustCompile(`\b[0-9a-f]{8}\b`).ReplaceAllString(<-lines, "ID")
		if got != "assets: "+line {
			t.Fatalf("the trace has %q, want %q", got, line)
		}
	}
}

// scriptedSession returns a session that registers, and lets a function handle the first transaction.
func scriptedSession(handle func(stream grpc.ServerStream, id string) error) func(grpc.ServerStream) error {
	return func(stream grpc.ServerStream) error {
		var m pb.ChaincodeMessage
		if _, err := register(stream, "scripted"); err != nil {
			return err
		}
		if err := stream.RecvMsg(&m); err != nil {
			return err
		}
		return handle(stream, m.Txid)
	}
}

// TestEachStartedChaincodeIsStopped checks that each start has its stop: after a failed registration, after a
// failure in a transaction, and when the peer ends. A transaction that chaincode refuses does not stop the
// session.
func TestEachStartedChaincodeIsStopped(t *testing.T) {
	closed := make(chan struct{})
	sessions := make(chan func(grpc.ServerStream) error, 3)
	sessions <- func(stream grpc.ServerStream) error {
		return stream.SendMsg(&pb.ChaincodeMessage{Type: pb.ChaincodeMessage_READY})
	}
	sessions <- scriptedSession(func(stream grpc.ServerStream, id string) error {
		put := &pb.PutState{Key: "a", Value: []byte("1")}
		stream.SendMsg(&pb.ChaincodeMessage{Type: pb.ChaincodeMessage_PUT_STATE, Txid: id, Payload: encode(put)})
		stream.RecvMsg(&pb.ChaincodeMessage{})
		return errors.New("out of memory")
	})
	sessions <- func(stream grpc.ServerStream) error {
		defer close(closed)
		return shim{}.connect(stream)
	}
	c, lines, stop := startTraced(t, serveStream(t, func(stream grpc.ServerStream) error { return (<-sessions)(stream) }))

	_, err := c.tryEndorse()
	wantError(t, err, codes.Unavailable, "not REGISTER")
	wantTrace(t, lines, "start", `stop "its first message has type 4, and not REGISTER"`)

	_, err = c.tryEndorse()
	wantError(t, err, codes.Unavailable, "out of memory")
	wantTrace(t, lines, "start", `invoke ID "run"`, `stop "out of memory"`)

	_, err = c.tryEndorse("fail")
	wantError(t, err, codes.Aborted, "no command fail")
	c.want("range _ _", "")
	stop()
	wantTrace(t, lines, "start", `invoke ID "run"`, "complete ID 500", `invoke ID "run"`, "complete ID 200", `stop "the peer is stopping"`)
	<-closed
}

func TestPeerStopsWhileChaincodeDoesNotRead(t *testing.T) {
	c, lines, stop := startTraced(t, serveStream(t, func(stream grpc.ServerStream) error {
		register(stream, "frozen")
		<-stream.Context().Done()
		return nil
	}, grpc.StaticStreamWindowSize(64<<10)))

	// The first proposal fills the stream's buffers, so that the second cannot be sent.
	failures := make(chan error, 2)
	for range cap(failures) {
		go func() {
			_, err := c.tryEvaluate(c.propose(strings.Repeat("x", 1<<20)))
			failures <- err
		}()
	}
	wantTrace(t, lines, "start", `invoke ID "run"`, `invoke ID "run"`)
	stop()
	wantTrace(t, lines, `stop "the peer is stopping"`)
	for range 2 {
		if <-failures == nil {
			t.Error("a proposal has succeeded")
		}
	}
}

func TestRunningTransactionKeepsItsID(t *testing.T) {
	running, release := make(chan struct{}), make(chan struct{})
	c, lines, _ := startTraced(t, serveStream(t, scriptedSession(func(stream grpc.ServerStream, id string) error {
		close(running)
		<-release
		stream.SendMsg(&pb.ChaincodeMessage{Type: pb.ChaincodeMessage_ERROR, Txid: id, Payload: []byte("panic")})
		return stream.RecvMsg(&pb.ChaincodeMessage{})
	})))
	p := c.propose()

	first := make(chan error)
	go func() {
		_, err := c.tryEvaluate(p)
		first <- err
	}()
	<-running
	_, err := c.tryEvaluate(p)
	wantError(t, err, codes.AlreadyExists, "already running")
	close(release)
	wantError(t, <-first, codes.Unknown, "chaincode has failed: panic")
	wantTrace(t, lines, "start", `invoke ID "run"`, "complete ID error")
}

func TestChaincodeWithTLS(t *testing.T) {
	server := newIdentity(t, "chaincode", nil)
	certificate := tls.Certificate{Certificate: [][]byte{server.certificate.Raw}, PrivateKey: server.key}
	l := newLedger(t, serveStream(t, shim{}.connect, grpc.Creds(credentials.NewServerTLSFromCert(&certificate))))
	_, err := l.start().tryEndorse()
	wantError(t, err, codes.Unavailable, "is unavailable")

	roots := x509.NewCertPool()
	roots.AddCert(server.certificate)
	config := l.config("ada")
	config.ChaincodeTLS = credentials.NewClientTLSFromCert(roots, "chaincode")
	l.connect(startPeer(t, config)).commit("put a 1")
}
