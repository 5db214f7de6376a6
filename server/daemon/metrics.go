package daemon

import (
	"context"
	"errors"
	"maps"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"aergo/net/monitor"
	"aergo/net/transfer"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/server/daemon/service"
)

// metrics holds a daemon's Prometheus metrics, in a registry of their own.
type metrics struct {
	registry      *prometheus.Registry
	conversations *prometheus.HistogramVec // duration in seconds, by outcome
	merges        *prometheus.HistogramVec // duration in seconds, by outcome
	calls         *prometheus.HistogramVec // duration in seconds, by verb and outcome
	requests      *prometheus.HistogramVec // duration in seconds, by route and status
	submissions   *prometheus.HistogramVec // seconds until the receipt, by outcome
	statements    *prometheus.HistogramVec // duration in seconds, by verb and SQLSTATE
	sealed        prometheus.Counter
	bytes         *prometheus.CounterVec // by direction
	denials       *prometheus.CounterVec // by verb
	panics        prometheus.Counter
}

func newMetrics(d *Daemon) *metrics {
	registry := prometheus.NewRegistry()
	buckets := prometheus.ExponentialBuckets(0.001, 2, 18) // 1 ms to 131 s
	seconds := func(name, help string, labels ...string) *prometheus.HistogramVec {
		return promauto.With(registry).NewHistogramVec(prometheus.HistogramOpts{Name: name, Help: help, Buckets: buckets}, labels)
	}
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return promauto.With(registry).NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, labels)
	}
	m := &metrics{
		registry:      registry,
		conversations: seconds("aergo_conversation_seconds", "Duration of connections from peers, by outcome.", "outcome"),
		merges:        seconds("aergo_merge_seconds", "Duration of merges of pushes, by outcome.", "outcome"),
		calls:         seconds("aergo_call_seconds", "Calls from commands on this machine, by verb and outcome.", "verb", "outcome"),
		requests:      seconds("aergo_request_seconds", "HTTP requests, by route and status.", "route", "status"),
		submissions:   seconds("aergo_submission_seconds", "Time from a submission to its receipt, by outcome.", "outcome"),
		statements:    seconds("aergo_postgres_seconds", "Postgres logins and statements, by verb and SQLSTATE.", "verb", "outcome"),
		sealed:        counter("aergo_sealed_batches_total", "Submitted batches that have been committed.").WithLabelValues(),
		bytes:         counter("aergo_transfer_bytes_total", "Bytes exchanged with peers, by direction.", "direction"),
		denials:       counter("aergo_denials_total", "Requests that were denied, by verb.", "verb"),
		panics:        counter("aergo_panics_total", "Peer connections ended by an internal error.").WithLabelValues(),
	}

	gauge := func(name, help string, value func() int) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 { return float64(value()) })
	}
	m.registry.MustRegister(
		gauge("aergo_peers", "Peers that are connected.", func() int { return len(d.peers.Peers()) }),
		gauge("aergo_peers_relayed", "Peers that are connected only through a relay.", func() int { return d.peers.RelayedPeers() }),
		gauge("aergo_conversations", "Peer requests in progress.", func() int { return int(d.activeConversations.Load()) }),
		gauge("aergo_postgres_connections", "Postgres clients that are logged in.", d.postgresConnections),
		gauge("aergo_merging", "Merges in progress or waiting.", func() int { return int(d.activeMerges.Load()) }),
		gauge("aergo_open_repositories", "Repositories that are open.", func() int { return len(d.repositories.Open()) }),
		monitor.Measure(d.measureLedgers), monitor.Collector(d.networkSamples),
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if d.workers != nil {
		m.registry.MustRegister(d.workers)
	}
	for _, each := range d.opts.Settings.Services {
		if own, ok := each.(service.Measured); ok {
			m.registry.MustRegister(monitor.Measure(own.Measure))
		}
	}
	return m
}

// report adds the duration and the traffic of a finished transfer session to the metrics.
func (m *metrics) report(r transfer.Report) {
	m.conversations.WithLabelValues(outcomeLabel(r.Err)).Observe(r.Elapsed.Seconds())
	m.bytes.WithLabelValues("sent").Add(float64(r.Traffic.Sent))
	m.bytes.WithLabelValues("received").Add(float64(r.Traffic.Received))
}

// outcomeLabel returns the metric label for the result of a request.
func outcomeLabel(err error) string {
	for _, o := range []struct {
		is   error
		word string
	}{
		{transfer.ErrDenied, "denied"}, {transfer.ErrBusy, "busy"}, {transfer.ErrTooLarge, "too-large"}, {transfer.ErrProtocol, "protocol"},
		{transfer.ErrCut, "cut"}, {context.Canceled, "stopped"}, {repo.ErrNoRepository, "no-repository"}, {repo.ErrConflict, "conflict"},
		{mempool.ErrBusy, "busy"}, {plumbing.ErrQuota, "quota"},
	} {
		if errors.Is(err, o.is) {
			return o.word
		}
	}
	if err != nil {
		return "error"
	}
	return "ok"
}

// collectTimeout limits the time that one scrape spends reading repositories.
const collectTimeout = 5 * time.Second

// measureLedgers reports the state of the open repositories.
func (d *Daemon) measureLedgers(to monitor.Scrape) {
	ctx, cancel := context.WithTimeout(context.Background(), collectTimeout)
	defer cancel()
	for _, name := range d.repositories.Open() {
		if err := d.repositories.Use(ctx, name, func(r *repo.Repo) error { return measureLedger(ctx, to, name, r) }); err != nil {
			d.log.Debug("metrics", "repository", name, "error", err)
		}
	}
}

func measureLedger(ctx context.Context, to monitor.Scrape, name string, r *repo.Repo) error {
	branches, _, err := r.Branches(ctx)
	if err != nil {
		return err
	}
	for _, b := range branches {
		head, err := r.Resolve(ctx, b.Head.String())
		if err != nil {
			return err
		}
		to.Gauge("aergo_branch_height", "Height of each branch of the open repositories.", float64(head.Height),
			"repository", name, "branch", string(b.Name))
	}
	st, err := r.Status(ctx)
	if err != nil {
		return err
	}
	pools := map[ref.Name]uint64{st.Branch: st.Pending}
	maps.Copy(pools, st.Others)
	delete(pools, "") // a tag is checked out
	for branch, n := range pools {
		to.Gauge("aergo_pool_transactions", "Uncommitted transactions on each branch.", float64(n), "repository", name, "branch", string(branch))
	}
	return nil
}
