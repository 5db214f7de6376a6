package gateway

import (
	"cmp"
	"strings"

	"aergo/repo/ref"
)

// The addresses begin with these.
const (
	apiPrefix    = "/api/v1/"
	pagePrefix   = "/r/"
	staticPrefix = "/static/"
)

// route is an address.
type route struct {
	name       string // of the verb or page
	page       bool   // for people
	repository bool   // it is about one
	post       bool   // it takes something in
	put        bool   // by PUT, and not by POST
	submission bool   // it is about submissions
	edit       bool   // it takes a form
	rest       bool   // something stands behind the name
	params     []string
	handle     func(v *visit) (answer, error)
}

// address is what tells routes apart.
type address struct {
	name                   string
	page, repository, post bool
}

func (rt route) key() address { return address{rt.name, rt.page, rt.repository, rt.post} }

// apiRoutes are the addresses of the API. API.md has each of them.
func apiRoutes() []route {
	about := func(name string, handle func(v *visit) (answer, error), params ...string) route {
		return route{name: name, repository: true, handle: handle, params: params}
	}
	object := about("objects", (*visit).object)
	object.rest = true
	submit := about("submit", (*visit).submit, "branch", "wait", "each")
	submit.post, submit.submission = true, true
	upload, join := about("upload", (*visit).upload, "branch"), about("join", (*visit).join, "branch")
	upload.post, upload.submission, join.post, join.submission = true, true, true, true
	put := about("file", (*visit).putFile, "path", "table", "branch")
	put.post, put.put, put.submission = true, true, true
	submission := about("submission", (*visit).submission, "branch", "batch", "wait")
	submission.submission = true
	return []route{
		{name: "repositories", handle: (*visit).repositories, params: []string{"limit", "cursor"}},
		about("status", (*visit).status),
		about("branches", (*visit).branchList),
		about("tags", (*visit).tagList),
		about("resolve", (*visit).resolved, "rev"),
		about("log", (*visit).log, "rev", "excluded", "limit", "cursor"),
		about("show", (*visit).show, "rev"),
		about("diff", (*visit).diff, "from", "to", "table", "limit", "cursor"),
		about("diffstat", (*visit).diffStat, "from", "to", "table"),
		about("tables", (*visit).tables, "at"),
		about("schema", (*visit).schema, "table", "at"),
		about("rows", (*visit).rows, "table", "at", "from", "limit", "cursor"),
		about("get", (*visit).get, "table", "key", "at"),
		about("value", (*visit).value, "table", "key", "field", "at"),
		about("files", (*visit).files, "path", "table", "at", "limit", "cursor"),
		about("file", (*visit).file, "path", "table", "at"),
		about("blame", (*visit).blame, "table", "key", "at"),
		about("query", (*visit).ask, "sql", "params", "at", "format", "limit"),
		about("excluded", (*visit).excluded, "rev", "limit", "cursor"),
		about("conflicts", (*visit).conflicts, "rev", "limit", "cursor"),
		about("transaction", (*visit).transaction, "tx"),
		about("why", (*visit).why, "tx"),
		about("dtt", (*visit).schedule, "rev"),
		about("dtt.svg", (*visit).drawing, "rev", "workers"),
		about("contracts", (*visit).contracts, "at"),
		about("contract", (*visit).contract, "name", "at"),
		about("interface", (*visit).contractInterface, "name", "at"),
		about("call", (*visit).preview, "line", "at"),
		about("events", (*visit).events, "rev", "after", "contract", "event", "limit"),
		object,
		submit,
		upload,
		join,
		put,
		submission,
	}
}

// find returns the route of a path, the repository that it names, and what stands behind. Where a path has two routes,
// post says which.
func (g *Gateway) find(path string, post bool) (rt route, repository, rest string, ok bool) {
	at := address{page: !strings.HasPrefix(path, apiPrefix), post: post}
	switch {
	case path == "/":
		at.name = "home"
	case strings.HasPrefix(path, apiPrefix+"repositories/"):
		repository, at.name, rest = splitPath(strings.TrimPrefix(path, apiPrefix+"repositories/"))
		at.repository = true
	case strings.HasPrefix(path, pagePrefix):
		repository, at.name, rest = splitPath(strings.TrimPrefix(path, pagePrefix))
		at.name, at.repository = cmp.Or(at.name, "overview"), true
	default:
		at.name, rest, _ = strings.Cut(strings.TrimPrefix(strings.TrimPrefix(path, apiPrefix), "/"), "/")
	}

	if rt, ok = g.routes[at]; !ok {
		at.post = !post
		rt, ok = g.routes[at]
	}
	return rt, repository, rest, ok && (rest == "" || rt.rest)
}

// splitPath splits NAME/-/VERB/REST, where NAME may have slashes: no part of a repository's
// name is a dash.
func splitPath(path string) (repository, name, rest string) {
	repository, tail, _ := strings.Cut(strings.TrimSuffix(path, "/"), "/-/")
	name, rest, _ = strings.Cut(tail, "/")
	return repository, name, rest
}

// maxRepositoryParts bounds the parts of a repository's name.
const maxRepositoryParts = 8

// isRepositoryName says whether a name may be looked up: names with slashes between them.
func isRepositoryName(name string) bool {
	parts := strings.Split(name, "/")
	for _, part := range parts {
		if ref.Name(part).Check() != nil {
			return false
		}
	}
	return len(parts) <= maxRepositoryParts
}
