package daemon

import (
	"crypto/rand"
	"crypto/subtle"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"aergo/ops/admin"
	"aergo/server/daemon/setting"
)

// startStatus starts the HTTP server for /healthz, /readyz and /metrics.
func (d *Daemon) startStatus(at string) (*webServer, error) {
	token, err := setting.ReadSecret("status_token", d.opts.Settings.StatusTokenFile)
	if err != nil {
		return nil, err
	}

	limits := promhttp.HandlerOpts{MaxRequestsInFlight: 4, Timeout: 2 * collectTimeout}
	named := promhttp.HandlerFor(d.metrics.registry, limits)
	nameless := promhttp.HandlerFor(namelessMetrics{d.metrics.registry, []byte(rand.Text())}, limits)

	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprintln(w, "ok") })
	mux.Handle("GET /readyz", byToken(token, d.readiness(true), d.readiness(false)))
	mux.Handle("GET /metrics", byToken(token, named, nameless))
	return d.startWeb("status", at, &http.Server{
		Handler: mux, ReadHeaderTimeout: 5 * time.Second, ReadTimeout: 10 * time.Second, WriteTimeout: 30 * time.Second,
		IdleTimeout: time.Minute, MaxHeaderBytes: 16 << 10,
	})
}

// byToken passes a request with the token to named, and one without any token to nameless. It refuses a
// wrong token, and a question about one repository, whose answer would confirm a guessed name.
func byToken(token string, named, nameless http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		shown := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
		if _, password, ok := r.BasicAuth(); ok {
			shown = password
		}

		switch {
		case shown == "" && !r.URL.Query().Has("repository"):
			nameless.ServeHTTP(w, r)
		case token != "" && subtle.ConstantTimeCompare([]byte(shown), []byte(token)) == 1:
			named.ServeHTTP(w, r)
		default:
			w.Header().Set("WWW-Authenticate", `Basic realm="aergo status"`)
			http.Error(w, "this needs the token of the daemon's setting status_token", http.StatusUnauthorized)
		}
	}
}

// readiness responds with whether the daemon is serving and all its networks are healthy. With
// ?repository=NAME, only that network counts. With showsNames, one line for each network follows the first.
func (d *Daemon) readiness(showsNames bool) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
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
			if showsNames {
				lines = append(lines, name+": "+v.Details())
			}
		}

		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.WriteHeader(status)
		_, _ = fmt.Fprintln(w, strings.Join(lines, "\n"))
	}
}
