package mirror

import "aergo/net/monitor"

// Measure implements service.Measured. It reports every series even when it is zero, so that an alerting rule
// sees the first failure.
func (s *Service) Measure(to monitor.Scrape) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := map[Outcome]int{}
	for _, state := range s.states {
		now[state.Outcome]++
	}

	for _, o := range []Outcome{Waiting, Current, Conflicts, Failed} {
		to.Gauge("aergo_schedules", "Mirrors and scheduled merges, by state.", float64(now[o]), "state", string(o))
		if o != Waiting {
			to.Counter("aergo_schedule_runs_total", "Runs of schedules, by outcome.", float64(s.runs[o]), "outcome", string(o))
		}
	}
}
