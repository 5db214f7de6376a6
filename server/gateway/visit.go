package gateway

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"aergo/branch"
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

// Limits of what is asked.
const (
	maxPathBytes  = 2 << 10
	maxQueryBytes = 8 << 10
)

// visit holds the state of one HTTP request while it is answered: its route, parameters, caller and
// repository.
type visit struct {
	g   *Gateway
	ctx context.Context
	// sending ends when the caller has gone: what is on its way may take longer than an answer to begin.
	sending context.Context
	req     *http.Request
	route   route
	rest    string // what stands behind the route
	query   map[string]string
	who     object.Identity
	bearer  bool

	isDenied bool // the caller is told that the repository does not exist

	// Of a repository:
	name  string
	known string // its name, once the caller is known to be allowed to see it
	repo  Repository
	scope
	shown branch.Block // whose tables and conflicts the frame counts; set by render

	after []func() // what is to be done when all is sent, the last first
}

func (v *visit) close() {
	for _, fn := range slices.Backward(v.after) {
		fn()
	}
}

// readQuery reads the parameters, of which each may stand once, and none that the route does
// not know.
func (v *visit) readQuery() error {
	if len(v.req.URL.Path) > maxPathBytes || len(v.req.URL.RawQuery) > maxQueryBytes {
		return &requestError{http.StatusRequestURITooLong, "too-large", "the address is too long", "send fewer or shorter parameters"}
	}
	if v.route.anyParams {
		return nil
	}
	values, err := url.ParseQuery(v.req.URL.RawQuery)
	if err != nil {
		return usageError("the parameters cannot be read")
	}
	v.query = map[string]string{}
	for name, list := range values {
		switch {
		case !slices.Contains(v.route.params, name):
			return usageError("unknown parameter " + quoteUntrusted(name))
		case len(list) != 1:
			return usageError("parameter " + name + " is given more than once")
		case !utf8.ValidString(list[0]):
			return usageError("parameter " + name + " is not UTF-8")
		}
		v.query[name] = list[0]
	}
	return nil
}

// open finds the repository, if the caller may know of it.
func (v *visit) open(name string) error {
	v.name = name
	if !isRepositoryName(name) {
		return errNoRepository(name)
	}
	r, release, err := v.g.opts.Repositories.Open(v.ctx, name)
	if err != nil && !errors.Is(err, repo.ErrNoRepository) {
		return err
	}
	if err == nil {
		v.repo, v.after = r, append(v.after, release)
	}
	missing := err != nil
	v.scope, err = v.g.scopeOf(v.ctx, v.who, name, v.repo)
	if errors.Is(err, ErrDenied) || err == nil && missing {
		v.isDenied = true
		return errNoRepository(name)
	}
	if err != nil {
		return err
	}
	v.known = name
	return nil
}

// requireParam returns a parameter that must be there. The key of a row can be an empty text.
func (v *visit) requireParam(name string) (string, error) {
	text, isThere := v.query[name]
	if text == "" && !(isThere && name == "key") {
		return "", usageError("parameter " + name + " is missing")
	}
	return text, nil
}

// answer is what is sent.
type answer struct {
	status      int // 200 if it is 0
	contentType string
	body        []byte
	stream      func(w io.Writer) error // writes what comes behind the body; nil if that is all
	content     *FileReader             // a file that is sent instead; nil for none
	etag        string                  // with quotes; none if it is empty
	immutable   bool                    // it is so for good
	transient   bool                    // nobody may keep it
	ranges      bool                    // parts of it may be asked for
	fetches     bool                    // it is a page whose scripts ask the gateway
	header      [][2]string
}

// errNotModified is an answer that the caller has already.
var errNotModified = errors.New("not modified")

// checkETag fails with errNotModified if the caller has what the tag names.
func (v *visit) checkETag(etag string) error {
	for _, header := range v.req.Header.Values("If-None-Match") {
		for tag := range strings.SplitSeq(header, ",") {
			if tag = strings.TrimPrefix(strings.TrimSpace(tag), "W/"); tag == "*" || tag == etag {
				return errNotModified
			}
		}
	}
	return nil
}

// These policies let pages use what the gateway itself serves, and nothing else.
const (
	pagePolicy = "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
	dataPolicy = "default-src 'none'; frame-ancestors 'none'; sandbox"
)

// write sends an answer. It returns an error if the answer breaks off.
func (v *visit) write(w http.ResponseWriter, a answer) (status int, sizeBytes int64, broken error) {
	h := w.Header()
	v.setHeaders(h, a)
	if a.status == http.StatusNotModified {
		w.WriteHeader(a.status)
		return a.status, 0, nil
	}
	h.Set("Content-Type", a.contentType)
	counted := &countingWriter{ResponseWriter: w, status: http.StatusOK}
	if a.ranges {
		http.ServeContent(counted, v.req, "", time.Time{}, bytes.NewReader(a.body))
		return counted.status, counted.n, nil
	}
	if a.content != nil {
		a.content.Serve(counted, http.NewResponseController(w), v.req, writeTimeout)
		return counted.status, counted.n, nil
	}

	if a.stream == nil {
		h.Set("Content-Length", strconv.Itoa(len(a.body)))
	}
	w.WriteHeader(a.status)
	if v.req.Method == http.MethodHead {
		return a.status, 0, nil
	}
	_, err := counted.Write(a.body)
	if err == nil && a.stream != nil {
		broken = a.stream(counted)
	}
	return a.status, counted.n, broken // a failed write only means that the client has gone
}

// setHeaders sets what an answer says about security and caching, and then its own headers.
func (v *visit) setHeaders(h http.Header, a answer) {
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("X-Frame-Options", "DENY")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Vary", "Accept, Authorization")
	policy := dataPolicy
	if a.contentType == pageType {
		policy = pagePolicy
	}
	if a.fetches {
		policy += "; connect-src 'self'"
	}
	if a.status != http.StatusNotModified {
		h.Set("Content-Security-Policy", policy) // what a browser keeps has its own
	}
	keep := "public"
	if v.who != (object.Identity{}) {
		keep = "private"
	}
	switch {
	case a.transient:
		h.Set("Cache-Control", "no-store")
	case a.immutable:
		h.Set("Cache-Control", keep+", max-age="+maxAge(a)+", immutable")
	default:
		h.Set("Cache-Control", keep+", no-cache")
	}
	if a.etag != "" {
		h.Set("ETag", a.etag)
	}
	for _, x := range a.header {
		h.Set(x[0], x[1])
	}
}

// countingWriter counts what is sent.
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

// quoteUntrusted is a name that strangers wrote, in a sentence.
func quoteUntrusted(name string) string {
	const most = 200
	if len(name) > most {
		name = strings.ToValidUTF8(name[:most], "") + "..."
	}
	return `"` + words.Clean(name) + `"`
}

// branchNamed returns a branch that the caller may read.
func (v *visit) branchNamed(name ref.Name) (ref.Branch, bool) {
	for _, b := range v.branches {
		if b.Name == name {
			return b, true
		}
	}
	return ref.Branch{}, false
}

// maxAge returns for how many seconds an immutable answer may be cached: an object for good, a description of
// it for a day, since later versions may describe more.
func maxAge(a answer) string {
	if a.ranges {
		return "31536000"
	}
	return "86400"
}
