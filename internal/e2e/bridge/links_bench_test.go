package bridge_test

import (
	"fmt"
	"testing"
	"time"

	"aergo/bridge/links"
	"aergo/internal/test/linktest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo/key"
)

// BenchmarkQuote measures the validation of a block of quotes. Each quote is of one row among 100,000, at a
// block that the link has not followed yet, so each has its own signatures to check. Exactly a quorum of the
// delegates signs.
func BenchmarkQuote(b *testing.B) {
	const quotes = 10
	w := linktest.New(b)
	acme := withOrders(w.Ledger("acme"))
	acme.SQL("WITH RECURSIVE n(i) AS (SELECT 3 UNION ALL SELECT i + 1 FROM n WHERE i < 100000) INSERT INTO orders SELECT i, 'open' FROM n")

	for _, delegates := range []int{0, 4, 21} {
		if delegates > 0 {
			acme.Found(linktest.Delegates("acme", delegates)...)
		}
		shop := w.Ledger(fmt.Sprint("shop", delegates))
		shop.Link(acme)
		shop.Quote("acme", "orders", "1")

		var calls []links.Call
		size := 0
		for i := range quotes {
			acme.SQL(fmt.Sprintf("UPDATE orders SET state = '%d of %d' WHERE id = 2", i, delegates))
			proof := proofOf(b, shop, int64(4711+9000*i))
			calls, size = append(calls, links.CallOf("quote", "acme", proof)), size+len(proof)
		}
		must.Do(b, shop.Client.Submit(b.Context(), "quotes", calls...))

		b.Run(fmt.Sprint(delegates, " delegates"), func(b *testing.B) {
			all, best := validate(b, shop)
			b.ReportMetric(float64(all.Microseconds())/quotes, "us/quote")
			b.ReportMetric(float64(best.Microseconds())/quotes, "best-us/quote")
			b.ReportMetric(float64(size/quotes), "bytes/quote")
		})
	}
}

// validate validates the newest block of a ledger repeatedly, and returns the mean and the minimum time.
func validate(b *testing.B, of *linktest.Ledger) (mean, least time.Duration) {
	shared, err := of.Inside().Ledger(b.Context())
	must.Do(b, err)
	l := *shared
	block, err := l.Block(b.Context(), repotest.Head(b, of))
	must.Do(b, err)

	least = time.Hour
	for b.Loop() {
		l.Keys = key.NewCache(16) // an empty cache, so every signature is checked
		start := time.Now()
		must.Do(b, l.Validate(b.Context(), block))
		least = min(least, time.Since(start))
	}
	return b.Elapsed() / time.Duration(b.N), least
}
