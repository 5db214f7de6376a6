package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strconv"
	"strings"

	"aergo/internal/lists"
	"aergo/net/peer"
	"aergo/net/transfer"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/certificate"
	"aergo/server/gateway"
)

// webServer is an HTTP server of a daemon.
type webServer struct {
	scheme   string // http:// or https://
	listener net.Listener
	server   *http.Server
	done     chan error
}

// listen listens at IP:PORT. It refuses an address other than loopback unless Settings.Public is set.
func (d *Daemon) listen(setting, at string) (net.Listener, error) {
	addr, err := netip.ParseAddrPort(at)
	if err != nil {
		return nil, fmt.Errorf("%s %q: %w: expected IP:PORT", setting, at, ErrBadSetting)
	}
	if !addr.Addr().Unmap().IsLoopback() && !d.opts.Settings.Public {
		return nil, fmt.Errorf("%s at %s: %w", setting, at, peer.ErrNotLoopback)
	}
	if d.opts.listenTCP != nil {
		return d.opts.listenTCP(at)
	}
	return net.Listen("tcp", at)
}

// startWeb starts a server at IP:PORT. If other machines can reach it, it speaks TLS.
func (d *Daemon) startWeb(setting, at string, server *http.Server) (*webServer, error) {
	l, err := d.listen(setting, at)
	if err != nil {
		return nil, err
	}

	scheme := "http://"
	if s := d.opts.Settings; certificate.IsNeeded(l) && !s.HTTPClear {
		pair, err := d.loadCertificate(s.HTTPCertificate, s.HTTPKey, "http", s.certifiedHosts())
		if err != nil {
			return nil, errors.Join(err, l.Close())
		}
		if s.HTTPCertificate == "" {
			d.fingerprint = certificate.Fingerprint(pair)
		}
		scheme, l = "https://", certificate.HTTPS(l, pair)
	}

	server.ErrorLog = slog.NewLogLogger(d.log.Handler(), slog.LevelDebug)
	w := &webServer{scheme: scheme, listener: l, server: server, done: make(chan error, 1)}
	go func() { w.done <- server.Serve(l) }()
	return w, nil
}

func (w *webServer) url() string {
	if w == nil {
		return ""
	}
	return w.scheme + w.listener.Addr().String()
}

func (w *webServer) stop(ctx context.Context) error {
	if w == nil {
		return nil
	}
	err := w.server.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		err = w.server.Close()
	}
	if served := <-w.done; !errors.Is(served, http.ErrServerClosed) {
		err = errors.Join(err, served)
	}
	return err
}

// startGateway starts the HTTP gateway.
func (d *Daemon) startGateway(at string) (*webServer, error) {
	opts := gateway.Options{
		Repositories: gatewayRepos{d}, Access: gatewayRepos{d}, Report: d.reportRequest,
		Submissions: true, Lines: gatewayRepos{d}, Parts: d.hosting.parts, Follow: d.followToken, Doubt: d.networks.findDoubt,
	}
	var err error
	if opts.Proxies, err = d.opts.Settings.proxies(); err != nil {
		return nil, err
	}
	if opts.Origins, err = gateway.ParseOrigins(d.opts.Settings.Origins); err != nil {
		return nil, err
	}
	opts.Hosts = d.opts.Settings.hosts()
	d.tunnel = d.newTunnel()
	opts.Session, opts.Farewell = d.session, d.people.Farewell
	opts.Visible = d.isVisible
	opts.Aside = d.tunnel.Answer
	g, err := gateway.New(opts)
	if err != nil {
		return nil, err
	}

	d.routes = g.Routes
	server := g.Server()
	pages := d.conns.handler(server.Handler)
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		d.people.Renew(w, r)
		pages.ServeHTTP(w, r)
	})
	return d.startWeb("gateway", at, server)
}

// hosts returns the host names that requests may be addressed to, or nil if any name is allowed.
func (s Settings) hosts() []string {
	if s.Public && len(s.GatewayNames) == 0 {
		return nil
	}
	return append([]string{"localhost", "127.0.0.1", "::1", "[::1]"}, lists.Map(s.GatewayNames, strings.ToLower)...)
}

func (d *Daemon) reportRequest(r gateway.Report) {
	d.metrics.requests.WithLabelValues(r.Route, strconv.Itoa(r.Status)).Observe(r.Elapsed.Seconds())
	d.reportRequestRefusal(r)
	d.recordRequestUse(r)

	level, message := slog.LevelInfo, "request"
	switch {
	case r.IsDenied:
		level, message = slog.LevelWarn, "denied"
	case mempool.RetryAfter(r.Err) > 0, strings.HasPrefix(r.Path, "/static/"): // the monitor logs a busy network once
		level = slog.LevelDebug
	case r.Status >= http.StatusInternalServerError:
		level = slog.LevelError
	}
	d.log.Log(context.Background(), level, message, "client", r.Client, "identity", r.Who.Name, "method", r.Method, "route", r.Route,
		"path", fmt.Sprintf("%.200s", r.Path), "table", fmt.Sprintf("%.200s", r.Table),
		"repository", r.Repository, "status", r.Status, "size_bytes", r.SizeBytes, "elapsed", r.Elapsed, "error", errorText(r.Err))
}

// gatewayRepos adapts the daemon's repositories and access control to the gateway's interfaces.
type gatewayRepos struct{ d *Daemon }

// Names implements gateway.Repositories.
func (s gatewayRepos) Names(context.Context) ([]string, error) { return s.d.repositories.Names() }

// Open implements gateway.Repositories.
func (s gatewayRepos) Open(ctx context.Context, who object.Identity, name string) (gateway.Repository, func(), error) {
	r, release, err := s.d.repositories.hold(ctx, name, func(*repo.Repo) error { return nil }) // the gateway calls Allow itself
	if err != nil {
		return nil, nil, err
	}
	return gatewayRepo{r.For(who.Key), servedRepo{d: s.d, name: name}}, release, nil
}

// gatewayRepo implements gateway.Repository. Its submissions take the same path as peers' submissions, and
// count in the same metrics.
type gatewayRepo struct {
	*repo.Repo
	submitted servedRepo
}

// Submit implements repo.Submitter.
func (d gatewayRepo) Submit(ctx context.Context, s repo.Submission) (repo.SubmitResult, error) {
	return d.submitted.Submit(ctx, s)
}

// Submission implements repo.Submitter.
func (d gatewayRepo) Submission(ctx context.Context, name ref.Name, batch object.Hash, until repo.Until) (repo.SubmitResult, error) {
	return d.submitted.Submission(ctx, name, batch, until)
}

// Authenticate implements gateway.Access.
func (s gatewayRepos) Authenticate(ctx context.Context, token string) (object.Identity, error) {
	return s.d.authenticate(ctx, token)
}

// Allow implements gateway.Access.
func (s gatewayRepos) Allow(ctx context.Context, who object.Identity, name string, action gateway.Action, branch ref.Name) error {
	req := Request{Who: key.Public(who.Key), Repository: name, Action: transfer.Read, Branch: branch, byToken: true}
	if action != gateway.Read {
		req.Action = transfer.Write
	}
	err := s.d.allowByName(ctx, req)
	if err == nil {
		s.d.watchRight(ctx, req)
	}
	if !errors.Is(err, transfer.ErrDenied) && !errors.Is(err, repo.ErrNoRepository) {
		return err
	}
	s.d.metrics.denials.WithLabelValues(string(req.Action)).Inc()
	s.d.log.Debug("denied", "identity", who.Name, "key", req.Who.Short(),
		"repository", name, "verb", string(req.Action), "branch", string(branch),
		"reason", err.Error())
	return fmt.Errorf("%w: %w", gateway.ErrDenied, err)
}
