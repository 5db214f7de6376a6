package daemon

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"aergo/ops/admin"
)

// startStatus starts the HTTP server for /healthz, /readyz and /metrics.
func (d *Daemon) startStatus(at string) (*webServer, error) {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /readyz", d.handleReady)
	mux.Handle("GET /metrics", promhttp.HandlerFor(d.metrics.registry,
		promhttp.HandlerOpts{MaxRequestsInFlight: 4, Timeout: 2 * collectTimeout}))
	return d.startWeb("status", at, &http.Server{
		Handler: mux, ReadHeaderTimeout: 5 * time.Second, ReadTimeout: 10 * time.Second, WriteTimeout: 30 * time.Second,
		IdleTimeout: time.Minute, MaxHeaderBytes: 16 << 10,
	})
}

// handleReady responds with whether the daemon is serving and all its networks are healthy. With
// ?repository=NAME, only that network counts. One line for each network follows the first line.
func (d *Daemon) handleReady(w http.ResponseWriter, r *http.Request) {
	if !d.Ready() {
		http.Error(w, "stopping", http.StatusServiceUnavailable)
		return
	}

	samples := d.networkSamples()
	names := slices.Sorted(maps.Keys(samples))
	if only := r.URL.Query().Get("repository"); only != "" {
		if _, known := samples[only]; !known {
			http.Error(w, "this daemon is not a node of a repository with that name", http.StatusNotFound)
			return
		}
		names = []string{only}
	}

	status, lines := http.StatusOK, []string{"ready"}
	for _, name := range names {
		v := admin.HealthOf(samples[name].Info)
		if !v.Green() {
			status, lines[0] = http.StatusServiceUnavailable, "not ready"
		}
		lines = append(lines, name+": "+v.Details())
	}

	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	_, _ = fmt.Fprintln(w, strings.Join(lines, "\n"))
}
