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
	// repository, or nil to show no controls. branch is the branch that the page shows, and is empty at a tag
	// or an old commit. The field Files must define the template "bar", which finds the data as .Bar, and may
	// define "bar-head" for styles and scripts. Pages with these controls are not cached. Only one [Part] of
	// a gateway sets Bar.
	Bar func(v Visit, branch ref.Name) any
	// SignIn returns the page that tells an anonymous browser how to sign in, instead of an error. Only one
	// [Part] of a gateway sets it.
	SignIn func(v Visit) (Answer, error)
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
	Handle func(v Visit) (Answer, error)

	Required  string // a parameter that must be given, if any
	AnyParams bool   // Params is ignored; the handler reads the query itself
	AnyMethod bool   // the handler checks the method itself, and must accept only bearer tokens
}

// Tab is a link in the navigation of each repository, or of the host. It replaces an earlier tab of the same
// title. A repository's tabs other than Tables, Conflicts, History, Proposals and Query are in a menu.
type Tab struct {
	Title, Page string
	Host        bool
	Param       string             // the parameter that passes the current revision on to the page, if any
	Shown       func(v Visit) bool // nil means always shown
	// Count returns the number that is displayed beside the tab's title, for the block that the page shows.
	// It is called for every page, so it must be cheap. It may be nil.
	Count func(v Visit, at branch.Block) int
}

// Answer is the response of a route. It is never cached.
type Answer struct {
	Status int    // 0 means 200
	Type   string // the content type
	Header [][2]string
	Body   []byte
	Stream func(w io.Writer) error // if not nil, writes more content after Body

	fetches bool
}

// JSON returns an Answer with shape encoded as JSON.
func JSON(shape any) Answer { return Answer{Type: jsonType, Body: encode(shape)} }

// SeeOther redirects the browser after a form has been processed.
func SeeOther(to string) Answer {
	return Answer{Status: http.StatusSeeOther, Type: pageType, Header: [][2]string{{"Location", to}}}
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

// Visit is one HTTP request as the route of a Part sees it. It is valid until the route returns.
type Visit struct{ v *visit }

// Context returns a context that ends when the request times out or the caller disconnects.
func (v Visit) Context() context.Context { return v.v.ctx }

// Request returns the HTTP request. Its body is limited in size, and a form posted to a page is already
// parsed into PostForm.
func (v Visit) Request() *http.Request { return v.v.req }

// Who returns the caller. The zero identity is anonymous.
func (v Visit) Who() object.Identity { return v.v.who }

// Token returns the token that has identified the caller, and is empty for a session or an anonymous caller.
func (v Visit) Token() string {
	if token, isBearer := bearerToken(v.v.req.Header.Get("Authorization")); isBearer {
		return token
	}
	_, password, _ := v.v.req.BasicAuth()
	return password
}

// IsBearer reports whether the caller has sent a bearer token, which no other site can make a browser send.
func (v Visit) IsBearer() bool { return v.v.bearer }

// Param returns a query parameter, or "" if it is absent.
func (v Visit) Param(name string) string { return v.v.query[name] }

// RequireParam returns a query parameter, or an error if it is missing.
func (v Visit) RequireParam(name string) (string, error) { return v.v.requireParam(name) }

// Rest returns the part of the path after the route's name.
func (v Visit) Rest() string { return v.v.rest }

// Name returns the repository's name.
func (v Visit) Name() string { return v.v.visibleName }

// Repository returns the whole repository, regardless of the caller's rights. Use Block and Branch to look up
// only blocks and branches that the caller may read.
func (v Visit) Repository() Repository { return v.v.repo }

// Block resolves a revision among the blocks that the caller may read. The empty revision is the head of the
// home branch.
func (v Visit) Block(rev string) (branch.Block, error) { return v.v.resolveBlock(rev) }

// Show describes the block of a revision, which it resolves as Block does.
func (v Visit) Show(rev string) (repo.Block, error) {
	b, err := v.Block(rev)
	if err != nil {
		return repo.Block{}, err
	}
	return v.v.repo.Show(v.v.ctx, b.ID.String())
}

// Branch returns the named branch, and reports whether the caller may read it. The empty name means the
// branch that pages show by default.
func (v Visit) Branch(name string) (ref.Branch, bool) { return v.v.branchOrHome(name) }

// Branches returns the branches that the caller may read.
func (v Visit) Branches() []ref.Branch { return v.v.branches }

// ListedBranches is like Branches, without aergo's internal branches.
func (v Visit) ListedBranches() []ref.Branch { return v.v.listedBranches() }

// RequireSignIn returns an error for an anonymous caller, whose browser is then told how to sign in.
func (v Visit) RequireSignIn() error {
	if v.v.who == (object.Identity{}) {
		return errNoToken
	}
	return nil
}

// Allow returns an error unless the caller may do something with a branch, or with all branches if name is
// empty.
func (v Visit) Allow(action Action, name ref.Name) error {
	err := v.v.g.opts.Access.Allow(v.v.ctx, v.v.who, v.v.name, action, name)
	if errors.Is(err, ErrDenied) {
		return cmp.Or(v.RequireSignIn(), v.v.errNotAllowed(string(action)+" here"))
	}
	return err
}

// MayEdit reports whether the caller may use Edit.
func (v Visit) MayEdit() bool { return v.v.mayEdit() }

// Edit opens the repository for a change that is signed by the repository's local user. Only the command
// aergo web allows such changes.
func (v Visit) Edit(fn func(r repo.API) error) error {
	if !v.MayEdit() {
		return v.v.errNotAllowed("change anything here")
	}
	return v.v.g.opts.Edit(v.v.ctx, v.v.name, fn)
}

// Decode decodes the JSON body into shape, and rejects unknown fields.
func (v Visit) Decode(shape any) error {
	dec := json.NewDecoder(v.v.req.Body)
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
func (v Visit) Render(p Page) (Answer, error) {
	a, err := v.v.render(answer{}, p.Template, pageFrame{Title: p.Title, Page: p.Tab, At: p.At, Main: p.Main})
	return Answer{Type: a.contentType, Body: a.body, fetches: p.Fetches}, err
}

// partRoutes converts the routes that other packages add to the gateway (see [Part]) to the gateway's
// internal form.
func partRoutes(parts []Part) []route {
	var out []route
	for _, p := range parts {
		for _, r := range p.Routes {
			out = append(out, route{
				name: r.Name, page: r.Page, repository: !r.Host, post: r.Post, rest: r.Rest, params: r.Params, handle: r.answer,
				anyParams: r.AnyParams, anyMethod: r.AnyMethod, slow: r.Slow,
			})
		}
	}
	return out
}

func (r Route) answer(v *visit) (answer, error) {
	if r.Post {
		if err := v.checkOrigin(); err != nil {
			return answer{}, err
		}
	}
	if r.Post && r.Page {
		if err := v.readForm(); err != nil {
			return answer{}, err
		}
	}

	if r.Required != "" {
		if _, err := v.requireParam(r.Required); err != nil {
			return answer{}, err
		}
	}
	a, err := r.Handle(Visit{v})
	return answer{
		status: a.Status, contentType: a.Type, header: a.Header, body: a.Body, stream: a.Stream, transient: true, fetches: a.fetches,
	}, err
}
