package bench

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"aergo/internal/test/benchrun"
	"aergo/ops/mempool"
)

var (
	networkTime    = flag.Duration("network-time", 10*time.Second, "how long each load on a network is measured")
	networkCallers = flag.Int("network-callers", 512, "the concurrent callers that saturate a network")
	networkWindow  = flag.Int("network-window", 4096, "the rows that these callers may have submitted, and that are not final")
	onlyLoad       = flag.String("network-load", "", "a regular expression for the lines of BenchmarkNetwork to measure; empty for all")
)

// networkWarmUp returns how long a load runs before it is measured. It should outlast the wait for the first
// final rows, which would otherwise count as time without any.
func networkWarmUp() time.Duration { return *networkTime / 2 }

const (
	networkValidators = 4
	networkRowBytes   = 250 // key, separator and value

	networkDrainTimeout = time.Minute // limit for all accepted rows to become final

	busyWait = 5 * time.Millisecond

	allLoad      = "saturated"
	unsharedLoad = "saturated, a request for each row"
	steadyLoad   = "200 a second"
	batchLoad    = "saturated, 100 rows a signature"
	rowsPerBatch = 100
)

// networkLoad describes the load that clients put on a network.
type networkLoad struct {
	name        string
	clients     int
	maxInFlight int     // rows per client that may be submitted but not final
	perSecond   float64 // total rate in rows; 0 means as fast as maxInFlight allows
	rowBytes    int
	batchRows   int           // rows in each submission
	isShared    bool          // the clients of a validator share one connection
	gathered    bool          // one signature covers rows of all of a validator's clients
	awaits      bool          // each call also waits until its row is final, as the API does by default
	duration    time.Duration // excluding the warm-up
}

// networkLoads returns the loads with which every contestant is measured.
func networkLoads() []networkLoad {
	return []networkLoad{
		{name: allLoad, clients: *networkCallers, maxInFlight: *networkWindow / *networkCallers, isShared: true,
			rowBytes: networkRowBytes, batchRows: 1, duration: *networkTime},
		{name: unsharedLoad, clients: 32, maxInFlight: 300, rowBytes: networkRowBytes, batchRows: 1, duration: *networkTime},
		{name: steadyLoad, clients: 16, maxInFlight: 100, perSecond: 200, rowBytes: networkRowBytes, batchRows: 1, duration: *networkTime},
		{name: "one at a time", clients: 1, maxInFlight: 1, rowBytes: networkRowBytes, batchRows: 1, duration: *networkTime},
	}
}

// networkFigures holds the results of one load on one contestant.
type networkFigures struct {
	perSecond float64 // rows in final blocks
	final     latencies
	rows      int     // of the whole run
	rowMillis float64 // processor time per row, over the whole run
	rssBytes  int64   // sum of the peak resident sets so far
}

// latencies summarizes latencies, which are measured from the time at which a row was due to be submitted.
type latencies struct{ median, p99 time.Duration }

func latenciesOf(all []time.Duration) latencies {
	if len(all) == 0 {
		return latencies{}
	}
	slices.Sort(all)
	at := func(share float64) time.Duration { return all[int(share*float64(len(all)-1))] }
	return latencies{median: at(0.5), p99: at(0.99)}
}

// submission records when a row reached each stage.
type submission struct {
	client     int
	due, final time.Time
}

// networkRun is one load on one contestant.
type networkRun struct {
	networkLoad
	contestant          contestant
	started, begin, end time.Time       // start of the warm-up; start and end of the measurement
	shared              []submitter     // a connection per validator, if the load shares them
	inFlight            []chan struct{} // a semaphore per client, with an element per row

	mu     sync.Mutex
	height uint64                 // height of the last final block
	rows   map[string]*submission // by key
	blocks []finalBlock           // final blocks that contain rows
}

// runNetwork puts a load on a contestant. It fails the benchmark if an accepted row does not become final.
func runNetwork(b *testing.B, c contestant, l networkLoad) networkFigures {
	now := time.Now()
	r := &networkRun{
		networkLoad: l, contestant: c, started: now, begin: now.Add(networkWarmUp()), rows: map[string]*submission{},
	}
	r.end = r.begin.Add(l.duration)
	for range l.clients {
		r.inFlight = append(r.inFlight, make(chan struct{}, l.maxInFlight))
	}
	ctx, stop := context.WithDeadline(b.Context(), r.end.Add(networkDrainTimeout))
	defer stop()
	fail := func(err error) {
		if err != nil {
			b.Fatalf("%s, %s: %v", c.Name(), l.name, err)
		}
	}
	for i := 0; l.isShared && i < len(c.Processes()); i++ {
		s, err := c.DialShared(ctx, i)
		fail(err)
		defer s.Close()
		r.shared = append(r.shared, s)
	}
	busyFirst, _, err := usage(c.Processes())
	fail(err)

	failed := make(chan error, l.clients+1)
	go func() { failed <- r.watch(ctx) }()
	for client := range l.clients {
		go func() { failed <- r.client(ctx, client) }()
	}
	for range l.clients {
		fail(<-failed)
	}
	stop()
	<-failed
	busyLast, rssBytes, err := usage(c.Processes())
	fail(err)

	f := r.figures()
	f.rowMillis = millis(busyLast-busyFirst) / float64(len(r.rows))
	f.rssBytes, f.rows = rssBytes, len(r.rows)
	return f
}

// client submits rows until the load ends, and returns when all of them are final.
func (r *networkRun) client(ctx context.Context, client int) error {
	if r.isShared {
		return r.submitAll(ctx, r.shared[client%len(r.shared)], client)
	}
	s, err := r.contestant.Dial(ctx, client)
	if err != nil {
		return err
	}
	defer s.Close()
	return r.submitAll(ctx, s, client)
}

func (r *networkRun) submitAll(ctx context.Context, s submitter, client int) error {
	random := rand.New(rand.NewPCG(uint64(client), 1))
	for n := 0; ; n += r.batchRows {
		due := r.started
		if r.perSecond > 0 { // stagger the clients
			due = due.Add(time.Duration(float64(n*r.clients+client*r.batchRows) / r.perSecond * float64(time.Second)))
			if err := benchrun.WaitUntil(ctx, due); err != nil {
				return err
			}
		}
		if err := r.acquireSlots(ctx, client, r.batchRows); err != nil {
			return err
		}
		if r.perSecond == 0 {
			due = time.Now()
		}
		if due.After(r.end) {
			break
		}
		if err := r.submit(ctx, s, client, n, due, random); err != nil {
			return err
		}
	}
	return r.acquireSlots(ctx, client, r.maxInFlight-r.batchRows)
}

// submit submits new rows, and records when they were due.
func (r *networkRun) submit(ctx context.Context, s submitter, client, n int, due time.Time, random *rand.Rand) error {
	rows, taken := make([]networkRow, r.batchRows), make([]submission, r.batchRows)
	for i := range rows {
		rows[i], taken[i] = r.row(client, n+i, random), submission{client: client, due: due}
	}
	r.mu.Lock()
	for i := range rows {
		r.rows[rows[i].key] = &taken[i] // first, since a row can be final before its acknowledgement
	}
	r.mu.Unlock()
	return submit(ctx, s, rows)
}

// acquireSlots waits until the client may have that many more rows in flight.
func (r *networkRun) acquireSlots(ctx context.Context, client, rows int) error {
	for range rows {
		select {
		case r.inFlight[client] <- struct{}{}:
		case <-ctx.Done():
			return fmt.Errorf("%d rows of client %d are not final: %w", len(r.inFlight[client]), client, ctx.Err())
		}
	}
	return nil
}

// submit submits rows, and retries while the validator is busy. Between attempts it waits as long as the
// validator asks.
func submit(ctx context.Context, s submitter, rows []networkRow) error {
	for {
		err := s.Submit(ctx, rows)
		if !errors.Is(err, errBusy) {
			return err
		}
		if err := benchrun.WaitUntil(ctx, time.Now().Add(max(busyWait, mempool.RetryAfter(err)))); err != nil {
			return err
		}
	}
}

// row returns a row whose key is unique across loads and clients, and whose value hardly compresses.
func (r *networkRun) row(client, n int, random *rand.Rand) networkRow {
	const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789--"
	key := fmt.Sprintf("%x-%d-%d", r.started.UnixMilli(), client, n)
	value := make([]byte, r.rowBytes-len(key)-1)
	for i := range value {
		value[i] = letters[random.IntN(len(letters))]
	}
	return networkRow{key: key, value: string(value)}
}

// watch records which rows become final, until ctx is done.
func (r *networkRun) watch(ctx context.Context) error {
	for {
		blocks, err := r.contestant.Final(ctx, r.height)
		if err != nil {
			return err
		}
		r.mu.Lock()
		for _, block := range blocks {
			r.height = block.height
			if len(block.keys) > 0 {
				r.blocks = append(r.blocks, block)
			}
			for _, key := range block.keys {
				if s := r.rows[key]; s != nil && s.final.IsZero() {
					s.final = block.final
					<-r.inFlight[s.client]
				}
			}
		}
		r.mu.Unlock()
	}
}

// figures computes the latencies and the throughput of the period after the warm-up.
func (r *networkRun) figures() networkFigures {
	f := networkFigures{}
	var final []time.Duration
	for _, s := range r.rows {
		if s.due.Before(r.begin) {
			continue
		}
		final = append(final, s.final.Sub(s.due))
	}
	f.final = latenciesOf(final)

	// Blocks may be large and few, so the rate is measured between two blocks and not over the load's
	// duration. If nothing became final in that time, the next final blocks count.
	first, last := r.started, r.started
	rows := 0
	for _, block := range r.blocks {
		switch {
		case block.final.After(r.end) && rows > 0 && block.final.After(last):
			continue
		case block.final.Before(r.begin):
			first = block.final
			continue
		}
		rows, last = rows+len(block.keys), block.final
	}
	if rows > 0 {
		f.perSecond = float64(rows) / last.Sub(first).Seconds()
	}
	return f
}

// usage returns the total processor time of the processes, and the sum of their peak resident sets.
func usage(processes []int) (busy time.Duration, rssBytes int64, err error) {
	const tick = 10 * time.Millisecond // USER_HZ
	for _, p := range processes {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p))
		if err != nil {
			return 0, 0, err
		}
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p))
		if err != nil {
			return 0, 0, err
		}
		_, rest, _ := strings.Cut(string(stat), ") ")
		fields := strings.Fields(rest)              // starts with field 3 of stat
		for _, field := range fields[14-3 : 18-3] { // includes the children that have ended
			ticks, err := strconv.ParseInt(field, 10, 64)
			if err != nil {
				return 0, 0, err
			}
			busy += time.Duration(ticks) * tick
		}
		_, rest, isAlive := strings.Cut(string(status), "VmHWM:")
		if !isAlive {
			continue
		}
		kilobytes, err := strconv.ParseInt(strings.Fields(rest)[0], 10, 64)
		if err != nil {
			return 0, 0, err
		}
		rssBytes += kilobytes << 10
	}
	return busy, rssBytes, nil
}
