package mempool

import (
	"fmt"
	"math"
	"sort"
	"sync"
	"time"

	"aergo/branch"
	"aergo/branch/inbox"
	"aergo/repo/ref"
	"aergo/repo/words"
)

// Gate keeps a node of a network from accepting more than becomes final. It measures the rate at which the
// transactions that were accepted here become final, and lets as many wait as that rate clears within a
// window of time. Each node goes by its own share, so that the shares of all add up to what the network does.
// Until Regulate is called it only counts.
//
// That rate says what a network can do only while batches queue for blocks. Otherwise it is just the load,
// and an old one, since finality takes time. So the limit does not apply while blocks keep up.
//
// It is safe for concurrent use.
type Gate struct {
	clock func() time.Time

	mu       sync.Mutex
	window   time.Duration
	halt     string // why nothing can become final; empty if something can
	backlogs map[ref.Name]backlog
	total    backlog
	rate     rate
	counts   Counts
	lastBusy time.Time
}

// Counts are numbers of batches since the repository was opened.
type Counts struct {
	Kept    uint64 // whose blocks have the verdicts of their receipts
	Changed uint64 // whose blocks have other verdicts
	Refused uint64 // that had a receipt, and no block can hold
	Busy    uint64 // that were turned away with ErrBusy
}

// Flow is what waits at a gate, and what has passed it.
type Flow struct {
	Counts
	Waiting  uint64    // transactions that were accepted here and are not final
	Limit    uint64    // of those, at which submissions are turned away; 0 while all are, or none
	Rate     float64   // transactions a second that have lately become final, while some waited
	LastBusy time.Time // when a submission was last turned away at the limit; zero if none was
}

const (
	// minWaiting transactions may wait whatever the rate is.
	minWaiting = 1000
	// A batch that has waited for so many windows does not count against the limit. No block may ever hold
	// it, as when its branch is gone, and it must not shut the gate for good.
	staleWindows = 10
	// Blocks keep up if they take batches within one part in promptShare of a window. What one node rehearses
	// in that time takes the network no more than a few times as long.
	promptShare = 8

	minRetryAfter  = 250 * time.Millisecond
	haltRetryAfter = 2 * time.Second
)

// backlog is the transactions of open batches.
type backlog struct {
	all, recent uint64

	// The number of batches and the last of them, if the backlog is that of one branch.
	batches int
	last    *branch.AcceptedBatch
}

// Regulate sets the time within which what is accepted is to become final. It has to be longer than finality
// takes without load. halt says why nothing can become final, and turns all submissions away; it is empty
// otherwise.
func (g *Gate) Regulate(window time.Duration, halt string) {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.advance()
	g.window, g.halt = window, halt
}

// Flow returns the present figures.
func (g *Gate) Flow() Flow {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.advance()
	f := Flow{Counts: g.counts, Waiting: g.total.all, Rate: g.rate.perSecond(), LastBusy: g.lastBusy}
	if g.window > 0 && g.halt == "" {
		f.Limit = g.limit()
	}
	return f
}

// limit returns how many transactions may wait. While the network keeps up they become final in less than the
// window, so the limit grows with the load. The caller holds mu.
func (g *Gate) limit() uint64 {
	return max(minWaiting, uint64(g.rate.perSecond()*g.window.Seconds()))
}

// advance brings the rate up to the present. Time in which nothing waits, or nothing can become final, says
// nothing about what the network is able to do. The caller holds mu.
func (g *Gate) advance() {
	g.rate.advance(g.clock(), g.window, g.total.recent > 0 && g.halt == "")
}

// keepsUp reports whether blocks keep up with the open batches of a branch, which are in the order of their
// receipts: all but the newest are in accepted blocks, and none has waited for finality for a whole window.
// It calls isInBlock at most once.
func (g *Gate) keepsUp(open []*branch.AcceptedBatch, nowMillis uint64, isInBlock func(*branch.AcceptedBatch) bool) bool {
	g.mu.Lock()
	window := g.window
	g.mu.Unlock()

	olderThan := func(age time.Duration) int {
		return sort.Search(len(open), func(i int) bool { return open[i].Receipt.TimeMillis+uint64(age.Milliseconds()) >= nowMillis })
	}
	stale, late, due := olderThan(staleWindows*window), olderThan(window), olderThan(window/promptShare)
	return late == stale && (due == stale || isInBlock(open[due-1]))
}

// admit returns a BusyError unless blocks keep up, or there is room for a batch behind so many transactions
// that are not counted yet. A batch of any size enters while there is some room, or else large ones would
// never.
func (g *Gate) admit(ahead uint64, keepsUp bool) error {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.advance()
	waiting, limit := g.total.recent+ahead, g.limit()

	var busy BusyError
	switch {
	case g.halt != "":
		busy = BusyError{Reason: g.halt, RetryAfter: haltRetryAfter}
	case g.window > 0 && waiting >= limit && !keepsUp:
		g.lastBusy = g.clock()

		// The limit is a window's work, which shows how long the excess takes. But it is too low when the
		// load has just risen, and blocks must not run empty while clients stay away.
		excess := time.Duration(min(float64(waiting-limit)/float64(limit), 1.0/promptShare) * float64(g.window))
		busy = BusyError{
			Reason:     fmt.Sprintf("%s transactions are waiting to become final", words.Number(int64(waiting))),
			RetryAfter: max(excess, minRetryAfter).Round(10 * time.Millisecond),
		}
	default:
		return nil
	}

	g.counts.Busy++
	return &busy
}

// recordOpen notes the open batches of a branch, which are in the order of their receipts. nowMillis is by
// the clock of those receipts.
func (g *Gate) recordOpen(name ref.Name, open []*branch.AcceptedBatch, nowMillis uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()

	// This runs for every group, and between blocks batches are only appended: those counted before are
	// still there if the last of them is in its place.
	before := g.backlogs[name]
	now := backlog{batches: len(open)}
	if n := before.batches; n > 0 && n <= len(open) && open[n-1] == before.last {
		now.all = before.all + transactionsOf(open[n:])
	} else {
		now.all = transactionsOf(open)
	}
	if len(open) > 0 {
		now.last = open[len(open)-1]
	}

	staleMillis := uint64(staleWindows * g.window.Milliseconds())
	stale := sort.Search(len(open), func(i int) bool { return open[i].Receipt.TimeMillis+staleMillis >= nowMillis })
	now.recent = now.all - transactionsOf(open[:stale])

	g.advance()
	g.total = backlog{all: g.total.all - before.all + now.all, recent: g.total.recent - before.recent + now.recent}
	if g.backlogs == nil {
		g.backlogs = map[ref.Name]backlog{}
	}
	g.backlogs[name] = now
}

// recordOutcomes notes the outcomes of batches, which had so many transactions.
func (g *Gate) recordOutcomes(outcomes []inbox.Outcome, transactions uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.advance()
	g.rate.done += float64(transactions)

	for i := range outcomes {
		switch s := &outcomes[i]; {
		case s.Block.IsZero():
			g.counts.Refused++
		case s.Changed():
			g.counts.Changed++
		default:
			g.counts.Kept++
		}
	}
}

// rate is a moving average of work in time. Both fade at the same pace, so their quotient is right from the
// first block on.
type rate struct {
	done    float64 // transactions
	seconds float64
	at      time.Time
}

// advance lets the time up to now pass, if it counts. What lies a span back weighs 1/e.
func (r *rate) advance(now time.Time, span time.Duration, counts bool) {
	if counts && span > 0 {
		fade := math.Exp(-now.Sub(r.at).Seconds() / span.Seconds())
		r.done *= fade
		r.seconds = r.seconds*fade + span.Seconds()*(1-fade)
	}
	r.at = now
}

func (r *rate) perSecond() float64 {
	if r.seconds == 0 {
		return 0
	}
	return r.done / r.seconds
}
