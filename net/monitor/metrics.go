package monitor

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"aergo/ops/admin"
)

// Collector returns a Prometheus collector for the metrics of networks. samples returns the latest sample of
// each network, by repository name.
func Collector(samples func() map[string]Sample) Measure {
	return func(e Scrape) {
		for name, s := range samples() {
			e.prefix, e.labels = "aergo_network_", []string{"repository", name}
			e.verdict(admin.HealthOf(s.Info))
			if s.Info.Running {
				e.chain(s)
				e.queue(s)
				e.pipeline(s)
			}
		}
	}
}

// Measure is a prometheus.Collector of the values that the function gives to each scrape.
type Measure func(Scrape)

// Describe implements prometheus.Collector. It sends no descriptors, which marks the collector as one whose
// metrics vary over time.
func (Measure) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (m Measure) Collect(to chan<- prometheus.Metric) { m(Scrape{to: to}) }

// Scrape takes the present values of metrics. Labels are given as pairs of a name and a value.
type Scrape struct {
	to     chan<- prometheus.Metric
	prefix string   // of every name
	labels []string // of every metric
}

func (e Scrape) verdict(v admin.Health) {
	e.Gauge("healthy", "1 if submissions to this node can become final, else 0.", boolToFloat(v.Green()))
	for _, state := range admin.HealthStates() {
		e.Gauge("state", "1 for the network's current state, else 0.", boolToFloat(v.State == state), "state", string(state))
	}
}

func (e Scrape) chain(s Sample) {
	n := s.Info
	e.Gauge("accepted_height", "Height of the newest accepted block of the delegates' chain.", float64(n.Height))
	e.Gauge("final_height", "Height of the newest final block of the delegates' chain.", float64(n.Final))
	e.Counter("reorganisations_total", "Times that this node abandoned accepted blocks for another fork.", float64(n.Reorganisations))

	present, seats, needed := n.Presence()
	e.Gauge("delegates", "Elected delegates.", float64(seats))
	e.Gauge("delegates_present", "Delegates that this node can reach and that can sign, including itself.", float64(present))
	e.Gauge("delegates_needed", "Delegates needed to make a block final.", float64(needed))

	emitted := map[string]bool{} // an identity has two seats while its key is replaced
	for _, d := range n.Delegates {
		if name := d.Label(); d.Sits && !emitted[name] {
			emitted[name] = true
			e.Gauge("delegate_present", "1 if this node can reach the delegate, else 0.", boolToFloat(n.Reaches(d)), "delegate", name)
			e.Counter("missed_turns_total", "Turns that a delegate has missed since all delegates were first online.", float64(d.Lost), "delegate", name)
			votes := n.Reaches(d) && admin.NodeOf(n, d.Name).Silence == ""
			e.Gauge("delegate_voting", "1 if the delegate is present and takes part in blocks, else 0.", boolToFloat(votes), "delegate", name)
		}
	}

	for _, p := range admin.ReportingNodes(n) {
		e.Gauge("clock_offset_seconds", "How far a node's clock is ahead of the median of all.", p.ClockOffset.Seconds(), "node", p.Name)
		if !p.LastVote.IsZero() {
			e.Gauge("last_vote_timestamp_seconds", "When a node last voted, by this node's clock.", float64(p.LastVote.Unix()), "node", p.Name)
		}
	}
}

func (e Scrape) queue(s Sample) {
	q := s.Info.Queue
	e.Gauge("queue_transactions", "Transactions that this node has accepted and that are not final.", float64(q.Transactions))
	e.Gauge("queue_limit_transactions", "Queue size above which submissions must wait.", float64(q.Limit))
	e.Gauge("relayed_transactions", "Transactions that other nodes have accepted and that may need a block of this one.", float64(q.Relayed))
	e.Gauge("queue_changes", "Pushes, merges and Directory changes queued at this node.", float64(q.Changes))
	e.Gauge("final_transactions_per_second", "Recent rate at which this node's queued transactions became final.", q.Rate)
	e.Gauge("stalled_seconds",
		"Time for which work has been queued without becoming final, although enough delegates are online.", q.Stalled.Seconds())
	e.Counter("busy_total", "Submissions that were told to wait.", float64(s.Flow.Busy))
	e.Gauge("foreign_signers", "Writers who last signed on a commit that this node lacks.", float64(len(s.Info.ForeignSigners)))

	const help = "Receipts of this node, by outcome in the final block: kept, changed or refused."
	e.Counter("receipts_total", help, float64(s.Flow.Kept), "outcome", "kept")
	e.Counter("receipts_total", help, float64(s.Flow.Changed), "outcome", "changed")
	e.Counter("receipts_total", help, float64(s.Flow.Refused), "outcome", "refused")
}

func (e Scrape) pipeline(s Sample) {
	for _, r := range s.Stages {
		stage := r.Stage.String()
		e.Gauge("stage_active", "Jobs in each stage of the pipeline.", float64(r.Active), "stage", stage)
		e.Counter("stage_runs_total", "Jobs that have finished each stage of the pipeline.", float64(r.Done), "stage", stage)
		e.Counter("stage_seconds_total", "Time that jobs have spent in each stage of the pipeline.", r.Took.Seconds(), "stage", stage)
	}

	e.Gauge("engine_inputs", "Messages and results queued for the consensus engine.", float64(s.Inputs))
	e.Gauge("worker_tasks", "Blocks queued to be produced, executed or committed.", float64(s.Tasks))
}

// Gauge reports a value that can rise and fall.
func (e Scrape) Gauge(name, help string, value float64, labels ...string) {
	e.emit(prometheus.GaugeValue, name, help, value, labels)
}

// Counter reports a value that only rises.
func (e Scrape) Counter(name, help string, value float64, labels ...string) {
	e.emit(prometheus.CounterValue, name, help, value, labels)
}

func (e Scrape) emit(kind prometheus.ValueType, name, help string, value float64, pairs []string) {
	labels := prometheus.Labels{}
	for pair := range slices.Chunk(slices.Concat(e.labels, pairs), 2) {
		labels[pair[0]] = pair[1]
	}

	desc := prometheus.NewDesc(e.prefix+name, help, nil, labels)
	metric, err := prometheus.NewConstMetric(desc, kind, value)
	if err != nil {
		metric = prometheus.NewInvalidMetric(desc, err)
	}
	e.to <- metric
}

func boolToFloat(is bool) float64 {
	if is {
		return 1
	}
	return 0
}
