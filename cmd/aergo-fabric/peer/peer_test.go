package peer_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hyperledger/fabric-protos-go-apiv2/common"
	"github.com/hyperledger/fabric-protos-go-apiv2/gateway"
	"github.com/hyperledger/fabric-protos-go-apiv2/msp"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc/codes"

	"aergo/branch"
	"aergo/cmd/aergo-fabric/peer"
	"aergo/internal/test/must"
	"aergo/repo"
)

func newGoLedger(t *testing.T) *ledger { return newLedger(t, startChaincode(t, "first")) }

func TestClientsAreAuthenticated(t *testing.T) {
	l := newGoLedger(t)
	c := l.start()
	member, tx := c.identity, c.endorse("put a 1")

	c.identity = certify(t, "ed", ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), &l.authority, time.Now().Add(time.Hour))
	c.want("creator", "Org1")

	stranger := newIdentity(t, "eve", nil)
	for want, id := range map[string]identity{
		"unknown authority":      stranger,
		"expired":                certify(t, "eve", stranger.key, &l.authority, time.Now().Add(-time.Hour)),
		"signature is not valid": {member.certificate, stranger.key},
	} {
		c.identity = id
		_, err := c.tryEvaluate(c.propose())
		wantError(t, err, codes.PermissionDenied, want)
		_, err = c.tryEndorse()
		wantError(t, err, codes.PermissionDenied, want)
		_, err = c.status(tx)
		wantError(t, err, codes.PermissionDenied, want)
		_, err = pb.NewEndorserClient(c.conn).ProcessProposal(t.Context(), c.signProposal(c.propose()))
		wantError(t, err, codes.PermissionDenied, want)
		wantError(t, c.openEvents(&gateway.ChaincodeEventsRequest{}).RecvMsg(&gateway.ChaincodeEventsResponse{}), codes.PermissionDenied, want)
		wantError(t, c.trySubmit(tx), codes.PermissionDenied, "signature is not valid")
	}
	l.wantValue("a", "")
}

func TestEvaluateRejectsBadProposals(t *testing.T) {
	c := newGoLedger(t).start()
	as := func(id string, certificate []byte) func(*draft) {
		return func(p *draft) { setCreator(p, encode(&msp.SerializedIdentity{Mspid: id, IdBytes: certificate})) }
	}
	for _, test := range []struct {
		change func(*draft)
		code   codes.Code
		want   string
	}{
		{as("Org2", c.pem()), codes.PermissionDenied, "unknown MSP"},
		{as("Org1", nil), codes.PermissionDenied, "one certificate"},
		{as("Org1", slices.Concat(c.pem(), c.pem())), codes.PermissionDenied, "one certificate"},
		{func(p *draft) { setCreator(p, []byte{0xff}) }, codes.InvalidArgument, "malformed"},
		{func(p *draft) { p.sender.Nonce = nil }, codes.InvalidArgument, "not the hash"},
		{func(p *draft) { p.channel.Type = 1 }, codes.InvalidArgument, "only transactions"},
		{func(p *draft) { p.channel.Timestamp.Seconds += 3600 }, codes.InvalidArgument, "clock"},
		{func(p *draft) { p.channel.Timestamp.Seconds -= 3600 }, codes.InvalidArgument, "clock"},
		{func(p *draft) { p.channel.ChannelId = "other" }, codes.FailedPrecondition, "not on channel"},
		{func(p *draft) { p.chaincode = "x" }, codes.FailedPrecondition, "does not run"},
		{func(p *draft) { p.input.Args = nil }, codes.InvalidArgument, "no function"},
		{func(p *draft) { p.input.IsInit = true }, codes.Unimplemented, "Init"},
	} {
		p := c.propose("get a")
		test.change(&p)
		_, err := c.tryEvaluate(p)
		wantError(t, err, test.code, test.want)
	}
}

// TestRequestsWithoutTheirParts leaves out each message that the protocol nests in another.
func TestRequestsWithoutTheirParts(t *testing.T) {
	c := newGoLedger(t).start()
	wantError(t, errorOf(c.gateway.Evaluate(c.context(), &gateway.EvaluateRequest{})), codes.InvalidArgument, "only transactions")
	wantError(t, errorOf(c.gateway.Submit(c.context(), &gateway.SubmitRequest{})), codes.InvalidArgument, "only transactions")

	p := c.propose()
	p.input = nil
	wantError(t, errorOf(c.tryEvaluate(p)), codes.InvalidArgument, "no function")
	p.channel.Timestamp = nil
	wantError(t, errorOf(c.tryEvaluate(p)), codes.InvalidArgument, "clock")

	payload := encode(&common.Payload{Header: p.message(), Data: encode(&pb.Transaction{Actions: []*pb.TransactionAction{{}}})})
	request := &gateway.SubmitRequest{PreparedTransaction: &common.Envelope{Payload: payload, Signature: c.sign(payload)}}
	wantError(t, errorOf(c.gateway.Submit(c.context(), request)), codes.InvalidArgument, "not those that Endorse returns")
}

func TestBadRequestsOfChaincode(t *testing.T) {
	c := newGoLedger(t).start()
	for command, want := range map[string]string{
		"send 16 0": "there is no iterator", "send 16 -1": "there is no iterator", "send 23 a": "private data", "send 99 a": "type 99",
		"call coin get \xff": "UTF-8", "getTooMany": "the limit is 500",
	} {
		_, err := c.tryEvaluate(c.propose(command))
		wantError(t, err, codes.Unknown, want)
	}
}

// TestLargeResultsComeInParts queries more results than fit into the 4 MiB that chaincode accepts in one gRPC
// message.
func TestLargeResultsComeInParts(t *testing.T) {
	c := newGoLedger(t).start()
	value := strings.Repeat("v", 120<<10)
	for i := range 12 {
		c.commit(fmt.Sprintf("put a%d %s", i, value), fmt.Sprintf("put b%d %s", i, value), fmt.Sprintf("put c%d %s", i, value))
	}
	c.want(`ignore query {"selector":{}}`, "")
	c.want("ignore page 100 _", "")
}

func TestChangedTransactionsAreInvalid(t *testing.T) {
	l := newGoLedger(t)
	l.configure("2", "ada", "bob", "carol")
	c := l.start(startPeer(t, l.config("bob")))
	for _, change := range []func(*action){
		func(a *action) { a.endorsements = a.endorsements[:1] },
		func(a *action) { a.endorsements[1] = a.endorsements[0] },
		func(a *action) { a.endorsements[1].Endorser = []byte("carol") },
		func(a *action) {
			a.Results = bytes.Replace(a.Results, []byte(`"little"`), []byte(`"much"`), 1)
		},
	} {
		tx := c.endorse("put a little")
		change(tx.actions[0])
		c.submit(tx, pb.TxValidationCode_ENDORSEMENT_POLICY_FAILURE)
	}

	tx, other := c.endorse("put a 1"), c.endorse("put a 2")
	other.actions = tx.actions
	wantError(t, c.trySubmit(other), codes.InvalidArgument, "not those that Endorse returns")
	other.actions = nil
	wantError(t, c.trySubmit(other), codes.InvalidArgument, "exactly one action")
	other.channel.ChannelId = "other"
	_, err := c.status(other)
	wantError(t, err, codes.FailedPrecondition, "there is no channel")

	// Endorsements count only for their contract, and under the policy at the time of the block.
	l.install("copy", "chaincode")
	l.call("copy.configure", "trade", `["ada","bob"]`, "2")
	config := l.config("ada")
	config.Chaincode["copy"] = l.service
	both := l.connect(startPeer(t, config))
	both.identity = c.identity
	other = tx
	other.chaincode = "copy"
	both.submit(other, pb.TxValidationCode_ENDORSEMENT_POLICY_FAILURE)

	l.configure("2", "ada", "carol")
	c.submit(tx, pb.TxValidationCode_ENDORSEMENT_POLICY_FAILURE)
	l.wantValue("a", "")
}

func TestEndorsersAreAskedUntilEnoughAgree(t *testing.T) {
	l := newGoLedger(t)
	l.configure("2", "ada", "bob")
	broken := l.config("bob")
	broken.Authorities = nil
	useless := []string{startPeer(t, broken), startPeer(t, l.config("ada")), startPeer(t, l.config("carol"))}

	_, err := l.start(useless...).tryEndorse("put a 1")
	for _, want := range []string{"only 1 of 2", "unknown MSP", "ada has already endorsed", "is not in the endorsement policy"} {
		wantError(t, err, codes.Aborted, want)
	}
	l.start(append(useless, startPeer(t, l.config("bob")))...).commit("put a 1")
}

func TestProposalForSomeOrganizationsIsNotPassedOn(t *testing.T) {
	l := newGoLedger(t)
	endorse := func(c *client) error {
		request := &gateway.EndorseRequest{ProposedTransaction: c.signProposal(c.propose()), EndorsingOrganizations: []string{"Org1"}}
		return errorOf(c.gateway.Endorse(c.context(), request))
	}
	must.Do(t, endorse(l.start()))
	wantError(t, endorse(l.start(startPeer(t, l.config("bob")))), codes.Unimplemented, "cannot choose")
}

// laggingRepository simulates a peer that is one block behind. After isBehind is set, the next Resolve
// returns the parent of the revision.
type laggingRepository struct {
	repo.API
	isBehind atomic.Bool
}

func (r *laggingRepository) Resolve(ctx context.Context, rev string) (branch.Block, error) {
	if r.isBehind.Swap(false) {
		rev += "~1"
	}
	return r.API.Resolve(ctx, rev)
}

func TestEndorserCatchesUp(t *testing.T) {
	l := newGoLedger(t)
	l.configure("2", "ada", "bob")
	lagging := &laggingRepository{API: l.Repo}
	config := l.config("bob")
	config.Repository = lagging
	c := l.start(startPeer(t, config))

	c.commit("put a 1")
	lagging.isBehind.Store(true)
	c.commit("get a", "put a 2")
}

// slowRepository calls beforeAccept between signing a submission and accepting it.
type slowRepository struct {
	repo.API
	beforeAccept func() error
}

func (r slowRepository) SubmitLines(ctx context.Context, in io.Reader, req repo.SubmitRequest) (repo.SubmittedLines, error) {
	req.Hold = true
	held, err := r.API.SubmitLines(ctx, in, req)
	if err := errors.Join(err, r.beforeAccept()); err != nil {
		return held, err
	}
	return r.API.SubmitLines(ctx, in, repo.SubmitRequest{Branch: req.Branch, Signed: held.Signed, Wait: repo.UntilNow})
}

func TestConflictAfterSigning(t *testing.T) {
	l := newGoLedger(t)
	fast := l.start()
	winner := fast.endorse("put b 1")
	config := l.config("ada")
	config.Repository = slowRepository{l.Repo, func() error { return fast.trySubmit(winner) }}
	slow := l.connect(startPeer(t, config))

	slow.submit(slow.endorse("range a c", "put x 1"), pb.TxValidationCode_PHANTOM_READ_CONFLICT)
	l.wantValue("x", "")
}

func TestRepeatedSubmissionCountsOnce(t *testing.T) {
	l := newGoLedger(t)
	c, other := l.start(), l.start()
	other.identity = c.identity
	tx := c.endorse("put a 1")
	height := c.submit(tx, pb.TxValidationCode_VALID)

	c.commit("put a 2")
	if c.submit(tx, pb.TxValidationCode_VALID) != height || other.submit(tx, pb.TxValidationCode_VALID) != height {
		t.Error("a repeated transaction has another height")
	}
	c.want("history a", "2 1")
}

func TestOneOfConcurrentUpdatesWins(t *testing.T) {
	l := newGoLedger(t)
	c := l.start()
	var sealer sync.WaitGroup
	sealer.Go(func() { l.KeepSealing(t.Context(), repo.SealPolicy{Interval: 10 * time.Millisecond}) })
	t.Cleanup(sealer.Wait)

	var endorsed, done sync.WaitGroup
	outcomes := make([]pb.TxValidationCode, 8)
	endorsed.Add(len(outcomes))
	for i := range outcomes {
		done.Go(func() {
			tx, err := c.tryEndorse("get a", fmt.Sprint("put a ", i))
			endorsed.Done()
			endorsed.Wait()
			if err := errors.Join(err, c.trySubmit(tx)); err != nil {
				t.Error(err)
				return
			}
			outcome, err := c.status(tx)
			if err != nil {
				t.Error(err)
			}
			outcomes[i] = outcome.GetResult()
		})
	}
	done.Wait()

	l.wantValue("a", fmt.Sprintf(`"%d"`, slices.Index(outcomes, pb.TxValidationCode_VALID)))
	slices.Sort(outcomes)
	if outcomes[1] != pb.TxValidationCode_MVCC_READ_CONFLICT || outcomes[7] != pb.TxValidationCode_MVCC_READ_CONFLICT {
		t.Errorf("the outcomes are %v", outcomes)
	}
}

// publicListener claims an address that other machines could reach.
type publicListener struct{ net.Listener }

func (publicListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4zero, Port: 7051} }

// TestServeRefusesBadConfigurations checks that Serve refuses invalid configurations. The test makes no
// connections: a peer dials only for a proposal, and none of these peers becomes ready.
func TestServeRefusesBadConfigurations(t *testing.T) {
	l := newGoLedger(t)
	l.set("other", "CREATE FUNCTION policy() AS RETURN 1; END;")
	l.install("fresh", "chaincode")

	refuses := func(want string, listener net.Listener, config peer.Config) {
		t.Helper()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		config.Ready = stop
		if err := peer.Serve(ctx, listener, config); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	refuses("without TLS", publicListener{listen(t)}, l.config("ada"))
	refuses("without TLS", listen(t), l.config("ada", "no port"))
	for want, chaincode := range map[string]map[string]string{
		"not on this machine":            {"assets": "no port"},
		"contract missing on branch":     {"missing": l.service},
		"not from the template":          {"other": l.service},
		"there is no endorsement policy": {"fresh": l.service},
	} {
		config := l.config("ada")
		config.Chaincode = chaincode
		refuses(want, listen(t), config)
	}
}
