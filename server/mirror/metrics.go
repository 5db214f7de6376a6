package mirror

import "github.com/prometheus/client_golang/prometheus"

// Describe implements prometheus.Collector.
func (s *Service) Describe(to chan<- *prometheus.Desc) { prometheus.DescribeByCollect(s, to) }

// Collect implements prometheus.Collector. It reports every series even when it is zero, so that an alerting
// rule sees the first failure.
func (s *Service) Collect(to chan<- prometheus.Metric) {
	byState := prometheus.NewDesc("aergo_schedules", "Mirrors and scheduled merges, by state.", []string{"state"}, nil)
	runs := prometheus.NewDesc("aergo_schedule_runs_total", "Runs of schedules, by outcome.", []string{"outcome"}, nil)

	s.mu.Lock()
	defer s.mu.Unlock()
	now := map[Outcome]int{}
	for _, state := range s.states {
		now[state.Outcome]++
	}

	for _, o := range []Outcome{Waiting, Current, Conflicts, Failed} {
		to <- prometheus.MustNewConstMetric(byState, prometheus.GaugeValue, float64(now[o]), string(o))
		if o != Waiting {
			to <- prometheus.MustNewConstMetric(runs, prometheus.CounterValue, float64(s.runs[o]), string(o))
		}
	}
}
