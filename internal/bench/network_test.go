package bench

import (
	"context"
	"errors"
	"testing"
	"time"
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
	height   uint64
	included time.Time // when the first validator added it to its chain
	final    time.Time // when that validator saw it final; equals included with instant finality
	keys     []string  // keys of its rows
}

// BenchmarkNetwork compares a network of four aergo delegates with four CometBFT validators, in one run and
// under the same loads. It also measures how fast a joining node catches up, and how the cost of consensus
// grows with the number of delegates.
//
// The report goes to standard output, and to the file that AERGO_NETWORK_REPORT names. The first run builds
// CometBFT, which takes minutes. After that a run takes twelve minutes, or five with -network-time 5s.
// CometBFT is not a dependency in go.mod.
//
//	go test -run '^$' -bench 'Network$' -benchtime 1x -timeout 60m ./internal/bench
func BenchmarkNetwork(b *testing.B) {
	program, peer := buildAergo(b), buildComet(b)
	for b.Loop() {
		r := newNetworkReport()
		r.measureProcessorTime(b, program, peer)
		r.measureOwn(b, program)
		r.measurePeer(b, peer)
		for _, n := range agreementSizes() {
			r.costs = append(r.costs, measureAgreement(b, n))
		}
		r.print(b)
	}
}

// BenchmarkNetworkPeer measures only CometBFT, the network with which aergo is compared.
func BenchmarkNetworkPeer(b *testing.B) {
	program := buildComet(b)
	for b.Loop() {
		r := newNetworkReport()
		r.measurePeer(b, program)
		r.print(b)
	}
}

// BenchmarkNetworkOwn measures only aergo's network.
func BenchmarkNetworkOwn(b *testing.B) {
	program := buildAergo(b)
	for b.Loop() {
		r := newNetworkReport()
		r.measureOwn(b, program)
		r.print(b)
	}
}

// measurePeer measures four CometBFT validators with the key-value application, with default and with tuned
// settings.
func (r *networkReport) measurePeer(b *testing.B, program string) {
	for _, settings := range []cometSettings{cometDefaults(), cometTuned()} {
		c := startComet(b, program, networkValidators, settings)
		r.measure(b, c, networkLoads())
		c.Stop()
	}
}

// measureOwn measures four aergo daemons with each engine: with a signature for each row, with a signature
// for a hundred rows, and with gathered rows. It then kills each network's leader. Before that, a fifth node
// joins the first network.
func (r *networkReport) measureOwn(b *testing.B, program string) {
	for _, engine := range NetworkEngines() {
		for _, settings := range settingsOf(engine) {
			l := startCluster(b, program, networkValidators, settings)
			r.measure(b, l, append(networkLoads(), batchedLoad(), gatheringLoad()))
			if r.joined == nil && *onlyLoad == "" {
				r.joined = l.join(b, program)
			}
			if d := l.killLeader(b); d != nil {
				r.failovers = append(r.failovers, d)
			}
			l.Stop()
		}
	}
}
