package main_test

import (
	"context"
	"errors"
	"testing"
	"time"
)

// contestant is a network of validators, each a process on this machine. What it agrees on are
// new rows of a key and a value.
type contestant interface {
	Name() string
	// Processes returns the process id of each validator.
	Processes() []int
	// Dial connects a client, each to the next validator. It may be called at any time.
	Dial(ctx context.Context, client int) (submitter, error)
	// Final returns all blocks above a height that are final, lowest first, and waits until there
	// is one. One goroutine asks again and again while there is a load.
	Final(ctx context.Context, above uint64) ([]finalBlock, error)
}

// submitter is a client's connection, with one call at a time.
type submitter interface {
	// Submit returns when a validator has answered for rows: with a receipt, or with a place among
	// those that wait for a block. It fails with errBusy if they were not taken for now.
	Submit(ctx context.Context, rows []networkRow) error
	Close() error
}

// errBusy is what a submitter says whose validator has no room for rows, and wants them again.
var errBusy = errors.New("validator is busy")

// networkRow is one new row. Keys are unique; keys and values are of letters, digits and hyphens.
type networkRow struct{ key, value string }

// finalBlock is a block that is never taken back.
type finalBlock struct {
	height   uint64
	included time.Time // when the first validator had it in its chain
	final    time.Time // when that validator knew it to be final; the same where blocks are final at once
	keys     []string  // of its rows
}

// BenchmarkNetwork measures aergo's network of four delegates beside four validators of CometBFT,
// in one run and with the same loads; how fast a node catches up that joins; and what agreeing
// costs with more delegates. The outcome is a page on standard output, and in the file that
// AERGO_NETWORK_REPORT names. The first time it builds CometBFT, which takes minutes; then all of it
// takes twelve, or five with -network-time 5s. Nothing of CometBFT is in go.mod.
//
//	go test -run '^$' -bench 'Network$' -benchtime 1x -timeout 60m ./cmd/aergo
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

// BenchmarkNetworkPeer measures the network that aergo's own is compared with, alone.
func BenchmarkNetworkPeer(b *testing.B) {
	program := buildComet(b)
	for b.Loop() {
		r := newNetworkReport()
		r.measurePeer(b, program)
		r.print(b)
	}
}

// BenchmarkNetworkOwn measures aergo's own network, alone.
func BenchmarkNetworkOwn(b *testing.B) {
	program := buildAergo(b)
	for b.Loop() {
		r := newNetworkReport()
		r.measureOwn(b, program)
		r.print(b)
	}
}

// measurePeer measures four validators of CometBFT and its key-value application, with its own
// settings and with better ones.
func (r *networkReport) measurePeer(b *testing.B, program string) {
	for _, settings := range []cometSettings{cometDefaults(), cometTuned()} {
		c := startComet(b, program, networkValidators, settings)
		r.measure(b, c, networkLoads())
		c.Stop()
	}
}

// measureOwn measures four daemons of aergo, with each engine: with a signature for each row, with
// one for a hundred, and with rows that are gathered. Then a fifth joins the first network, and the leader is
// killed.
func (r *networkReport) measureOwn(b *testing.B, program string) {
	for _, engine := range networkEngines() {
		for _, settings := range settingsOf(engine) {
			l := startLeague(b, program, networkValidators, settings)
			r.measure(b, l, append(networkLoads(), togetherLoad(), gatheringLoad()))
			if r.joined == nil && *onlyLoad == "" {
				r.joined = l.join(b, program)
			}
			if d := l.killLeader(b); d != nil {
				r.died = append(r.died, d)
			}
			l.Stop()
		}
	}
}
