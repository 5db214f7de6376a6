package bridge_test

import (
	"strings"
	"testing"
	"time"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link/message"
	"aergo/internal/test/linktest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/table"
)

// twoHubs returns the ledgers shop, east, west and acme, linked in a row. east and west are hubs. shop and
// acme each have a coin contract that trusts the other, and ada holds 100 coins in shop.
func twoHubs(t *testing.T) (w *linktest.World, all []*ledger) {
	w = linktest.New(t)
	all = ledgerChain(w, "shop", "east", "west", "acme")
	for i, route := range map[int]string{0: "east/west/acme", 3: "west/east/shop"} {
		setTemplate(all[i], "coin", "coin")
		do(t, all[i], "coin.trust "+route+" 50 10")
	}
	setTemplate(all[1], "hub", "hub")
	setTemplate(all[2], "hub", "hub")
	do(t, all[0], "coin.mint ada 100")
	return w, all
}

func balances(l *ledger) string { return l.Cells("coin_balances", "holder", "balance") }

func TestThroughTwoHubs(t *testing.T) {
	t.Parallel()
	w, all := twoHubs(t)
	shop, east, west, acme := all[0], all[1], all[2], all[3]
	bank := ledgerChain(w, "bank")[0]
	connect(bank, east)

	do(t, shop, "coin.move east/west/acme ben 30")
	do(t, bank, "post.ask east/west/acme 21 50")
	do(t, bank, "post.ask east/shop 4 50")
	want(t, carry(t, append(all, bank)...), "")
	want(t, balances(shop)+", "+balances(acme), "ada 70, ben 30")
	want(t, log(acme)+", "+log(shop), "west/east/bank:post 21, east/bank:post 4")
	want(t, bank.Cells(message.Sent, "answer", "place"), "42 east/west/acme, 8 east/shop")

	// Opaque bytes, such as an encrypted payload, pass through the hubs unchanged.
	bank.Set("secret", `CREATE FUNCTION tell() AS SEND "east/west/acme".secret.hear(x'ff00c328') WITHIN 1 DAY; END;`)
	acme.Set("secret", `CREATE FUNCTION hear(sealed BYTES) AS REQUIRE sealed = x'ff00c328'; RETURN 'same'; END;`)
	do(t, bank, "secret.tell")
	want(t, carry(t, bank, east, west, acme), "")
	wantText(t, bank.Cells(message.Sent, "answer"), "same")

	// A hub refuses a route with an unknown link, or a route that loops.
	for _, route := range []string{"east/acme", "east/west/east/shop", "east/bank"} {
		do(t, bank, "post.ask "+route+" 1 50")
	}
	carry(t, bank, east, west)
	want(t, bank.Cells(message.Sent, "words", "place"),
		"NULL east/west/acme, NULL east/shop, NULL east/west/acme, there is no link acme east, "+
			"link east leads to a ledger that the message has already passed through east/west, link bank leads to a ledger that the message has already passed through east")
	_, err := east.Do("aergo.links.forward", "x", "ada")
	wantText(t, err, "only the contract hub")
	repotest.Verify(t, east)
}

// TestFailedMessageRefundsCoinsAtEveryHop checks that coins return to the sender wherever a message fails: at
// either hub, for lack of a fee, by a vote or by a timeout, or at the target.
func TestFailedMessageRefundsCoinsAtEveryHop(t *testing.T) {
	t.Parallel()
	_, all := twoHubs(t)
	shop := all[0]
	for _, hub := range all[1:3] {
		setTemplate(hub, "token", "cash")
		for _, call := range []string{"cash.mint ada 100", "cash.approve contract:hub 100", "hub.charge cash 10", "hub.appoint ada 1"} {
			do(t, hub, call)
		}
	}
	vote := func(hub *ledger, yes string) {
		t.Helper()
		wantText(t, carry(t, all...), "waits for the hub to decide")
		do(t, hub, "hub.vote "+hub.Cells("hub_open", "message")+" "+yes)
	}

	for _, c := range []struct {
		amount string
		act    func()
		want   string
	}{
		{"1", func() {}, "refused east NULL nobody has paid for shop:coin"},
		{"2", func() {
			do(t, all[1], "hub.sponsor shop:coin 25")
			do(t, all[2], "hub.sponsor east/shop:coin 25")
			vote(all[1], "false")
		}, "refused east ada the keepers of the hub have refused it"},
		{"3", func() { vote(all[1], "true"); vote(all[2], "false") }, "refused east/west ada the keepers of the hub have refused it"},
		{"4", func() { vote(all[1], "true"); carry(t, all...); pass(shop, time.Hour) }, "timed out east/west ada the deadline has passed"},
		{"51", func() { vote(all[1], "true"); vote(all[2], "true") }, "refused east/west/acme ada west/east/shop may bring in only 50 more"},
	} {
		do(t, shop, "coin.move east/west/acme ben "+c.amount)
		c.act()
		want(t, carry(t, all...)+balances(shop)+balances(all[3]), "ada 100")
		wantText(t, shop.Cells(message.Sent, "state", "place", "decider", "words"), c.want)
	}
	want(t, all[1].Cells("hub_credits", "credit")+" "+all[2].Cells("hub_credits", "credit")+all[1].Cells("hub_debts", "due"), "25 25")

	do(t, shop, "coin.move east/west/acme ben 5")
	vote(all[1], "true")
	want(t, all[1].Cells("hub_credits", "credit")+" "+all[1].Cells("hub_open", "locked"), "15 10")
	vote(all[2], "true")
	want(t, carry(t, all...)+balances(shop)+", "+balances(all[3]), "ada 95, ben 5")
	want(t, do(t, all[1], "hub.withdraw cash")+" "+do(t, all[1], "cash.balanceOf contract:hub"), "10 15")
}

// TestStatesAtAHub checks the transition for every event in every state of a message at a hub. The keeper kim
// has more than two thirds of the weight.
func TestStatesAtAHub(t *testing.T) {
	t.Parallel()
	s := &simulation{world: newSimulatedWorld(t), t: t}
	a, hub := s.chain("a"), s.chain("h")
	s.submit = func(at *simChain, calls []*table.Call) error {
		defer at.certify()
		return at.next("rita", calls...)
	}
	must.Do(t, hub.next("ada", callOf("hub.appoint kim 3"), callOf("hub.appoint lee 1")))
	must.Do(t, a.next("ada", callOf("post.queue h/c 1 60")))

	sent := a.head.all(message.Outbox)[0]
	e := message.EnvelopeOf(sent)
	envelope, _ := e.Encode()
	expire, err := links.Call{Function: message.Expire, Args: []lang.Value{envelope}}.Encode()
	must.Do(t, err)
	events := []func(){
		func() { must.Do(t, s.run(hub.client(false))) },
		func() { s.try(hub, "kim", callOf("hub.vote %q true", sent.Text("id"))) },
		func() { s.try(hub, "kim", callOf("hub.vote %q false", sent.Text("id"))) },
		func() { s.millis += 2 * 3_600_000; s.try(hub, "eve", expire) },
		func() { must.Do(t, s.run(s.chain("c").client(false), hub.client(false))) },
	}
	const bring, yes, no, late, answer = 0, 1, 2, 3, 4

	first := []mockBlock{*a.head, *s.chain("b").head, *s.chain("c").head, *hub.head}
	for state, c := range map[string]struct {
		by    []int
		after string // the state after each of the events
	}{
		"":          {nil, "received, , , timed out, received"},
		"received":  {[]int{bring}, "received, forwarded, refused, timed out, received"},
		"forwarded": {[]int{bring, yes}, "forwarded, forwarded, forwarded, forwarded, answered"},
		"refused":   {[]int{bring, no}, "refused, refused, refused, refused, refused"},
		"timed out": {[]int{bring, late}, "timed out, timed out, timed out, timed out, timed out"},
		"answered":  {[]int{bring, yes, answer}, "answered, answered, answered, answered, answered"},
	} {
		var after []string
		for event := range events {
			for i, chain := range s.chains {
				chain.head, s.millis = &first[i], first[0].at.TimeMillis
				chain.certify()
			}
			for _, each := range append(c.by, event) {
				events[each]()
				hub.certify()
			}
			after = append(after, append(hub.head.all(message.Inbox), nil)[0].Text("state"))
		}
		if got := strings.Join(after, ", "); got != c.after {
			t.Errorf("%q goes on to %s, want %s", state, got, c.after)
		}
	}
}
