package gateway

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"net/http"

	"aergo/branch"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Part is a set of routes and pages that another package adds to a gateway.
type Part struct {
	// Routes replace earlier routes with the same address, including the gateway's own.
	Routes []Route
	Tabs   []Tab
	// Bar returns the template data for the controls that appear beside the tabs on every page of a
	// repository, or nil to show no controls. The field Files must define the template "bar", which finds the
	// data as .Bar, and may define "bar-head" for styles and scripts. Pages with these controls are not
	// cached. Only one [Part] of a gateway sets Bar.
	Bar func(v *Visit, at *Place) any
	// SignIn returns the page that tells an anonymous browser how to sign in, instead of an error. Only one
	// [Part] of a gateway sets it.
	SignIn func(v *Visit) (Answer, error)
	// PersonName writes the identities in a text as their people do, for the template function "person".
	// Only one [Part] of a gateway sets it.
	PersonName func(text string) string
	// Files holds templates, scripts and styles, in the layout that render.New expects. It may be nil. A page
	// defines "main", and may define "head".
	Files fs.FS
}

// Route is an address: /api/v1/repositories/REPOSITORY/-/NAME, or for a page /r/REPOSITORY/-/NAME. The caller
// must be allowed to read at least one branch of the repository.
type Route struct {
	Name   string
	Page   bool     // an HTML page, whose errors are pages too
	Host   bool     // not about a repository: /api/v1/NAME or /NAME, open to any caller
	Post   bool     // accepts POST, except from other sites, instead of GET; a name can have both
	Rest   bool     // further path segments may follow the name
	Slow   bool     // may take ten times Options.Timeout, since it works on a whole file
	Params []string // the allowed query parameters
	Handle func(v *Visit) (Answer, error)

	Required  string // a parameter that must be given, if any
	AnyParams bool   // Params is ignored; the handler reads the query itself
	AnyMethod bool   // the handler checks the method itself, and must accept only bearer tokens

	// The fields below are for the gateway's own routes.
	put        bool     // the method is PUT instead of POST
	submission bool     // exists only with Options.Submissions
	edit       bool     // exists only with Options.Edit
	dryRun     bool     // its form changes nothing, so it runs each time
	adds       bool     // its form may add to a counter, so it runs once even with other input
	required   []string // the parameters that must be given, checked before the caller is
}

// Tab is a link in the navigation of each repository, or of the host. It replaces an earlier tab of the same
// title. A repository's tabs other than Tables, Conflicts, History, Proposals and Query are in a menu.
type Tab struct {
	Title, Page string
	Host        bool
	Param       string              // the parameter that passes the revision on; "branch" passes its branch
	Shown       func(v *Visit) bool // nil means always shown
	// Count returns the number that is displayed beside the tab's title, for the block that the page shows.
	// It is called for every page, so it must be cheap. It may be nil.
	Count func(v *Visit, at branch.Block) int
}

// Answer is the response of a route. That of a Part is never cached.
type Answer struct {
	Status int    // 0 means 200
	Type   string // the content type
	Header [][2]string
	Body   []byte
	Stream func(w io.Writer) error // if not nil, writes more content after Body

	content   *FileReader // if not nil, a file to send instead of Body
	etag      string      // including quotes; empty for none
	immutable bool        // the content never changes
	transient bool        // must not be cached
	ranges    bool        // range requests are supported
	fetches   bool        // a page whose scripts make requests to the gateway
}

// JSON returns an Answer with shape encoded as JSON.
func JSON(shape any) Answer { return Answer{Type: jsonType, Body: encode(shape)} }

// SeeOther sends the browser to another address, as after a form has been processed.
func SeeOther(to string) Answer {
	return Answer{Status: http.StatusSeeOther, Type: pageType, transient: true, Header: [][2]string{{"Location", to}}}
}

// NewError returns an error that is sent exactly as given. Other errors are classified by internal/problem.
func NewError(status int, code, message, hint string) error {
	return &requestError{status, code, message, hint}
}

// IsDenial reports whether an error means that the caller lacks a right, rather than that something has
// failed.
func IsDenial(err error) bool {
	if own, ok := errors.AsType[*requestError](err); ok {
		return own.Status == http.StatusUnauthorized || own.Status == http.StatusForbidden
	}
	return errors.Is(err, repo.ErrNotPermitted)
}

// Context returns a context that ends when the request times out or the caller disconnects.
func (v *Visit) Context() context.Context { return v.ctx }

// Request returns the HTTP request. Its body is limited in size, and a form posted to a page is already
// parsed into PostForm.
func (v *Visit) Request() *http.Request { return v.req }

// Who returns the caller. The zero identity is anonymous.
func (v *Visit) Who() object.Identity { return v.who }

// Token returns the token that has identified the caller, and is empty for a session or an anonymous caller.
func (v *Visit) Token() string {
	if token, isBearer := bearerToken(v.req.Header.Get("Authorization")); isBearer {
		return token
	}
	_, password, _ := v.req.BasicAuth()
	return password
}

// IsBearer reports whether the caller has sent a bearer token, which no other site can make a browser send.
func (v *Visit) IsBearer() bool { return v.bearer }

// Param returns a query parameter, or "" if it is absent.
func (v *Visit) Param(name string) string { return v.query[name] }

// Rest returns the part of the path after the route's name.
func (v *Visit) Rest() string { return v.rest }

// Name returns the repository's name.
func (v *Visit) Name() string { return v.visibleName }

// Repository returns the whole repository, regardless of the caller's rights. Use Block and Branch to look up
// only blocks and branches that the caller may read.
func (v *Visit) Repository() Repository { return v.repo }

// Show describes the block of a revision, which it resolves as Block does.
func (v *Visit) Show(rev string) (repo.Block, error) {
	b, err := v.Block(rev)
	if err != nil {
		return repo.Block{}, err
	}
	return v.repo.Show(v.ctx, b.ID.String())
}

// FindCommit is like Show, but returns nil if the caller may not read the commit or it does not exist, as
// after an undo.
func (v *Visit) FindCommit(rev string) *repo.Block {
	commit, err := v.Show(rev)
	if err != nil {
		return nil
	}
	return &commit
}

// Branches returns the branches that the caller may read.
func (v *Visit) Branches() []ref.Branch { return v.branches }

// RequireSignIn returns an error for an anonymous caller, whose browser is then told how to sign in.
func (v *Visit) RequireSignIn() error {
	if v.who == (object.Identity{}) {
		return errNoToken
	}
	return nil
}

// Allow returns an error unless the caller may do something with a branch, or with all branches if name is
// empty.
func (v *Visit) Allow(action Action, name ref.Name) error {
	err := v.g.opts.Access.Allow(v.ctx, v.who, v.name, action, name)
	if errors.Is(err, ErrDenied) {
		return cmp.Or(v.RequireSignIn(), v.errNotAllowed(string(action)+" here"))
	}
	return err
}

// Edit opens the repository for a change that is signed by the repository's local user. Only the command
// aergo web allows such changes.
func (v *Visit) Edit(fn func(r repo.API) error) error {
	if !v.MayEdit() {
		return v.errNotAllowed("change anything here")
	}
	return v.g.opts.Edit(v.ctx, v.name, fn)
}

// Decode decodes the JSON body into shape, and rejects unknown fields.
func (v *Visit) Decode(shape any) error {
	dec := json.NewDecoder(v.req.Body)
	dec.DisallowUnknownFields()

	err := dec.Decode(shape)
	if err != nil && !isTooLarge(err) {
		return NewError(http.StatusBadRequest, "usage", "the body cannot be read: "+err.Error(), "send one JSON object")
	}
	return err
}

// Page is an HTML page of a [Part], an extension that another package adds to the gateway.
type Page struct {
	Template string // the template's file name, without .html
	Title    string
	Tab      string // the page whose tab is open, if that is not Template
	At       string // the revision shown, if one was named
	Fetches  bool   // the page's scripts make requests, which the default security policy forbids
	Main     any    // available to the template as .Main, beside .Repository and .Who
}

// Render executes a page's template within the layout.
func (v *Visit) Render(p Page) (Answer, error) {
	a, err := v.render(Answer{}, p.Template, pageFrame{Title: p.Title, Page: p.Tab, At: p.At, Main: p.Main})
	return Answer{Type: a.Type, Body: a.Body, fetches: p.Fetches}, err
}

// partRoutes returns the routes that other packages add to the gateway (see [Part]), each behind the checks
// that it asks for.
func partRoutes(parts []Part) []Route {
	var out []Route
	for _, p := range parts {
		for _, r := range p.Routes {
			r.Handle = r.answer // bound to a copy of r, which keeps the Part's handler
			out = append(out, r)
		}
	}
	return out
}

func (rt Route) answer(v *Visit) (Answer, error) {
	if rt.Post && !rt.Page { // answerForm has checked a form
		if err := v.checkOrigin(); err != nil {
			return Answer{}, err
		}
	}

	if rt.Required != "" {
		if _, err := v.RequireParam(rt.Required); err != nil {
			return Answer{}, err
		}
	}
	a, err := rt.Handle(v)
	a.transient = true
	return a, err
}
