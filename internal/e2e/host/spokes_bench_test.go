//go:build unix

package host_test

import (
	"fmt"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"aergo/bridge/links"
	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// catchUp waits until n's link has reached the head of the other network in a final block.
func (n *network) catchUp(t testing.TB, name string, other *network) {
	status, err := other.client.API.Status(t.Context())
	must.Do(t, err)
	n.waitUntil(t, func() bool {
		l, err := n.client.Link(t.Context(), name)
		must.Do(t, err)
		return l.Height >= status.Height
	})
}

// awaitAccepted is catchUp for a block that the delegates have accepted, and that need not be final.
func (n *network) awaitAccepted(t testing.TB, name string, other *network) {
	status, err := other.client.API.Status(t.Context())
	must.Do(t, err)
	accepted := links.Client{API: n.client.API, Remote: "network", Branch: repo.DefaultBranch}
	must.Become(t, "an accepted block follows "+name, func() bool {
		l, err := accepted.Link(t.Context(), name)
		must.Do(t, err)
		return l.Height >= status.Height
	})
}

// BenchmarkFollow reports the lag between a final block of a side ledger and the block of its parent that
// follows it, until that block is accepted and until it is final. For comparison it reports how long a row of
// the parent's own takes to become final.
func BenchmarkFollow(b *testing.B) {
	for _, engine := range []string{directory.DPoS, directory.Instant} {
		b.Run(engine, func(b *testing.B) {
			parameters := parametersOf(engine, 300)
			parent, side := newNetwork(b, 4, parameters), newNetwork(b, 4, parameters)
			parent.follow(b, "side", side)

			var own, accepted, lags []time.Duration
			for i := 0; b.Loop(); i++ {
				side.write(b, i, 1)
				began := time.Now()
				parent.awaitAccepted(b, "side", side)
				accepted = append(accepted, time.Since(began))
				parent.catchUp(b, "side", side)
				followed := time.Now()
				parent.write(b, i, 1)
				lags, own = append(lags, followed.Sub(began)), append(own, time.Since(followed))
			}
			slices.Sort(lags)
			slices.Sort(own)
			slices.Sort(accepted)
			b.ReportMetric(accepted[len(accepted)/2].Seconds()*1000, "ms-accepted")
			b.ReportMetric(accepted[len(accepted)-1].Seconds()*1000, "ms-worst-accepted")
			b.ReportMetric(own[len(own)/2].Seconds()*1000, "ms-own-row")
			b.ReportMetric(lags[len(lags)/2].Seconds()*1000, "ms-lag")
			b.ReportMetric(lags[len(lags)-1].Seconds()*1000, "ms-worst-lag")
		})
	}
}

// write submits new rows as one batch, and waits until they are final.
func (n *network) write(t testing.TB, batch, rows int) {
	lines := make([]string, rows)
	for i := range lines {
		lines[i] = repotest.PutLine(fmt.Sprint(batch, "-", i), i)
	}
	if _, err := n.client.API.SubmitLines(t.Context(), repotest.Lines(lines...), repo.SubmitRequest{Wait: repo.UntilFinal}); err != nil {
		t.Error(err)
	}
}

func processorTime(t testing.TB) time.Duration {
	var usage syscall.Rusage
	must.Do(t, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// BenchmarkSpokes gives each of 1, 4 and 16 ledgers the same load while a hub follows them all, and reports
// the processor time of all nodes for each row. If that stays level, the total rate grows with the number of
// ledgers as long as each has a processor.
func BenchmarkSpokes(b *testing.B) {
	const batches, rows = 40, 500
	for _, count := range []int{1, 4, 16} {
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			parameters := parametersOf(directory.Instant, 300)
			hub, spokes := newNetwork(b, 1, parameters), map[string]*network{}
			for i := range count {
				name := fmt.Sprint("spoke", i)
				spokes[name] = newNetwork(b, 1, parameters)
				hub.follow(b, name, spokes[name])
			}

			began := processorTime(b)
			for round := 0; b.Loop(); round++ {
				var all sync.WaitGroup
				for _, spoke := range spokes {
					all.Go(func() {
						for i := range batches {
							spoke.write(b, round*batches+i, rows)
						}
					})
				}
				all.Wait()
				for name, spoke := range spokes {
					hub.catchUp(b, name, spoke)
				}
			}
			total := float64(b.N * count * batches * rows)
			b.ReportMetric(float64((processorTime(b)-began).Microseconds())/total, "µs/row")
			b.ReportMetric(total/b.Elapsed().Seconds(), "rows/s")
		})
	}
}
