package bridge_test

import (
	"strings"
	"testing"
	"time"

	"aergo/bridge/attestor"
	"aergo/bridge/links"
	"aergo/consensus/directory"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/internal/test/linktest"
	"aergo/internal/test/miner"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/table"
	"aergo/table/value"
)

func holders(l *ledger) string { return l.Cells("art_items", "id", "holder") }

// TestAnItemIsInOneLedgerAtATime moves items between three ledgers, including moves that are refused or time
// out.
func TestAnItemIsInOneLedgerAtATime(t *testing.T) {
	t.Parallel()
	w := linktest.New(t)
	all := ledgerChain(w, "sale", "vault", "fair")
	sale, vault, fair := all[0], all[1], all[2]
	connect(fair, sale)
	for _, l := range all {
		setTemplate(l, "items", "art")
	}
	doAll(t, sale, "art.trust vault 0 0", "art.trust fair 1 0")
	doAll(t, vault, "art.trust sale 2 0", "art.trust fair 0 0")
	doAll(t, fair, "art.trust vault 1 0", "art.trust sale 0 0")
	mint(t, sale, "owl", "an owl")
	minted := do(t, sale, "art.tokenFile owl")
	mint(t, sale, "elk", "an elk")
	mint(t, vault, "elk", "another elk")
	everywhere := func() string { return holders(sale) + "; " + holders(vault) + "; " + holders(fair) }

	doAll(t, sale, "art.move vault ada owl", "art.move vault ben elk")
	want(t, everywhere(), "elk NULL, owl NULL; elk ada; ")
	want(t, carry(t, all...)+everywhere(), "elk ada, owl NULL; elk ada, owl ada; ")
	wantText(t, sale.Cells(message.Sent, "words"), "the name elk is taken")

	// The item's file can be attached in the new ledger only if its hash matches.
	wantError(t, callWithFile(t, vault, "attach", "an elk", "owl"), "no item owl with that file")
	must.Do(t, callWithFile(t, vault, "attach", "an owl", "owl"))
	want(t, do(t, vault, "art.tokenFile owl"), minted)

	do(t, vault, "art.move fair ada owl")
	pass(vault, time.Hour)
	want(t, carry(t, all...)+holders(vault)+holders(fair), "elk ada, owl ada")

	// The item returns to its home ledger by another route, before the vault has learned that it reached the
	// fair.
	do(t, vault, "art.move fair ada owl")
	carry(t, fair)
	do(t, fair, "art.move sale cy owl")
	want(t, carry(t, sale, fair, vault)+everywhere(), "elk ada, owl cy; elk ada, owl NULL; owl NULL")
	want(t, sale.Cells("art_counts", "holder", "held")+"; "+vault.Cells("art_peers", "away"), "ada 1, cy 1; 0, 0")
	repotest.Verify(t, vault)
}

// callWithFile calls a function of the contract art with texts and then a stored file as its arguments, and
// commits the call.
func callWithFile(t *testing.T, l *ledger, function, content string, texts ...string) error {
	file, err := l.StoreFile(t.Context(), strings.NewReader(content))
	must.Do(t, err)
	call := table.Call{Contract: "art", Function: function}
	for _, text := range texts {
		call.Args = append(call.Args, value.AppendText(nil, text))
	}
	call.Args = append(call.Args, value.AppendFile(nil, file))

	if _, err := l.Call(t.Context(), repo.CallRequest{Call: call}); err != nil {
		return err
	}
	repotest.Commit(t, l, function)
	return nil
}

func mint(t *testing.T, l *ledger, item, content string) {
	t.Helper()
	must.Do(t, callWithFile(t, l, "mint", content, "ada", item))
}

// TestAGuaranteeIsSpentAndRepaidOnce lets bob advance payments that come from a ledger whose blocks the link
// accepts only after a day.
func TestAGuaranteeIsSpentAndRepaidOnce(t *testing.T) {
	t.Parallel()
	w := linktest.New(t)
	slow, main := w.Ledger("slow"), w.Ledger("main")
	setTemplate(slow, "coin", "coin")
	setTemplate(main, "coin", "coin")
	main.Link(slow, link.Policy{DelayMillis: uint64((24 * time.Hour).Milliseconds())})
	slow.Link(main)
	w.Change(main, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write))
	bob := as(t, w, main, "bob")
	doAll(t, main, "coin.trust slow 100 0", "coin.mint bob 50")
	doAll(t, slow, "coin.trust main 0 0", "coin.mint ada 100", "coin.pay main rent ada 30")

	do(t, bob, "coin.guarantee slow ada rent ada 30")
	do(t, main, "coin.transfer cy 30")
	carry(t, main)
	want(t, balances(main), "ada 0, bob 20, cy 30")
	pass(main, 24*time.Hour)
	carry(t, main, slow)
	want(t, balances(slow)+"; "+balances(main), "ada 70; ada 0, bob 50, cy 30")

	// This payment times out, so the guarantor bears the loss. When the payment is repeated much later, it
	// goes to the guarantor and not to the payee.
	do(t, slow, "coin.pay main tax ada 20")
	do(t, bob, "coin.guarantee slow ada tax ada 20")
	pass(main, 7*24*time.Hour)
	carry(t, main, slow)
	want(t, balances(slow)+"; "+balances(main), "ada 70; ada 20, bob 30, cy 30")
	do(t, slow, "coin.pay main tax ada 20")
	pass(main, 24*time.Hour)
	carry(t, main, slow)
	want(t, balances(slow)+"; "+balances(main), "ada 50; ada 20, bob 50, cy 30")
}

// newIndex returns a ledger with the index contract "ledgers" and its token "cash", of which ada holds 100.
func newIndex(t *testing.T, w *linktest.World) *ledger {
	main := w.Ledger("main")
	setTemplate(main, "token", "cash")
	setTemplate(main, "index", "ledgers")
	doAll(t, main, "aergo.links.allow contract:ledgers true", "ledgers.vote token cash", "cash.mint ada 100",
		"cash.approve contract:ledgers 100")
	return main
}

func admit(t *testing.T, main *ledger, l *link.Link) {
	must.Do(t, main.Client.Submit(t.Context(), "Apply", links.ApplyCall("ledgers", l)))
	do(t, main, "ledgers.vote admit "+l.Name)
}

// newSide returns a ledger that is listed in main's index, and has a coin contract that receives the index's
// tokens.
func newSide(t *testing.T, w *linktest.World, main *ledger, name string) *ledger {
	side := w.Ledger(name)
	setTemplate(side, "coin", "ledgers")
	side.Link(main)
	do(t, side, "ledgers.trust main 100 0")

	l := &link.Link{Name: name, Address: side.Address}
	must.Do(t, main.Client.Discover(t.Context(), l, link.Trust{}))
	admit(t, main, l)
	do(t, main, "aergo.links.relay "+name+" false")
	return side
}

func TestLockedTokensAreSpentInTheListedLedger(t *testing.T) {
	t.Parallel()
	w := linktest.New(t)
	main := newIndex(t, w)
	eu, us := newSide(t, w, main, "eu"), newSide(t, w, main, "us")
	held := func() string {
		return main.Cells("ledgers_members", "locked", "issued") + "; " + main.Cells("ledgers_debts", "creditor", "due")
	}

	doAll(t, main, "ledgers.lock eu 60", "ledgers.issue eu ada", "ledgers.move us ben 10")
	want(t, carry(t, main, eu, us), "")
	doAll(t, eu, "ledgers.transfer ben 15", "ledgers.move main cy 25")
	want(t, carry(t, main, eu)+eu.Cells("ledgers_balances", "holder", "balance")+"; "+held(), "ada 20, ben 15; 0 35, 0 10; cy 25")

	// Coins that a listed ledger mints itself cannot claim the tokens that back another ledger.
	doAll(t, eu, "ledgers.mint ada 100", "ledgers.move main ada 36")
	want(t, carry(t, main, eu)+held(), "0 35, 0 10; cy 25")
	wantError(t, errorOf(main.Do("ledgers.leave", "eu")), "35 tokens still circulate")

	doAll(t, main, "ledgers.vote treasurer tom", "ledgers.vote drop eu")
	want(t, held()+" of "+do(t, main, "cash.balanceOf contract:ledgers"), "0 0, 0 10; cy 25, tom 35 of 70")
}

// heirSource is a contract that pays each holder of the ledger eu their balance at the last block that the
// index followed.
const heirSource = `
CREATE TABLE claimed (holder TEXT PRIMARY KEY) CLOSED;
CREATE FUNCTION claim(who TEXT) AS
  REQUIRE (SELECT block FROM "aergo.quotes" WHERE link = 'eu' AND table_name = 'ledgers_balances' AND row_key = who)
    = (SELECT block FROM "aergo.links" WHERE name = 'eu') ELSE 'quote the last block';
  INSERT INTO claimed (holder) VALUES (who);
  CALL ledgers.transfer(who, (SELECT balance FROM eu.ledgers_balances WHERE holder = who));
END;`

// TestHoldersFollowALedgerThatIsReplaced checks that holders can claim their balances in the replacement
// ledger with nothing but the old ledger's blocks. Transfers in the old ledger after the vote do not count.
func TestHoldersFollowALedgerThatIsReplaced(t *testing.T) {
	t.Parallel()
	w := linktest.New(t)
	main := newIndex(t, w)
	eu, us := newSide(t, w, main, "eu"), newSide(t, w, main, "us")
	do(t, main, "ledgers.move eu ada 60")
	carry(t, main, eu)
	do(t, eu, "ledgers.transfer ben 15")
	follow(t, main, "eu")

	must.Do(t, errorOf(main.Do("ledgers.vote", "replace", "eu us")))
	do(t, eu, "ledgers.transfer mallory 45")
	carry(t, us, main)
	must.Do(t, linkVia(t, us, "eu", "main/eu"))
	us.Quote("eu", "ledgers_balances")
	us.Set("eu", heirSource)
	doAll(t, us, "eu.claim ada", "eu.claim ben")
	for _, who := range []string{"ben", "mallory"} {
		if _, err := us.Do("eu.claim", who); err == nil {
			t.Errorf("%s has claimed too much", who)
		}
	}
	want(t, us.Cells("ledgers_balances", "holder", "balance"), "ada 45, ben 15, contract:eu 0")

	do(t, us, "ledgers.move main ada 45")
	want(t, carry(t, us, main), "eu: link is frozen: the index has replaced it with us")
	want(t, do(t, main, "ledgers.withdraw cash")+" "+main.Cells("ledgers_members", "standing", "issued"), "45 dropped 0, listed 15")
}

// TestAnIndexListsTheRootsOfAllKinds checks that an index lists the roots of a database, a Bitcoin chain and
// an aergo ledger, after the repository is reopened.
func TestAnIndexListsTheRootsOfAllKinds(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	main := newIndex(t, s.world)
	newSide(t, s.world, main, "eu")
	node := miner.New()
	for name, address := range map[string]string{"btc": serveMiner(t, node), "bank": newBank(t).address} {
		l := &link.Link{Name: name, Address: address}
		must.Do(t, attestor.Discover(t.Context(), address, l, panel(1)))
		admit(t, main, l)
	}

	node.Mine(3)
	follow(t, main, "eu")
	must.Do(t, errorOf(attestor.Witness(t.Context(), main.Client, attestor.Request{Link: "btc"})))
	must.Do(t, errorOf(attestor.Witness(t.Context(), main.Client, attestor.Request{Link: "bank", Table: "accounts"})))
	bank, btc, eu := main.Linked("bank"), main.Linked("btc"), main.Linked("eu")

	again, err := repo.Open(s.world.Paths["main"], s.world.Options("ada", "main"))
	must.Do(t, err)
	want(t, do(t, s.world.Serve("main", "ada", again), "ledgers.roots"), `[["bank","database",1,"`+bank.ID.String()+`"],`+
		`["btc","bitcoin",3,"`+btc.ID.String()+`"],["eu","aergo",3,"`+eu.State.String()+`"]]`)
}
