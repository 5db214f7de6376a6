package peer_test

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hyperledger/fabric-protos-go-apiv2/common"
	"github.com/hyperledger/fabric-protos-go-apiv2/gateway"
	"github.com/hyperledger/fabric-protos-go-apiv2/msp"
	"github.com/hyperledger/fabric-protos-go-apiv2/orderer"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/timestamppb"

	"aergo/cmd/aergo-fabric/peer"
	"aergo/contract/templates"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/table"
	"aergo/table/value"
)

// ledger is a repository with the chaincode contract assets on the channel trade.
type ledger struct {
	*repo.Repo
	t         *testing.T
	world     *repotest.World
	authority identity // the certificate authority of the MSP Org1
	service   string   // the address of the chaincode
}

// newLedger returns a ledger that needs the endorsement of ada.
func newLedger(t *testing.T, service string) *ledger {
	w := repotest.NewWorld(t)
	l := &ledger{Repo: w.Init("ledger", "ada"), t: t, world: w, authority: newIdentity(t, "authority", nil), service: service}
	w.Change(l.Repo, repotest.Added("bob"), repotest.Added("carol"))
	l.install("assets", "chaincode")
	l.configure("1", "ada")
	return l
}

func (l *ledger) install(name, template string) {
	source, _ := templates.Source(template, name)
	l.set(name, source)
}

func (l *ledger) set(name, source string) {
	l.t.Helper()
	_, err := l.SetContract(l.t.Context(), name, []byte(source))
	must.Do(l.t, err)
	repotest.Commit(l.t, l.Repo, "Set "+name)
}

func (l *ledger) configure(quorum string, endorsers ...string) {
	l.t.Helper()
	list, _ := json.Marshal(endorsers)
	l.call("assets.configure", "trade", string(list), quorum)
}

// call calls a function, commits its changes, and returns its result in JSON.
func (l *ledger) call(name string, words ...string) string {
	l.t.Helper()
	contract, function, _ := strings.Cut(name, ".")
	out, err := l.Call(l.t.Context(), repo.CallRequest{Call: table.Call{Contract: contract, Function: function}, Words: words})
	must.Do(l.t, err)
	if !out.IsAnswer {
		repotest.Commit(l.t, l.Repo, name)
	}
	return string(value.AppendJSON(nil, out.Result))
}

// wantValue checks the value of key in the state table. want is JSON, or empty if the key must be missing.
func (l *ledger) wantValue(key, want string) {
	l.t.Helper()
	if got := repotest.Field(l.t, l.Repo, "assets_state", key, "value"); got != want {
		l.t.Errorf("the value of %s is %q, want %q", key, got, want)
	}
}

// config returns the configuration of a member's peer.
func (l *ledger) config(member string, endorsers ...string) peer.Config {
	roots := x509.NewCertPool()
	roots.AddCert(l.authority.certificate)
	return peer.Config{
		Repository: l.Repo, Branch: "master", Key: repotest.Key(member), Endorsers: endorsers,
		Chaincode: map[string]string{"assets": l.service}, Authorities: map[string]*x509.CertPool{"Org1": roots},
	}
}

// start starts ada's peer, and returns a client of it.
func (l *ledger) start(endorsers ...string) *client {
	return l.connect(startPeer(l.t, l.config("ada", endorsers...)))
}

func (l *ledger) connect(address string) *client {
	conn, err := grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	must.Do(l.t, err)
	l.t.Cleanup(func() { conn.Close() })
	return &client{t: l.t, conn: conn, gateway: gateway.NewGatewayClient(conn), identity: newIdentity(l.t, "eve", &l.authority)}
}

func listen(t *testing.T) net.Listener {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must.Do(t, err)
	return listener
}

// startPeer runs a peer until the test ends, and returns its address.
func startPeer(t *testing.T, config peer.Config) string {
	return startPeerUntil(t.Context(), t, config)
}

func startPeerUntil(ctx context.Context, t *testing.T, config peer.Config) string {
	listener := listen(t)
	ready, stopped := make(chan struct{}), make(chan struct{})
	config.Ready = func() { close(ready) }
	go func() {
		defer close(stopped)
		if err := peer.Serve(ctx, listener, config); err != nil {
			t.Error(err)
		}
	}()
	t.Cleanup(func() { <-stopped })

	select {
	case <-ready:
	case <-stopped:
		t.FailNow()
	}
	return listener.Addr().String()
}

// identity is a certificate with its key.
type identity struct {
	certificate *x509.Certificate
	key         crypto.Signer
}

// newIdentity returns a client identity with an ECDSA key, or a self-signed authority if issuer is nil.
func newIdentity(t *testing.T, name string, issuer *identity) identity {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must.Do(t, err)
	return certify(t, name, key, issuer, time.Now().Add(time.Hour))
}

func certify(t *testing.T, name string, key crypto.Signer, issuer *identity, expiry time.Time) identity {
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, DNSNames: []string{name}, NotAfter: expiry, IsCA: issuer == nil, BasicConstraintsValid: true,
	}
	if issuer == nil {
		issuer = &identity{template, key}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, issuer.certificate, key.Public(), issuer.key)
	must.Do(t, err)
	certificate, err := x509.ParseCertificate(der)
	must.Do(t, err)
	return identity{certificate, key}
}

func (i identity) pem() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: i.certificate.Raw})
}

func (i identity) creator() []byte {
	return encode(&msp.SerializedIdentity{Mspid: "Org1", IdBytes: i.pem()})
}

// client is an application that connects to a peer's gateway service.
type client struct {
	t       *testing.T
	conn    *grpc.ClientConn
	gateway gateway.GatewayClient
	identity
}

func (c *client) sign(message []byte) []byte {
	var hash crypto.Hash
	if _, ok := c.key.(*ecdsa.PrivateKey); ok {
		hash = crypto.SHA256
	}
	signature, err := crypto.SignMessage(c.key, rand.Reader, message, hash)
	must.Do(c.t, err)
	return signature
}

func (c *client) signProposal(p draft) *pb.SignedProposal {
	message := p.encode()
	return &pb.SignedProposal{ProposalBytes: message, Signature: c.sign(message)}
}

// context ends a request that would otherwise hang until the test program's timeout.
func (c *client) context() context.Context {
	ctx, cancel := context.WithTimeout(c.t.Context(), 30*time.Second)
	c.t.Cleanup(cancel)
	return ctx
}

// propose returns a proposal to run the commands of the test chaincode.
func (c *client) propose(commands ...string) draft {
	p := draft{header: header{chaincode: "assets"}, input: &pb.ChaincodeInput{}}
	p.channel = &common.ChannelHeader{Type: int32(common.HeaderType_ENDORSER_TRANSACTION), Timestamp: timestamppb.Now(), ChannelId: "trade"}
	setCreator(&p, c.creator())

	for _, arg := range append([]string{"run"}, commands...) {
		p.input.Args = append(p.input.Args, []byte(arg))
	}
	return p
}

func setCreator(p *draft, creator []byte) {
	p.sender = &common.SignatureHeader{Creator: creator, Nonce: []byte(rand.Text())}
	id := sha256.Sum256(slices.Concat(p.sender.Nonce, creator))
	p.channel.TxId = hex.EncodeToString(id[:])
}

func (c *client) tryEvaluate(p draft) (string, error) {
	response, err := c.gateway.Evaluate(c.context(), &gateway.EvaluateRequest{ProposedTransaction: c.signProposal(p)})
	return string(response.GetResult().GetPayload()), err
}

// want evaluates a command, and checks its output.
func (c *client) want(command, want string) {
	c.t.Helper()
	if got, err := c.tryEvaluate(c.propose(command)); got != want || err != nil {
		c.t.Errorf("%.80q: got %.200q, %v; want %.200q", command, got, err, want)
	}
}

func (c *client) tryEndorse(commands ...string) (transaction, error) {
	response, err := c.gateway.Endorse(c.context(), &gateway.EndorseRequest{ProposedTransaction: c.signProposal(c.propose(commands...))})
	if err != nil {
		return transaction{}, err
	}
	return parseTransaction(response.PreparedTransaction.Payload), nil
}

func (c *client) endorse(commands ...string) transaction {
	c.t.Helper()
	tx, err := c.tryEndorse(commands...)
	must.Do(c.t, err)
	return tx
}

func (c *client) trySubmit(tx transaction) error {
	payload := tx.encode()
	envelope := &common.Envelope{Payload: payload, Signature: c.sign(payload)}
	_, err := c.gateway.Submit(c.context(), &gateway.SubmitRequest{PreparedTransaction: envelope})
	return err
}

func (c *client) status(tx transaction) (*gateway.CommitStatusResponse, error) {
	request := encode(&gateway.CommitStatusRequest{TransactionId: tx.channel.TxId, ChannelId: tx.channel.ChannelId, Identity: c.creator()})
	return c.gateway.CommitStatus(c.context(), &gateway.SignedCommitStatusRequest{Request: request, Signature: c.sign(request)})
}

// submit submits a transaction, checks its outcome, and returns the height of its block.
func (c *client) submit(tx transaction, want pb.TxValidationCode) uint64 {
	c.t.Helper()
	must.Do(c.t, c.trySubmit(tx))
	got, err := c.status(tx)
	if got.GetResult() != want || err != nil {
		c.t.Fatalf("the validation code is %d, %v; want %d", got.GetResult(), err, want)
	}
	return got.BlockNumber
}

// commit endorses and submits commands, and returns their output.
func (c *client) commit(commands ...string) string {
	c.t.Helper()
	tx := c.endorse(commands...)
	c.submit(tx, pb.TxValidationCode_VALID)
	return string(tx.actions[0].Response.Payload)
}

func atHeight(height uint64) *orderer.SeekPosition {
	return &orderer.SeekPosition{Type: &orderer.SeekPosition_Specified{Specified: &orderer.SeekSpecified{Number: height}}}
}

// openEvents opens a stream of chaincode events. It returns once the peer has fixed the stream's start
// position, or the stream has failed.
func (c *client) openEvents(request *gateway.ChaincodeEventsRequest) grpc.ClientStream {
	request.ChannelId, request.ChaincodeId, request.Identity = "trade", "assets", c.creator()
	message := encode(request)
	stream, err := c.gateway.ChaincodeEvents(c.context(), &gateway.SignedChaincodeEventsRequest{Request: message, Signature: c.sign(message)})
	must.Do(c.t, err)
	_, err = stream.Header()
	must.Do(c.t, err)
	return stream
}

// wantEvents checks the next events of stream. Each expected event is written as its name, a space and its
// payload.
func wantEvents(t *testing.T, stream grpc.ClientStream, events ...string) {
	t.Helper()
	for _, want := range events {
		var r gateway.ChaincodeEventsResponse
		must.Do(t, stream.RecvMsg(&r))
		if got := r.Events[0].EventName + " " + string(r.Events[0].Payload); got != want {
			t.Errorf("the event is %q, want %q", got, want)
		}
	}
}

func wantError(t *testing.T, err error, code codes.Code, words string) {
	t.Helper()
	if s := status.Convert(err); s.Code() != code || !strings.Contains(s.Message(), words) {
		t.Errorf("got %.300v; want %v with %q", err, code, words)
	}
}
