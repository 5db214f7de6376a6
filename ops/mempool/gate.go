package mempool

import (
	"fmt"
	"math"
	"sort"
	"sync"
	"time"

	"aergo/branch"
	"aergo/branch/inbox"
	"aergo/internal/lists"
	"aergo/repo/ref"
	"aergo/repo/words"
)

// Gate is the admission control of a network's node: it stops the node from accepting transactions faster
// than they become final. It measures the rate at which locally accepted transactions become final, and
// allows a backlog that this rate clears within a time window. Each node limits only its own share, so that
// the shares add up to the network's throughput. Until Regulate is called the gate only counts.
//
// The rate reflects the network's capacity only while batches queue for blocks. Otherwise it merely reflects
// the load, and with a delay, since finality takes time. So the limit does not apply while blocks keep up.
//
// It is safe for concurrent use.
type Gate struct {
	clock func() time.Time

	mu       sync.Mutex
	window   time.Duration
	slot     time.Duration
	halt     string // why nothing can become final; empty if something can
	backlogs map[ref.Name]backlog
	total    backlog
	rate     rate
	counts   Counts
	lastBusy time.Time
}

// Counts holds the numbers of submitted batches, by outcome, since the repository was opened.
type Counts struct {
	Kept    uint64 // sealed with the verdicts of their receipts
	Changed uint64 // sealed with other verdicts
	Refused uint64 // given a receipt, but refused later
	Busy    uint64 // rejected with ErrBusy
}

// Flow is a snapshot of the backlog and throughput that the mempool's admission control ([Gate]) measures.
type Flow struct {
	Counts
	Waiting  uint64    // transactions that were accepted here and are not final
	Limit    uint64    // the value of Waiting at which submissions are rejected; 0 if halted or unregulated
	Rate     float64   // recent transactions per second that became final while there was a backlog
	LastBusy time.Time // when a submission was last rejected at the limit; zero if never
}

const (
	// minWaiting is the lower bound of the limit on waiting transactions.
	minWaiting = 1000
	// A batch that has waited for staleWindows times the duration given to Regulate does not count against
	// the limit on waiting transactions. It may never enter a block, as when its branch is deleted, and must
	// not block new submissions forever.
	staleWindows = 10
	// Blocks count as keeping up with the load if they include each batch within 1/promptShare of the window
	// given to Regulate, after its wait for a slot. The batches that one node can execute and accept in that
	// time take the network at most a few times as long.
	promptShare = 8

	minRetryAfter  = 250 * time.Millisecond
	haltRetryAfter = 2 * time.Second
)

// backlog counts the transactions in accepted batches that are not final yet. The field all counts every such
// transaction, and recent omits the stale batches (see [staleWindows]).
type backlog struct {
	all, recent uint64

	// batches is the number of batches whose transactions the backlog counts, and last is the last of these
	// batches. Both fields are set only if the backlog covers a single branch.
	batches int
	last    *branch.AcceptedBatch
}

// Regulate sets window, the time within which accepted batches should become final. It must be longer than
// finality takes without load. slot is how long a batch may have to wait until a block is begun, whatever the
// load. If halt is not empty, it says why nothing can become final, and all submissions are rejected.
func (g *Gate) Regulate(window, slot time.Duration, halt string) {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.advance()
	g.window, g.slot, g.halt = window, slot, halt
}

// CheckHalt returns a BusyError if nothing can become final.
func (g *Gate) CheckHalt() error {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.halt == "" {
		return nil
	}
	return &BusyError{Reason: g.halt, RetryAfter: haltRetryAfter}
}

// Flow returns the gate's current backlog and throughput.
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

// limit returns how many transactions may be waiting to become final. While the network keeps up,
// transactions become final in less time than g.window, so the limit grows with the load. The caller holds
// mu.
func (g *Gate) limit() uint64 {
	return max(minWaiting, uint64(g.rate.perSecond()*g.window.Seconds()))
}

// advance updates g.rate, the moving average of the network's transactions per second, to the current time.
// It skips periods in which no transaction waits or none can become final, since such periods say nothing
// about the network's capacity. The caller holds mu.
func (g *Gate) advance() {
	g.rate.advance(g.clock(), g.window, g.total.recent > 0 && g.halt == "")
}

// keepsUp reports whether a branch's blocks keep up with its submissions. open lists the batches that are not
// final yet, in the order of their receipts. Blocks keep up if all but the newest of these batches are in
// accepted blocks, and no batch has waited for finality longer than g.window. It calls isInBlock at most
// once.
func (g *Gate) keepsUp(open []*branch.AcceptedBatch, nowMillis uint64, isInBlock func(*branch.AcceptedBatch) bool) bool {
	g.mu.Lock()
	window, slot := g.window, g.slot
	g.mu.Unlock()

	olderThan := func(age time.Duration) int {
		return sort.Search(len(open), func(i int) bool { return open[i].Receipt.TimeMillis+uint64(age.Milliseconds()) >= nowMillis })
	}
	stale, late, due := olderThan(staleWindows*window), olderThan(window), olderThan(slot+window/promptShare)
	return late == stale && (due == stale || isInBlock(open[due-1]))
}

// admit decides whether another batch is accepted. It returns a BusyError if the backlog of transactions has
// reached the limit, unless keepsUp says that blocks are made as fast as submissions arrive. ahead is the
// number of admitted transactions that the backlog does not include yet. The batch's own size is ignored, or
// a large batch would never be admitted.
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

		// The limit is the number of transactions that become final in the time g.window, so it gives an
		// estimate of how long the transactions above the limit will take. The estimate is capped, because
		// the limit is too low just after the load has risen, and blocks must not run empty while clients
		// wait.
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

// recordOpen updates the backlog of the named branch. The list open holds the branch's accepted batches that
// are not final yet, in the order of their receipts. nowMillis comes from the same clock as the receipts.
func (g *Gate) recordOpen(name ref.Name, open []*branch.AcceptedBatch, nowMillis uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()

	// This runs for every group of accepted submissions, so count incrementally. Between blocks batches are
	// only appended: if the last batch counted before is still in its position, so are all earlier batches.
	before := g.backlogs[name]
	now := backlog{batches: len(open)}
	if n := before.batches; n > 0 && n <= len(open) && open[n-1] == before.last {
		now.all = before.all + CountTransactions(open[n:])
	} else {
		now.all = CountTransactions(open)
	}
	if len(open) > 0 {
		now.last = open[len(open)-1]
	}

	staleMillis := uint64(staleWindows * g.window.Milliseconds())
	stale := sort.Search(len(open), func(i int) bool { return open[i].Receipt.TimeMillis+staleMillis >= nowMillis })
	now.recent = now.all - CountTransactions(open[:stale])

	g.advance()
	g.total = backlog{all: g.total.all - before.all + now.all, recent: g.total.recent - before.recent + now.recent}
	lists.Put(&g.backlogs, name, now)
}

// recordOutcomes counts the outcomes of batches, and adds their total number of transactions to the measured
// throughput (g.rate).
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

// rate is an exponential moving average of transactions per second. The transactions and the seconds decay at
// the same pace, so their quotient is unbiased from the first block on.
type rate struct {
	done    float64 // transactions
	seconds float64
	at      time.Time
}

// advance updates the moving average to the time now. The time since the last update is added to the measured
// seconds only if counts is set. Old measurements fade exponentially, to the weight 1/e after the duration
// span.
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
