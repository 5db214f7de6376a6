package gateway

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/net/transfer"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/words"
)

const (
	jsonType  = "application/json; charset=utf-8"
	linesType = "application/x-ndjson; charset=utf-8"
	pageType  = "text/html; charset=utf-8"
	svgType   = "image/svg+xml; charset=utf-8"
	bytesType = "application/octet-stream"
)

// Limits on the length of a request's URL.
const (
	maxPathBytes  = 2 << 10
	maxQueryBytes = 8 << 10
)

// Visit holds the state of one HTTP request while it is answered: its route, parameters, caller and
// repository. It is valid until the route returns.
type Visit struct {
	g   *Gateway
	ctx context.Context
	// sendCtx ends only when the caller disconnects. Unlike ctx it has no timeout, because a transfer may
	// take longer than computing a response.
	sendCtx context.Context
	req     *http.Request
	route   Route
	rest    string // the path after the route's name
	query   map[string]string
	who     object.Identity
	bearer  bool

	isDenied bool // the caller is told that the repository does not exist

	// The fields below are set for a request about a repository.
	name        string
	visibleName string // name, set once the caller is known to be allowed to see it
	repo        Repository
	scope
	shown branch.Block // the block whose tables and conflicts the frame counts; set by render

	cleanups []func() // run in reverse order after the response is sent
}

func (v *Visit) close() {
	for _, fn := range slices.Backward(v.cleanups) {
		fn()
	}
}

// readQuery parses the query parameters. It rejects repeated parameters, and parameters that the route does
// not list.
func (v *Visit) readQuery() error {
	if len(v.req.URL.Path) > maxPathBytes || len(v.req.URL.RawQuery) > maxQueryBytes {
		return &requestError{http.StatusRequestURITooLong, "too-large", "the address is too long", "send fewer or shorter parameters"}
	}
	if v.route.AnyParams {
		return nil
	}
	values, err := url.ParseQuery(v.req.URL.RawQuery)
	if err != nil {
		return UsageError("the parameters cannot be read")
	}
	v.query = map[string]string{}
	for name, list := range values {
		switch {
		case !slices.Contains(v.route.Params, name) && (name != branchParam || !v.route.Page || v.route.Host):
			return UsageError("unknown parameter " + quoteUntrusted(name))
		case len(list) != 1:
			return UsageError("parameter " + name + " is given more than once")
		case !utf8.ValidString(list[0]):
			return UsageError("parameter " + name + " is not UTF-8")
		}
		v.query[name] = list[0]
	}
	return nil
}

// open opens the named repository, and sets v.scope to the part of it that the caller may read. A repository
// that the caller may not see is reported as missing.
func (v *Visit) open(name string) error {
	v.name = name
	if transfer.CheckRepository(name) != nil {
		return v.errNoRepository(name)
	}
	if v.g.opts.Follow != nil {
		v.who = v.g.opts.Follow(v.ctx, v.who, name)
	}
	r, release, err := v.g.opts.Repositories.Open(v.ctx, v.who, name)
	if err != nil && !errors.Is(err, repo.ErrNoRepository) {
		return err
	}
	if err == nil {
		v.repo, v.cleanups = r, append(v.cleanups, release)
		r.Inside().RefreshErasures(v.ctx) // a push to the repository's folder may have brought one
	}
	missing := err != nil
	v.scope, err = v.g.scopeOf(v.ctx, v.who, name, v.repo)
	if errors.Is(err, ErrDenied) || err == nil && missing {
		v.isDenied = true
		return v.errNoRepository(name)
	}
	if err != nil {
		return err
	}
	v.visibleName = name
	return nil
}

// findDoubt returns why the open repository may lack final commits, or "".
func (v *Visit) findDoubt() string {
	if v.g.opts.Doubt == nil || v.visibleName == "" {
		return ""
	}
	return v.g.opts.Doubt(v.visibleName)
}

// RequireParam returns a query parameter, or an error if it is missing or empty. Only the parameter key may
// be empty.
func (v *Visit) RequireParam(name string) (string, error) {
	text, isPresent := v.query[name]
	if text == "" && !(isPresent && name == "key") {
		return "", UsageError("parameter " + name + " is missing")
	}
	return text, nil
}

// errNotModified means that the client's cached copy is current.
var errNotModified = errors.New("not modified")

// checkETag returns errNotModified if the request's If-None-Match header matches etag.
func (v *Visit) checkETag(etag string) error {
	for _, header := range v.req.Header.Values("If-None-Match") {
		for tag := range strings.SplitSeq(header, ",") {
			tag = strings.TrimPrefix(strings.TrimSpace(tag), "W/")
			if tag == "*" || tag == etag {
				return errNotModified
			}
		}
	}
	return nil
}

// Content security policies, which let pages load only resources from the gateway itself.
const (
	pagePolicy = "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
	dataPolicy = "default-src 'none'; frame-ancestors 'none'; sandbox"
)

// write sends an answer. It returns an error if a streamed body fails partway.
func (v *Visit) write(w http.ResponseWriter, a Answer) (status int, sizeBytes int64, streamErr error) {
	h := w.Header()
	v.setHeaders(h, a)
	if a.Status == http.StatusNotModified {
		w.WriteHeader(a.Status)
		return a.Status, 0, nil
	}
	h.Set("Content-Type", a.Type)
	counted := &countingWriter{ResponseWriter: w, status: http.StatusOK}
	if a.ranges {
		http.ServeContent(counted, v.req, "", time.Time{}, bytes.NewReader(a.Body))
		return counted.status, counted.n, nil
	}
	if a.content != nil {
		a.content.Serve(counted, http.NewResponseController(w), v.req, writeTimeout)
		return counted.status, counted.n, nil
	}

	if a.Stream == nil {
		h.Set("Content-Length", strconv.Itoa(len(a.Body)))
	}
	w.WriteHeader(a.Status)
	if v.req.Method == http.MethodHead {
		return a.Status, 0, nil
	}
	_, err := counted.Write(a.Body)
	if err == nil && a.Stream != nil {
		streamErr = a.Stream(counted)
	}
	return a.Status, counted.n, streamErr // a failed write only means that the client has gone
}

// setHeaders sets the security and caching headers, and then the answer's own headers.
func (v *Visit) setHeaders(h http.Header, a Answer) {
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin") // without HTTPS, only the Origin of a form shows where it is from
	h.Set("X-Frame-Options", "DENY")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Vary", "Accept, Authorization")
	policy := dataPolicy
	if a.Type == pageType {
		policy = pagePolicy
	}
	if a.fetches {
		policy += "; connect-src 'self'"
	}
	if a.Status != http.StatusNotModified {
		h.Set("Content-Security-Policy", policy) // a cached copy keeps its own policy
	}
	visibility := "public"
	if v.who != (object.Identity{}) {
		visibility = "private"
	}
	switch {
	case a.transient:
		h.Set("Cache-Control", "no-store")
	case a.immutable:
		h.Set("Cache-Control", visibility+", max-age="+maxAge(a)+", immutable")
	default:
		h.Set("Cache-Control", visibility+", no-cache")
	}
	if a.etag != "" {
		h.Set("ETag", a.etag)
	}
	for _, x := range a.Header {
		if x[0] == "Set-Cookie" {
			h.Add(x[0], x[1])
		} else {
			h.Set(x[0], x[1])
		}
	}
}

// countingWriter records the status and the number of bytes written.
type countingWriter struct {
	http.ResponseWriter
	status int
	n      int64
}

func (w *countingWriter) WriteHeader(status int) {
	w.status = status
	w.ResponseWriter.WriteHeader(status)
}

func (w *countingWriter) Write(b []byte) (int, error) {
	n, err := w.ResponseWriter.Write(b)
	w.n += int64(n)
	return n, err
}

// quoteUntrusted cleans, truncates and quotes an untrusted name for use in a message.
func quoteUntrusted(name string) string { return `"` + words.Clean(words.Cut(name, 200)) + `"` }

// branchNamed returns a branch that the caller may read.
func (v *Visit) branchNamed(name ref.Name) (ref.Branch, bool) {
	return lists.Find(v.branches, func(b ref.Branch) bool { return b.Name == name })
}

// maxAge returns how many seconds an immutable answer may be cached: a year for the bytes of an object, and a
// day for other answers, to which later versions of aergo may add fields.
func maxAge(a Answer) string {
	if a.ranges {
		return "31536000"
	}
	return "86400"
}
