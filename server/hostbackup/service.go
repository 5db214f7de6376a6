package hostbackup

import (
	"os"
	"path/filepath"
	"time"

	"aergo/net/monitor"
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

// Measure implements service.Measured.
func (s *Service) Measure(to monitor.Scrape) {
	var seconds int64
	noted, _ := os.ReadFile(filepath.Join(s.root, daemonFolder, doneFile))
	if began, err := time.Parse(doneLayout, string(noted)); err == nil {
		seconds = began.Unix()
	}
	to.Gauge("aergo_backup_timestamp_seconds", "Start time of the last complete backup of the host; 0 if there is none.", float64(seconds))
}
