// Package sheets adds spreadsheet-like editing of tables to a gateway: a page, its scripts, and the routes
// that they call. API.md in server/gateway documents the routes, and ops/sheet does the work.
//
// The package holds no key. Drafts are shown only to callers who may write to the branch, or propose changes
// to it.
package sheets

import (
	"embed"
	"net/http"

	"aergo/ops/access"
	"aergo/ops/plumbing"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/server/gateway"
)

//go:embed web
var files embed.FS

// The actions that the gateway's Access must authorize for a branch.
const (
	Edit   gateway.Action = "edit sheets"
	Decide gateway.Action = "decide conflicts"
)

// Options configure sheets.
type Options struct {
	// As calls fn with a repository that signs on behalf of the caller, and with the API that must be used to
	// update that repository's branches.
	As func(v *gateway.Visit, operation string, fn func(signs *plumbing.Repository, api repo.API) error) error
	// Signs returns an error if nothing can be signed for the caller. If Signs is nil, signing is always
	// possible.
	Signs func(v *gateway.Visit) error
	// Local makes the sheets show the command line's uncommitted changes.
	Local bool
	// Keys removes the guessed keys that a draft disproves. If it is nil, such a draft is refused.
	Keys KeyRemover
}

// A KeyRemover gives tables hidden keys.
type KeyRemover interface {
	MayRemoveKey(v *gateway.Visit, b ref.Branch) bool
	RemoveKeys(v *gateway.Visit, b ref.Branch, tables []string, check func(repo.API) error) error
}

type server struct {
	Options
	cache sheet.Cache
}

// Part returns the page and the HTTP routes that add the table editor to the gateway.
func Part(opts Options) gateway.Part {
	s, read := &server{Options: opts}, gateway.Read
	view := []string{"table", "branch", "sort", "order", "filter", "search", "only"}
	rows := append([]string{"from", "limit", "formatted", "hold"}, view...)
	return gateway.Part{
		Files: files,
		Routes: []gateway.Route{
			{Name: "sheet", Page: true, Params: view, Handle: s.page},
			{Name: "table", Page: true, Params: []string{"table", "at", "from", "columns", "cursor"}, Required: "table", Handle: redirectTable},
			{Name: "sheet", Params: rows, Required: "table", Handle: s.route(read, window)},
			{Name: "sheet-sum", Params: append([]string{"left", "right"}, rows...), Required: "table", Handle: s.route(read, sum)},
			{Name: "sheet-history", Params: []string{"table", "branch", "row", "column"}, Required: "table", Handle: s.route(read, history)},
			{Name: "sheet-choices", Params: []string{"table", "branch", "column", "search"}, Required: "table", Handle: s.route(read, choices)},
			{Name: "sheet-news", Params: []string{"branch", "since"}, Required: "since", Handle: news},
			{Name: "sheet-stamp", Params: []string{"branch"}, Handle: s.route(read, stamp)},
			{Name: "drafts", Params: []string{"branch"}, Handle: s.route(read, s.drafts)},
			{Name: "draft", Post: true, Params: []string{"table", "branch"}, Required: "table", Handle: s.route(Edit, edit)},
			{Name: "draft-replace", Post: true, Params: append([]string{"formatted"}, view...), Required: "table", Handle: s.route(Edit, replace)},
			{Name: "draft-commit", Post: true, Params: []string{"branch"}, Handle: s.commit},
			{Name: "draft-drop", Post: true, Params: []string{"branch", "of"}, Handle: s.route(Edit, s.drop)},
			{Name: "decide", Post: true, Params: []string{"table", "branch"}, Required: "table", Handle: s.decide},
		},
	}
}

func branchOf(v *gateway.Visit) (ref.Branch, error) {
	b, known := v.Branch(v.Param("branch"))
	if !known {
		return b, gateway.NewError(http.StatusNotFound, "no-revision",
			"there is no such branch", "the Tables page lists the branches")
	}
	return b, nil
}

// checkEdit returns an error unless the caller may have a draft on a branch.
func (s *server) checkEdit(v *gateway.Visit, name ref.Name) error {
	if err := v.RequireSignIn(); err != nil {
		return err
	}
	if name == plumbing.ProposalsBranch {
		return gateway.NewError(http.StatusForbidden, "not-permitted",
			"this branch is internal and cannot be edited", "aergo proposals changes it")
	}

	err := v.Allow(Edit, name)
	if gateway.IsDenial(err) && mayPropose(v, name) {
		err = nil
	}
	if err != nil || s.Signs == nil {
		return err
	}
	return s.Signs(v)
}

// mayPropose reports whether the caller may write branches of their own, and propose merging them into the
// named branch.
func mayPropose(v *gateway.Visit, name ref.Name) bool {
	r := v.Repository().Inside()
	return r.Authorize(v.Context(), access.Propose, name) == nil && r.Authorize(v.Context(), access.Write, name) != nil &&
		v.Allow(Edit, ref.Name(v.Who().Name)) == nil
}

// viewer returns the caller as a viewer of the requested branch. If the caller may not edit the branch, it
// returns an error along with the viewer.
func (s *server) viewer(v *gateway.Visit) (sheet.Viewer, error) {
	b, err := branchOf(v)
	if err != nil {
		return sheet.Viewer{}, err
	}
	mayRemoveKeys := s.Keys != nil && s.Keys.MayRemoveKey(v, b)
	return sheet.Viewer{Branch: b.Name, Who: v.Who(), Local: s.Local, MayRemoveKeys: mayRemoveKeys}, s.checkEdit(v, b.Name)
}

func (s *server) open(v *gateway.Visit, viewer sheet.Viewer) (*sheet.Session, error) {
	d, err := sheet.Open(v.Context(), v.Repository().Inside(), &s.cache, viewer)
	d.ShowName = v.PersonName
	return d, err
}
