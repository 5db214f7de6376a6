package bridge_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/internal/test/chains"
	"aergo/internal/test/linktest"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// forOwnerAndNetwork runs test twice: with acme run by its owner, and with acme run by delegates. In both
// cases acme has two orders.
func forOwnerAndNetwork(t *testing.T, test func(t *testing.T, w *linktest.World, acme, shop *linktest.Ledger)) {
	for name, found := range map[string]func(*linktest.World) *linktest.Ledger{
		"owner":   func(w *linktest.World) *linktest.Ledger { return w.Ledger("acme") },
		"network": func(w *linktest.World) *linktest.Ledger { return w.Network("acme", 4) },
	} {
		t.Run(name, func(t *testing.T) {
			w := linktest.New(t)
			test(t, w, withOrders(found(w)), w.Ledger("shop"))
		})
	}
}

func withOrders(acme *linktest.Ledger) *linktest.Ledger {
	acme.SQL("CREATE TABLE orders (id INTEGER PRIMARY KEY, state TEXT)", "INSERT INTO orders VALUES (1, 'open'), (2, 'confirmed')")
	return acme
}

func TestQuotesFollowTheirSource(t *testing.T) {
	t.Parallel()
	forOwnerAndNetwork(t, func(t *testing.T, _ *linktest.World, acme, shop *linktest.Ledger) {
		shop.Link(acme)
		shop.Quote("acme", "orders", "1", "2", "3")
		want(t, shop.Cells("acme.orders", "id", "state"), "1 open, 2 confirmed")

		acme.SQL("DELETE FROM orders WHERE id = 2", "UPDATE orders SET state = 'paid'")
		shop.Quote("acme", "orders", "1", "2")
		want(t, shop.Cells("acme.orders", "id", "state"), "1 paid")
		want(t, shop.Cells(link.QuotesTable, "row_key", "present", "height"), "1 true 2, 2 false 2, 3 false 1")
		repotest.Verify(t, shop)
	})
}

const deliver = `CREATE TABLE deliveries (id INTEGER PRIMARY KEY);
CREATE FUNCTION state(n INTEGER) AS RETURN (SELECT state FROM acme.orders WHERE id = n); END;
CREATE FUNCTION total() AS RETURN (SELECT count(*) FROM acme.orders); END;`

// answers checks that a call returns wanted, or is refused with an error that contains wanted.
func answers(t *testing.T, l *linktest.Ledger, wanted, function string, words ...string) {
	t.Helper()
	got, err := l.Do(function, words...)
	if err == nil && got != wanted || err != nil && !strings.Contains(err.Error(), wanted) {
		t.Errorf("%s%q: %q, %v; want %q", function, words, got, err, wanted)
	}
}

func proofOf(t testing.TB, l *linktest.Ledger, id int64) []byte {
	t.Helper()
	proof, _, err := l.Client.Prove(t.Context(), l.Linked("acme"), "orders", []lang.Value{lang.OfInt(id)})
	must.Do(t, err)
	return proof
}

func submitProof(t testing.TB, l *linktest.Ledger, function string, proof []byte) error {
	return l.Client.Submit(t.Context(), function, links.CallOf(function, "acme", proof))
}

func takeBack(t *testing.T, l *linktest.Ledger, rev string) {
	t.Helper()
	_, err := l.Reset(t.Context(), repo.ResetRequest{To: rev, Hard: true, Force: true})
	must.Do(t, err)
}

func TestCallsReadOnlyProvenQuotes(t *testing.T) {
	t.Parallel()
	w := linktest.New(t)
	acme, shop := withOrders(w.Ledger("acme")), w.Ledger("shop")
	shop.Link(acme, link.Policy{MaxAgeMillis: 600_000})
	shop.Quote("acme", "orders", "1", "9")
	shop.Set("shop", deliver)
	answers(t, shop, "open", "shop.state", "1")
	answers(t, shop, "not quoted: acme.orders/2", "shop.state", "2")
	if _, err := shop.Do("shop.state", "9"); err != nil {
		t.Errorf("a row that is proven to be absent: %v", err)
	}

	answers(t, shop, link.Incomplete, "shop.total")
	shop.Quote("acme", "orders")
	acme.SQL("ALTER TABLE orders ADD COLUMN note TEXT")
	shop.Quote("acme", "orders", "2")
	answers(t, shop, link.OtherColumns, "shop.total")
	shop.Quote("acme", "orders")
	answers(t, shop, "2", "shop.total")

	shop.SQL("CREATE TABLE invoices (id INTEGER PRIMARY KEY REFERENCES acme.orders)", "INSERT INTO invoices VALUES (1)")
	acme.SQL("DELETE FROM orders")
	shop.Quote("acme", "orders")
	want(t, shop.Cells("acme.orders", "id"), "1")
	answers(t, shop, link.Gone, "shop.state", "1")

	for range 600 {
		w.Opts.Clock()
	}
	answers(t, shop, link.TooOld, "shop.state", "2")
	repotest.Verify(t, shop)
}

func TestBranchesThatBothQuoteMergeToTheLaterHeight(t *testing.T) {
	t.Parallel()
	forOwnerAndNetwork(t, func(t *testing.T, _ *linktest.World, acme, shop *linktest.Ledger) {
		shop.Link(acme)
		for _, name := range []ref.Name{"side", "late"} {
			_, err := shop.CreateBranch(t.Context(), name, "master")
			must.Do(t, err)
		}
		for _, step := range [][2]string{{"side", "sent"}, {"master", "paid"}, {"late", "closed"}} {
			acme.SQL("UPDATE orders SET state = '" + step[1] + "'")
			shop.Client.Branch = ref.Name(step[0])
			shop.Quote("acme", "orders", "1")
		}

		shop.Client.Branch = ""
		for _, step := range [][2]string{{"side", "paid"}, {"late", "closed"}} {
			merged, err := shop.Merge(t.Context(), repo.MergeRequest{Source: step[0]})
			if err != nil || len(merged.Excluded) > 0 {
				t.Fatalf("%s: %+v, %v", step[0], merged.Excluded, err)
			}
			want(t, shop.Cells("acme.orders", "state"), step[1])
		}
		repotest.Verify(t, shop)
	})
}

func TestAContradictionFreezesUntilItIsResumed(t *testing.T) {
	t.Parallel()
	forOwnerAndNetwork(t, func(t *testing.T, _ *linktest.World, acme, shop *linktest.Ledger) {
		shop.Link(acme)
		shop.Quote("acme", "orders", "1")
		shop.Set("shop", deliver)
		var fork *chains.Chain
		if acme.Chain != nil {
			fork = acme.Chain.Fork()
		}
		acme.SQL("UPDATE orders SET state = 'paid'")
		shop.Quote("acme", "orders", "2")
		acme.SQL("UPDATE orders SET state = 'far'")
		acme.SQL("UPDATE orders SET state = 'further'")
		acme.SQL("UPDATE orders SET state = 'furthest'")
		dropped := proofOf(t, shop, 2)

		acme.Chain = fork
		takeBack(t, acme, "HEAD~4")
		acme.SQL("UPDATE orders SET state = 'void'")
		acme.SQL("UPDATE orders SET state = 'overtaken'")
		if _, err := shop.Follow("acme"); !errors.Is(err, links.ErrFrozen) ||
			strings.Contains(shop.Cells(link.FreezesTable, "evidence"), "NULL") {
			t.Fatalf("following: %v, with the evidence %.20s", err, shop.Cells(link.FreezesTable, "evidence"))
		}
		answers(t, shop, link.IsFrozen, "shop.state", "1")

		if _, err := shop.Client.Resume(t.Context(), shop.Linked("acme"), 2, link.Trust{}); !errors.Is(err, links.ErrDropped) {
			t.Errorf("resuming from a dropped block: %v", err)
		}
		_, err := shop.Client.Resume(t.Context(), shop.Linked("acme"), 1, link.Trust{})
		must.Do(t, err)
		answers(t, shop, "open", "shop.state", "1")
		answers(t, shop, link.Dropped, "shop.state", "2")
		if err := submitProof(t, shop, "quote", dropped); !errors.Is(err, repo.ErrRefused) {
			t.Errorf("a proof of the dropped side: %v", err)
		}
		shop.Quote("acme", "orders", "2")
		answers(t, shop, "overtaken", "shop.state", "2")
		repotest.Verify(t, shop)
	})
}

// TestNoOrphanIsFollowed lets an owner drop blocks at random, but never more than the link's confirmation
// depth. The link must never follow a block that can still be dropped.
func TestNoOrphanIsFollowed(t *testing.T) {
	t.Parallel()
	const depth = 2
	w, dice := linktest.New(t), random.New(t)
	acme, shop := withOrders(w.Ledger("acme")), w.Ledger("shop")
	shop.Link(acme, link.Policy{Depth: depth})

	loose := 0
	for i := range 30 {
		if loose > 0 && dice.IntN(3) == 0 {
			takeBack(t, acme, "HEAD~1")
			loose--
		} else {
			acme.SQL(fmt.Sprintf("UPDATE orders SET state = '%d'", i))
			loose = min(loose+1, depth)
		}
		l, err := shop.Follow("acme")
		if errors.Is(err, links.ErrTooEarly) {
			continue
		}
		must.Do(t, err)
		if b, err := acme.Resolve(t.Context(), fmt.Sprint("HEAD~", loose)); err != nil || l.Height > b.Height {
			t.Fatalf("height %d is followed, and %d is safe: %v", l.Height, b.Height, err)
		}
	}

	eager := *shop.Linked("acme")
	eager.Depth = 0
	acme.SQL("UPDATE orders SET state = 'new'")
	proof, _, err := shop.Client.Prove(t.Context(), &eager, "")
	must.Do(t, err)
	if !errors.Is(submitProof(t, shop, "follow", proof), repo.ErrRefused) {
		t.Error("the contract takes a block that is not deep enough")
	}
}

func TestALinkWaitsForItsDelay(t *testing.T) {
	t.Parallel()
	forOwnerAndNetwork(t, func(t *testing.T, w *linktest.World, acme, shop *linktest.Ledger) {
		eager := *shop.Link(acme, link.Policy{DelayMillis: 600_000})
		eager.DelayMillis = 0
		proof, _, err := shop.Client.Prove(t.Context(), &eager, "")
		must.Do(t, err)
		if !errors.Is(submitProof(t, shop, "follow", proof), repo.ErrRefused) {
			t.Error("the contract takes a block that is too young")
		}

		for range 600 {
			w.Opts.Clock()
		}
		acme.SQL("DELETE FROM orders")
		if l, err := shop.Follow("acme"); err != nil || l.Height != 1 {
			t.Errorf("%+v, %v", l, err)
		}
	})
}

func TestNoChangedProofIsTaken(t *testing.T) {
	t.Parallel()
	forOwnerAndNetwork(t, func(t *testing.T, _ *linktest.World, acme, shop *linktest.Ledger) {
		shop.Link(acme)
		acme.SQL("UPDATE orders SET state = 'paid'")
		proof := proofOf(t, shop, 1)
		p, err := link.DecodeProof(proof)
		must.Do(t, err)
		key := bytes.LastIndex(proof[:bytes.Index(proof, p.State.Append(nil))], p.Keys[0]) // a changed key proves another row

		for at := 0; at < len(proof); at += 7 {
			bent := bytes.Clone(proof)
			bent[at] ^= 1 << (at % 8)
			for _, wrong := range [][]byte{bent, proof[:at]} {
				if err := submitProof(t, shop, "quote", wrong); !errors.Is(err, repo.ErrRefused) && (at < key || at > key+1) {
					t.Fatalf("byte %d of %d: %v", at, len(wrong), err)
				}
			}
		}

		repotest.CheckoutNew(t, acme, "side")
		acme.SQL("UPDATE orders SET state = 'planned'")
		side := &link.Link{Name: "acme", Address: acme.Address, Branch: "side"}
		must.Do(t, shop.Client.Discover(t.Context(), side, link.Trust{}))
		planned, _, err := shop.Client.Prove(t.Context(), side, "")
		must.Do(t, err)
		if !errors.Is(submitProof(t, shop, "follow", planned), repo.ErrRefused) {
			t.Error("a block of another branch is followed")
		}
		must.Do(t, submitProof(t, shop, "quote", proof))
	})
}

func TestLedgersThatLinkEachOtherComeToRest(t *testing.T) {
	t.Parallel()
	w := linktest.New(t)
	acme, shop := withOrders(w.Ledger("acme")), w.Ledger("shop")
	shop.Link(acme)
	acme.Link(shop)
	round := func() [2]object.Hash {
		must.Do(t, links.FollowTask(t.Context(), shop.Client, shop.Linked("acme")))
		must.Do(t, links.FollowTask(t.Context(), acme.Client, acme.Linked("shop")))
		return [2]object.Hash{repotest.Head(t, acme), repotest.Head(t, shop)}
	}
	if first := round(); round() != first {
		t.Error("they answer each other's blocks for ever")
	}
}

func TestAContractActsOnTwoLedgers(t *testing.T) {
	t.Parallel()
	w := linktest.New(t)
	acme, bank, hub := withOrders(w.Network("acme", 4)), w.Ledger("bank"), w.Ledger("hub")
	bank.SQL("CREATE TABLE payments (id INTEGER PRIMARY KEY, paid BOOLEAN)", "INSERT INTO payments VALUES (1, true), (2, true)")
	hub.Link(acme)
	hub.Link(bank)
	hub.Quote("acme", "orders")
	hub.Quote("bank", "payments")
	hub.Set("hub", `CREATE TABLE released (id INTEGER PRIMARY KEY);
		CREATE FUNCTION ship(n INTEGER) AS
		  REQUIRE (SELECT state FROM acme.orders WHERE id = n) = 'confirmed' AND (SELECT paid FROM bank.payments WHERE id = n) ELSE 'not yet';
		  INSERT INTO released (id) VALUES (n);
		  RETURN 'shipped';
		END;`)
	answers(t, hub, "not yet", "hub.ship", "1")
	answers(t, hub, "shipped", "hub.ship", "2")
	repotest.Verify(t, hub)
}

// followedBytes returns the bytes of call arguments needed to follow a network over the given number of
// blocks and changes of delegates.
func followedBytes(t *testing.T, blocks, changes int) (size int) {
	w := linktest.New(t)
	acme, shop := withOrders(w.Network("acme", 4)), w.Ledger("shop")
	shop.Link(acme)
	for i := range changes {
		acme.Chain.Skip(blocks / changes)
		acme.Certify(linktest.Delegates(fmt.Sprint("set", i), 4)...)
	}
	acme.SQL("DELETE FROM orders")

	shop.Client.API = argumentCounter{shop.Repo, &size}
	if l, err := shop.Follow("acme"); err != nil || l.Height != 2 {
		t.Fatalf("%+v, %v", l, err)
	}
	return size
}

// argumentCounter is an API that adds up the sizes of the arguments of submitted calls.
type argumentCounter struct {
	repo.API
	size *int
}

func (c argumentCounter) SubmitLines(ctx context.Context, in io.Reader, req repo.SubmitRequest) (repo.SubmittedLines, error) {
	for _, tx := range req.Transactions {
		*c.size += len(bytes.Join(tx[0].Call.Args, nil))
	}
	return c.API.SubmitLines(ctx, in, req)
}

func TestFollowingCostsNothingForTheBlocksBetween(t *testing.T) { followOver(t, 20_000) }

func followOver(t *testing.T, blocks int) {
	few, many := followedBytes(t, 40, 40), followedBytes(t, blocks, 40)
	t.Logf("40 changes of 4 delegates take %d bytes among 40 blocks, and %d among %d", few, many, blocks)
	if many > 40*1500 || many > few+3000 {
		t.Error("that is too much")
	}
}
