package links_test

import (
	"testing"

	"aergo/contract/link"
	"aergo/internal/test/linktest"
	"aergo/internal/test/repotest"
)

// everyKind runs a test with a customer that its owner runs, and with one that delegates do. Both have two orders.
func everyKind(t *testing.T, test func(t *testing.T, w *linktest.World, acme, shop *linktest.Ledger)) {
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

func want(t *testing.T, got, wanted string) {
	t.Helper()
	if got != wanted {
		t.Errorf("got %q, want %q", got, wanted)
	}
}

func TestQuotesFollowTheirSource(t *testing.T) {
	everyKind(t, func(t *testing.T, _ *linktest.World, acme, shop *linktest.Ledger) {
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
