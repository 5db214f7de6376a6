package bench

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/benchrun"
	"aergo/internal/test/must"
)

// contestant is a network under measurement. Its validators are processes on this machine, and they agree on
// new rows that each have a key and a value.
type contestant interface {
	Name() string
	// Processes returns the process id of each validator.
	Processes() []int
	// Dial connects a client. Clients are spread over the validators round-robin. It may be called at any
	// time.
	Dial(ctx context.Context, client int) (submitter, error)
	// DialShared connects to a validator for concurrent callers, whose rows travel together.
	DialShared(ctx context.Context, validator int) (submitter, error)
	// AllocatedBytes returns how much the validators have allocated so far, or 0 if they do not tell.
	AllocatedBytes(b *testing.B) float64
	// Stop kills all validators.
	Stop()
	// Final waits until there is a final block above the given height, and returns all such blocks, lowest
	// first. During a load, a single goroutine calls it in a loop.
	Final(ctx context.Context, above uint64) ([]finalBlock, error)
}

// submitter is a client's connection. Unless it is shared, it takes one call at a time.
type submitter interface {
	// Submit returns when a validator has acknowledged the rows, either with a receipt or by queueing them
	// for a block. It returns errBusy if the caller should retry.
	Submit(ctx context.Context, rows []networkRow) error
	Close() error
}

// errBusy means that a validator has no capacity for the rows, which should be submitted again.
var errBusy = errors.New("validator is busy")

// networkRow is a new row. Keys are unique, and keys and values consist of letters, digits and hyphens.
type networkRow struct{ key, value string }

// finalBlock is a block that cannot be reverted.
type finalBlock struct {
	height uint64
	final  time.Time // when the first validator saw it final
	keys   []string  // keys of its rows
}

func (t *tableBench) measureNetworks() (method string) {
	saturated, steady := networkLoads()[0], networkLoads()[2]
	for _, engine := range benchrun.NetworkEngines() {
		loads := []networkLoad{saturated, steady}
		if engine == directory.Instant {
			loads = append(networkLoads()[:3], awaitingLoad(), batchedLoad(), gatheringLoad())
		}
		t.measureAergo(t.b, t.aergo.binary, settingsOf(engine), loads)
	}
	t.measureComet(t.b, cometDefaults(), []networkLoad{saturated, steady})
	t.measureComet(t.b, cometTuned(), networkLoads()[:3])
	return fmt.Sprintf(`%d validators and their clients share the machine. Each load submits rows of %d bytes to a new network for %s,
after a warm-up of %s. aergo's clients sign each row, unless the line says otherwise, and all validators verify it. CometBFT runs its
key-value application on unsigned rows, with [two settings](../internal/bench/comet_test.go). %d callers saturate a network through one
connection for each validator; concurrent calls share a request, in CometBFT a JSON-RPC batch. Gathered rows
[share a signature](reference/go.md#single-rows). Processor time and memory are sums over the validators.`,
		networkValidators, networkRowBytes, *networkTime, networkWarmUp(), saturated.clients)
}

// BenchmarkNetwork prints every load on every engine, the time for a node to join, and the stall after the
// leader's death. -engine and -network-load narrow it.
func BenchmarkNetwork(b *testing.B) {
	program, r := buildAergo(b), newResults()
	for _, engine := range benchrun.NetworkEngines() {
		r.measureAergo(b, program, settingsOf(engine), append(networkLoads(), awaitingLoad(), batchedLoad(), gatheringLoad()))
		if *onlyLoad == "" {
			l := startCluster(b, program, networkValidators, settingsOf(engine))
			runNetwork(b, l, networkLoads()[0]) // the history that the node joins
			l.join(b, program)
			l.killLeader(b)
			l.Stop()
		}
	}
	r.measureComet(b, cometDefaults(), networkLoads())
	r.measureComet(b, cometTuned(), networkLoads())
	fmt.Print(r.markdown(r.jobs))
}

func (r *results) measureAergo(b *testing.B, program string, settings aergoSettings, loads []networkLoad) {
	r.measureLoads(b, settings.name(), loads, func(l networkLoad) contestant {
		c := startCluster(b, program, networkValidators, settings)
		c.awaits = l.awaits
		if l.gathered {
			return c.withGatherers(b)
		}
		return c
	})
}

// measureComet measures CometBFT, if it is installed.
func (r *results) measureComet(b *testing.B, settings cometSettings, loads []networkLoad) {
	if program := findComet().binary; program != "" {
		r.measureLoads(b, settings.name, loads, func(networkLoad) contestant { return startComet(b, program, networkValidators, settings) })
	}
}

// measureLoads puts each load on a new network, so that none inherits the data or the memory of another.
func (r *results) measureLoads(b *testing.B, name string, loads []networkLoad, start func(networkLoad) contestant) {
	wanted, err := regexp.Compile(*onlyLoad)
	must.Do(b, err)
	for _, l := range loads {
		job := name + ": " + l.name
		if !wanted.MatchString(job) {
			continue
		}
		c := start(l)
		before := c.AllocatedBytes(b)
		f := runNetwork(b, c, l)
		allocated := c.AllocatedBytes(b) - before
		c.Stop()
		if f.perSecond == 0 {
			b.Fatalf("%s: no block with rows in %s", job, l.duration)
		}

		r.addFigure("rows a second", job, f.perSecond)
		r.addFigure("median ms until final", job, millis(f.final.median))
		r.addFigure("p99", job, millis(f.final.p99))
		r.addFigure("processor ms a row", job, f.rowMillis)
		r.addFigure("MiB", job, mebi(f.rssBytes))
		if allocated > 0 {
			r.addFigure("kB allocated a row", job, allocated/1000/float64(f.rows))
		}
	}
}
