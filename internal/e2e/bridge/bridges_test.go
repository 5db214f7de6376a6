package bridge_test

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/util"

	"aergo/bridge/attestor"
	"aergo/bridge/fetchers"
	"aergo/consensus/directory"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/contract/link/witness"
	"aergo/internal/test/linktest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// town has two ledgers, shop and acme, each with a coin contract. Ada holds 100 coins in shop. Tests add hubs
// between the two.
type town struct {
	*linktest.World
	t          *testing.T
	shop, acme *ledger
}

func newTown(t *testing.T) *town {
	w := linktest.New(t)
	n := &town{World: w, t: t, shop: w.Ledger("shop"), acme: w.Ledger("acme")}
	setTemplate(n.shop, "coin", "coin")
	setTemplate(n.acme, "coin", "coin")
	do(t, n.shop, "coin.mint ada 100")
	return n
}

// hub adds a hub that charges price for each message. Ada prepays the fees of both coin contracts. Bob, carol
// and mallory are the hub's writers.
func (n *town) hub(name string, price int) *ledger {
	hub := n.Ledger(name)
	setTemplate(hub, "hub", "hub")
	setTemplate(hub, "token", "cash")
	connect(n.shop, hub)
	connect(hub, n.acme)
	for _, who := range []string{"bob", "carol", "mallory"} {
		n.Change(hub, repotest.Added(who), repotest.Granted(who, "*", directory.Write))
	}

	doAll(n.t, hub, "cash.mint ada 1000", "cash.approve contract:hub 1000", fmt.Sprint("hub.charge cash ", price),
		"hub.sponsor shop:coin 300", "hub.sponsor acme:coin 300")
	do(n.t, n.shop, "coin.trust "+name+"/acme 100 100")
	do(n.t, n.acme, "coin.trust "+name+"/shop 100 100")
	return hub
}

// as returns a handle on l that acts as the identity who.
func as(t *testing.T, w *linktest.World, l *ledger, who string) *ledger {
	r, err := l.As(t.Context(), w.Options(who, l.Name))
	must.Do(t, err)
	other := *l
	other.Repo, other.Client = r, fetchers.Client(r, w.Options(who))
	return &other
}

func doAll(t *testing.T, l *ledger, calls ...string) {
	t.Helper()
	for _, call := range calls {
		do(t, l, call)
	}
}

// attest lets the identity who witness the messages on the hub's link to source. It returns the number of
// votes that the hub accepted.
func (n *town) attest(hub *ledger, who, source string) int {
	n.t.Helper()
	votes, err := attestor.Attest(n.t.Context(), as(n.t, n.World, hub, who).Client, hub.Linked(source))
	must.Do(n.t, err)
	return len(slices.DeleteFunc(votes, func(v attestor.Vote) bool { return v.Refusal != "" }))
}

// foundBridge creates a bridge for one direction of a hub. Each stake is written as NAME=AMOUNT.
func (n *town) foundBridge(hub *ledger, bridge, source, target string, stakes ...string) {
	do(n.t, hub, "stakes.found "+bridge+" cash 1 4 100")
	for _, stake := range stakes {
		who, amount, _ := strings.Cut(stake, "=")
		do(n.t, hub, "cash.mint "+who+" "+amount)
		doAll(n.t, as(n.t, n.World, hub, who), "cash.approve contract:stakes "+amount, "stakes.pledge "+bridge+" cash "+amount)
	}
	doAll(n.t, hub, "stakes.elect "+bridge, "hub.entrust "+source+" "+target+" stakes "+bridge)
}

func debts(hub *ledger) string { return hub.Cells("hub_debts", "creditor", "due") }

// TestEachDirectionHasItsOwnWitnesses moves coins there and back over two bridges of one registry.
func TestEachDirectionHasItsOwnWitnesses(t *testing.T) {
	t.Parallel()
	n := newTown(t)
	hub := n.hub("hub", 0)
	setTemplate(hub, "bridges", "stakes")
	n.foundBridge(hub, "out", "shop", "acme", "bob=30", "carol=20")
	n.foundBridge(hub, "back", "acme", "shop", "mallory=5")
	all := []*ledger{n.shop, hub, n.acme}

	do(t, n.shop, "coin.move hub/acme ada 30")
	want(t, fmt.Sprint(n.attest(hub, "mallory", "shop"), n.attest(hub, "bob", "shop"), n.attest(hub, "bob", "shop")), "0 1 0")
	wantText(t, carry(t, all...), "waits for the hub to decide")
	n.attest(hub, "carol", "shop")
	want(t, carry(t, all...)+balances(n.shop)+", "+balances(n.acme), "ada 70, ada 30")

	do(t, n.acme, "coin.move hub/shop ben 10")
	want(t, fmt.Sprint(n.attest(hub, "bob", "acme"), n.attest(hub, "mallory", "acme")), "0 1")
	want(t, carry(t, all...)+balances(n.shop)+", "+balances(n.acme), "ada 70, ben 10, ada 20")
	want(t, n.shop.Cells(message.Sent, "decider")+"; "+n.acme.Cells(message.Sent, "decider"), "bob, carol; mallory")
	repotest.Verify(t, hub)
}

// heldBatches is an API that signs submissions and stores them instead of submitting them.
type heldBatches struct {
	repo.API
	signed []*repo.Submission
}

func (h *heldBatches) SubmitLines(ctx context.Context, in io.Reader, req repo.SubmitRequest) (repo.SubmittedLines, error) {
	req.Hold = true
	done, err := h.API.SubmitLines(ctx, in, req)
	h.signed = append(h.signed, done.Signed)
	return repo.SubmittedLines{}, fmt.Errorf("%w%.0w", io.EOF, err)
}

// TestWitnessesAgreeInOneRound lets three of four witnesses sign before the hub has the message or any vote.
// The message is delivered at each possible position among their batches. The last of the four to arrive must
// forward it, although the fourth witness votes no.
func TestWitnessesAgreeInOneRound(t *testing.T) {
	t.Parallel()
	n := newTown(t)
	hub := n.hub("hub", 0)
	doAll(t, hub, "hub.appoint ada 1", "hub.appoint bob 1", "hub.appoint carol 1", "hub.appoint mallory 1")

	for place := range 4 {
		do(t, n.shop, "coin.move hub/acme ben 1")
		id := n.shop.Cells(message.Outbox, "id")
		held := &heldBatches{}
		for _, who := range []string{"ada", "bob", "carol"} {
			c := as(t, n.World, hub, who).Client
			held.API, c.API = c.API, held
			_, err := attestor.Attest(t.Context(), c, hub.Linked("shop"))
			wantError(t, err, io.EOF.Error())
		}

		for i := range 4 {
			wantText(t, "["+hub.Cells(message.Outbox, "forwards")+"]", "[]")
			if i == place {
				carry(t, hub)
				do(t, as(t, n.World, hub, "mallory"), "hub.vote "+id+" false")
				continue
			}
			_, err := hub.SubmitLines(t.Context(), strings.NewReader(""), repo.SubmitRequest{Signed: held.signed[0], Wait: repo.UntilFinal})
			must.Do(t, err)
			held.signed = held.signed[1:]
		}
		want(t, hub.Cells(message.Outbox, "forwards"), id)
		want(t, carry(t, n.acme, hub, n.shop), "")
	}
	want(t, balances(n.acme), "ben 4")
}

// TestWitnessesVoteOnlyForWhatTheySee shows the hub one history of the shop, and the honest witnesses
// another. The dishonest witness has less than a third of the weight, so the hub's message is never
// forwarded.
func TestWitnessesVoteOnlyForWhatTheySee(t *testing.T) {
	t.Parallel()
	n := newTown(t)
	hub := n.hub("hub", 0)
	doAll(t, hub, "hub.appoint ada 1", "hub.appoint bob 1", "hub.appoint carol 1", "hub.appoint mallory 1")
	follow(t, hub, "shop")

	copied := n.Folder()
	must.Do(t, util.Walk(n.Paths["shop"], "/", func(name string, info os.FileInfo, err error) error {
		if err != nil || info.IsDir() {
			return err
		}
		return util.WriteFile(copied, name, repotest.ReadFile(t, n.Paths["shop"], name), 0o600)
	}))
	public, err := repo.Open(copied, n.Options("ada"))
	must.Do(t, err)
	honest := n.Serve("public", "ada", public)
	do(t, honest, "coin.move hub/acme ben 100")
	do(t, n.shop, "coin.move hub/acme mallory 100")

	for _, who := range []string{"ada", "bob", "carol"} {
		c := as(t, n.World, hub, who).Client
		c.From = map[string]string{"shop": honest.Address}
		must.Do(t, errorOf(attestor.Attest(t.Context(), c, hub.Linked("shop"))))
	}
	want(t, fmt.Sprint(n.attest(hub, "mallory", "shop")), "1")
	wantText(t, carry(t, n.shop, hub, n.acme), "waits for the hub to decide")
	want(t, hub.Cells(message.Outbox, "id")+balances(n.acme), "")
}

// TestAWitnessRepeatsAVoteThatMayStillArrive changes the row while bob's yes vote is delayed. Bob must repeat
// that vote and not contradict it. Only the vote log on disk carries over between rounds, as after a restart.
func TestAWitnessRepeatsAVoteThatMayStillArrive(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	db := s.linkBank(link.Policy{}, 1, 1)
	s.witness("ada", "bank", "accounts", "1")

	req := attestor.Request{Link: "bank", VoteFolder: memfs.New()}
	held := &heldBatches{API: s.Client.API}
	s.Client.API = held
	wantError(t, errorOf(s.tryWitness("bob", req)), io.EOF.Error())
	s.Client.API = held.API
	db.run("UPDATE accounts SET balance = 0")
	must.Do(t, errorOf(s.tryWitness("bob", req)))

	must.Do(t, errorOf(s.SubmitLines(t.Context(), strings.NewReader(""), repo.SubmitRequest{Signed: held.signed[0], Wait: repo.UntilFinal})))
	must.Do(t, errorOf(s.tryWitness("bob", req)))
	want(t, fmt.Sprint(s.Cells(witness.Certificates, "state"), s.Cells(witness.Evidence, "witness")), "passed")

	// A decided statement is removed from the vote log, and a witness with a damaged log does not vote.
	files, err := req.VoteFolder.ReadDir("")
	must.Do(t, err)
	kept, err := util.ReadFile(req.VoteFolder, files[0].Name())
	must.Do(t, err)
	want(t, string(kept), "{}")
	must.Do(t, util.WriteFile(req.VoteFolder, files[0].Name(), []byte("{"), 0o600))
	wantError(t, errorOf(s.tryWitness("bob", req)), "the witness's votes in")
}

// TestTwoHubsCompete sends over the hub that the sender names, and compares both by proven quotes.
func TestTwoHubsCompete(t *testing.T) {
	t.Parallel()
	n := newTown(t)
	east, west := n.hub("east", 2), n.hub("west", 9)
	do(t, east, "hub.appoint ada 1")
	all := []*ledger{n.shop, east, west, n.acme}

	doAll(t, n.shop, "coin.move west/acme ben 30", "coin.move east/acme cy 5")
	carry(t, all...)
	want(t, balances(n.acme), "ben 30")
	pass(n.shop, time.Hour)
	do(t, n.shop, "coin.move east/acme dan 7")
	n.attest(east, "ada", "shop")
	want(t, carry(t, all...)+balances(n.shop)+", "+balances(n.acme), "ada 63, ben 30, dan 7")

	var listed []string
	for _, hub := range []string{"east", "west"} {
		n.shop.Quote(hub, "hub_about")
		n.shop.Quote(hub, "hub_record")
		listed = append(listed, n.shop.Cells(hub+".hub_about", "price"), n.shop.Cells(hub+".hub_record", "target", "answered", "expired"))
		if n.shop.Cells(hub+".hub_record", "millis") == "0" {
			t.Errorf("%s lists no latency", hub)
		}
	}
	want(t, strings.Join(listed, " "), "2 acme 1 1 9 acme 1 0")
}

// TestFeesAreSharedExactly checks how a fee of 100 is divided among three witnesses and ada, who owns the hub
// and relays every message.
func TestFeesAreSharedExactly(t *testing.T) {
	t.Parallel()
	n := newTown(t)
	hub := n.hub("hub", 100)
	setTemplate(hub, "bridges", "stakes")
	n.foundBridge(hub, "out", "shop", "acme", "bob=4", "carol=2", "mallory=1")
	do(t, hub, "hub.sponsor shop:coin 400")
	send := func() string {
		t.Helper()
		do(t, n.shop, "coin.move hub/acme ben 1")
		for _, who := range []string{"bob", "carol", "mallory"} {
			n.attest(hub, who, "shop")
		}
		want(t, carry(t, n.shop, hub, n.acme), "")

		owed := debts(hub)
		for _, who := range []string{"ada", "bob", "carol", "mallory"} {
			_, _ = as(t, n.World, hub, who).Do("hub.withdraw", "cash") // refused if nothing is owed
		}
		return owed
	}

	do(t, hub, "hub.agree 10 80 false 1")
	want(t, send(), "ada 22, bob 45, carol 22, mallory 11")
	do(t, hub, "hub.agree 10 80 true 0")
	want(t, send(), "ada 22, bob 45, carol 22, mallory 11")
	pass(hub, 24*time.Hour)
	want(t, send(), "ada 22, bob 26, carol 26, mallory 26")

	do(t, n.shop, "coin.split hub 0 90 10")
	carry(t, hub, n.shop)
	want(t, send(), "ada 10, bob 30, carol 30, mallory 30")

	do(t, n.shop, "coin.split hub 11 79 10")
	carry(t, hub, n.shop)
	want(t, send()+balances(n.shop), "ada 96")
	wantText(t, n.shop.Cells(message.Sent, "words"), "at least 80 for its keepers and 10 for its owner")
	want(t, hub.Cells("hub_credits", "credit")+" "+do(t, hub, "cash.balanceOf contract:hub"), "300, 300 600")
}

// TestOldContractsWorkWithNewOnes moves coins between the coin template of release 0.3 and the current one,
// through a hub of each version.
func TestOldContractsWorkWithNewOnes(t *testing.T) {
	t.Parallel()
	setOld := func(l *ledger, name string) {
		source, err := os.ReadFile("testdata/" + name + "-0.3.sql")
		must.Do(t, err)
		l.Set(name, string(source))
	}
	w := linktest.New(t)
	all := ledgerChain(w, "shop", "east", "west", "acme")
	shop, acme := all[0], all[3]
	setOld(shop, "coin")
	setOld(all[1], "hub")
	setTemplate(all[2], "hub", "hub")
	setTemplate(acme, "coin", "coin")
	do(t, acme, "coin.trust west/east/shop 50 0")

	doAll(t, shop, "coin.trust east/west/acme 0 0", "coin.mint ada 100", "coin.move east/west/acme ada 30")
	want(t, carry(t, all...), "")
	doAll(t, acme, "coin.move west/east/shop ben 10", "coin.pay west/east/shop rent ben 5")
	want(t, carry(t, all...)+balances(shop)+", "+balances(acme), "ada 70, ben 10, ada 20")

	do(t, all[1], "hub.appoint ada 1")
	do(t, shop, "coin.move east/west/acme ada 1")
	wantError(t, errorOf(attestor.Attest(t.Context(), all[1].Client, all[1].Linked("shop"))), "no function attest")
}
