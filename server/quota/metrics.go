package quota

import "aergo/net/monitor"

// Measure implements service.Measured.
func (s *Service) Measure(to monitor.Scrape) {
	emit := func(repository string, usedBytes, limitBytes int64) {
		if limitBytes > 0 {
			to.Gauge("aergo_quota_used_ratio", "Share of its quota that a repository uses; without a name, the share of the host's quota.",
				float64(usedBytes)/float64(limitBytes), "repository", repository)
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
