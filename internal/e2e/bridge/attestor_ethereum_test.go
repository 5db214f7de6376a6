package bridge_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/bridge/attestor"
	"aergo/bridge/ethereumnode"
	"aergo/bridge/links"
	"aergo/bridge/relay"
	"aergo/contract/evm/wire"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/ethereum"
	"aergo/contract/link/message"
	"aergo/contract/link/witness"
	"aergo/contract/templates"
	"aergo/internal/test/ethchain"
	"aergo/internal/test/linktest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

// These tests run against a mock, and in make interop SUITE=gateway against anvil.

const ethereumDepth = 2

// exchange is a shop with a link to Ethereum. Ada carries its messages.
type exchange struct {
	*shop
	chain          *ethchain.Chain
	token, gateway string
	lineage        wire.Hash
	witnesses      []string
	notes          string // the notes that the last witness round logged
}

func newExchange(t *testing.T) *exchange {
	x := &exchange{shop: newShop(t)}
	x.chain = ethchain.New(t, time.UnixMilli(x.millis.Load()), os.Getenv("AERGO_TEST_ANVIL"))
	x.token = x.chain.Deploy("Token", "()")
	info, err := x.Directory(t.Context())
	must.Do(t, err)
	x.lineage = wire.Hash(info.Lineage)
	return x
}

func (x *exchange) link(policy link.Policy, weights ...int64) error {
	x.witnesses = []string{"ada", "bob", "carol"}[:len(weights)]
	l := &link.Link{Name: "eth", Address: ethereumnode.Prefix + x.chain.URL, Policy: policy}
	must.Do(x.t, attestor.Discover(x.t.Context(), l.Address, l, panel(weights...)))
	if x.gateway != "" {
		var gateway wire.Address
		must.Do(x.t, gateway.UnmarshalText([]byte(x.gateway)))
		if err := attestor.UseGateway(x.t.Context(), x.Client, l, gateway); err != nil {
			return err
		}
	}
	return errorOf(x.Client.Add(x.t.Context(), l))
}

// newGateway returns an exchange whose coin trusts a gateway with up to 500 tokens. The gateway starts with
// Ada alone, and gets the other witnesses by rotation.
func newGateway(t *testing.T, weights ...int64) *exchange {
	x := newExchange(t)
	x.gateway = x.chain.Deploy("Gateway", "(address,bytes32,string)", x.token, x.lineage, "coin")
	x.chain.Send(ethchain.Ann, x.token, "approve(address,uint256)", x.gateway, 1000)
	must.Do(t, x.link(link.Policy{Depth: ethereumDepth}, weights...))
	setCoin(t, x.Ledger, "eth")

	x.round("ada")
	ada := regexp.MustCompile("0x[0-9a-f]{40}").FindString(x.notes)
	x.chain.Fund(ada)
	x.chain.Send(ethchain.Ann, x.gateway, "start(address[],uint256[],uint256)", []string{ada}, []int{1}, 1)
	x.settle()
	return x
}

func setCoin(t *testing.T, l *linktest.Ledger, peer string) {
	source, _ := templates.Source("coin", "coin")
	l.Set("coin", source)
	must.Do(t, errorOf(l.Do("coin.trust", peer, "500", "0")))
}

func (x *exchange) tryRound(who string) (string, error) {
	x.notes = ""
	said, err := x.tryWitness(who, attestor.Request{Link: "eth", Messages: who == "ada", Note: func(format string, args ...any) {
		x.notes += fmt.Sprintf(format, args...) + "\n"
	}})
	for _, hash := range regexp.MustCompile("in transaction (0x.{64})").FindAllStringSubmatch(x.notes, -1) {
		x.chain.Wait(hash[1])
	}
	return said, err
}

func (x *exchange) round(who string) string {
	x.t.Helper()
	said, err := x.tryRound(who)
	must.Do(x.t, err)
	return said
}

// settle runs the witnesses, and confirms blocks, often enough for a message to get its outcome.
func (x *exchange) settle() {
	x.t.Helper()
	for range 3 {
		x.chain.Mine(ethereumDepth)
		for _, who := range x.witnesses {
			x.round(who)
		}
	}
}

func (x *exchange) deposit(receiver string, amount int) {
	x.chain.Send(ethchain.Ann, x.gateway, "deposit(string,uint256)", receiver, amount)
}

func (x *exchange) do(function string, words ...string) string {
	x.t.Helper()
	answer, err := x.Do(function, words...)
	must.Do(x.t, err)
	return answer
}

// holdings returns the coin's supply, and the tokens of the gateway, of Ann and of Ben.
func (x *exchange) holdings() string {
	all := x.Cells("coin_about", "supply")
	for _, holder := range []string{x.gateway, ethchain.Ann, ethchain.Ben} {
		all += " " + x.chain.Read(x.token, "balanceOf(address)(uint256)", holder)
	}
	return all
}

func (x *exchange) routing(function, arguments string) []byte {
	return ethchain.Input(x.t, ethereumnode.RoutingSignature, x.lineage, function, arguments)
}

func relayAll(t *testing.T, ledgers ...*linktest.Ledger) {
	r := relay.Relay{OnReport: func(*links.Client, relay.Report) error { return nil }}
	for _, l := range ledgers {
		r.Ledgers = append(r.Ledgers, l.Client)
	}
	must.Do(t, r.Run(t.Context()))
}

func TestEthereumTokensCrossTwoLedgersAndReturn(t *testing.T) {
	t.Parallel()
	x := newGateway(t, 1, 1, 1)
	acme := x.world.Ledger("acme")
	x.Link(acme)
	acme.Link(x.Ledger)
	setCoin(t, acme, "shop")
	x.do("coin.trust", "acme", "0", "0")
	expect := func(wanted string) {
		t.Helper()
		want(t, acme.Cells("coin_about", "supply")+" "+x.holdings(), wanted)
	}

	x.deposit("ada", 100)
	x.chain.Mine(ethereumDepth - 1)
	want(t, x.round("ada"), "")
	x.chain.Mine(1)
	want(t, x.round("ada")+", "+x.round("bob"), "1 open, 1 open")
	expect("0 0 100 900 0")
	want(t, x.round("carol"), "1 passed")
	expect("0 100 100 900 0")

	x.do("coin.move", "acme", "ada", "60")
	relayAll(t, x.Ledger, acme)
	expect("60 40 100 900 0")
	must.Do(t, errorOf(acme.Do("coin.move", "shop", "ada", "50")))
	relayAll(t, x.Ledger, acme)

	x.do("coin.move", "eth", ethchain.Ben, "70")
	x.round("bob")
	x.round("ada")
	want(t, x.notes, "voted for 1 order of the gateway\nthe order for 1 release waits for votes\n")
	expect("10 20 100 900 0")
	x.settle()
	expect("10 20 30 900 70")
	want(t, x.Cells(message.Outbox, "id")+x.Cells(message.Sent, "link", "state"), "acme answered, eth answered")

	// The votes are gone, the addresses stay, and a round with nothing new commits nothing.
	x.settle()
	want(t, x.Cells(attestor.VotesTable, "link"), "eth, eth, eth")
	before, err := x.Resolve(t.Context(), "HEAD")
	must.Do(t, err)
	x.round("bob")
	after, err := x.Resolve(t.Context(), "HEAD")
	must.Do(t, err)
	want(t, fmt.Sprint(after.Height), fmt.Sprint(before.Height))
	repotest.Verify(t, x)
}

func TestEthereumTokensComeBackUnlessTheyArrive(t *testing.T) {
	t.Parallel()
	x := newGateway(t, 1)
	x.deposit("ada", 100)
	x.deposit("ada", 450) // more than the coin's credit
	x.settle()
	want(t, x.holdings(), "100 100 900 0")

	// The three valid messages share an order. The token refuses one of them, which times out alone.
	var calls []links.Call
	for _, receiver := range []string{ethchain.Ben, ethchain.Barred, "ben", ethchain.Ann} {
		args := []lang.Value{link.Text("eth"), link.Text(receiver), link.Number(10)}
		calls = append(calls, links.Call{Contract: "coin", Function: "move", Args: args})
	}
	must.Do(t, x.Client.Submit(t.Context(), "Pay", calls...))
	x.round("ada")
	want(t, fmt.Sprint(strings.Count(x.notes, "sent 3 releases")), "1")
	x.settle()
	want(t, x.holdings()+" "+x.Cells(message.Sent, "state"), "70 80 910 10 answered, refused, answered")

	// A block past the deadline times the message out only once that block is confirmed.
	x.chain.Pass(2 * time.Hour)
	x.chain.Mine(ethereumDepth)
	want(t, x.round("ada"), "")
	x.settle()
	want(t, x.holdings()+" "+x.Cells(message.Sent, "state"), "80 80 910 10 answered, timed out, refused, answered")

	// No other contract can spend the gateway's tokens.
	x.Set("thief", `CREATE FUNCTION take(receiver TEXT) AS SEND eth.coin.receive(receiver, 5) WITHIN 20 DAYS; END;`)
	x.do("thief.take", ethchain.Ben)
	x.settle()
	want(t, x.holdings(), "80 80 910 10")
	wantError(t, fmt.Errorf("%s", x.Cells(message.Sent, "words")), "only from the contract coin")
}

// A merge gives a message a new id, so paying the message before the merge would pay it twice.
func TestEthereumGatewayPaysOnlyAfterTheMerge(t *testing.T) {
	t.Parallel()
	x := newGateway(t, 1)
	x.deposit("ada", 100)
	x.settle()

	repotest.CheckoutNew(t, x, "trial")
	x.do("coin.move", "eth", ethchain.Ben, "10")
	x.round("ada")
	want(t, x.notes, "the gateway pays only for what is committed on branch master, so nothing is signed here\n")
	repotest.Checkout(t, x, "master")

	clone := x.world.Serve("clone", "ada", x.world.Clone("shop", "clone", "ada"))
	must.Do(t, errorOf(clone.Do("coin.move", "eth", ethchain.Ben, "20")))
	x.do("coin.move", "eth", ethchain.Ben, "40")
	x.Client, clone.Client = clone.Client, x.Client
	x.settle()
	x.Client, clone.Client = clone.Client, x.Client
	want(t, x.holdings()+" "+x.Cells(message.Sent, "state"), "60 60 900 40 answered")
}

func TestEthereumGatewayFollowsTheWitnesses(t *testing.T) {
	t.Parallel()
	x := newGateway(t, 1, 1)
	witnesses := func() string {
		return regexp.MustCompile(`"0x\w+"`).ReplaceAllString(x.chain.Read(x.gateway, "witnesses()(uint256,address[],uint256[],uint256)"), "w")
	}
	want(t, witnesses(), "2 [w,w] [1,1] 2")
	x.deposit("ada", 100)
	x.settle()

	// Ada and Bob are both replaced as witnesses. Only their votes can hand the gateway over to Carol, and
	// afterwards their votes have no weight.
	x.do("aergo.links.appoint", "eth", `[["carol", 3]]`)
	x.round("carol")
	x.round("ada")
	want(t, witnesses(), "2 [w,w] [1,1] 2")
	x.round("bob")
	x.round("ada")
	want(t, witnesses(), "3 [w] [3] 3")
	wantError(t, errorOf(x.tryRound("bob")), "bob is not a witness")

	x.do("coin.move", "eth", ethchain.Ben, "70")
	carry := func() error { return errorOf(x.tryWitness("carol", attestor.Request{Link: "eth", Messages: true})) }
	wantError(t, carry(), "eth_sendRawTransaction")
	x.do("aergo.links.appoint", "eth", `[["carol", 3], ["ada", 1]]`)
	x.witnesses = []string{"carol", "ada"}
	x.settle()
	want(t, x.holdings(), "30 30 900 70")
}

const tillSource = `CREATE TABLE notes (note TEXT PRIMARY KEY) CLOSED;
CREATE FUNCTION announce(words TEXT) AS INSERT INTO notes (note) VALUES (words || ' ' || caller()); END;`

func TestEthereumTaggedTransactionsAreMessages(t *testing.T) {
	t.Parallel()
	x := newExchange(t)
	must.Do(t, x.link(link.Policy{Depth: ethereumDepth}, 1, 1))
	x.Set("till", tillSource)
	pay := func(amount int) []byte { return ethchain.Input(t, "transfer(address,uint256)", ethchain.Ben, amount) }

	x.chain.SendData(ethchain.Ben, ethchain.Ann, x.routing("till.announce", `["account"]`))
	x.chain.SendData(ethchain.Ann, x.token, slices.Concat(pay(5), x.routing("till.announce", `["contract"]`)))
	x.chain.SendData(ethchain.Ann, x.token, slices.Concat(pay(5000), x.routing("till.announce", `["reverted"]`)))
	x.chain.SendData(ethchain.Ann, x.token, pay(1))
	for _, malformed := range [][2]string{
		{"announce", `["x"]`}, {"till.announce", `"x"`}, {"till.announce", `[`}, {strings.Repeat("t.", 200), `[]`},
		{"till.announce", `["` + strings.Repeat("x", message.MaxBytes) + `"]`},
	} {
		x.chain.SendData(ethchain.Ben, ethchain.Ann, x.routing(malformed[0], malformed[1]))
	}
	x.chain.SendData(ethchain.Ben, ethchain.Ann, x.routing("till.missing", `[]`))
	x.chain.Mine(60)
	x.settle()

	want(t, x.Cells("notes", "note"), "account eth:"+ethchain.Ben+", contract eth:"+ethchain.Ann)
	want(t, x.chain.Read(x.token, "balanceOf(address)(uint256)", ethchain.Ben), "6")
	_, chain, err := ethereum.ChainOf(x.Linked("eth"))
	must.Do(t, err)
	want(t, fmt.Sprint(chain.Scanned, len(strings.Split(x.Cells(message.Inbox, "id"), ","))), "64 3")

	// A routed message continues to another ledger through this ledger's hub contract.
	acme := x.world.Ledger("acme")
	x.Link(acme)
	acme.Link(x.Ledger)
	acme.Set("till", tillSource)
	x.Set("hub", `CREATE FUNCTION arrived(id TEXT, _sender TEXT, _route TEXT, _fee INTEGER, _carrier TEXT) AS
		CALL "aergo.links".forward(id, 'hub'); END;
		CREATE FUNCTION ended(_id TEXT, _state TEXT, _carrier TEXT) AS RETURN TRUE; END;`)
	x.chain.SendData(ethchain.Ben, ethchain.Ann, x.routing("acme:till.announce", `["routed"]`))
	x.settle()
	relayAll(t, x.Ledger, acme)
	want(t, acme.Cells("notes", "note"), "routed shop/eth:"+ethchain.Ben)
}

func TestEthereumLogsAreQuotedFromTheDepthOn(t *testing.T) {
	t.Parallel()
	x := newExchange(t)
	x.chain.Mine(ethereumDepth)
	must.Do(t, x.link(link.Policy{Depth: ethereumDepth}, 1, 1))
	pay := func(amount int) string {
		return x.chain.Send(ethchain.Ann, x.token, "transfer(address,uint256)", ethchain.Ben, amount).TransactionHash
	}
	tryLogs := func(words ...string) error {
		return errorOf(x.tryWitness("ada", attestor.Request{Link: "eth", Table: "logs", Keys: words}))
	}

	// A reorganization within the depth leaves no trace.
	revert := x.chain.Snapshot()
	orphan := pay(1)
	x.chain.Mine(ethereumDepth - 1)
	wantError(t, tryLogs(orphan), "is in no confirmed block")
	want(t, x.witness("ada", "eth", "logs", x.token), "")
	revert()
	first := pay(7)
	x.chain.Mine(ethereumDepth)
	want(t, x.witness("ada", "eth", "logs", first)+", "+x.witness("bob", "eth"), "1 open, 1 passed")
	want(t, x.Cells("eth.logs", "tx", "n", "address", "topic2", "data", "height"),
		fmt.Sprintf("%s 0 %s 0x%024d%s %064d 4", first, x.token, 0, ethchain.Ben[2:], 7))

	x.Set("audit", `CREATE FUNCTION logsOf(hash TEXT) AS RETURN (SELECT count(*) FROM eth.logs WHERE tx = hash); END;`)
	want(t, x.do("audit.logsOf", first), "1")
	wantError(t, errorOf(x.Do("audit.logsOf", orphan)), "not quoted")

	pay(8)
	x.chain.Mine(ethereumDepth)
	want(t, x.witness("bob", "eth", "logs", x.token)+", "+x.witness("ada", "eth", "logs", x.token, first), "2 open, 2 passed")
	wantError(t, tryLogs(), "only the logs of transactions or of contracts")
	wantError(t, tryLogs("0x12"), "only the logs of transactions or of contracts")

	// A witness whose node has another block votes no.
	revert = x.chain.Snapshot()
	pay(9)
	x.chain.Mine(ethereumDepth)
	want(t, x.witness("ada", "eth", "logs", x.token), "3 open")
	revert()
	want(t, x.witness("bob", "eth"), "3 open")
	x.chain.Mine(ethereumDepth + 1)
	want(t, x.witness("bob", "eth"), "3 rejected")
	repotest.Verify(t, x)
}

func TestEthereumWitnessesRejectLies(t *testing.T) {
	t.Parallel()
	x := newGateway(t, 1, 1)
	x.deposit("ada", 100)
	x.settle()
	x.do("coin.move", "eth", ethchain.Ben, "70")
	x.deposit("ada", 5)
	x.chain.Mine(ethereumDepth)
	x.witness("bob", "eth", "logs", x.gateway)
	x.round("ada") // this round also sends the release
	x.chain.Mine(ethereumDepth)
	x.round("ada")

	// Ada changes one value in each of her true statements, and also proposes the false copies.
	rows, err := x.Client.Records(t.Context(), witness.Statements)
	must.Do(t, err)
	ada, err := x.Client.Options.Keys.Load(t.Context(), "ada")
	must.Do(t, err)
	lies := map[string][2]lang.Value{
		message.Outbox: {link.Text("sender"), link.Text("other")}, message.Inbox: {link.Text("state"), link.Text(message.TimedOut)},
	}
	for _, row := range rows {
		b, err := witness.BallotOf(row)
		must.Do(t, err)
		o, err := witness.DecodeObservation(b.Body)
		must.Do(t, err)
		lie := lies[o.Rows.Table.Name]
		o.Rows.Rows[0].Values[lie[0].Text()] = lie[1]

		trust, _ := witness.TrustOf(x.Linked("eth"))
		b.Number = trust.Statements + 1
		b.Body, _ = o.Encode()
		signature := ada.Sign(witness.Domain, [32]byte(x.lineage), witness.Proposed.SigningHash(b.ID()))
		must.Do(t, x.Client.Submit(t.Context(), "Lie", links.Call{Function: "propose", Args: []lang.Value{
			lang.OfBytes(string(b.Encode())), link.Text(ada.Public().String()), lang.OfBytes(string(signature[:])),
		}}))
	}
	want(t, regexp.MustCompile(`\d+ `).ReplaceAllString(x.round("bob"), ""), "passed, passed, rejected, rejected")
	want(t, x.holdings(), "35 35 895 70")
}

func TestEthereumReorganizationBeyondTheDepthFreezes(t *testing.T) {
	t.Parallel()
	x := newExchange(t)
	must.Do(t, x.link(link.Policy{Depth: ethereumDepth}, 1))
	x.Set("till", tillSource)
	announce := func(words string) {
		x.chain.SendData(ethchain.Ben, ethchain.Ann, x.routing("till.announce", `["`+words+`"]`))
	}

	revert := x.chain.Snapshot()
	announce("once")
	x.settle()
	revert()
	wantError(t, errorOf(x.tryRound("ada")), "the node is at height 1")
	x.chain.Mine(1)
	want(t, x.round("ada")+x.Linked("eth").Frozen, "")
	announce("once")
	announce("later")
	x.chain.Mine(ethereumDepth)
	wantError(t, errorOf(x.tryRound("ada")), "link is frozen: it has two blocks at height 2")

	// The transaction that was mined again is the same message.
	must.Do(t, x.resume("eth", 1))
	x.settle()
	want(t, x.Cells(message.Inbox, "state"), "answered, answered")
}

func TestEthereumBlocksWaitForTheDelay(t *testing.T) {
	t.Parallel()
	x := newExchange(t)
	must.Do(t, x.link(link.Policy{DelayMillis: uint64(time.Hour.Milliseconds())}, 1))
	x.Set("till", tillSource)
	x.chain.SendData(ethchain.Ben, ethchain.Ann, x.routing("till.announce", `["old"]`))
	x.chain.Pass(time.Hour)
	x.chain.SendData(ethchain.Ben, ethchain.Ann, x.routing("till.announce", `["young"]`))
	want(t, x.round("ada"), "")
	x.pass(90 * time.Minute)
	want(t, x.round("ada")+" "+x.Cells("notes", "note"), "1 passed old eth:"+ethchain.Ben)
}

func TestEthereumLinkRefusesForeignGateways(t *testing.T) {
	t.Parallel()
	x := newExchange(t)
	for _, terms := range [][2]any{{wire.Hash{1}, "coin"}, {x.lineage, ""}, {x.lineage, ethchain.Ben}} {
		x.gateway = x.chain.Deploy("Gateway", "(address,bytes32,string)", x.token, terms[0], terms[1])
		wantError(t, x.link(link.Policy{}, 1), "serves contract")
	}
	x.gateway = ethchain.Ben
	wantError(t, x.link(link.Policy{}, 1), "has no gateway")

	other := ethereum.Chain{ID: 1}
	l := &link.Link{Name: "eth", Kind: ethereum.Name, Address: ethereumnode.Prefix + x.chain.URL, Lineage: other.Lineage()}
	l.Trust = panel(1).WithChain(other)
	must.Do(t, errorOf(x.Client.Add(t.Context(), l)))
	wantError(t, errorOf(x.tryRound("ada")), "the node is on chain 31337")
}
