package gateway

import (
	"context"
	"errors"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"aergo/branch"
	"aergo/internal/plainjson"
	"aergo/internal/problem"
	"aergo/ops/display"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/object"
)

// requestError is an error that carries its own HTTP status, code and hint.
type requestError Problem

func (e *requestError) Error() string { return e.Message }

// UsageError returns an error about a malformed request. Its hint lists the route's parameters: see
// visit.paramsHint.
func UsageError(message string) error {
	return &requestError{http.StatusBadRequest, "usage", message, ""}
}

// paramsHint returns a hint that lists the route's parameters.
func (v *Visit) paramsHint() string {
	if len(v.route.Params) == 0 {
		return "this address takes no parameters"
	}
	return "this address takes " + strings.Join(v.route.Params, ", ")
}

// listRouteByCode maps an error code to the API route that lists the valid names or types.
var listRouteByCode = map[string]string{
	"no-table": "tables", "no-row": "rows?table=TABLE", "no-revision": "branches",
	"no-contract": "contracts", "no-function": "contract?name=NAME", "type": "schema?table=TABLE",
}

// isBrowser reports whether a person will read the answer on a page. A page's own script sends its cookie.
func (v *Visit) isBrowser() bool { return v.route.Page || v.req.Header.Get("Cookie") != "" }

// apiHint returns a hint for programs and browsers, which have no command line.
func (v *Visit) apiHint(k problem.Kind) string {
	if v.isBrowser() {
		return pageHint(k)
	}
	if k.ID == "format.encoding" && mentionsCommand(k.Hint) {
		return "send the file as UTF-8; an upload also takes its encoding, as in encoding=windows-1252"
	}
	if k.ID == "format.refused" && !mentionsCommand(k.Hint) { // no name is wrong
		return k.Hint
	}
	if to := listRouteByCode[k.Code]; to != "" && v.name != "" {
		return apiPrefix + "repositories/" + v.name + "/-/" + to + " lists the available names"
	}
	return k.Hint
}

var (
	errNoPage = &requestError{
		http.StatusNotFound, "not-found", "there is nothing at this address",
		"/ lists the repositories for people, /api/v1/repositories for programs",
	}
	errIncompleteForm = &requestError{http.StatusBadRequest, "usage", "the form is incomplete", "reload the page, and send the form again"}
	errBadToken       = &requestError{
		http.StatusUnauthorized, "unauthenticated", "this server does not know the token", "send it as Authorization: Bearer TOKEN",
	}
	errNoToken = &requestError{http.StatusUnauthorized, "unauthenticated", "this request needs a token",
		"send it as Authorization: Bearer TOKEN"}
	// ErrAskForToken makes a browser ask for a token.
	ErrAskForToken error = &requestError{http.StatusUnauthorized, "unauthenticated", "this page needs a token",
		"reload the page, and give any name, with the token as the password"}
	errTimeout = &requestError{
		http.StatusServiceUnavailable, "timeout", "the request took too long", "ask for fewer rows, with a smaller limit",
	}
)

func isTooLarge(err error) bool { return errors.As(err, new(*http.MaxBytesError)) }

// explainError converts an error to the status, code, message and hint that the caller gets.
func (v *Visit) explainError(err error) Problem {
	var own *requestError
	switch {
	case errors.As(err, &own):
	case isTooLarge(err):
		own = &requestError{http.StatusRequestEntityTooLarge, "too-large", "the request is too large", "send it in parts"}
	case errors.Is(err, ErrBusy):
		own = &requestError{http.StatusServiceUnavailable, "busy", err.Error(), "try again in a moment"}
	case errors.Is(err, context.DeadlineExceeded):
		own = errTimeout
	case errors.Is(err, repo.ErrNoRepository):
		own = v.errNoRepository("")
	default:
		k := problem.Of(v.ctx, err)
		p := Problem{k.HTTP(), k.Code, v.nameRows(k.Message(err)), v.apiHint(k)}
		isFailure := p.Status >= http.StatusInternalServerError && p.Status != http.StatusServiceUnavailable
		isOwner := v.route.Page && v.visibleName != "" && v.MayEdit()
		switch {
		case isFailure && !isOwner: // the details of an internal error may name files, so they go only to the log
			p.Message, p.Hint = "the server failed to answer the request", "try again later, or ask its operator to check the daemon's log"
		case k.Exit == problem.ExitIntegrity && isOwner: // no refusal: only a command repairs damage, and the owner has a terminal
			p.Hint = k.Hint
		case v.isBrowser():
			p.Message = pageMessage(p.Message)
		}
		return p
	}
	p := Problem(*own)
	switch {
	case v.route.Page && (own == errNoPage || p.Code == "usage" && p.Hint == ""):
		p.Hint = "check the address, or go back"
	case v.isBrowser() && mentionsCommand(p.Hint):
		p.Hint = pageHint(problem.Kind{Code: p.Code, Hint: p.Hint})
	case p.Code == "usage" && p.Hint == "":
		p.Hint = v.paramsHint()
	}
	return p
}

// errNoRepository is the answer both for a repository that does not exist and for one that the caller may not
// see.
func (v *Visit) errNoRepository(name string) *requestError {
	message := "there is no such repository"
	if name != "" {
		message = "there is no repository " + quoteUntrusted(name)
	}

	hint := "/api/v1/repositories lists them; a private one needs a token"
	switch {
	case v.who != object.Identity{}:
		hint = "check the name, or ask an administrator of the repository for access"
	case v.route.Page:
		hint = "check the name, or sign in if the repository is private"
	}
	if farewell := v.farewell(); farewell != "" {
		message, hint = farewell, "ask an administrator if that is a mistake"
	}
	return &requestError{http.StatusNotFound, "no-repository", message, hint}
}

// nameRows adds to a message the names of the rows whose hidden keys it has, as far as the caller may read
// them.
func (v *Visit) nameRows(message string) string {
	if v.visibleName == "" {
		return message
	}
	revs := []string{v.scope.home}
	if b, err := v.Block(v.query["branch"]); err == nil && v.query["branch"] != "" {
		revs = []string{b.ID.String()}
	}
	return new(display.Cache).NameRows(v.ctx, v.repo, message, revs...)
}

// farewell says how a caller has lost their access, or returns "". It reveals a repository only to somebody
// whom its Directory has known.
func (v *Visit) farewell() string {
	if v.who == (object.Identity{}) {
		if v.g.opts.Farewell == nil {
			return ""
		}
		return v.g.opts.Farewell(v.req)
	}
	if v.repo == nil || !v.isKnownTo(v.repo) {
		return ""
	}
	return "you no longer have access to this repository"
}

// isKnownTo reports whether a repository's Directory has or had the caller's key.
func (v *Visit) isKnownTo(r Repository) bool {
	d, err := r.Inside().CurrentDirectory(v.ctx)
	if err != nil {
		return false
	}
	_, isKnown := d.Record(v.who.Key)
	return isKnown
}

// problemJSON is the JSON form of an error.
type problemJSON struct {
	Error struct {
		Code    string `json:"code"`
		Fault   string `json:"fault,omitempty"` // see branch.FaultOf
		Message string `json:"message"`
		Hint    string `json:"hint"`

		RetryAfterMillis int64 `json:"retry_after_millis,omitempty"` // see mempool.RetryAfter
	} `json:"error"`
}

// answerError returns the response for an error: HTML for a page, and JSON for the API.
func (v *Visit) answerError(err error) Answer {
	if v.req.Header.Get("Sec-Fetch-Dest") == "document" { // a person has followed a link to the API, such as a download
		v = new(*v) // the report still names the API's route
		v.route.Page = true
	}
	p := v.explainError(err)
	if page, ok := v.signInPage(err, p); ok {
		return page
	}
	a := Answer{Status: p.Status, Type: jsonType, transient: true}
	own, isOwn := errors.AsType[*requestError](err)
	if isOwn {
		switch own.Status {
		case http.StatusUnauthorized:
			a.Header = [][2]string{{"WWW-Authenticate", `Bearer realm="aergo"`}}
			if v.route.Page {
				a.Header = [][2]string{{"WWW-Authenticate", basicChallenge}}
			}
		case http.StatusMethodNotAllowed:
			a.Header = [][2]string{{"Allow", v.allowedMethods()}}
		}
	}
	if p.Status == http.StatusServiceUnavailable && (isOwn || errors.Is(err, ErrBusy)) {
		a.Header = [][2]string{{"Retry-After", "2"}}
	}
	wait := mempool.RetryAfter(err)
	if wait > 0 {
		a.Header = [][2]string{{"Retry-After", strconv.Itoa(int(math.Ceil(wait.Seconds())))}}
	}
	if v.route.Page {
		if page, err := v.render(a, "error", pageFrame{Title: errorTitle(p.Status), Main: p}); err == nil {
			return page
		}
	}
	var shape problemJSON
	shape.Error.Code, shape.Error.Fault, shape.Error.Message, shape.Error.Hint = p.Code, string(branch.FaultOf(err)), p.Message, p.Hint
	shape.Error.RetryAfterMillis = wait.Milliseconds()
	a.Body = encode(shape)
	return a
}

// signInPage returns the page that says how to sign in, if an anonymous caller needs it instead of the error
// p. A private repository and a missing one get the same page.
func (v *Visit) signInPage(err error, p Problem) (Answer, bool) {
	i := slices.IndexFunc(v.g.opts.Parts, func(p Part) bool { return p.SignIn != nil })
	if i < 0 || !v.route.Page || v.who != (object.Identity{}) || !errors.Is(err, errNoToken) && p.Code != "no-repository" {
		return Answer{}, false
	}
	page, err := v.g.opts.Parts[i].SignIn(v)
	if err != nil {
		return Answer{}, false
	}

	challenge := `Bearer realm="aergo"` // for which a browser shows the page, and opens no dialog
	if !strings.Contains(v.req.Header.Get("Accept"), "text/html") {
		challenge = basicChallenge
	}
	header := [][2]string{{"WWW-Authenticate", challenge}}
	return Answer{Status: page.Status, Type: page.Type, Body: page.Body, Header: header, transient: true}, true
}

const basicChallenge = `Basic realm="aergo: any name, and a token as password", charset="UTF-8"`

func (v *Visit) allowedMethods() string {
	switch {
	case v.route.put:
		return "PUT"
	case v.route.Post:
		return "POST"
	}
	return "GET, HEAD"
}

// encode encodes shape as JSON as the command line does: on one line, without HTML escaping.
func encode(shape any) []byte { return append(encodeLine(shape), '\n') }

// encodeLine encodes shape as a list item: JSON without a trailing newline.
func encodeLine(shape any) []byte {
	line, err := plainjson.Marshal(shape)
	if err != nil {
		// This should not happen: the response types hold only strings, numbers and JSON that this program
		// encoded.
		return []byte(`{"error":{"code":"bug","message":"the response cannot be encoded","hint":""}}`)
	}
	return line
}
