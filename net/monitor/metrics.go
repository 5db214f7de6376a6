package monitor

import (
	"github.com/prometheus/client_golang/prometheus"

	"aergo/ops/health"
)

// Collector returns the metrics of networks. samples returns their latest samples, by the names of their
// repositories.
func Collector(samples func() map[string]Sample) prometheus.Collector { return collector(samples) }

type collector func() map[string]Sample

// Describe implements prometheus.Collector. It names nothing, which is how a collector says that its metrics
// come and go.
func (collector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c collector) Collect(to chan<- prometheus.Metric) {
	for name, s := range c() {
		e := emitter{to: to, repository: name}
		e.verdict(health.Of(s.Info))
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

func (e emitter) verdict(v health.Verdict) {
	e.gauge("healthy", "1 if what is submitted to this node can become final, else 0.", boolToFloat(v.Green()))
	for _, state := range health.States() {
		e.gauge("state", "1 for the state that the network is in, else 0.", boolToFloat(v.State == state), "state", string(state))
	}
}

func (e emitter) chain(s Sample) {
	n := s.Info
	e.gauge("accepted_height", "Height of the newest accepted block of the delegates' chain.", float64(n.Height))
	e.gauge("final_height", "Height of the newest final block of the delegates' chain.", float64(n.Final))
	e.counter("reorganisations_total", "Times at which accepted changes were left for another fork.", float64(n.Reorganisations))

	there, seats, needed := n.Presence()
	e.gauge("delegates", "Delegates that have a seat.", float64(seats))
	e.gauge("delegates_present", "Delegates that this node is in touch with, its own included.", float64(there))
	e.gauge("delegates_needed", "Delegates that it takes to make a block final.", float64(needed))

	told := map[string]bool{} // an identity has two seats while its key is replaced
	for _, d := range n.Delegates {
		if name := d.Label(); d.Sits && !told[name] {
			told[name] = true
			e.gauge("delegate_present", "1 if this node is in touch with a delegate, else 0.", boolToFloat(n.Reaches(d)), "delegate", name)
			e.counter("missed_turns_total", "Turns that a delegate has missed since all were there once.", float64(d.Lost), "delegate", name)
		}
	}
}

func (e emitter) queue(s Sample) {
	q := s.Info.Queue
	e.gauge("queue_transactions", "Transactions that this node has accepted and that are not final.", float64(q.Transactions))
	e.gauge("queue_limit_transactions", "Size of that queue at which submissions are told to wait.", float64(q.Limit))
	e.gauge("relayed_transactions", "Transactions that other nodes have accepted and that may need a block of this one.", float64(q.Relayed))
	e.gauge("queue_changes", "Pushes, merges and changes of the Directory that wait at this node.", float64(q.Changes))
	e.gauge("final_transactions_per_second", "Rate at which this node's queue has lately become final.", q.Rate)
	e.gauge("stalled_seconds",
		"Time for which work has waited, with enough delegates there, and nothing has become final.", q.Stalled.Seconds())
	e.counter("busy_total", "Submissions that were told to wait.", float64(s.Flow.Busy))

	const help = "Receipts of this node by what final blocks have made of them: kept, changed or refused."
	e.counter("receipts_total", help, float64(s.Flow.Kept), "outcome", "kept")
	e.counter("receipts_total", help, float64(s.Flow.Changed), "outcome", "changed")
	e.counter("receipts_total", help, float64(s.Flow.Refused), "outcome", "refused")
}

func (e emitter) pipeline(s Sample) {
	for _, r := range s.Stages {
		stage := r.Stage.String()
		e.gauge("stage_active", "Pieces of work that are in a stage of the pipeline.", float64(r.Active), "stage", stage)
		e.counter("stage_runs_total", "Pieces of work that have left a stage of the pipeline.", float64(r.Done), "stage", stage)
		e.counter("stage_seconds_total", "Time that they have spent there.", r.Took.Seconds(), "stage", stage)
	}

	e.gauge("engine_inputs", "Messages and results that wait for the engine.", float64(s.Inputs))
	e.gauge("worker_tasks", "Blocks to make, to execute or to commit that wait for the one before.", float64(s.Tasks))
}

func (e emitter) gauge(name, help string, value float64, label ...string) {
	e.emit(prometheus.GaugeValue, name, help, value, label)
}

func (e emitter) counter(name, help string, value float64, label ...string) {
	e.emit(prometheus.CounterValue, name, help, value, label)
}

// emit sends a metric. label is empty, or the name and the value of a label beside that of the repository.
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
