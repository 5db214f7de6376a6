package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/benchrun"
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
	// Final waits until there is a final block above the given height, and returns all such blocks, lowest
	// first. During a load, a single goroutine calls it in a loop.
	Final(ctx context.Context, above uint64) ([]finalBlock, error)
}

// submitter is a client's connection, with one call at a time.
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
	loads := networkLoads()[:2]
	for _, engine := range benchrun.NetworkEngines() {
		l := startCluster(t.b, t.aergo.binary, networkValidators, settingsOf(engine))
		if engine == directory.Instant {
			t.measureLoads(t.b, l, slices.Concat(loads, []networkLoad{batchedLoad(), gatheringLoad()}))
		} else {
			t.measureLoads(t.b, l, loads)
		}
		l.Stop()
	}
	t.measureComet(t.b, loads)
	return fmt.Sprintf(`%d validators and their clients share the machine. Each load submits new rows of %d bytes for %s, after a warm-up of %s.
Each row is a request, which aergo's clients sign and CometBFT's do not. Gathered rows go through
[a client that batches them](reference/go.md#single-rows). CometBFT runs its key-value application, with
[two settings](../internal/bench/comet_test.go). Processor time and memory are sums over the validators.
A daemon sorts its small packs meanwhile, and holds writes back while it stores them.`,
		networkValidators, networkRowBytes, *networkTime, networkWarmUp())
}

// BenchmarkNetwork prints every load on every engine, the time for a node to join, and the stall after the
// leader's death. -engine and -network-load narrow it.
func BenchmarkNetwork(b *testing.B) {
	program, r := buildAergo(b), newResults()
	for _, engine := range benchrun.NetworkEngines() {
		l := startCluster(b, program, networkValidators, settingsOf(engine))
		r.measureLoads(b, l, append(networkLoads(), batchedLoad(), gatheringLoad()))
		if *onlyLoad == "" {
			l.join(b, program)
			l.killLeader(b)
		}
		l.Stop()
	}
	r.measureComet(b, networkLoads())
	fmt.Print(r.markdown(r.jobs))
}

// measureComet measures CometBFT, if it is installed.
func (r *results) measureComet(b *testing.B, loads []networkLoad) {
	program := findComet().binary
	if program == "" {
		return
	}
	for _, settings := range []cometSettings{cometDefaults(), cometTuned()} {
		c := startComet(b, program, networkValidators, settings)
		r.measureLoads(b, c, loads)
		c.Stop()
	}
}

// measureLoads puts loads on a contestant, one after the other.
func (r *results) measureLoads(b *testing.B, c contestant, loads []networkLoad) {
	var height uint64
	for _, l := range loads {
		if *onlyLoad != "" && l.name != *onlyLoad {
			continue
		}
		through := c
		if own, ok := c.(*cluster); ok && l.gathered {
			through = own.withGatherers(b)
		}
		f, job := runNetwork(b, through, l, height), c.Name()+": "+l.name
		if f.perSecond == 0 {
			b.Fatalf("%s: no block with rows in %s", job, l.duration)
		}

		height = f.height
		r.addFigure("rows a second", job, f.perSecond)
		r.addFigure("median ms until final", job, millis(f.final.median))
		r.addFigure("p99", job, millis(f.final.p99))
		r.addFigure("processor ms a row", job, f.rowMillis)
		r.addFigure("MiB", job, mebi(f.rssBytes))
	}
}
