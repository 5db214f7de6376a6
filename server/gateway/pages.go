package gateway

import (
	"cmp"
	"embed"
	"encoding/hex"
	"fmt"
	"html/template"
	"io/fs"
	"mime"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"aergo/net/invite"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway/commitgraph"
	"aergo/server/gateway/render"
)

// webFiles holds the page templates, and the static files that are sent to browsers unchanged.
//
//go:embed web
var webFiles embed.FS

// newPages loads the templates and static files of the gateway, and of each [Part] that another package adds
// to the gateway.
func newPages(parts []Part) (*render.Pages, error) {
	trees := []fs.FS{webFiles}
	for _, p := range parts {
		if p.Files != nil {
			trees = append(trees, p.Files)
		}
	}
	return render.New(trees, staticPrefix, template.FuncMap{
		"link": Link, "subject": messageOf, "author": authorOf, "selectAll": selectAll, "warning": linkWarning,
	})
}

// linkWarning returns the warning about an invitation's link, or "".
func linkWarning(address string) string {
	l, _ := invite.ParseLink(address)
	return l.Warning()
}

// Link returns the address of a page of a repository. pairs are names and values of parameters. Empty values
// are omitted, except for the key of a row.
func Link(repository, page string, pairs ...any) string {
	var address strings.Builder
	address.WriteString(pagePrefix + repository)
	if page != "" {
		address.WriteString("/-/" + page)
	}
	mark := "?"
	for i := 0; i+1 < len(pairs); i += 2 {
		value := fmt.Sprint(pairs[i+1])
		if value == "" && pairs[i] != "key" {
			continue
		}
		address.WriteString(mark + fmt.Sprint(pairs[i]) + "=" + url.QueryEscape(value))
		mark = "&"
	}
	return address.String()
}

// pageRoutes returns the routes of the HTML pages.
func pageRoutes() []route {
	page := func(name string, handle handler, params ...string) route {
		return route{name: name, page: true, repository: true, handle: handle, params: params}
	}
	static := route{name: "static", page: true, rest: true, handle: (*visit).serveStatic}
	return []route{
		static,
		{name: "home", page: true, handle: (*visit).homePage, params: []string{"after"}},
		{name: "signin", page: true, handle: (*visit).signIn},
		page("overview", withCaching((*visit).overviewPage), "at"),
		page("history", withCaching((*visit).historyPage), "rev", "cursor", "merges"),
		page("block", withCaching((*visit).blockPage), "rev"),
		page("diff", withCaching((*visit).diffPage), "from", "to", "table", "cursor"),
		page("tree", withCaching((*visit).treePage), "rev", "workers"),
		page("table", (*visit).redirectTable, "table", "at", "from", "columns", "cursor").requiring("table"),
		page("row", withCaching((*visit).rowPage), "table", "key", "at").requiring("table", "key"),
		page("value", (*visit).serveValue, "table", "key", "field", "at").requiring("field", "table", "key"),
		page("files", withCaching((*visit).filesPage), "path", "table", "at", "after"),
		page("file", (*visit).serveFile, "path", "table", "at").requiring("path"),
		page("excluded", (*visit).redirectExcluded, "rev", "cursor"),
		page("tx", withCaching((*visit).txPage), "tx").requiring("tx"),
		page("contracts", withCaching((*visit).contractsPage), "at", "after"),
		page("contract", (*visit).contractPage, "name", "at").requiring("name"),
		page("events", withCaching((*visit).eventsPage), "contract", "at", "cursor").requiring("contract"),
		{name: "try", page: true, repository: true, post: true, handle: (*visit).previewCallPage},
		{name: "call", page: true, repository: true, post: true, handle: (*visit).postCall},
		page("search", withCaching((*visit).searchPage), "q", "at"),
		page("query", (*visit).queryPage, "sql", "dialect", "at", "over", "chart", "x", "y"),
	}
}

// beginPage is like beginAnswer for a page about a repository. The ETag changes with the branches, the tags,
// the caller and the gateway's own files.
func (v *visit) beginPage() (answer, error) {
	version := fmt.Sprintf("page-%s-%s", v.g.pages.Digest, v.refsDigest)
	if v.who != (object.Identity{}) {
		version += "-" + hex.EncodeToString(v.who.Key[:4])
	}
	return v.beginAnswer(false, version)
}

// withCaching wraps the handler of a page whose content depends only on the data from which beginPage
// computes the ETag. The handler is not called if the browser's copy is current. The handler may still mark
// its answer as transient, and the answer then does not get that ETag.
func withCaching(page handler) handler {
	return func(v *visit) (answer, error) {
		if v.mayEdit() || v.bar() != nil {
			return page(v) // the page also shows uncommitted changes and remotes, which no ref covers
		}

		begun, err := v.beginPage()
		if err != nil {
			return begun, err
		}

		a, err := page(v)
		if !a.transient {
			a.etag = begun.etag
		}
		return a, err
	}
}

// errorPage renders an error as an HTML page.
func (v *visit) errorPage(p Problem) ([]byte, error) {
	a, err := v.render(answer{}, "error", pageFrame{Title: errorTitle(p.Status), Main: p, Page: "error"})
	return a.body, err
}

// errorTitle says in plain words what an HTTP status means for the person who has asked.
func errorTitle(status int) string {
	switch status {
	case http.StatusNotFound, http.StatusMisdirectedRequest:
		return "Not found"
	case http.StatusUnauthorized:
		return "You are not signed in"
	case http.StatusForbidden:
		return "You may not do this"
	case http.StatusServiceUnavailable, http.StatusTooManyRequests:
		return "The server is busy"
	}
	if status >= http.StatusInternalServerError {
		return "Something went wrong"
	}
	return "That did not work"
}

func (v *visit) serveStatic() (answer, error) {
	digest, name, _ := strings.Cut(v.rest, "/")
	data, known := v.g.pages.Static[name]
	if !known || digest != v.g.pages.Digest {
		return answer{}, errNoPage
	}
	a := answer{contentType: mime.TypeByExtension(path.Ext(name)), body: data, etag: `"` + digest + `"`, immutable: true}
	a.contentType = cmp.Or(a.contentType, bytesType)
	return a, v.checkETag(a.etag)
}

// signIn asks a browser for a token. It does not redirect to another page afterwards, since the browser would
// not send the token to that page.
func (v *visit) signIn() (answer, error) {
	if v.who == (object.Identity{}) {
		return answer{}, errNoToken
	}
	return v.render(answer{transient: true}, "signin", pageFrame{Title: "Signed in"})
}

// blockLabels maps blocks to the branches and tags that point to them.
func (v *visit) blockLabels() map[object.Hash][]commitgraph.Label {
	out := map[object.Hash][]commitgraph.Label{}
	for _, b := range v.listedBranches() {
		out[b.Head] = append(out[b.Head], commitgraph.Label{Name: string(b.Name)})
	}
	for _, t := range v.tags {
		out[t.Block] = append(out[t.Block], commitgraph.Label{Name: string(t.Name), Tag: true})
	}
	return out
}

// homeBranch returns the branch that a repository's pages show by default, and reports whether the caller may
// read any branch.
func (v *visit) homeBranch() (ref.Branch, bool) {
	if len(v.branches) == 0 {
		return ref.Branch{}, false
	}
	return v.branches[max(slices.IndexFunc(v.branches, v.isHome), 0)], true
}

// branchOrHome returns the named branch, if the caller may read it. If name is empty, it returns the branch
// that pages show by default.
func (v *visit) branchOrHome(name string) (ref.Branch, bool) {
	if name == "" {
		return v.homeBranch()
	}
	return v.branchNamed(ref.Name(name))
}
