package host_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/contract/templates"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/server/localnet"
)

func medianMillis(all []time.Duration) float64 {
	return slices.Sorted(slices.Values(all))[len(all)/2].Seconds() * 1000
}

// set sets a contract in a network.
func (n *network) set(t testing.TB, name, source string) {
	_, err := n.clone.Pull(t.Context(), repo.PullRequest{})
	must.Do(t, err)
	_, err = n.clone.SetContract(t.Context(), name, []byte(source))
	must.Do(t, err)
	repotest.Commit(t, n.clone, "Set "+name)
	n.push(t)
}

// submit submits JSON lines and returns how long they take to become final.
func (n *network) submit(t testing.TB, lines ...string) time.Duration {
	began := time.Now()
	req := repo.SubmitRequest{Wait: repo.UntilFinal, Patience: time.Minute}
	done, err := n.client.API.SubmitLines(t.Context(), repotest.Lines(lines...), req)
	if err != nil || !done.Held() {
		t.Fatalf("%.80s: %v %s", lines[0], err, done.Refusal)
	}
	return time.Since(began)
}

// link links another network once its delegates have certified a block.
func (n *network) link(t testing.TB, name string, to *network) {
	to.waitUntil(t, func() bool {
		l := &link.Link{Address: to.node.Address()}
		return to.client.Discover(t.Context(), l, link.Trust{}) == nil && strings.Contains(l.Trust, "delegates")
	})
	_, err := n.client.Add(t.Context(), &link.Link{Name: name, Address: to.node.Address()})
	must.Do(t, err)
	n.submit(t, `{"call":"aergo.links.relay","args":["`+name+`",true]}`)
}

// BenchmarkBridgeVote measures the time from a message becoming final at its source until a hub of four nodes
// has forwarded it. It runs without keepers, and with each node's daemon as a keeper.
func BenchmarkBridgeVote(b *testing.B) {
	for _, keepers := range []int{0, 4} {
		b.Run(fmt.Sprint(keepers, " keepers"), func(b *testing.B) {
			parameters := parametersOf(directory.Instant, 300)
			shop, acme := newNetwork(b, 1, parameters), newNetwork(b, 1, parameters)
			hub := newNetwork(b, 4, parameters, fmt.Sprintf(`links_witness = ["%s shop"]`, localnet.Repository))
			source, _ := templates.Source("hub", "hub")
			hub.set(b, "hub", source)
			for i := range keepers {
				grant := directory.Change{Grant: &directory.Grant{Subject: fmt.Sprint("d", i+1), Pattern: "*", May: directory.Write}}
				if i > 0 { // the first node owns the repository
					_, err := hub.client.API.ChangeDirectory(b.Context(), repo.DirectoryChange{Changes: []directory.Change{grant}})
					must.Do(b, err)
				}
				hub.submit(b, fmt.Sprintf(`{"call":"hub.appoint","args":["d%d",1]}`, i+1))
			}
			hub.link(b, "shop", shop)
			hub.link(b, "acme", acme)
			shop.link(b, "hub", hub)
			shop.set(b, "far", `CREATE FUNCTION ask() AS SEND "hub/acme".echo.answer(1) WITHIN 1 HOUR; END;`)

			var blocks, forwards []time.Duration
			for i := int64(1); b.Loop(); i++ {
				blocks = append(blocks, hub.submit(b, repotest.PutLine("row", int(i))))
				shop.submit(b, `{"call":"far.ask"}`)
				began := time.Now()
				hub.waitUntil(b, func() bool {
					onward, err := hub.client.Record(b.Context(), message.Outbox, lang.OfText("acme"), lang.OfInt(i))
					return onward != nil || err != nil
				})
				forwards = append(forwards, time.Since(began))
			}
			b.ReportMetric(medianMillis(blocks), "ms/block")
			b.ReportMetric(medianMillis(forwards), "ms/forward")
		})
	}
}

// BenchmarkBridgeSale measures how long an item takes to change hands in its owners' ledger: when idle, and
// while a sale saturates an unrelated ledger, a linked one, or the same one. All ledgers run in one process,
// so the unrelated case shows the cost of merely sharing the processors.
func BenchmarkBridgeSale(b *testing.B) {
	const buyers, batch = 4, 200
	for _, place := range []string{"nowhere", "unrelated", "linked", "same"} {
		b.Run(place, func(b *testing.B) {
			parameters := parametersOf(directory.Instant, 300)
			owners, sale, other := newNetwork(b, 1, parameters), newNetwork(b, 1, parameters), newNetwork(b, 1, parameters)
			for _, n := range []*network{owners, sale, other} {
				n.set(b, "art", itemsForSale())
			}
			owners.link(b, "sale", sale)
			sale.link(b, "owners", owners)
			owners.submit(b, `{"call":"art.trust","args":["sale",1,0]}`)
			sale.submit(b, `{"call":"art.trust","args":["owners",0,0]}`, `{"call":"art.buy","args":["owl"]}`,
				`{"call":"art.move","args":["owners","ada","owl"]}`)
			owners.waitUntil(b, func() bool {
				owl, err := owners.client.Record(b.Context(), "art_items", lang.OfText("owl"))
				return owl != nil || err != nil
			})

			ctx, stop := context.WithCancel(b.Context())
			var busy sync.WaitGroup
			var asked, sold atomic.Int64
			at := map[string]*network{"unrelated": other, "linked": sale, "same": owners}[place]
			for range buyers {
				busy.Go(func() {
					for at != nil && ctx.Err() == nil {
						var lines []string
						for range batch {
							lines = append(lines, fmt.Sprintf(`{"call":"art.buy","args":["%d"]}`, asked.Add(1)))
						}
						req := repo.SubmitRequest{Wait: repo.UntilFinal}
						if done, err := at.client.API.SubmitLines(b.Context(), repotest.Lines(lines...), req); err == nil && done.Held() {
							sold.Add(batch)
						}
					}
				})
			}

			if at != nil {
				at.waitUntil(b, func() bool { return sold.Load() > 0 })
			}

			sold.Store(0)
			var transfers []time.Duration
			for b.Loop() {
				transfers = append(transfers, owners.submit(b, `{"call":"art.transferFrom","args":["ada","ada","owl"]}`))
			}
			b.ReportMetric(float64(sold.Load())/b.Elapsed().Seconds(), "sales/s")
			b.ReportMetric(medianMillis(transfers), "ms/transfer")
			stop()
			busy.Wait()
		})
	}
}

// itemsForSale returns the template items with a function that gives the caller a new item without a file.
func itemsForSale() string {
	source, _ := templates.Source("items", "art")
	return source + `
CREATE FUNCTION buy(item TEXT) AS
  INSERT INTO art_items (id, digest) VALUES (item, hex(sha256(item)));
  CALL assign(NULL, caller(), item);
END;`
}
