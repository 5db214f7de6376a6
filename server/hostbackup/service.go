package hostbackup

import (
	"os"
	"path/filepath"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aergo/server/daemon/service"
)

// Service adds the time of the last backup to a daemon's metrics. It makes no backups. It is a
// service.Service.
type Service struct{ root string }

// Start implements service.Service.
func (s *Service) Start(host service.Host) error {
	s.root = host.Root()
	return nil
}

func lastBackup() *prometheus.Desc {
	return prometheus.NewDesc("aergo_backup_timestamp_seconds", "Start time of the last complete backup of the host; 0 if there is none.", nil, nil)
}

// Describe implements prometheus.Collector.
func (*Service) Describe(to chan<- *prometheus.Desc) { to <- lastBackup() }

// Collect implements prometheus.Collector.
func (s *Service) Collect(to chan<- prometheus.Metric) {
	var seconds int64
	noted, _ := os.ReadFile(filepath.Join(s.root, daemonFolder, doneFile))
	if began, err := time.Parse(doneLayout, string(noted)); err == nil {
		seconds = began.Unix()
	}
	to <- prometheus.MustNewConstMetric(lastBackup(), prometheus.GaugeValue, float64(seconds))
}
