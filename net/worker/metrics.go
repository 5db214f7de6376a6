package worker

import "github.com/prometheus/client_golang/prometheus"

type metrics struct {
	up           prometheus.Collector
	jobs, cache  *prometheus.CounterVec
	hits, misses prometheus.Counter
}

func newMetrics(p *Pool) metrics {
	m := metrics{
		up: prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "aergo_workers", Help: "Workers that are up."},
			func() float64 { return float64(p.countUp()) }),
		jobs: prometheus.NewCounterVec(
			prometheus.CounterOpts{Name: "aergo_worker_jobs_total", Help: "Jobs for workers, by kind and outcome."}, []string{"kind", "outcome"}),
		cache: prometheus.NewCounterVec(
			prometheus.CounterOpts{Name: "aergo_worker_cache_total", Help: "Reads of the workers' caches, by result."}, []string{"result"}),
	}
	m.hits, m.misses = m.cache.WithLabelValues("hit"), m.cache.WithLabelValues("miss")
	return m
}

// Describe implements prometheus.Collector.
func (p *Pool) Describe(to chan<- *prometheus.Desc) {
	p.metrics.up.Describe(to)
	p.metrics.jobs.Describe(to)
	p.metrics.cache.Describe(to)
}

// Collect implements prometheus.Collector.
func (p *Pool) Collect(to chan<- prometheus.Metric) {
	p.metrics.up.Collect(to)
	p.metrics.jobs.Collect(to)
	p.metrics.cache.Collect(to)
}
