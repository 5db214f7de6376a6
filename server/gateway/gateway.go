package gateway

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"aergo/internal/cache"
	"aergo/ops/display"
	"aergo/ops/recalc"
	"aergo/repo/object"
	"aergo/server/gateway/render"
)

// Options configure a gateway.
type Options struct {
	Repositories Repositories
	Access       Access
	// Parts are the routes and pages that other packages add.
	Parts []Part
	// Aside, if not nil, is called before routing for each request whose host name is in the field Hosts, and
	// reports whether it has handled the request. Requests that it handles bypass the limits, Timeout and
	// Report.
	Aside func(w http.ResponseWriter, r *http.Request) bool
	// Session identifies the sender of a request without a token, for example by a cookie. If it is nil or
	// returns the zero identity, the sender is anonymous.
	Session func(r *http.Request) (object.Identity, error)
	// Farewell, if not nil, says why a browser is no longer signed in, or returns "".
	Farewell func(r *http.Request) string
	// Visible, if not nil, decides instead of Access which repositories a list shows, so that they need not
	// be opened. It grants no access to their contents.
	Visible func(ctx context.Context, who object.Identity, repository string) (bool, error)
	// Follow, if not nil, returns the identity that stands for the caller in a repository, where their key
	// may have been replaced.
	Follow func(ctx context.Context, who object.Identity, repository string) object.Identity
	// Doubt, if not nil, returns why a repository may lack final commits of its network, or "".
	Doubt func(repository string) string
	// Submissions lets identities submit to repositories. Otherwise the routes for submitting do not exist.
	Submissions bool
	// Lines signs operations, given as JSON lines, and submits them on behalf of the identities whose keys
	// the server holds. It may be nil.
	Lines LineSubmitter
	// Edit, unless it is nil, lets users change rows and resolve excluded transactions on the web pages, if
	// they have the right named Edit.
	Edit Editor
	// Hosts are the host names that requests may be addressed to, without ports; if it is empty, any name is
	// accepted. A gateway on a loopback address must list its names, to prevent DNS rebinding.
	Hosts []string
	// Origins are the sites whose pages may use the API.
	Origins Origins
	// MaxRequests limits the number of concurrent requests. The default is 64.
	MaxRequests int
	// MaxPerClient limits the concurrent requests of one person, or one anonymous address. The default is 16.
	MaxPerClient int
	// MaxSubmitBytes limits the size of a request's body. The default is 16 MiB.
	MaxSubmitBytes int64
	// Timeout limits the time to compute a response, not including sending it. The default is 30 seconds.
	Timeout time.Duration
	// Report, unless it is nil, is called after each request. It must be safe
	// for concurrent use.
	Report func(Report)
	// Proxies are the addresses whose X-Forwarded-For is trusted.
	Proxies []netip.Prefix

	limits limits
}

// Report describes an answered request.
type Report struct {
	Who        object.Identity // zero for an anonymous caller
	Client     string          // the client's address
	Method     string
	Route      string // from a small set, such as "log" or "page log"; empty if no route matched
	Repository string // empty if none was named, or the caller may not know that it exists
	Status     int
	SizeBytes  int64 // size of the response
	Elapsed    time.Duration
	Err        error // the cause of a failure; nil on success

	Path     string // the requested URL path
	Table    string // the table named in the request, if any
	IsDenied bool   // the caller lacks a valid token or a right
	Token    string // see Visit.Token; it must not be logged
}

func (o Options) withDefaults() Options {
	o.MaxRequests = cmp.Or(o.MaxRequests, 64)
	o.MaxPerClient = cmp.Or(o.MaxPerClient, 16)
	o.MaxSubmitBytes = cmp.Or(o.MaxSubmitBytes, 16<<20)
	o.Timeout = cmp.Or(o.Timeout, 30*time.Second)
	if o.Report == nil {
		o.Report = func(Report) {}
	}
	o.limits = o.limits.withDefaults()
	return o
}

// Gateway is an http.Handler over repositories. It is safe for concurrent use.
type Gateway struct {
	opts      Options
	pages     *render.Pages
	routes    map[routeKey]Route
	bar       func(*Visit, *Place) any // see Part.Bar
	gate      *Throttle
	queryGate *Throttle // limits concurrent SQL queries
	// reach caches the blocks that are reachable from heads, for callers who may not read every branch.
	reach     cache.LRU[string, map[object.Hash]bool] // keyed by the concatenated hashes of the heads
	conflicts cache.LRU[object.Hash, int]             // see CountConflicts
	formats   display.Cache
	workbooks recalc.Cache
	forms     sentForms
}

// New returns a gateway.
func New(opts Options) (*Gateway, error) {
	if opts.Repositories == nil || opts.Access == nil {
		return nil, errors.New("gateway: it needs repositories and access")
	}
	opts = opts.withDefaults()
	pages, err := newPages(opts.Parts)
	if err != nil {
		return nil, err
	}
	g := &Gateway{
		opts: opts, pages: pages, routes: map[routeKey]Route{}, gate: NewThrottle(opts.MaxRequests, opts.MaxPerClient, opts.limits.wait),
		queryGate: NewThrottle(opts.limits.queries, opts.limits.clientQueries, opts.limits.wait),
		reach:     cache.NewLRU[string, map[object.Hash]bool](opts.limits.reaches),
		conflicts: cache.NewLRU[object.Hash, int](1024),
		forms: sentForms{
			posts: cache.NewLRU[object.Hash, *formPost](maxSentForms), answers: cache.NewLRU[*formPost, formAnswer](maxKeptAnswers),
		},
	}
	if i := slices.IndexFunc(opts.Parts, func(p Part) bool { return p.Bar != nil }); i >= 0 {
		g.bar = opts.Parts[i].Bar
	}
	for _, rt := range slices.Concat(apiRoutes(), pageRoutes(), partRoutes(opts.Parts)) {
		if rt.submission && !opts.Submissions || rt.edit && opts.Edit == nil {
			continue
		}
		g.routes[rt.key()] = rt
	}
	return g, nil
}

// Limits for one connection.
const (
	maxHeaderBytes    = 16 << 10
	readHeaderTimeout = 10 * time.Second
	idleTimeout       = time.Minute
	writeTimeout      = time.Minute // on top of Options.Timeout
	bodyTimeout       = time.Minute
	slowFactor        = 10 // see Route.Slow
)

// Server returns an http.Server that serves the gateway, with timeouts and a limit on headers. The caller
// supplies the listener.
func (g *Gateway) Server() *http.Server {
	return &http.Server{
		Handler: g, MaxHeaderBytes: maxHeaderBytes, ReadHeaderTimeout: readHeaderTimeout, ReadTimeout: bodyTimeout,
		WriteTimeout: g.opts.Timeout + writeTimeout, IdleTimeout: idleTimeout,
	}
}

// ServeHTTP implements http.Handler.
func (g *Gateway) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if g.opts.Aside != nil && g.isKnownHost(r) && g.opts.Aside(w, r) {
		return
	}
	if strings.HasPrefix(r.URL.Path, apiPrefix) && g.opts.Origins.Admit(w, r) {
		return
	}

	began := time.Now()
	ctx, cancel := context.WithTimeout(r.Context(), g.opts.Timeout)
	defer cancel()
	v := &Visit{g: g, ctx: ctx, sendCtx: r.Context(), req: r.WithContext(ctx)}
	defer v.close()
	a, err := v.answer(w)
	switch {
	case errors.Is(err, errNotModified):
		a.Status = http.StatusNotModified
	case err != nil:
		a = v.answerError(err)
	case a.Status == 0:
		a.Status = http.StatusOK
	}
	if len(g.opts.Origins) > 0 {
		a.Header = append(a.Header, [2]string{"Vary", "Accept, Authorization, Origin"})
	}
	if why := v.findDoubt(); why != "" {
		a.Header = append(a.Header, [2]string{"Aergo-Behind", why})
	}
	status, size, writeErr := v.write(w, a)
	report := Report{
		Who: v.who, Client: g.clientOf(r), Method: r.Method, Route: v.route.Name, Repository: v.visibleName, Status: status, SizeBytes: size,
		Elapsed: time.Since(began), Path: r.URL.Path, Table: v.query["table"], Token: v.Token(),
		IsDenied: v.isDenied || status == http.StatusUnauthorized || status == http.StatusForbidden,
	}
	if v.route.Page {
		report.Route = "page " + report.Route
	}
	if status >= http.StatusBadRequest {
		report.Err = err
	}
	if writeErr != nil {
		report.Err = writeErr
	}
	g.opts.Report(report)
	if writeErr != nil {
		abort(w, r)
	}
}

// abort ends a response in such a way that the client can tell that it is incomplete. In HTTP/1.0, which many
// proxies speak, closing the connection is the normal end of a body, so the connection is reset instead.
func abort(w http.ResponseWriter, r *http.Request) {
	if !r.ProtoAtLeast(1, 1) {
		if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
			resetConn(conn)
		}
	}
	panic(http.ErrAbortHandler)
}

func resetConn(conn net.Conn) {
	switch c := conn.(type) {
	case *net.TCPConn:
		_ = c.SetLinger(0)
	case interface{ NetConn() net.Conn }:
		resetConn(c.NetConn())
	}
	_ = conn.Close()
}

// answer routes and authenticates a request, and calls its handler.
func (v *Visit) answer(w http.ResponseWriter) (Answer, error) {
	r := v.req
	if !v.g.isKnownHost(r) {
		return Answer{}, &requestError{http.StatusMisdirectedRequest, "misdirected", "this server is not set up for that host name",
			"use its usual address, or ask its operator to add the name to gateway_names"}
	}
	// Outside the API, even an error before routing is rendered as a page.
	v.route.Page = !strings.HasPrefix(r.URL.Path, apiPrefix)
	rt, name, rest, ok := v.g.findRoute(r.URL.Path, r.Method == http.MethodPost || r.Method == http.MethodPut)
	if !ok {
		return Answer{}, errNoPage
	}
	v.route, v.rest = rt, rest
	switch {
	case rt.AnyMethod:
	case rt.Post && r.Method != v.allowedMethods():
		return Answer{}, &requestError{http.StatusMethodNotAllowed, "method", "this address takes " + v.allowedMethods() + " only", ""}
	case !rt.Post && r.Method != http.MethodGet && r.Method != http.MethodHead:
		return Answer{}, &requestError{http.StatusMethodNotAllowed, "method", "this address takes GET and HEAD only", ""}
	}
	if err := v.readQuery(); err != nil {
		return Answer{}, err
	}
	who, bearer, err := v.g.identify(r)
	if err != nil {
		return Answer{}, err
	}
	v.who, v.bearer = who, bearer
	leave, err := v.g.gate.Enter(v.ctx, v.client())
	if err != nil {
		return Answer{}, err
	}
	v.cleanups = append(v.cleanups, leave)

	if !rt.Host {
		if err := v.open(name); err != nil {
			return Answer{}, err
		}
	}
	for _, name := range rt.required {
		if _, err := v.RequireParam(name); err != nil {
			return Answer{}, err
		}
	}
	if rt.Post || rt.AnyMethod {
		r.Body = http.MaxBytesReader(w, r.Body, v.g.opts.MaxSubmitBytes)
	}
	if rt.Slow {
		v.extendTimeout(w)
	}
	if rt.Post && rt.Page {
		return v.answerForm()
	}
	return rt.Handle(v)
}

// extendTimeout gives the visit the time of a slow route.
func (v *Visit) extendTimeout(w http.ResponseWriter) {
	limit := slowFactor * v.g.opts.Timeout
	ctx, cancel := context.WithTimeout(v.sendCtx, limit)
	v.ctx, v.req, v.cleanups = ctx, v.req.WithContext(ctx), append(v.cleanups, cancel)
	control, end := http.NewResponseController(w), time.Now().Add(limit+writeTimeout)
	_, _ = control.SetReadDeadline(end), control.SetWriteDeadline(end) // some writers have no deadlines
}

// clientOf returns the address that a request comes from.
func (g *Gateway) clientOf(r *http.Request) string { return ClientAddress(r, g.opts.Proxies) }

// isKnownHost reports whether a request is addressed to a name of the gateway.
func (g *Gateway) isKnownHost(r *http.Request) bool {
	return len(g.opts.Hosts) == 0 || slices.Contains(g.opts.Hosts, hostName(r.Host))
}

// hostName returns the host of a request in lower case, without its port.
func hostName(host string) string {
	if at := strings.LastIndexByte(host, ':'); at >= 0 && !strings.HasSuffix(host, "]") {
		host = host[:at]
	}
	return strings.ToLower(strings.Trim(host, "[]"))
}
