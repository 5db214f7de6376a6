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
	"aergo/repo/personname"
	"aergo/repo/ref"
	"aergo/repo/words"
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
		"link": linkFrom, "subject": messageOf, "author": authorOf, "selectAll": selectAll, "warning": linkWarning,
		"person": func(identity string) string { return words.Clean(personName(parts, identity)) },
	})
}

// personName calls [Part.PersonName] if a part has it.
func personName(parts []Part, text string) string {
	if i := slices.IndexFunc(parts, func(p Part) bool { return p.PersonName != nil }); i >= 0 {
		return parts[i].PersonName(text)
	}
	return personname.Show(text)
}

// PersonName returns the name of an identity as its person writes it.
func (v *Visit) PersonName(identity string) string { return personName(v.g.opts.Parts, identity) }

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

// pageRoutes returns the routes of the HTML pages. They link to "table" and "excluded", which parts add.
func pageRoutes() []Route {
	page := func(name string, handle handler, params ...string) Route {
		return Route{Name: name, Page: true, Handle: handle, Params: params}
	}
	static := Route{Name: "static", Page: true, Host: true, Rest: true, Handle: (*Visit).serveStatic}
	return []Route{
		static,
		{Name: "home", Page: true, Host: true, Handle: (*Visit).homePage, Params: []string{"after"}},
		{Name: "signin", Page: true, Host: true, Handle: (*Visit).signIn},
		page("overview", withCaching((*Visit).overviewPage), "at"),
		page("history", withCaching((*Visit).historyPage), "rev", "cursor", "merges", "against"),
		page("block", withCaching((*Visit).blockPage), "rev"),
		page("diff", withCaching((*Visit).diffPage), "from", "to", "table", "cursor"),
		page("tree", withCaching((*Visit).treePage), "rev", "workers"),
		page("row", withCaching((*Visit).rowPage), "table", "key", "at", "skip").requiring("table", "key"),
		{Name: "edit", Page: true, Post: true, edit: true, adds: true, Handle: (*Visit).editRow},
		page("value", (*Visit).serveValue, "table", "key", "field", "at").requiring("field", "table", "key"),
		page("files", withCaching((*Visit).filesPage), "path", "table", "at", "after"),
		page("file", (*Visit).serveFile, "path", "table", "at").requiring("path"),
		page("tx", withCaching((*Visit).txPage), "tx").requiring("tx"),
		page("contracts", withCaching((*Visit).contractsPage), "at", "after"),
		page("contract", (*Visit).contractPage, "name", "at").requiring("name"),
		page("events", withCaching((*Visit).eventsPage), "contract", "at", "cursor").requiring("contract"),
		{Name: "try", Page: true, Post: true, dryRun: true, Handle: (*Visit).previewCallPage},
		{Name: "call", Page: true, Post: true, adds: true, Handle: (*Visit).postCall},
		page("search", withCaching((*Visit).searchPage), "q", "at"),
		page("query", (*Visit).queryPage, "sql", "dialect", "at", "over", "chart", "x", "y", "format"),
	}
}

// beginPage is like beginAnswer for a page about a repository. The ETag changes with the branches, the tags,
// the caller and the gateway's own files.
func (v *Visit) beginPage() (Answer, error) {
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
	return func(v *Visit) (Answer, error) {
		if v.MayEdit() || v.g.bar != nil {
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

func (v *Visit) serveStatic() (Answer, error) {
	digest, name, _ := strings.Cut(v.rest, "/")
	data, known := v.g.pages.Static[name]
	if !known || digest != v.g.pages.Digest {
		return Answer{}, errNoPage
	}
	a := Answer{Type: mime.TypeByExtension(path.Ext(name)), Body: data, etag: `"` + digest + `"`, immutable: true}
	a.Type = cmp.Or(a.Type, bytesType)
	return a, v.checkETag(a.etag)
}

// signIn asks a browser for a token. It does not redirect to another page afterwards, since the browser would
// not send the token to that page.
func (v *Visit) signIn() (Answer, error) {
	if v.who == (object.Identity{}) {
		return Answer{}, errNoToken
	}
	return v.render(Answer{transient: true}, "signin", pageFrame{Title: "Signed in"})
}

// blockLabels maps blocks to the branches and tags that point to them.
func (v *Visit) blockLabels() map[object.Hash][]commitgraph.Label {
	out := map[object.Hash][]commitgraph.Label{}
	for _, b := range v.ListedBranches() {
		out[b.Head] = append(out[b.Head], commitgraph.Label{Name: string(b.Name)})
	}
	for _, t := range v.tags {
		out[t.Block] = append(out[t.Block], commitgraph.Label{Name: string(t.Name), Tag: true})
	}
	return out
}

// homeBranch returns the branch that a repository's pages show by default, and reports whether the caller may
// read any branch.
func (v *Visit) homeBranch() (ref.Branch, bool) {
	if len(v.branches) == 0 {
		return ref.Branch{}, false
	}
	return v.branches[max(slices.IndexFunc(v.branches, v.isHome), 0)], true
}

// Branch returns the named branch, and reports whether the caller may read it. If name is empty, it returns
// the branch of the posted form's page, or else the branch that pages show by default.
func (v *Visit) Branch(name string) (ref.Branch, bool) {
	name = cmp.Or(name, string(v.Seen().Branch))
	if name == "" {
		return v.homeBranch()
	}
	return v.branchNamed(ref.Name(name))
}
