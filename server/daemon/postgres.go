package daemon

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"aergo/server/certificate"
	"aergo/server/postgres"
)

// postgresListener serves Postgres clients.
type postgresListener struct {
	address net.Addr
	server  *postgres.Server
	stop    func() // returns when all connections have ended
}

// startPostgres starts serving Postgres clients at the address at.
func (d *Daemon) startPostgres(at string) (*postgresListener, error) {
	settings := d.opts.Settings
	pair, err := d.loadCertificate(settings.PostgresCertificate, settings.PostgresKey, "postgres", nil)
	if err != nil {
		return nil, err
	}
	l, err := d.listen("postgres", at)
	if err != nil {
		return nil, err
	}

	server := postgres.NewServer(postgres.Options{
		Connect: d.connectPostgres, TLS: certificate.Config(pair, postgres.Protocol), Clear: settings.PostgresClear,
		Connections: settings.Conversations, Shared: true, Report: d.reportStatement,
	})
	ctx, cancel := context.WithCancel(context.Background())
	var serving sync.WaitGroup
	serving.Go(func() { server.Serve(ctx, l) })
	return &postgresListener{address: l.Addr(), server: server, stop: func() {
		cancel()
		serving.Wait()
	}}, nil
}

func (d *Daemon) reportStatement(r postgres.Report) {
	result, level := cmp.Or(r.Code, "ok"), slog.LevelDebug
	switch {
	case postgres.IsServerError(r.Code):
		level = slog.LevelError
	case slices.Contains([]string{"28P01", "28000", "3D000", "42501", "25006"}, r.Code): // a token or a right is missing
		level = slog.LevelWarn
		d.recordStatementRefusal(r)
	case r.Verb == postgres.VerbConnect, d.loggedReads.isDue(r):
		level = slog.LevelInfo
	}
	if r.Verb == postgres.VerbBug {
		d.metrics.panics.Inc()
	}

	d.reportStatementRefusal(r)
	d.metrics.statements.WithLabelValues(r.Verb, result).Observe(r.Elapsed.Seconds())
	d.log.Log(context.Background(), level, "postgres", "client", r.Client, "identity", r.User, "database", fmt.Sprintf("%.200s", r.Database),
		"verb", r.Verb, "elapsed", r.Elapsed, "outcome", result, "error", errorText(r.Err))
}

// PostgresURL returns the URL for Postgres clients, without user and database, or "" if there is none.
func (d *Daemon) PostgresURL() string {
	if port := d.postgres.Load(); port != nil {
		return "postgres://" + port.address.String()
	}
	return ""
}

func (d *Daemon) postgresConnections() int {
	if port := d.postgres.Load(); port != nil {
		return port.server.Connections()
	}
	return 0
}

// readLog remembers which statements have been logged, so that at most one statement a minute is logged for
// each client, database and SQL verb. The zero value is ready.
type readLog struct {
	mu    sync.Mutex
	since time.Time
	seen  map[[4]string]bool
}

func (l *readLog) isDue(r postgres.Report) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.since) > time.Minute {
		l.since, l.seen = time.Now(), map[[4]string]bool{}
	}

	key := [4]string{r.Client, r.User, r.Database, r.Verb}
	isNew := !l.seen[key]
	l.seen[key] = true
	return isNew
}
