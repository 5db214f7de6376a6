package gateway

import (
	"cmp"
	"slices"
	"strings"
)

// URL path prefixes.
const (
	apiPrefix    = "/api/v1/"
	pagePrefix   = "/r/"
	staticPrefix = "/static/"
)

// handler answers a request whose parameters, caller and repository have been checked.
type handler func(v *Visit) (Answer, error)

// requiring returns a copy of rt in which the given parameters are required.
func (rt Route) requiring(params ...string) Route {
	rt.required = params
	return rt
}

// routeKey is the part of a route that identifies it.
type routeKey struct {
	name                   string
	page, repository, post bool
}

func (rt Route) key() routeKey { return routeKey{rt.Name, rt.Page, !rt.Host, rt.Post} }

// apiRoutes returns the routes of the JSON API. API.md documents each of them.
func apiRoutes() []Route {
	about := func(name string, handle handler, params ...string) Route {
		return Route{Name: name, Handle: handle, Params: params}
	}
	post := func(name string, handle handler, params ...string) Route {
		return Route{Name: name, Post: true, submission: true, Handle: handle, Params: params}
	}
	put := post("file", (*Visit).putFile, "path", "table", "branch", "readers")
	put.put = true

	return []Route{
		{Name: "repositories", Host: true, Handle: (*Visit).listRepositories, Params: []string{"limit", "cursor"}},
		about("status", (*Visit).showStatus),
		about("branches", (*Visit).listBranches),
		about("tags", (*Visit).listTags),
		about("resolve", (*Visit).resolveRevision, "rev"),
		about("log", (*Visit).listLog, "rev", "excluded", "limit", "cursor"),
		about("show", (*Visit).showBlock, "rev"),
		about("diff", (*Visit).diff, "from", "to", "table", "limit", "cursor"),
		about("diffstat", (*Visit).diffStat, "from", "to", "table"),
		about("tables", (*Visit).listTables, "at"),
		about("schema", (*Visit).showSchema, "table", "at").requiring("table"),
		about("rows", (*Visit).listRows, "table", "at", "from", "limit", "cursor").requiring("table"),
		about("get", (*Visit).showRow, "table", "key", "at").requiring("table", "key"),
		about("value", (*Visit).serveValue, "table", "key", "field", "at").requiring("field", "table", "key"),
		about("files", (*Visit).listFiles, "path", "table", "at", "limit", "cursor"),
		about("file", (*Visit).serveFile, "path", "table", "at").requiring("path"),
		about("blame", (*Visit).blameRow, "table", "key", "at").requiring("table", "key"),
		about("query", (*Visit).runQuery, "sql", "dialect", "params", "at", "format", "limit").requiring("sql"),
		about("excluded", (*Visit).listExcluded, "rev", "limit", "cursor"),
		about("conflicts", (*Visit).listConflicts, "rev", "limit", "cursor"),
		about("transaction", (*Visit).showTransaction, "tx").requiring("tx"),
		about("why", (*Visit).explainTransaction, "tx").requiring("tx"),
		about("dtt", (*Visit).showSchedule, "rev"),
		about("dtt.svg", (*Visit).drawSchedule, "rev", "workers"),
		about("contracts", (*Visit).listContracts, "at"),
		about("contract", (*Visit).showContract, "name", "at").requiring("name"),
		about("interface", (*Visit).showInterface, "name", "at").requiring("name"),
		about("call", (*Visit).previewCall, "line", "at").requiring("line"),
		about("events", (*Visit).listEvents, "rev", "after", "contract", "event", "limit"),
		{Name: "objects", Rest: true, Handle: (*Visit).serveObject},
		post("submit", (*Visit).submit, "branch", "wait", "each"),
		post("price", (*Visit).showPrice, "branch"),
		post("upload", (*Visit).upload, "branch"),
		post("join", (*Visit).joinUploads, "branch"),
		put,
		{Name: "submission", submission: true, Handle: (*Visit).showSubmission, Params: []string{"branch", "batch", "wait"}},
	}
}

// Routes returns the method and path of every route, sorted, with REPOSITORY for a repository's name.
func (g *Gateway) Routes() []string {
	var all []string
	for _, rt := range g.routes {
		method, prefix := "GET ", "/"
		if rt.put {
			method = "PUT "
		} else if rt.Post {
			method = "POST "
		}

		switch {
		case rt.Page && !rt.Host:
			prefix = pagePrefix + "REPOSITORY/-/"
		case !rt.Host:
			prefix = apiPrefix + "repositories/REPOSITORY/-/"
		case !rt.Page:
			prefix = apiPrefix
		}
		all = append(all, method+prefix+rt.Name)
	}
	slices.Sort(all)
	return all
}

// findRoute returns the route for a path, the repository that the path names, and the rest of the path. If
// the path has two routes, post selects between them.
func (g *Gateway) findRoute(path string, post bool) (rt Route, repository, rest string, ok bool) {
	at := routeKey{page: !strings.HasPrefix(path, apiPrefix), post: post}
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
	return rt, repository, rest, ok && (rest == "" || rt.Rest)
}

// splitPath splits NAME/-/VERB/REST, where NAME may have slashes: no part of a repository's
// name is a dash.
func splitPath(path string) (repository, name, rest string) {
	repository, tail, _ := strings.Cut(strings.TrimSuffix(path, "/"), "/-/")
	name, rest, _ = strings.Cut(tail, "/")
	return repository, name, rest
}
