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

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"aergo/cmd/aergo-fabric/peer"
	"aergo/cmd/aergo-fabric/wire"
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
	conn, err := grpc.NewClient(address,
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDefaultCallOptions(grpc.ForceCodec(wire.Codec{})))
	must.Do(l.t, err)
	l.t.Cleanup(func() { conn.Close() })
	return &client{t: l.t, conn: conn, identity: newIdentity(l.t, "eve", &l.authority)}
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
	return wire.Marshal(wire.Identity{MSP: "Org1", Certificate: i.pem()})
}

// client is an application that connects to a peer's gateway service.
type client struct {
	t    *testing.T
	conn *grpc.ClientConn
	identity
}

func (c *client) sign(message []byte) wire.SignedMessage {
	var hash crypto.Hash
	if _, ok := c.key.(*ecdsa.PrivateKey); ok {
		hash = crypto.SHA256
	}
	signature, err := crypto.SignMessage(c.key, rand.Reader, message, hash)
	must.Do(c.t, err)
	return wire.SignedMessage{Message: message, Signature: signature}
}

// context ends a request that would otherwise hang until the test program's timeout.
func (c *client) context() context.Context {
	ctx, cancel := context.WithTimeout(c.t.Context(), 30*time.Second)
	c.t.Cleanup(cancel)
	return ctx
}

func (c *client) invoke(method string, request, response any) error {
	return c.conn.Invoke(c.context(), "/gateway.Gateway/"+method, request, response)
}

// propose returns a proposal to run the commands of the test chaincode.
func (c *client) propose(commands ...string) wire.Proposal {
	var p wire.Proposal
	p.Header.Channel = wire.ChannelHeader{Type: wire.EndorserTransaction, Time: wire.Timestamp{Seconds: time.Now().Unix()}, Channel: "trade"}
	p.Header.Channel.Extension.Chaincode.Name = "assets"
	setCreator(&p, c.creator())

	input := &p.Payload.Invocation.Spec.Input
	for _, arg := range append([]string{"run"}, commands...) {
		input.Args = append(input.Args, []byte(arg))
	}
	return p
}

func setCreator(p *wire.Proposal, creator []byte) {
	p.Header.Signature = wire.SignatureHeader{Creator: creator, Nonce: []byte(rand.Text())}
	id := sha256.Sum256(slices.Concat(p.Header.Signature.Nonce, creator))
	p.Header.Channel.TxID = hex.EncodeToString(id[:])
}

func (c *client) tryEvaluate(p wire.Proposal) (string, error) {
	var response wire.EvaluateResponse
	err := c.invoke("Evaluate", wire.Request{Signed: c.sign(wire.Marshal(p))}, &response)
	return string(response.Result.Payload), err
}

// want evaluates a command, and checks its output.
func (c *client) want(command, want string) {
	c.t.Helper()
	if got, err := c.tryEvaluate(c.propose(command)); got != want || err != nil {
		c.t.Errorf("%.80q: got %.200q, %v; want %.200q", command, got, err, want)
	}
}

func (c *client) tryEndorse(commands ...string) (wire.Payload, error) {
	var response wire.EndorseResponse
	if err := c.invoke("Endorse", wire.Request{Signed: c.sign(wire.Marshal(c.propose(commands...)))}, &response); err != nil {
		return wire.Payload{}, err
	}
	var tx wire.Payload
	err := wire.Unmarshal(response.Prepared.Message, &tx)
	return tx, err
}

func (c *client) endorse(commands ...string) wire.Payload {
	c.t.Helper()
	tx, err := c.tryEndorse(commands...)
	must.Do(c.t, err)
	return tx
}

func (c *client) trySubmit(tx wire.Payload) error {
	return c.invoke("Submit", wire.Request{Signed: c.sign(wire.Marshal(tx))}, &wire.Empty{})
}

func (c *client) status(tx wire.Payload) (response wire.CommitStatusResponse, err error) {
	request := wire.CommitStatusRequest{TxID: tx.Header.Channel.TxID, Channel: tx.Header.Channel.Channel, Identity: c.creator()}
	err = c.invoke("CommitStatus", c.sign(wire.Marshal(request)), &response)
	return response, err
}

// submit submits a transaction, checks its outcome, and returns the height of its block.
func (c *client) submit(tx wire.Payload, want wire.ValidationCode) uint64 {
	c.t.Helper()
	must.Do(c.t, c.trySubmit(tx))
	got, err := c.status(tx)
	if got.Code != want || err != nil {
		c.t.Fatalf("the validation code is %d, %v; want %d", got.Code, err, want)
	}
	return got.Height
}

// commit endorses and submits commands, and returns their output.
func (c *client) commit(commands ...string) string {
	c.t.Helper()
	tx := c.endorse(commands...)
	c.submit(tx, wire.Valid)
	return string(actionOf(tx).Payload.Action.Response.Payload)
}

func actionOf(tx wire.Payload) *wire.EndorsedAction { return &tx.Transaction.Actions[0].Payload.Action }

// openEvents opens a stream of chaincode events. It returns once the peer has fixed the stream's start
// position, or the stream has failed.
func (c *client) openEvents(request wire.EventsRequest) grpc.ClientStream {
	request.Channel, request.Chaincode, request.Identity = "trade", "assets", c.creator()
	stream, err := c.conn.NewStream(c.context(), &grpc.StreamDesc{ServerStreams: true}, "/gateway.Gateway/ChaincodeEvents")
	must.Do(c.t, err)
	must.Do(c.t, stream.SendMsg(c.sign(wire.Marshal(request))))
	_, err = stream.Header()
	must.Do(c.t, err)
	return stream
}

// wantEvents checks the next events of stream. Each expected event is written as its name, a space and its
// payload.
func wantEvents(t *testing.T, stream grpc.ClientStream, events ...string) {
	t.Helper()
	for _, want := range events {
		var r wire.EventsResponse
		must.Do(t, stream.RecvMsg(&r))
		if got := r.Events[0].Name + " " + string(r.Events[0].Payload); got != want {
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
