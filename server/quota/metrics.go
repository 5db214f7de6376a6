package quota

import "github.com/prometheus/client_golang/prometheus"

func usedRatio() *prometheus.Desc {
	return prometheus.NewDesc("aergo_quota_used_ratio",
		"Share of its quota that a repository uses; without a name, the share of the host's quota.", []string{"repository"}, nil)
}

// Describe implements prometheus.Collector.
func (s *Service) Describe(to chan<- *prometheus.Desc) { to <- usedRatio() }

// Collect implements prometheus.Collector.
func (s *Service) Collect(to chan<- prometheus.Metric) {
	desc := usedRatio()
	emit := func(repository string, usedBytes, limitBytes int64) {
		if limitBytes > 0 {
			to <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, float64(usedBytes)/float64(limitBytes), repository)
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	var total int64
	for name, u := range s.usage {
		total += u.bytes
		emit(name, u.bytes, s.limitOf(name))
	}
	emit("", total, s.hostBytes)
}
