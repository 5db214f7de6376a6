package bridge_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"aergo/bridge/links"
	"aergo/bridge/relay"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/contract/templates"
	"aergo/internal/test/linktest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/ref"
)

// post is a contract that sends numbers to other ledgers, accepts only positive numbers, and logs every
// delivery and outcome.
const post = `
CREATE TABLE log (place INTEGER PRIMARY KEY, what TEXT) CLOSED;
CREATE TABLE broken (id INTEGER PRIMARY KEY);
CREATE PRIVATE FUNCTION note(what TEXT) AS INSERT INTO log (place, what) VALUES ((SELECT count(*) FROM log), what); END;

CREATE FUNCTION ask(route TEXT, n INTEGER, blocks INTEGER) AS
  SEND route.post.take(n) WITHIN blocks BLOCKS FEE 10 ON ANSWER ended(n, 'answered') ON TIMEOUT ended(n, 'failed');
END;
CREATE FUNCTION queue(route TEXT, n INTEGER, minutes INTEGER) AS
  SEND route.post.take(n) WITHIN minutes MINUTES IN ORDER FEE 10
    ON ANSWER ended(n, 'answered') ON REFUSAL ended(n, 'refused') ON TIMEOUT ended(n, 'late');
END;
CREATE FUNCTION take(n INTEGER) AS
  CALL note(caller() || ' ' || n);
  REQUIRE n > 0 ELSE 'too small';
  RETURN 2 * n;
END;
CREATE PRIVATE FUNCTION ended(n INTEGER, how TEXT, outcome ANY) AS
  REQUIRE NOT EXISTS (SELECT 1 FROM broken) ELSE 'out of order';
  CALL note(n || ' ' || how || ': ' || outcome);
END;`

type ledger = linktest.Ledger

// ledgerChain creates ledgers with the contract post, and links each to the next in both directions.
func ledgerChain(w *linktest.World, names ...string) (all []*ledger) {
	for i, name := range names {
		l := w.Ledger(name)
		l.Set("post", post)
		all = append(all, l)
		if i > 0 {
			connect(all[i-1], l)
		}
	}
	return all
}

func connect(a, b *ledger) {
	a.Link(b)
	b.Link(a)
}

func pair(t *testing.T) (w *linktest.World, shop, acme *ledger) {
	w = linktest.New(t)
	both := ledgerChain(w, "shop", "acme")
	return w, both[0], both[1]
}

func setTemplate(l *ledger, template, name string) {
	source, _ := templates.Source(template, name)
	l.Set(name, source)
}

// do makes a call that is written as on the command line.
func do(t *testing.T, l *ledger, call string) string {
	t.Helper()
	words := strings.Fields(call)
	answer, err := l.Do(words[0], words[1:]...)
	must.Do(t, err)
	return answer
}

// carry runs a relay for the ledgers. It returns the reasons why messages remain undelivered or unsettled, or
// "" if none remains.
func carry(t *testing.T, ledgers ...*ledger) string {
	t.Helper()
	var left []string
	r := &relay.Relay{OnReport: func(_ *links.Client, r relay.Report) error {
		if r.Trouble != nil {
			left = append(left, r.Trouble.Error())
		} else if !r.IsCarried {
			left = append(left, "waits for "+r.Waits)
		}
		return nil
	}}
	for _, l := range ledgers {
		r.Ledgers = append(r.Ledgers, l.Client)
	}
	must.Do(t, r.Run(t.Context()))
	return strings.Join(left, ", ")
}

// pass advances the world's clock by d. The clock ticks one second on every read.
func pass(l *ledger, d time.Duration) {
	for range d / time.Second {
		l.Client.NowMillis()
	}
}

func addBlocks(l *ledger, blocks int) {
	for range blocks {
		l.SQL(fmt.Sprintf("INSERT INTO broken VALUES (%d)", l.Client.NowMillis()), "DELETE FROM broken")
	}
}

func log(l *ledger) string { return l.Cells("log", "what") }

func wantText(t *testing.T, got any, words string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), words) {
		t.Errorf("got %q, want %q in it", got, words)
	}
}

// proof returns a proof of a row in the ledger that at links under the given name.
func proof(t *testing.T, at *ledger, name, table string, key ...lang.Value) []byte {
	t.Helper()
	p, _, err := at.Client.Prove(t.Context(), at.Linked(name), table, key)
	must.Do(t, err)
	return p
}

// deliverCall returns the call that delivers a message to at. from is at's link to the sender, and to is the
// sender's link to the target.
func deliverCall(t *testing.T, at *ledger, from, to string, number int64) links.Call {
	t.Helper()
	return links.CallOf(message.Deliver, from, proof(t, at, from, message.Outbox, lang.OfText(to), lang.OfInt(number)))
}

// settleCall returns the call that settles the first message in at's outbox, with a proof of the target's
// current inbox.
func settleCall(t *testing.T, at *ledger) links.Call {
	t.Helper()
	rows, err := at.Client.Records(t.Context(), message.Outbox)
	must.Do(t, err)
	p := proof(t, at, rows[0]["link"].Text(), message.Inbox, rows[0]["id"])
	return links.Call{Function: message.Settle, Args: append(rows[0].Values([]string{"link", "number", "id"}), lang.OfBytes(string(p)))}
}

func submit(t *testing.T, at *ledger, call links.Call) error {
	return at.Client.Submit(t.Context(), "by hand", call)
}

func TestRelayReturnsOutcomesToSender(t *testing.T) {
	t.Parallel()
	w := linktest.New(t)
	shop, acme := w.Network("shop", 4), w.Ledger("acme")
	shop.Set("post", post)
	acme.Set("post", post)
	connect(shop, acme)

	do(t, shop, "post.ask acme 21 10")
	do(t, shop, "post.ask acme 0 10")
	do(t, shop, "post.queue acme -1 60")
	want(t, carry(t, shop), "waits for a relay of acme, waits for a relay of acme, waits for a relay of acme")
	again := deliverCall(t, acme, "shop", "acme", 1)
	want(t, carry(t, shop, acme), "")
	must.Do(t, submit(t, acme, again))

	want(t, log(acme), "shop:post 21")
	want(t, log(shop), "21 answered: 42, 0 failed: too small, -1 refused: too small")
	want(t, shop.Cells(message.Sent, "number", "state", "place", "carrier"), "1 answered acme ada, 2 refused acme ada, 3 refused acme ada")
	want(t, shop.Cells(message.Channels, "sent", "under_way")+shop.Cells(message.Outbox, "id"), "3 0")
	repotest.Verify(t, shop)
	repotest.Verify(t, acme)
}

func TestTheLastBlockOfAMessage(t *testing.T) {
	t.Parallel()
	for blocks, outcome := range map[int]string{2: "1 answered: 2", 3: "1 failed: the deadline has passed"} {
		_, shop, acme := pair(t)
		_, err := shop.Follow("acme")
		must.Do(t, err)
		do(t, shop, "post.ask acme 1 3")
		late := deliverCall(t, acme, "shop", "acme", 1)

		addBlocks(acme, blocks)
		if err := submit(t, shop, settleCall(t, shop)); blocks == 2 {
			wantText(t, err, "acme may still take the message")
		}
		must.Do(t, submit(t, acme, late))
		want(t, carry(t, shop), "")
		want(t, log(shop), outcome)
		if blocks == 3 {
			want(t, log(acme)+acme.Cells(message.Inbox, "state"), "timed out")
		}
	}
}

func TestATargetThatRestsAndHasNoLink(t *testing.T) {
	t.Parallel()
	w := linktest.New(t)
	shop, acme := ledgerChain(w, "shop")[0], ledgerChain(w, "acme")[0]
	shop.Link(acme)
	do(t, shop, "post.ask acme 2 1")
	addBlocks(acme, 1)
	do(t, shop, "post.queue acme 1 10")
	wantText(t, carry(t, shop, acme), "it has no link back to this ledger")

	pass(shop, 10*time.Minute)
	want(t, carry(t, shop), relay.ErrTargetIdle.Error())
	want(t, carry(t, shop, acme), "")
	want(t, log(shop), "2 failed: the deadline has passed, 1 late: the deadline has passed")
}

func TestARelayCannotChooseTheOutcome(t *testing.T) {
	t.Parallel()
	w, shop, acme := pair(t)
	other := ledgerChain(w, "other")[0]
	connect(shop, other)
	do(t, shop, "post.ask acme 1 100")
	call := deliverCall(t, acme, "shop", "acme", 1)

	wantText(t, submit(t, other, deliverCall(t, other, "shop", "acme", 1)), "for another ledger")
	wantText(t, submit(t, acme, deliverCall(t, acme, "shop", "acme", 2)), "not show exactly one message")
	wantText(t, submit(t, acme, links.Call{Function: call.Function, Args: call.Args, Steps: message.Steps}), "steps")
	rows, err := shop.Client.Records(t.Context(), message.Outbox)
	must.Do(t, err)
	e := message.EnvelopeOf(message.Row(rows[0]))
	list, err := e.Encode()
	must.Do(t, err)
	wantText(t, submit(t, acme, links.Call{Function: message.Expire, Args: []lang.Value{list}}), "has not passed")

	acme.Set("inside", `CREATE FUNCTION f() AS CALL "aergo.links".deliver('shop', x'00'); END;`)
	_, err = acme.Do("inside.f")
	wantText(t, err, "only a transaction can call deliver")
	_, err = shop.Do("aergo.links.send", "acme", "post", "take", "[1]", "1", "blocks", "false", "0", "[]", "[]", "[]")
	wantText(t, err, "only a contract can send")
	_, err = shop.Do("post.ended", "1", "answered", "2")
	wantText(t, err, "no function")

	want(t, carry(t, shop, acme, other)+log(shop), "1 answered: 2")
	_, err = acme.Client.Add(t.Context(), &link.Link{Name: "twin", Address: shop.Address})
	must.Do(t, err)
	wantText(t, submit(t, acme, links.CallOf(message.Deliver, "twin", nil)), "already use link shop")
}

func TestAKeeperCannotOccupyTheChannelOfALedger(t *testing.T) {
	t.Parallel()
	w := linktest.New(t)
	shop, acme, other := ledgerChain(w, "shop")[0], ledgerChain(w, "acme")[0], ledgerChain(w, "other")[0]
	shop.Set("keeper", `CREATE TABLE kept (id INTEGER PRIMARY KEY) CLOSED;
		CREATE FUNCTION keep(name TEXT, kind TEXT, address TEXT, lineage TEXT, branch TEXT, trust TEXT) AS
			CALL "aergo.links".add(name, kind, address, lineage, branch, trust, 0, 0, 0);
		END;`)
	do(t, shop, "aergo.links.allow contract:keeper true")
	keep := func(name string, to *ledger) {
		l := shop.Link(to)
		l.Name = name
		must.Do(t, submit(t, shop, links.Call{Contract: "keeper", Function: "keep", Args: links.AddCall(l).Args[:6]}))
		to.Link(shop)
	}

	keep("twin", acme)
	_, err := shop.Do("post.ask", "twin", "1", "100")
	wantText(t, err, link.NotApproved)
	wantText(t, submit(t, shop, links.CallOf(message.Deliver, "twin", nil)), link.NotApproved)
	do(t, shop, "post.ask acme 1 100")
	wantText(t, relay.SetAlways(t.Context(), shop.Client, "twin", false), "already use link acme")

	keep("approved", other)
	must.Do(t, relay.SetAlways(t.Context(), shop.Client, "approved", false))
	do(t, shop, "post.ask approved 2 100")
	want(t, shop.Cells(message.Channels, "link", "sent"), "acme 1, approved 1")
}

func TestAnOutboxByHandSendsNothing(t *testing.T) {
	t.Parallel()
	w := linktest.New(t)
	shop, acme := w.Ledger("shop"), ledgerChain(w, "acme")[0]
	repotest.Script(t, shop.Repo, `CREATE TABLE "aergo.outbox" (link TEXT, number INTEGER, target TEXT, sender TEXT, PRIMARY KEY (link, number))`)
	info, err := acme.Directory(t.Context())
	must.Do(t, err)
	shop.SQL(fmt.Sprintf(`INSERT INTO "aergo.outbox" VALUES ('acme', 1, '%s', 'post')`, info.Lineage))

	acme.Link(shop)
	wantText(t, carry(t, acme), "not show exactly one message")
}

func TestAHandlerThatRefusesIsTriedAgain(t *testing.T) {
	t.Parallel()
	_, shop, acme := pair(t)
	do(t, shop, "post.ask acme 1 100")
	shop.SQL("INSERT INTO broken VALUES (1)")
	do(t, acme, "post.ask shop 2 100")

	wantText(t, carry(t, shop, acme), "the handler post.ended refuses: out of order")
	want(t, log(shop), "acme:post 2")
	shop.SQL("DELETE FROM broken")
	want(t, carry(t, shop)+log(shop), "acme:post 2, 1 answered: 2")
}

func TestFrozenAndRemovedLinks(t *testing.T) {
	t.Parallel()
	w, shop, acme := pair(t)
	do(t, shop, "post.ask acme 1 100")
	do(t, shop, "post.ask acme 2 100")
	_, err := shop.Do("aergo.links.give_up", "acme", "2")
	wantText(t, err, "neither frozen nor gone")

	do(t, shop, "aergo.links.freeze acme doubts")
	wantText(t, carry(t, shop, acme), "frozen: doubts")
	_, err = shop.Do("post.ask", "acme", "3", "100")
	wantText(t, err, "frozen")

	do(t, shop, "aergo.links.remove acme")
	wantText(t, carry(t, shop), "no such link")
	_, err = shop.Client.Add(t.Context(), &link.Link{Name: "acme", Address: ledgerChain(w, "other")[0].Address})
	must.Do(t, err)
	_, err = shop.Do("post.ask", "acme", "3", "100")
	wantText(t, err, "has carried the messages of another ledger")
	do(t, shop, "aergo.links.give_up acme 2")

	do(t, shop, "aergo.links.remove acme")
	shop.Link(acme)
	want(t, carry(t, shop)+log(shop), "2 failed: an administrator gave it up, 1 answered: 2")
	want(t, shop.Cells(message.Sent, "state", "decider"), "answered NULL, given up ada")
}

func TestMessagesInOrder(t *testing.T) {
	t.Parallel()
	_, shop, acme := pair(t)
	do(t, shop, "post.queue acme 1 1000")
	do(t, shop, "post.queue acme 2 10")
	do(t, shop, "post.queue acme 3 1000")
	do(t, shop, "post.ask acme 4 100")
	wantText(t, submit(t, acme, deliverCall(t, acme, "shop", "acme", 3)), "IN ORDER and must wait")
	must.Do(t, submit(t, acme, deliverCall(t, acme, "shop", "acme", 4)))

	// The second message times out without ever arriving, and does not block the later ones.
	pass(shop, 10*time.Minute)
	addBlocks(acme, 1)
	carry(t, shop)
	want(t, carry(t, acme, shop)+log(acme), "shop:post 4, shop:post 1, shop:post 3")
	want(t, log(shop), "2 late: the deadline has passed, 4 answered: 8, 1 answered: 2, 3 answered: 6")
}

// TestRelayBetweenBranches sends messages on two branches, and delivers one on a branch that is merged after
// its deadline. The side branch merges master first, so that git would only fast-forward master.
func TestRelayBetweenBranches(t *testing.T) {
	t.Parallel()
	_, shop, acme := pair(t)
	mergeBothWays := func(l *ledger) {
		for _, into := range [][2]ref.Name{{"side", "master"}, {"master", "side"}} {
			repotest.Checkout(t, l, into[0])
			_, err := l.Merge(t.Context(), repo.MergeRequest{Source: string(into[1])})
			must.Do(t, err)
		}
	}

	repotest.CheckoutNew(t, shop, "side")
	do(t, shop, "post.ask acme 1 100")
	want(t, carry(t, acme)+log(acme), "")
	repotest.Checkout(t, shop, "master")
	do(t, shop, "post.ask acme 2 100")
	carry(t, acme)
	mergeBothWays(shop)
	want(t, carry(t, acme, shop)+log(acme), "shop:post 2, shop:post 1")

	do(t, shop, "post.ask acme 3 3")
	repotest.CheckoutNew(t, acme, "side")
	carry(t, acme)
	wantText(t, log(acme), "shop:post 3")
	repotest.Checkout(t, acme, "master")
	addBlocks(acme, 3)
	carry(t, shop)
	mergeBothWays(acme)
	want(t, log(acme), "shop:post 2, shop:post 1")
	want(t, log(shop), "2 answered: 4, 1 answered: 2, 3 failed: the deadline has passed")
}

// TestAPushOfAClone sends a message in a clone, whose pull runs the call again and renumbers the message.
// After the clone pushes, each message is delivered once.
func TestAPushOfAClone(t *testing.T) {
	t.Parallel()
	w, shop, acme := pair(t)
	mine := w.Serve("mine", "ada", w.Clone("shop", "mine", "ada"))
	do(t, mine, "post.ask acme 1 100")
	do(t, shop, "post.ask acme 2 100")
	carry(t, acme)

	_, err := mine.Pull(t.Context(), repo.PullRequest{})
	must.Do(t, err)
	_, err = mine.Push(t.Context(), repo.PushRequest{})
	must.Do(t, err)
	want(t, carry(t, acme, shop)+log(acme), "shop:post 2, shop:post 1")

	pulled, err := mine.Pull(t.Context(), repo.PullRequest{})
	must.Do(t, err)
	want(t, fmt.Sprint(pulled.MergeResult.FastForward, " ", log(mine)), "true 2 answered: 4, 1 answered: 2")
}

// TestRelaySkipsMessageOfUnconfirmedBlock drops a block before it reaches the link's confirmation depth. Its
// message must never be delivered.
func TestRelaySkipsMessageOfUnconfirmedBlock(t *testing.T) {
	t.Parallel()
	w := linktest.New(t)
	shop, acme := ledgerChain(w, "shop")[0], ledgerChain(w, "acme")[0]
	shop.Link(acme)
	acme.Link(shop, link.Policy{Depth: 1})

	do(t, shop, "post.ask acme 1 100")
	carry(t, acme)
	_, err := shop.Reset(t.Context(), repo.ResetRequest{To: "HEAD~1", Hard: true, Force: true})
	must.Do(t, err)
	do(t, shop, "post.ask acme 2 100")
	addBlocks(shop, 1)
	want(t, carry(t, acme, shop)+log(acme), "shop:post 2")
}

func TestRelayedMessagesAreRefusedBeyondTheirLimits(t *testing.T) {
	t.Parallel()
	_, shop, acme := pair(t)
	shop.Set("big", `CREATE PRIVATE FUNCTION text(doublings INTEGER) AS
			LET s = 'x'; FOR i IN 1..doublings LOOP LET s = s || s; END LOOP; RETURN s; END;
		CREATE FUNCTION answer() AS LET s = CALL text(16); RETURN s; END;
		CREATE FUNCTION spin() AS FOR i IN 1..1000000 LOOP END LOOP; END;
		CREATE FUNCTION long() AS LET s = CALL text(15); SEND acme.post.take(s) WITHIN 1 DAY; END;
		CREATE FUNCTION many(n INTEGER) AS FOR i IN 1..n LOOP SEND acme.post.take(i) WITHIN 1 DAY; END LOOP; END;`)
	acme.Set("probe", `CREATE FUNCTION f() AS
		SEND shop.big.answer() WITHIN 1 DAY; SEND shop.big.spin() WITHIN 1 DAY; SEND shop.big.text(1) WITHIN 1 DAY;
		SEND shop."aergo.links".give_up('acme', 1) WITHIN 1 DAY; SEND "shop/acme".post.take(1) WITHIN 1 DAY; END;`)
	do(t, acme, "probe.f")
	want(t, carry(t, shop, acme)+acme.Cells(message.Sent, "words"), "an answer cannot be a file or exceed 32768 bytes, "+
		"the call takes more than 250000 steps, contract big has no function text that others may call, "+
		"contract aergo.links is running already, and give_up is not REENTRANT, there is no contract hub")

	for range message.MaxUnderWay / 200 {
		do(t, shop, "big.many 200")
	}
	for call, words := range map[string]string{
		"big.long": "at most 32768 bytes", "big.many 1": "1000 messages to acme are under way", "post.ask a/b/c/d/e 1 1": "1 to 4 link names",
		"post.ask acme/ 1 1": "1 to 4 link names", "post.ask acme 1 0": "1 to 2147483647 blocks", "post.queue acme 1 43201": "1 to 43200 minutes",
		"post.ask bank 1 1": "there is no link bank",
	} {
		_, err := shop.Do(strings.Fields(call)[0], strings.Fields(call)[1:]...)
		wantText(t, err, words)
	}
}
