// Package review adds proposals (requests to merge a branch) to a gateway: a page that lists them, a page for
// each proposal with its changed cells and comments, and the JSON routes. API.md in server/gateway documents
// the routes, and ops/proposal does the work.
//
// The package holds no key and decides no rights: an action on a proposal is signed on behalf of the caller,
// and validated like any other change.
package review

import (
	"embed"
	"strconv"

	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/server/daemon/service"
	"aergo/server/gateway"
)

//go:embed web
var files embed.FS

// ActFunc calls fn with a repository that signs for the caller. It returns an error if nothing can be signed
// for the caller.
type ActFunc func(v *gateway.Visit, fn func(repo.API) error) error

type server struct{ act ActFunc }

// Part returns the web pages and API routes for proposals and protected branches, to be added to a gateway.
func Part(act ActFunc) gateway.Part {
	s := server{act}
	return gateway.Part{
		Files: files,
		Tabs:  []gateway.Tab{{Title: "Proposals", Page: "proposals", Param: "branch", Count: newOpenCounter().count}},
		Routes: []gateway.Route{
			{
				Name: "proposals", Page: true, Rest: true, Params: []string{"branch", "all", "before", "skip", "table", "row", "field"},
				Handle: readHandler(listPage, proposalPage),
			},
			{Name: "proposals", Page: true, Rest: true, Post: true, Handle: s.actForm},
			{Name: "protections", Page: true, Post: true, Handle: s.ruleForm},
			{Name: "proposals", Rest: true, Params: []string{"all", "before"}, Handle: readHandler(listJSON, proposalJSON)},
			{Name: "proposals", Rest: true, Post: true, Handle: s.actJSON},
			{Name: "protections", Handle: readHandler(rulesJSON, nil)},
			{Name: "protections", Post: true, Handle: s.ruleJSON},
		},
	}
}

// remoteOf returns the remote whose proposals the caller works on, or "" for this repository's own. Only the
// owner of a clone uses a remote.
func remoteOf(v *gateway.Visit) string {
	if !v.MayEdit() {
		return ""
	}
	remotes, _ := v.Repository().Remotes(v.Context()) // the Sync page reports the error
	return proposal.DefaultRemote(remotes, v.Branches())
}

// readHandler returns a handler for reading proposals. If the URL names no proposal, the handler calls its
// first argument, list. Otherwise it passes the named proposal to its second argument. Proposals reveal all
// branches, so the caller must be allowed to read all branches.
func readHandler(
	list func(*gateway.Visit) (gateway.Answer, error), one func(*gateway.Visit, proposal.Details) (gateway.Answer, error),
) func(*gateway.Visit) (gateway.Answer, error) {
	return func(v *gateway.Visit) (gateway.Answer, error) {
		if err := v.Allow(gateway.Read, ""); err != nil {
			return gateway.Answer{}, err
		}
		if v.Rest() == "" {
			return list(v)
		}

		number, err := parseNumber("the proposal in the address", v.Rest())
		if err != nil {
			return gateway.Answer{}, err
		}
		d, err := v.Repository().Proposal(v.Context(), remoteOf(v), number)
		if err != nil {
			return gateway.Answer{}, err
		}
		return one(v, d)
	}
}

// parseNumber parses a non-negative number. An empty text is 0. name identifies the input in the error.
func parseNumber(name, text string) (uint64, error) {
	n, err := strconv.ParseUint(text, 10, 31)
	if err != nil && text != "" {
		return 0, gateway.UsageError(name + " must be a number")
	}
	return n, nil
}

// pageSize is the maximum number of proposals in one response.
const pageSize = 50

// listProposals returns the page of proposals that the URL asks for. next is the value of the URL parameter
// "before" that selects the next page, or 0 if there is no next page.
func listProposals(v *gateway.Visit) (all []proposal.Proposal, next uint64, err error) {
	q := proposal.Query{Remote: remoteOf(v), All: v.Param("all") == "true", Limit: pageSize + 1, TriesMerges: true}
	if q.Before, err = parseNumber("before", v.Param("before")); err != nil {
		return nil, 0, err
	}

	if all, err = v.Repository().Proposals(v.Context(), q); len(all) > pageSize {
		all, next = all[:pageSize], all[pageSize-1].Number
	}
	return all, next, err
}

// actRequest is an action on a proposal, as posted by a form or as JSON.
type actRequest struct {
	Kind  proposal.Kind `json:"kind"`
	Head  string        `json:"head"`
	Text  string        `json:"text"`
	Table string        `json:"table"`
	Row   string        `json:"row"`
	Field string        `json:"field"`
	From  ref.Name      `json:"from"`
	Into  ref.Name      `json:"into"`
	Title string        `json:"title"`

	Status string `json:"status"` // the name of a status that is reported
	Link   string `json:"link"`
}

// do opens a proposal, or acts on the proposal that the URL names.
func (s server) do(v *gateway.Visit, d actRequest) (p proposal.Proposal, err error) {
	req := proposal.Request{
		Remote: remoteOf(v), Kind: d.Kind, Head: d.Head, Text: d.Text, From: d.From, Into: d.Into, Title: d.Title,
		Cell: proposal.Cell{Table: d.Table, Row: d.Row, Field: d.Field},
	}
	if d.Kind.IsStatus() {
		req.Title, req.Text = d.Status, d.Link
	}
	if req.Number, err = parseNumber("the proposal in the address", v.Rest()); err != nil {
		return p, err
	}

	switch opens := v.Rest() == ""; {
	case opens && (d.From == "" && req.Remote == "" || d.Kind != "" && d.Kind != proposal.Open):
		return p, gateway.UsageError("a new proposal needs from, the branch to merge, and its kind must be open")
	case opens:
		req.Kind = proposal.Open
	case d.Kind == proposal.Open:
		return p, gateway.UsageError("this proposal is already open")
	case d.Head == "" && (d.Kind == proposal.Approve || d.Kind == proposal.Merge || d.Kind.IsStatus()):
		return p, gateway.UsageError("head is missing: give the hash of the commit that you reviewed")
	}

	err = s.withSigner(v, func(api repo.API) (err error) {
		if shown := v.Seen().Branch; req.Kind == proposal.Open && req.From == "" && shown != "" { // a clone pushes it first
			if api, err = v.OnBranch(api, shown); err != nil {
				return err
			}
		}
		p, err = api.Review(v.Context(), req)
		return err
	})
	return p, err
}

// withSigner calls fn with an API that signs for the caller, who must be signed in and allowed to read all
// branches.
func (s server) withSigner(v *gateway.Visit, fn func(repo.API) error) error {
	if err := v.RequireSignIn(); err != nil {
		return err
	}
	if err := v.Allow(gateway.Read, ""); err != nil {
		return err
	}
	return s.act(v, fn)
}

// Service adds proposals to a daemon's pages. To act there, a caller needs a key that the daemon holds.
type Service struct{}

// Start implements service.Service.
func (Service) Start(host service.Host) error {
	host.Show(Part(func(v *gateway.Visit, fn func(repo.API) error) error {
		return host.UseAPIAs(v.Context(), v.Who(), v.Name(), "proposals", func(_ *repo.Repo, api repo.API) error { return fn(api) })
	}))
	return nil
}
