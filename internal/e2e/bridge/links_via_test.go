package bridge_test

import (
	"errors"
	"strings"
	"testing"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/via"
	"aergo/internal/test/linktest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// family is a tree of linked ledgers. main links to child, and child to leaf, which has the orders. uncle
// links to main, and reaches leaf by the route through main and child.
type family struct{ main, child, leaf, uncle *linktest.Ledger }

func newFamily(t *testing.T, w *linktest.World, main *linktest.Ledger) family {
	f := family{main: main, child: w.Network("child", 1), leaf: withOrders(w.Ledger("leaf")), uncle: w.Ledger("uncle")}
	f.child.Link(f.leaf)
	f.main.Link(f.child)
	f.uncle.Link(f.main)
	must.Do(t, linkVia(t, f.uncle, "leaf", main.Name+"/child/leaf"))
	return f
}

func linkVia(t *testing.T, at *linktest.Ledger, name string, routes ...string) error {
	l := &link.Link{Name: name}
	err := at.Client.DiscoverVia(t.Context(), l, routes...)
	if err == nil {
		_, err = at.Client.Add(t.Context(), l)
	}
	return err
}

func follow(t *testing.T, at *linktest.Ledger, name string) {
	t.Helper()
	_, err := at.Follow(name)
	must.Do(t, err)
}

// pay sets the state of order 1 in leaf, and lets child and then main follow the change.
func (f family) pay(t *testing.T, state string) {
	f.leaf.SQL("UPDATE orders SET state = '" + state + "' WHERE id = 1")
	follow(t, f.child, "leaf")
	follow(t, f.main, "child")
}

// proof returns the uncle's proof of order 1.
func (f family) proof(t *testing.T) *via.Proof {
	data, _, err := f.uncle.Client.Prove(t.Context(), f.uncle.Linked("leaf"), "orders", []lang.Value{lang.OfInt(1)})
	must.Do(t, err)
	p, err := via.DecodeProof(data)
	must.Do(t, err)
	return p
}

func (f family) refuses(t *testing.T, p *via.Proof, words string) {
	t.Helper()
	err := f.uncle.Client.Submit(t.Context(), "Quote", links.CallOf("quote", "leaf", p.Encode()))
	if !errors.Is(err, repo.ErrRefused) || !strings.Contains(err.Error(), words) {
		t.Errorf("got %v, want a refusal with %q", err, words)
	}
}

func TestAnUncleQuotesAGrandchildThroughTheMainLedger(t *testing.T) {
	t.Parallel()
	forOwnerAndNetwork(t, func(t *testing.T, w *linktest.World, main, _ *linktest.Ledger) {
		f := newFamily(t, w, main)
		f.leaf.SQL("UPDATE orders SET state = 'unseen'")
		f.uncle.Quote("leaf", "orders", "1", "3")
		want(t, f.uncle.Cells("leaf.orders", "id", "state"), "1 open")

		f.pay(t, "paid")
		f.uncle.Quote("leaf", "orders", "1")
		want(t, f.uncle.Cells("leaf.orders", "id", "state"), "1 paid")
		if got, root := f.uncle.Linked("leaf").State, f.child.Linked("leaf").State; got != root {
			t.Errorf("the uncle has the root %s, and the child %s", got, root)
		}
		repotest.Verify(t, f.uncle)
	})
}

func TestNoHopOfAProofCanBeExchanged(t *testing.T) {
	t.Parallel()
	w := linktest.New(t)
	f := newFamily(t, w, w.Ledger("main"))
	old := f.proof(t)
	f.pay(t, "paid")

	for hop := range old.Hops {
		p := f.proof(t)
		p.Hops[hop] = old.Hops[hop]
		f.refuses(t, p, "does not begin there")
	}
	p := f.proof(t)
	f.refuses(t, &via.Proof{Route: "main/child", Hops: p.Hops[:2]}, "not a proof for link leaf")
	f.refuses(t, &via.Proof{Route: p.Route, Hops: p.Hops[:2]}, "not a proof for link leaf")

	// The child reuses the link name "leaf" for another ledger.
	_, err := f.child.Do("aergo.links.remove", "leaf")
	must.Do(t, err)
	other := withOrders(w.Ledger("other"))
	_, err = f.child.Client.Add(t.Context(), &link.Link{Name: "leaf", Address: other.Address})
	must.Do(t, err)
	follow(t, f.main, "child")
	if err := f.uncle.TryQuote("leaf", "orders", "1"); !errors.Is(err, links.ErrUntrusted) {
		t.Errorf("a route to another ledger comes to %v", err)
	}
	must.Do(t, linkVia(t, f.uncle, "other", "main/child/leaf"))
	data, _, err := f.uncle.Client.Prove(t.Context(), f.uncle.Linked("other"), "orders", []lang.Value{lang.OfInt(1)})
	must.Do(t, err)
	p, err = via.DecodeProof(data)
	must.Do(t, err)
	f.refuses(t, p, "does not lead to the ledger")
}

func TestALedgerThatIsDroppedIsProvenUpToThen(t *testing.T) {
	t.Parallel()
	w := linktest.New(t)
	f := newFamily(t, w, w.Ledger("main"))
	f.pay(t, "paid")
	_, err := f.child.Do("aergo.links.freeze", "leaf", "dropped")
	must.Do(t, err)
	f.leaf.SQL("UPDATE orders SET state = 'late'")
	follow(t, f.main, "child")

	if err := f.uncle.TryQuote("leaf", "orders", "1"); !errors.Is(err, links.ErrFrozen) {
		t.Errorf("a route with a frozen link comes to %v", err)
	}
	frozen := f.uncle.Linked("leaf")
	_, err = f.uncle.Client.Resume(t.Context(), frozen, frozen.Height, link.Trust{})
	must.Do(t, err)
	f.uncle.Quote("leaf", "orders", "1")
	want(t, f.uncle.Cells("leaf.orders", "state"), "paid")

	direct := w.Ledger("direct")
	late, _, err := direct.Client.Prove(t.Context(), direct.Link(f.leaf), "orders", []lang.Value{lang.OfInt(1)})
	must.Do(t, err)
	p := f.proof(t)
	p.Hops[2] = late
	f.refuses(t, p, "leaf is followed up to height 2")
}

func TestResumedLinkRefusesEarlierProofs(t *testing.T) {
	t.Parallel()
	w := linktest.New(t)
	f := newFamily(t, w, w.Ledger("main"))
	old := f.proof(t)
	f.pay(t, "paid")
	follow(t, f.uncle, "leaf")

	resume := links.Call{Function: "resume", Args: []lang.Value{link.Text("leaf"), link.Number(0), {}}}
	must.Do(t, f.uncle.Client.Submit(t.Context(), "Resume", resume))
	f.refuses(t, old, "from before link leaf was added or resumed")
	f.uncle.Quote("leaf", "orders", "1")
}

func TestEitherParentVouches(t *testing.T) {
	t.Parallel()
	w := linktest.New(t)
	leaf, east, west, reader := withOrders(w.Ledger("leaf")), w.Ledger("east"), w.Network("west", 4), w.Ledger("reader")
	for _, parent := range []*linktest.Ledger{east, west} {
		parent.Link(leaf)
		reader.Link(parent)
	}
	must.Do(t, linkVia(t, reader, "leaf", "east/leaf", "west/leaf"))

	for _, parent := range []*linktest.Ledger{west, east, west} {
		leaf.SQL("UPDATE orders SET state = 'by " + parent.Name + "' WHERE id = 1")
		follow(t, parent, "leaf")
		reader.Quote("leaf", "orders", "1")
		want(t, reader.Cells("leaf.orders", "state"), "by "+parent.Name)
	}

	// The remaining parent is behind, but its older proof must not roll back the quoted row.
	_, err := west.Do("aergo.links.remove", "leaf")
	must.Do(t, err)
	reader.Quote("leaf", "orders", "1", "2")
	want(t, reader.Cells("leaf.orders", "state"), "by west, confirmed")
	repotest.Verify(t, reader)
}

func TestARouteHasFourLinksAtMost(t *testing.T) {
	t.Parallel()
	w := linktest.New(t)
	next := withOrders(w.Ledger("e"))
	for _, name := range []string{"d", "c", "b", "a", "reader"} {
		l := w.Ledger(name)
		l.Link(next)
		next = l
	}

	must.Do(t, linkVia(t, next, "c", "a/b/c"))
	must.Do(t, linkVia(t, next, "d", "c/d"))
	next.Quote("d", link.Table, "e")
	if err := linkVia(t, next, "e", "d/e"); err == nil || !strings.Contains(err.Error(), "2 to 4 links") {
		t.Errorf("five hops come to %v", err)
	}

	hidden := *next.Linked("d")
	hidden.Name, hidden.Trust = "e", "d/e"
	if err := next.Client.Submit(t.Context(), "Link", links.AddCall(&hidden)); err == nil ||
		!strings.Contains(err.Error(), "via other links") {
		t.Errorf("hidden hops come to %v", err)
	}
}

func FuzzViaProof(f *testing.F) {
	f.Add((&via.Proof{Route: "a/b", Hops: [][]byte{{1}, (&link.Proof{}).Encode()}}).Encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		via.Kind{}.Table(data)
		if p, err := via.DecodeProof(data); err == nil && string(p.Encode()) != string(data) {
			t.Errorf("%x is read, and written in another way", data)
		}
	})
}
