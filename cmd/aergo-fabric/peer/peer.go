// Package peer makes a branch look like a Hyperledger Fabric peer, to chaincode and to applications.
//
// A peer runs a proposal's chaincode on the branch's head, and records its reads and writes (simulation.go).
// It signs the records as an endorser, and collects the signatures of other peers (endorse.go). The endorsed
// records are submitted as an ordinary call of a contract from the template chaincode, which checks the
// signatures and the reads (contract.go). So nothing in a block depends on this package.
package peer

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/hyperledger/fabric-protos-go-apiv2/gateway"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	"aergo/internal/backoff"
	"aergo/internal/hint"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/ref"
)

const (
	// pollInterval is how often a request that waits for a block checks the branch.
	pollInterval = 20 * time.Millisecond
	// maxSubmissions is the maximum number of submitted transactions that the peer remembers, so that
	// CommitStatus can report their failure.
	maxSubmissions = 100_000
	// maxMessageBytes bounds a message from chaincode or an endorser, as Fabric does by default.
	maxMessageBytes = 100 << 20
	// minPingInterval is the shortest time that a client must leave between two pings. It is a minute in
	// Fabric, and five minutes by gRPC's default.
	minPingInterval = 30 * time.Second
)

// Config describes a peer.
type Config struct {
	Repository repo.API
	Branch     ref.Name
	Key        key.Private // signs endorsements
	// Chaincode has the address of each chaincode's service, by the name of its contract.
	Chaincode map[string]string
	// Authorities maps each MSP's id to the root certificates that must issue its clients' certificates.
	Authorities map[string]*x509.CertPool
	// Endorsers are the addresses of other peers, in the order in which they are asked.
	Endorsers []string
	// ServerTLS secures the peer's port, and EndorserTLS its connections to other peers. If they are nil,
	// only addresses on this machine are allowed.
	ServerTLS, EndorserTLS credentials.TransportCredentials
	// ChaincodeTLS secures the connections to chaincode, unless it is nil.
	ChaincodeTLS credentials.TransportCredentials
	// Trace, unless it is nil, is told when a session with chaincode starts and stops, and of each
	// transaction. It is called concurrently for different chaincodes.
	Trace func(line string)
	// Ready is called once the configuration has been checked.
	Ready func()
}

// Peer serves Fabric's gateway and endorser protocols.
type Peer struct {
	config      Config
	chaincode   map[string]*chaincode
	endorsers   []*grpc.ClientConn
	submissions *lru.Cache[string, submission] // by transaction id
}

// Serve runs a peer until ctx ends. It closes the listener.
func Serve(ctx context.Context, listener net.Listener, config Config) error {
	defer func() { _ = listener.Close() }()
	if config.ServerTLS == nil && !isLocal(listener.Addr().String()) {
		return hint.With(fmt.Errorf("cannot listen on %s without TLS", listener.Addr()), "add --tls-cert FILE --tls-key FILE")
	}

	p := &Peer{config: config, chaincode: map[string]*chaincode{}}
	p.submissions, _ = lru.New[string, submission](maxSubmissions) // the size is positive
	defer p.close()
	if err := p.connect(ctx); err != nil {
		return err
	}

	server := grpc.NewServer(grpc.ForceServerCodec(codec{}), grpc.Creds(config.ServerTLS), grpc.WaitForHandlers(true),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: minPingInterval, PermitWithoutStream: true}))
	gateway.RegisterGatewayServer(server, p)
	pb.RegisterEndorserServer(server, p)

	config.Ready()
	defer server.Stop()
	defer context.AfterFunc(ctx, server.Stop)()
	if err := server.Serve(listener); !errors.Is(err, grpc.ErrServerStopped) {
		return err
	}
	return nil
}

// connect checks the configured contracts, and prepares the connections, which open at their first use.
func (p *Peer) connect(ctx context.Context) error {
	for name, address := range p.config.Chaincode {
		if !isLocal(address) {
			return hint.With(fmt.Errorf("chaincode %s is not on this machine: %s", name, address),
				"use --chaincode "+name+"=127.0.0.1:PORT or --chaincode "+name+"=unix:PATH")
		}
		p.chaincode[name] = &chaincode{name: name, address: address, security: p.config.ChaincodeTLS, trace: p.config.Trace}

		if _, err := p.openContract(ctx, name); err != nil {
			return hint.With(fmt.Errorf("contract %s on branch %s: %s", name, p.config.Branch, status.Convert(err).Message()),
				"create it with aergo contract new "+name+" --template chaincode, set it, call "+name+".configure, and commit")
		}
	}

	for _, address := range p.config.Endorsers {
		if p.config.EndorserTLS == nil && !isLocal(address) {
			return hint.With(fmt.Errorf("cannot reach the endorser %s without TLS", address), "add --endorser-ca FILE")
		}
		conn, err := dial(address, p.config.EndorserTLS)
		if err != nil {
			return err
		}
		p.endorsers = append(p.endorsers, conn)
	}
	return nil
}

func (p *Peer) close() {
	for _, c := range p.chaincode {
		c.stop()
	}
	for _, conn := range p.endorsers {
		_ = conn.Close()
	}
}

// isLocal reports whether an address is a Unix socket or a port on the loopback interface.
func isLocal(address string) bool {
	host, _, _ := net.SplitHostPort(address) // the host of a malformed address is empty
	return strings.HasPrefix(address, "unix:") || host == "localhost" || net.ParseIP(host).IsLoopback()
}

func dial(address string, security credentials.TransportCredentials) (*grpc.ClientConn, error) {
	if security == nil {
		security = insecure.NewCredentials()
	}
	// By default, gRPC's pauses between connection attempts grow to two minutes, so it would be slow to
	// notice that a service has restarted.
	retry := grpc.ConnectParams{MinConnectTimeout: 5 * time.Second}
	retry.Backoff.BaseDelay = 50 * time.Millisecond
	retry.Backoff.Multiplier = 2
	retry.Backoff.MaxDelay = time.Second

	return grpc.NewClient(address, grpc.WithTransportCredentials(security), grpc.WithConnectParams(retry),
		grpc.WithDisableServiceConfig(), grpc.WithDefaultCallOptions(grpc.ForceCodec(codec{}), grpc.MaxCallRecvMsgSize(maxMessageBytes)))
}

// pause waits for pollInterval, or until ctx ends.
func pause(ctx context.Context) error {
	return status.FromContextError(backoff.Sleep(ctx, pollInterval)).Err()
}
