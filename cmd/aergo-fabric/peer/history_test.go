package peer_test

import (
	"context"
	"errors"
	"testing"

	"github.com/hyperledger/fabric-protos-go-apiv2/gateway"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc/codes"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/ref"
)

// These tests use aergo's own commands on a branch that a peer serves.

func errorOf[T any](_ T, err error) error { return err }

// wantStatus checks the outcome of a transaction that was submitted before.
func (c *client) wantStatus(tx transaction, want pb.TxValidationCode) {
	c.t.Helper()
	if got, err := c.status(tx); got.GetResult() != want || err != nil {
		c.t.Errorf("the validation code is %d, %v; want %d", got.GetResult(), err, want)
	}
}

// startOnBranch creates a branch at master, and returns a client of a peer that serves it.
func (l *ledger) startOnBranch(name ref.Name) *client {
	must.Do(l.t, errorOf(l.CreateBranch(l.t.Context(), name, "master")))
	config := l.config("ada")
	config.Branch = name
	return l.connect(startPeer(l.t, config))
}

// clone returns a clone, in which the same chaincode can be served.
func (l *ledger) clone() *ledger {
	clone := *l
	clone.Repo = l.world.Clone("ledger", "clone", "ada")
	return &clone
}

func TestTransactionIsTakenBack(t *testing.T) {
	for name, takeBack := range map[string]func(context.Context, *ledger) error{
		"undo": func(ctx context.Context, l *ledger) error { return errorOf(l.Undo(ctx)) },
		"reset": func(ctx context.Context, l *ledger) error {
			return errorOf(l.Reset(ctx, repo.ResetRequest{To: "master~1", Hard: true}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newGoLedger(t)
			c := l.start()
			c.commit("put a 1")
			before := c.endorse("get a", "put b before")
			tx := c.endorse("get a", "put a 2")
			c.submit(tx, pb.TxValidationCode_VALID)
			after := c.endorse("get a", "put b after")

			must.Do(t, takeBack(t.Context(), l))
			c.want("history a", "1")
			c.wantStatus(tx, pb.TxValidationCode_INVALID_OTHER_REASON)
			c.submit(after, pb.TxValidationCode_MVCC_READ_CONFLICT)
			c.submit(before, pb.TxValidationCode_VALID)
			c.submit(tx, pb.TxValidationCode_VALID)
			c.want("range _ _", "a=2 b=before")
			repotest.Sound(t, l.Repo)
		})
	}
}

func TestAmendKeepsTransaction(t *testing.T) {
	l := newGoLedger(t)
	c := l.start()
	repotest.Apply(t, l.Repo, repotest.PutLine("note", 1)) // an uncommitted change does not hold up the peer
	tx := c.endorse("put a 1")
	c.submit(tx, pb.TxValidationCode_VALID)
	next := c.endorse("get a", "put a 2")

	must.Do(t, errorOf(l.Amend(t.Context(), repo.CommitRequest{Message: "With a note"}, false)))
	c.wantStatus(tx, pb.TxValidationCode_VALID)
	c.submit(next, pb.TxValidationCode_VALID)
	c.want("history a", "2 1")
	repotest.WantField(t, l.Repo, "note", "n", "1")
	repotest.Sound(t, l.Repo)
}

func TestEventsThatAreTakenBack(t *testing.T) {
	l := newGoLedger(t)
	c := l.start()
	stream := c.openEvents(&gateway.ChaincodeEventsRequest{})
	dropped := c.endorse("event dropped 1")
	at := atHeight(c.submit(dropped, pb.TxValidationCode_VALID))
	wantEvents(t, stream, "dropped 1")

	must.Do(t, errorOf(l.Reset(t.Context(), repo.ResetRequest{To: "master~1", Hard: true})))
	c.commit("event other 2")
	c.commit("event next 3")
	wantError(t, stream.RecvMsg(&gateway.ChaincodeEventsResponse{}), codes.Aborted, "no longer has block")

	// The checkpoint must not hide the other event, which has the same height.
	resumed := c.openEvents(&gateway.ChaincodeEventsRequest{StartPosition: at, AfterTransactionId: dropped.channel.TxId})
	wantError(t, resumed.RecvMsg(&gateway.ChaincodeEventsResponse{}), codes.FailedPrecondition, "checkpoint")
	wantEvents(t, c.openEvents(&gateway.ChaincodeEventsRequest{StartPosition: at}), "other 2", "next 3")
}

func TestMergeOfBranches(t *testing.T) {
	l := newGoLedger(t)
	c := l.start()
	c.commit("put a 1", "put b 1", "put r1 1")
	side := l.startOnBranch("side")
	side.identity = c.identity

	shared := c.endorse("put shared 1")
	c.submit(shared, pb.TxValidationCode_VALID)
	side.submit(shared, pb.TxValidationCode_VALID)
	c.commit("get a", "put a ours", "put b ours", "delete r1")
	side.commit("get a", "put a theirs", "put c 1", "event lost 1")
	side.commit("get c", "put dependent 1")
	side.commit("range r s", "put phantom 1")
	blind := side.endorse("put b theirs", "event merged 1")
	side.submit(blind, pb.TxValidationCode_VALID)

	stream := c.openEvents(&gateway.ChaincodeEventsRequest{})
	must.Do(t, errorOf(l.Merge(t.Context(), repo.MergeRequest{Source: "side"})))
	c.want("range _ _", "a=ours b=theirs shared=1")
	c.want("history b", "theirs ours 1")
	c.want("history shared", "1")
	c.wantStatus(blind, pb.TxValidationCode_VALID)
	wantEvents(t, stream, "merged 1")
	repotest.Sound(t, l.Repo)
}

// TestPushAndPull serves a repository and its clone, which exchange their transactions.
func TestPushAndPull(t *testing.T) {
	l := newGoLedger(t)
	origin := l.start()
	origin.commit("put a 1")
	clone := l.clone()
	c := clone.start()

	exchange := func() {
		must.Do(t, errorOf(clone.Push(t.Context(), repo.PushRequest{})))
		must.Do(t, errorOf(clone.Pull(t.Context(), repo.PullRequest{})))
	}

	origin.commit("get a", "put a 2", "event origin 1")
	c.commit("put b 1", "event clone 1")
	atOrigin, atClone := origin.openEvents(&gateway.ChaincodeEventsRequest{}), c.openEvents(&gateway.ChaincodeEventsRequest{})
	exchange()
	for _, each := range []*client{origin, c} {
		each.want("range _ _", "a=2 b=1")
		each.commit("event end 1")
	}
	wantEvents(t, atOrigin, "clone 1", "end 1")
	wantEvents(t, atClone, "origin 1", "end 1") // the first is in a block below the stream's start

	// In a conflict the origin decides: the clone loses the transaction that was refused there, and keeps the
	// other.
	origin.commit("get a", "put a origin")
	c.commit("get a", "put a clone")
	c.commit("put b 2")
	exchange()
	origin.want("range _ _", "a=origin b=2")
	c.want("range _ _", "a=origin b=2")
	repotest.Sound(t, clone.Repo)
}

func TestProtectedBranchRefusesSubmitButAcceptsApprovedMerge(t *testing.T) {
	l := newGoLedger(t)
	l.world.Change(l.Repo, repotest.Granted("bob", "*", directory.Write))
	c, drafts := l.start(), l.startOnBranch("drafts")
	must.Do(t, errorOf(l.SetRule(t.Context(), proposal.RuleRequest{Branch: "master", Approvals: 1})))
	wantError(t, c.trySubmit(c.endorse("put a 1")), codes.PermissionDenied, "protected")

	drafts.commit("get a", "put a 2")
	for _, request := range []proposal.Request{
		{Kind: proposal.Open, From: "drafts"}, {Kind: proposal.Approve, Number: 1, As: "bob"}, {Kind: proposal.Merge, Number: 1},
	} {
		c.want("get a", "")
		must.Do(t, errorOf(l.Review(t.Context(), request)))
	}
	c.want("get a", "2")
	repotest.Sound(t, l.Repo)
}

func TestTablesAreClosed(t *testing.T) {
	l := newGoLedger(t)
	l.start().commit("put a 1")
	_, err := l.Execute(t.Context(), repo.ExecuteRequest{SQL: "UPDATE assets_state SET value = '2'"}, nil)
	if !errors.Is(err, repo.ErrRefused) {
		t.Errorf("got %v", err)
	}
	if _, err := l.Revert(t.Context(), "master", ""); !errors.Is(err, repo.ErrRefused) {
		t.Errorf("revert: got %v", err)
	}
	l.wantValue("a", `"1"`)
}
