package monitor

import (
	"github.com/prometheus/client_golang/prometheus"

	"aergo/ops/admin"
)

// Collector returns a Prometheus collector for the metrics of networks. samples returns the latest sample of
// each network, by repository name.
func Collector(samples func() map[string]Sample) prometheus.Collector { return collector(samples) }

type collector func() map[string]Sample

// Describe implements prometheus.Collector. It sends no descriptors, which marks the collector as one whose
// metrics vary over time.
func (collector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c collector) Collect(to chan<- prometheus.Metric) {
	for name, s := range c() {
		e := emitter{to: to, repository: name}
		e.verdict(admin.HealthOf(s.Info))
		if s.Info.Running {
			e.chain(s)
			e.queue(s)
			e.pipeline(s)
		}
	}
}

// emitter sends the metrics of one network.
type emitter struct {
	to         chan<- prometheus.Metric
	repository string
}

func (e emitter) verdict(v admin.Health) {
	e.gauge("healthy", "1 if submissions to this node can become final, else 0.", boolToFloat(v.Green()))
	for _, state := range admin.HealthStates() {
		e.gauge("state", "1 for the network's current state, else 0.", boolToFloat(v.State == state), "state", string(state))
	}
}

func (e emitter) chain(s Sample) {
	n := s.Info
	e.gauge("accepted_height", "Height of the newest accepted block of the delegates' chain.", float64(n.Height))
	e.gauge("final_height", "Height of the newest final block of the delegates' chain.", float64(n.Final))
	e.counter("reorganisations_total", "Times that this node abandoned accepted blocks for another fork.", float64(n.Reorganisations))

	present, seats, needed := n.Presence()
	e.gauge("delegates", "Elected delegates.", float64(seats))
	e.gauge("delegates_present", "Delegates that this node can reach and that can sign, including itself.", float64(present))
	e.gauge("delegates_needed", "Delegates needed to make a block final.", float64(needed))

	emitted := map[string]bool{} // an identity has two seats while its key is replaced
	for _, d := range n.Delegates {
		if name := d.Label(); d.Sits && !emitted[name] {
			emitted[name] = true
			e.gauge("delegate_present", "1 if this node can reach the delegate, else 0.", boolToFloat(n.Reaches(d)), "delegate", name)
			e.counter("missed_turns_total", "Turns that a delegate has missed since all delegates were first online.", float64(d.Lost), "delegate", name)
			votes := n.Reaches(d) && admin.NodeOf(n, d.Name).Silence == ""
			e.gauge("delegate_voting", "1 if the delegate is present and takes part in blocks, else 0.", boolToFloat(votes), "delegate", name)
		}
	}

	for _, p := range admin.ReportingNodes(n) {
		e.gauge("clock_offset_seconds", "How far a node's clock is ahead of the median of all.", p.ClockOffset.Seconds(), "node", p.Name)
		if !p.LastVote.IsZero() {
			e.gauge("last_vote_timestamp_seconds", "When a node last voted, by this node's clock.", float64(p.LastVote.Unix()), "node", p.Name)
		}
	}
}

func (e emitter) queue(s Sample) {
	q := s.Info.Queue
	e.gauge("queue_transactions", "Transactions that this node has accepted and that are not final.", float64(q.Transactions))
	e.gauge("queue_limit_transactions", "Queue size above which submissions must wait.", float64(q.Limit))
	e.gauge("relayed_transactions", "Transactions that other nodes have accepted and that may need a block of this one.", float64(q.Relayed))
	e.gauge("queue_changes", "Pushes, merges and Directory changes queued at this node.", float64(q.Changes))
	e.gauge("final_transactions_per_second", "Recent rate at which this node's queued transactions became final.", q.Rate)
	e.gauge("stalled_seconds",
		"Time for which work has been queued without becoming final, although enough delegates are online.", q.Stalled.Seconds())
	e.counter("busy_total", "Submissions that were told to wait.", float64(s.Flow.Busy))
	e.gauge("foreign_signers", "Writers who last signed on a commit that this node lacks.", float64(len(s.Info.ForeignSigners)))

	const help = "Receipts of this node, by outcome in the final block: kept, changed or refused."
	e.counter("receipts_total", help, float64(s.Flow.Kept), "outcome", "kept")
	e.counter("receipts_total", help, float64(s.Flow.Changed), "outcome", "changed")
	e.counter("receipts_total", help, float64(s.Flow.Refused), "outcome", "refused")
}

func (e emitter) pipeline(s Sample) {
	for _, r := range s.Stages {
		stage := r.Stage.String()
		e.gauge("stage_active", "Jobs in each stage of the pipeline.", float64(r.Active), "stage", stage)
		e.counter("stage_runs_total", "Jobs that have finished each stage of the pipeline.", float64(r.Done), "stage", stage)
		e.counter("stage_seconds_total", "Time that jobs have spent in each stage of the pipeline.", r.Took.Seconds(), "stage", stage)
	}

	e.gauge("engine_inputs", "Messages and results queued for the consensus engine.", float64(s.Inputs))
	e.gauge("worker_tasks", "Blocks queued to be produced, executed or committed.", float64(s.Tasks))
}

func (e emitter) gauge(name, help string, value float64, label ...string) {
	e.emit(prometheus.GaugeValue, name, help, value, label)
}

func (e emitter) counter(name, help string, value float64, label ...string) {
	e.emit(prometheus.CounterValue, name, help, value, label)
}

// emit sends a metric with the repository label. label is empty, or holds the name and value of one more
// label.
func (e emitter) emit(kind prometheus.ValueType, name, help string, value float64, label []string) {
	labels := prometheus.Labels{"repository": e.repository}
	if len(label) > 0 {
		labels[label[0]] = label[1]
	}

	desc := prometheus.NewDesc("aergo_network_"+name, help, nil, labels)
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
