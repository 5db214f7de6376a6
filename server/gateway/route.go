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

// route describes an address of the gateway, and its handler.
type route struct {
	name       string   // name of the API route or page
	page       bool     // an HTML page
	repository bool     // the path names a repository
	post       bool     // accepts a request body
	put        bool     // the method is PUT instead of POST
	submission bool     // exists only with Options.Submissions
	edit       bool     // exists only with Options.Edit
	rest       bool     // further path segments may follow the name
	params     []string // the allowed query parameters
	required   []string // the parameters that must be given
	anyParams  bool     // the handler parses the query itself
	anyMethod  bool     // the handler checks the method itself
	slow       bool     // see Route.Slow
	handle     handler
}

// handler answers a request whose parameters, caller and repository have been checked.
type handler func(v *visit) (answer, error)

// requiring returns a copy of rt in which the given parameters are required.
func (rt route) requiring(params ...string) route {
	rt.required = params
	return rt
}

// routeKey is the part of a route that identifies it.
type routeKey struct {
	name                   string
	page, repository, post bool
}

func (rt route) key() routeKey { return routeKey{rt.name, rt.page, rt.repository, rt.post} }

// apiRoutes returns the routes of the JSON API. API.md documents each of them.
func apiRoutes() []route {
	about := func(name string, handle handler, params ...string) route {
		return route{name: name, repository: true, handle: handle, params: params}
	}
	post := func(name string, handle handler, params ...string) route {
		return route{name: name, repository: true, post: true, submission: true, handle: handle, params: params}
	}
	put := post("file", (*visit).putFile, "path", "table", "branch", "readers")
	put.put = true

	return []route{
		{name: "repositories", handle: (*visit).listRepositories, params: []string{"limit", "cursor"}},
		about("status", (*visit).showStatus),
		about("branches", (*visit).listBranches),
		about("tags", (*visit).listTags),
		about("resolve", (*visit).resolveRevision, "rev"),
		about("log", (*visit).listLog, "rev", "excluded", "limit", "cursor"),
		about("show", (*visit).showBlock, "rev"),
		about("diff", (*visit).diff, "from", "to", "table", "limit", "cursor"),
		about("diffstat", (*visit).diffStat, "from", "to", "table"),
		about("tables", (*visit).listTables, "at"),
		about("schema", (*visit).showSchema, "table", "at").requiring("table"),
		about("rows", (*visit).listRows, "table", "at", "from", "limit", "cursor").requiring("table"),
		about("get", (*visit).showRow, "table", "key", "at").requiring("table", "key"),
		about("value", (*visit).serveValue, "table", "key", "field", "at").requiring("field", "table", "key"),
		about("files", (*visit).listFiles, "path", "table", "at", "limit", "cursor"),
		about("file", (*visit).serveFile, "path", "table", "at").requiring("path"),
		about("blame", (*visit).blameRow, "table", "key", "at").requiring("table", "key"),
		about("query", (*visit).runQuery, "sql", "dialect", "params", "at", "format", "limit").requiring("sql"),
		about("excluded", (*visit).listExcluded, "rev", "limit", "cursor"),
		about("conflicts", (*visit).listConflicts, "rev", "limit", "cursor"),
		about("transaction", (*visit).showTransaction, "tx").requiring("tx"),
		about("why", (*visit).explainTransaction, "tx").requiring("tx"),
		about("dtt", (*visit).showSchedule, "rev"),
		about("dtt.svg", (*visit).drawSchedule, "rev", "workers"),
		about("contracts", (*visit).listContracts, "at"),
		about("contract", (*visit).showContract, "name", "at").requiring("name"),
		about("interface", (*visit).showInterface, "name", "at").requiring("name"),
		about("call", (*visit).previewCall, "line", "at").requiring("line"),
		about("events", (*visit).listEvents, "rev", "after", "contract", "event", "limit"),
		{name: "objects", repository: true, rest: true, handle: (*visit).serveObject},
		post("submit", (*visit).submit, "branch", "wait", "each"),
		post("price", (*visit).showPrice, "branch"),
		post("upload", (*visit).upload, "branch"),
		post("join", (*visit).joinUploads, "branch"),
		put,
		{name: "submission", repository: true, submission: true, handle: (*visit).showSubmission, params: []string{"branch", "batch", "wait"}},
	}
}

// Routes returns the method and path of every route, sorted, with REPOSITORY for a repository's name.
func (g *Gateway) Routes() []string {
	var all []string
	for _, rt := range g.routes {
		method, prefix := "GET ", "/"
		if rt.put {
			method = "PUT "
		} else if rt.post {
			method = "POST "
		}

		switch {
		case rt.page && rt.repository:
			prefix = pagePrefix + "REPOSITORY/-/"
		case rt.repository:
			prefix = apiPrefix + "repositories/REPOSITORY/-/"
		case !rt.page:
			prefix = apiPrefix
		}
		all = append(all, method+prefix+rt.name)
	}
	slices.Sort(all)
	return all
}

// findRoute returns the route for a path, the repository that the path names, and the rest of the path. If
// the path has two routes, post selects between them.
func (g *Gateway) findRoute(path string, post bool) (rt route, repository, rest string, ok bool) {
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
	return rt, repository, rest, ok && (rest == "" || rt.rest)
}

// splitPath splits NAME/-/VERB/REST, where NAME may have slashes: no part of a repository's
// name is a dash.
func splitPath(path string) (repository, name, rest string) {
	repository, tail, _ := strings.Cut(strings.TrimSuffix(path, "/"), "/-/")
	name, rest, _ = strings.Cut(tail, "/")
	return repository, name, rest
}
