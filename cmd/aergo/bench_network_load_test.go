package main_test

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

	"aergo/consensus/directory"
	"aergo/ops/mempool"
)

var (
	networkTime = flag.Duration("network-time", 15*time.Second, "how long BenchmarkNetwork measures each load")
	onlyLoad    = flag.String("network-load", "", "the one load that BenchmarkNetwork measures; empty for all")
	onlyEngine  = flag.String("engine", "", "the one engine that BenchmarkNetwork and TestNetworkFaults run; empty for all")
)

// networkWarmUp returns how long a load runs before it is measured.
func networkWarmUp() time.Duration { return *networkTime / 5 }

// networkEngines returns the engines that are asked for, of those that survive the loss of a delegate.
func networkEngines() []string {
	return slices.DeleteFunc(directory.Engines(), func(name string) bool {
		return name == directory.Solo || *onlyEngine != "" && name != *onlyEngine
	})
}

const (
	networkValidators = 4
	networkRowBytes   = 250 // key, value and what is between them

	networkDrains = time.Minute // at most, until all that was taken is final

	busyWait = 5 * time.Millisecond

	allLoad      = "all it takes"
	steadyLoad   = "200 a second"
	batchLoad    = "all it takes, 100 a signature"
	rowsTogether = 100 // in a batch
)

// networkLoad is what clients do to a network.
type networkLoad struct {
	name      string
	clients   int
	open      int     // rows of each client that may be under way, from submitting until they are final
	perSecond float64 // rows of all clients; 0 is as many as open allows
	rowBytes  int
	together  int           // rows that a client submits at once
	gathered  bool          // the rows of all clients of a validator are signed together
	lasts     time.Duration // after warming up
}

// networkLoads are the loads that every contestant is measured with.
func networkLoads() []networkLoad {
	return []networkLoad{
		{name: allLoad, clients: 32, open: 300, rowBytes: networkRowBytes, together: 1, lasts: *networkTime},
		{name: steadyLoad, clients: 16, open: 100, perSecond: 200, rowBytes: networkRowBytes, together: 1, lasts: *networkTime},
		{name: "one at a time", clients: 1, open: 1, rowBytes: networkRowBytes, together: 1, lasts: *networkTime},
	}
}

// networkFigures are what came of a load.
type networkFigures struct {
	contestant, load          string
	perSecond                 float64 // rows in final blocks
	blocks                    int     // that had any
	answered, included, final latencies
	processors                float64 // busy, of all validators together
	rowMillis                 float64 // their processor time for a row, from the first submission until all are final
	rssBytes                  int64   // largest resident sets, of all together, so far
	height                    uint64  // of the last final block
}

// latencies are those from the moment when a row was to be submitted.
type latencies struct{ median, p99 time.Duration }

func latenciesOf(all []time.Duration) latencies {
	if len(all) == 0 {
		return latencies{}
	}
	slices.Sort(all)
	at := func(share float64) time.Duration { return all[int(share*float64(len(all)-1))] }
	return latencies{median: at(0.5), p99: at(0.99)}
}

// submission is what became of a row, and when.
type submission struct {
	client                         int
	due, answered, included, final time.Time
}

// networkRun is one load on one contestant.
type networkRun struct {
	networkLoad
	contestant          contestant
	started, begin, end time.Time       // warming up, what counts, and its end
	underWay            []chan struct{} // by client, one element for each row

	mu     sync.Mutex
	height uint64                 // of the last final block
	rows   map[string]*submission // by key
	blocks []finalBlock           // with rows
}

// runNetwork puts a load on a contestant, whose blocks up to a height are of no interest. It fails
// if anything that was taken is not final in the end.
func runNetwork(b *testing.B, c contestant, l networkLoad, height uint64) networkFigures {
	now := time.Now()
	r := &networkRun{
		networkLoad: l, contestant: c, started: now, begin: now.Add(networkWarmUp()), height: height, rows: map[string]*submission{},
	}
	r.end = r.begin.Add(l.lasts)
	for range l.clients {
		r.underWay = append(r.underWay, make(chan struct{}, l.open))
	}
	ctx, stop := context.WithDeadline(b.Context(), r.end.Add(networkDrains))
	defer stop()
	fail := func(err error) {
		if err != nil {
			b.Fatalf("%s, %s: %v", c.Name(), l.name, err)
		}
	}
	busyFirst, _, err := usage(c.Processes())
	fail(err)

	failed := make(chan error, l.clients+1)
	go func() { failed <- r.watch(ctx) }()
	for client := range l.clients {
		go func() { failed <- r.client(ctx, client) }()
	}
	fail(waitUntil(ctx, r.begin))
	busy, _, err := usage(c.Processes())
	fail(err)
	fail(waitUntil(ctx, r.end))
	busyThen, rssBytes, err := usage(c.Processes())
	fail(err)
	for range l.clients {
		fail(<-failed)
	}
	stop()
	<-failed
	busyLast, _, err := usage(c.Processes())
	fail(err)

	f := r.figures()
	f.rowMillis = millis(busyLast-busyFirst) / float64(len(r.rows))
	f.processors, f.rssBytes = (busyThen-busy).Seconds()/l.lasts.Seconds(), rssBytes
	return f
}

// client submits rows until the load ends, and returns when all of them are final.
func (r *networkRun) client(ctx context.Context, client int) error {
	s, err := r.contestant.Dial(ctx, client)
	if err != nil {
		return err
	}
	defer s.Close()
	random := rand.New(rand.NewPCG(uint64(client), 1))
	for n := 0; ; n += r.together {
		due := r.started
		if r.perSecond > 0 { // clients take turns
			due = due.Add(time.Duration(float64(n*r.clients+client*r.together) / r.perSecond * float64(time.Second)))
			if err := waitUntil(ctx, due); err != nil {
				return err
			}
		}
		if err := r.enter(ctx, client, r.together); err != nil {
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
	return r.enter(ctx, client, r.open-r.together)
}

// submit submits new rows, and notes when they were due and answered for.
func (r *networkRun) submit(ctx context.Context, s submitter, client, n int, due time.Time, random *rand.Rand) error {
	rows, taken := make([]networkRow, r.together), make([]submission, r.together)
	for i := range rows {
		rows[i], taken[i] = r.row(client, n+i, random), submission{client: client, due: due}
	}
	r.mu.Lock()
	for i := range rows {
		r.rows[rows[i].key] = &taken[i] // before they are submitted: they may be final before that is answered
	}
	r.mu.Unlock()
	if err := submit(ctx, s, rows); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range taken {
		taken[i].answered = time.Now()
	}
	return nil
}

// enter waits until a client may have so many more rows under way.
func (r *networkRun) enter(ctx context.Context, client, rows int) error {
	for range rows {
		select {
		case r.underWay[client] <- struct{}{}:
		case <-ctx.Done():
			return fmt.Errorf("%d rows of client %d are not final: %w", len(r.underWay[client]), client, ctx.Err())
		}
	}
	return nil
}

// submit submits rows until they are taken, and waits in between as long as it is told to.
func submit(ctx context.Context, s submitter, rows []networkRow) error {
	for {
		err := s.Submit(ctx, rows)
		if !errors.Is(err, errBusy) {
			return err
		}
		if err := waitUntil(ctx, time.Now().Add(max(busyWait, mempool.RetryAfter(err)))); err != nil {
			return err
		}
	}
}

// waitUntil keeps the pace of a load.
func waitUntil(ctx context.Context, moment time.Time) error {
	select {
	case <-time.After(time.Until(moment)):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// row makes a row that no other load and client makes, of bytes that hardly compress.
func (r *networkRun) row(client, n int, random *rand.Rand) networkRow {
	const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789--"
	key := fmt.Sprintf("%x-%d-%d", r.started.UnixMilli(), client, n)
	value := make([]byte, r.rowBytes-len(key)-1)
	for i := range value {
		value[i] = letters[random.IntN(len(letters))]
	}
	return networkRow{key: key, value: string(value)}
}

// watch notes what is final, until ctx ends.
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
					s.included, s.final = block.included, block.final
					<-r.underWay[s.client]
				}
			}
		}
		r.mu.Unlock()
	}
}

// figures counts what was submitted, and what became final, after warming up.
func (r *networkRun) figures() networkFigures {
	f := networkFigures{contestant: r.contestant.Name(), load: r.name, height: r.height}
	var answered, included, final []time.Duration
	for _, s := range r.rows {
		if s.due.Before(r.begin) {
			continue
		}
		answered = append(answered, s.answered.Sub(s.due))
		included = append(included, s.included.Sub(s.due))
		final = append(final, s.final.Sub(s.due))
	}
	f.answered, f.included, f.final = latenciesOf(answered), latenciesOf(included), latenciesOf(final)

	// Blocks may be large and few: the rate is that from one block to another, and not of the load's time.
	first, last := r.started, r.started
	rows := 0
	for _, block := range r.blocks {
		switch {
		case block.final.After(r.end):
			continue
		case block.final.Before(r.begin):
			first = block.final
			continue
		}
		rows, last = rows+len(block.keys), block.final
		f.blocks++
	}
	if rows > 0 {
		f.perSecond = float64(rows) / last.Sub(first).Seconds()
	}
	return f
}

// usage returns the processor time that processes have used, and the sum of their largest
// resident sets.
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
		fields := strings.Fields(rest) // from the third on
		for _, field := range fields[14-3 : 16-3] {
			ticks, err := strconv.ParseInt(field, 10, 64)
			if err != nil {
				return 0, 0, err
			}
			busy += time.Duration(ticks) * tick
		}
		_, rest, _ = strings.Cut(string(status), "VmHWM:")
		kilobytes, err := strconv.ParseInt(strings.Fields(rest)[0], 10, 64)
		if err != nil {
			return 0, 0, err
		}
		rssBytes += kilobytes << 10
	}
	return busy, rssBytes, nil
}
