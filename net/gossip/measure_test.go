package gossip

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"aergo/internal/test/must"
)

// BenchmarkSpread measures how long messages take to reach all members and how many are lost, for single
// messages and for bursts.
func BenchmarkSpread(b *testing.B) {
	for _, count := range []int{4, 12} {
		for _, burst := range []int{1, 100, 1000} {
			b.Run(fmt.Sprintf("nodes=%d/burst=%d", count, burst), func(b *testing.B) { measure(b, count, burst) })
		}
	}
}

// arrivals records when each message of a round first reached a node.
type arrivals struct {
	mu    sync.Mutex
	round int
	at    []time.Time
	left  int
	all   chan struct{} // closed when all messages have arrived
}

func (a *arrivals) begin(round, burst int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.round, a.at, a.left, a.all = round, make([]time.Time, burst), burst, make(chan struct{})
}

func (a *arrivals) record(text string) {
	words := strings.SplitN(text, " ", 3)
	round, _ := strconv.Atoi(words[0])
	i, _ := strconv.Atoi(words[1])
	a.mu.Lock()
	defer a.mu.Unlock()
	if round != a.round || !a.at[i].IsZero() {
		return
	}
	a.at[i] = time.Now()
	a.left--
	if a.left == 0 {
		close(a.all)
	}
}

func measure(b *testing.B, count, burst int) {
	nodes := start(b, count, Limits{})
	came := make([]arrivals, count)
	awaitConnected(b, nodes)
	for i, n := range nodes {
		came[i].round = -1
		n.intercept = came[i].record
	}
	var took []time.Duration
	lost, sent := 0, 0
	body := make([]byte, 200)
	for round := 0; b.Loop(); round++ {
		for i := range came {
			came[i].begin(round, burst)
		}
		from := round % count
		at := make([]time.Time, burst)
		for i := range at {
			at[i] = time.Now()
			must.Do(b, nodes[from].net.Spread(fmt.Appendf(nil, "%d %d %x", round, i, body)))
		}
		for j := range came {
			if j == from {
				continue
			}
			timer := time.NewTimer(5 * time.Second)
			select {
			case <-came[j].all:
			case <-timer.C: // messages that are still missing count as lost
			}
			timer.Stop()
			sent += burst
			came[j].mu.Lock()
			lost += came[j].left
			for i, when := range came[j].at {
				if !when.IsZero() {
					took = append(took, when.Sub(at[i]))
				}
			}
			came[j].mu.Unlock()
		}
	}
	slices.Sort(took)
	milliseconds := func(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
	b.ReportMetric(float64(lost)/float64(sent)*100, "%lost")
	b.ReportMetric(milliseconds(took[len(took)/2]), "ms/median")
	b.ReportMetric(milliseconds(took[len(took)*99/100]), "ms/99%")
	b.ReportMetric(milliseconds(took[len(took)-1]), "ms/worst")
}
