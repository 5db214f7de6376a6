// Package workspace adds the pages for everyday work to a gateway: uploading and downloading files, changing
// tables, columns and rules, branches, commits and reverts, syncing, and resolving conflicts. API.md in
// server/gateway documents the routes.
//
// The package holds no key. Every change goes through server.change, which checks the caller's rights, and is
// committed before the page answers. Only the owner of a clone, in aergo web, may touch its remotes, its
// working files and its HEAD: see Clone.
package workspace

import (
	"context"
	"embed"
	"sync"

	"aergo/net/invite"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/server/daemon/service"
	"aergo/server/gateway"
	"aergo/worktree"
)

//go:embed web
var files embed.FS

// Change is the right to upload files, change columns, create branches, merge and revert. It is checked per
// branch, by calling the gateway's Access.
const Change gateway.Action = "change tables and branches"

// Options configure the pages.
type Options struct {
	// As calls fn with an API that signs for the caller. command names the change in the operation log.
	As func(v *gateway.Visit, command string, fn func(repo.API) error) error
	// Host is the daemon that serves the pages, if Clone is nil.
	Host service.Host
	// Clone describes the repository if the pages are served on its owner's machine. It is nil if a daemon
	// serves them.
	Clone *Clone
	// Locks maps the names of repositories to *sync.Mutex. It starts empty.
	Locks *sync.Map
}

// Clone describes a repository on its owner's machine. Its owner is the caller for whom Visit.MayEdit holds.
type Clone struct {
	// Folder is the folder that holds the repository's data. It lies beside the working files.
	Folder string
	// Describe returns a commit message, for use if the owner has given none.
	Describe func(ctx context.Context, api repo.API, staged []worktree.StageResult) string
	// Publish creates a copy of this repository at address, in a folder or on a host, and adds the copy as
	// the remote named "origin".
	Publish func(ctx context.Context, address string) error
	// AskHost sends a request about invitations to the host of the repository at address.
	AskHost func(ctx context.Context, address string, req invite.Request) (invite.Answer, error)
}

type server struct {
	Options
	sheets    sheet.Cache
	transfers chan struct{} // a semaphore for uploads and downloads, which hold whole files in memory
}

// maxTransfers is the number of uploads and downloads that are converted at a time.
const maxTransfers = 2

// Part returns this package's pages and HTTP routes, for adding to a gateway.
func Part(opts Options) gateway.Part {
	s := &server{Options: opts, transfers: make(chan struct{}, maxTransfers)}
	download := []string{"table", "at", "format", "search", "filter", "sort", "order", "formatted"}
	routes := []gateway.Route{
		{Name: "upload", Page: true, Params: []string{"table", "branch"}, Handle: s.uploadPage},
		{Name: "download", Page: true, Params: download, Required: "table", Handle: s.download},
		{Name: "table-file", Params: download, Required: "table", Handle: s.download},
		{Name: "table-file", Post: true, Slow: true, Params: uploadParams, Handle: s.upload},
		{Name: "origin-news", Handle: s.originNews},
		{Name: "excluded", Page: true, Params: []string{"rev", "cursor"}, Handle: redirectExcluded},
	}
	for _, f := range []form{
		{"conflicts", []string{"rev", "skip", "done"}, conflictsPage, s.resolve},
		{"columns", []string{"table", "branch", "done"}, s.columnsPage, s.changeColumn},
		{"new-table", []string{"branch"}, s.newTablePage, s.createTable},
		{"branches", []string{"branch", "done"}, s.branchesPage, s.changeBranch},
		{"revert", []string{"rev", "branch"}, s.revertPage, s.revert},
		{"restore", []string{"table", "key", "rev", "branch", "older"}, s.restorePage, s.restore},
		{"commit", []string{"branch", "done"}, s.commitPage, s.commit},
		{"sync", nil, s.syncPage, s.sync},
	} {
		routes = append(routes, f.routes()...)
	}

	tabs := []gateway.Tab{
		{Title: "Conflicts", Page: "conflicts", Param: "rev", Count: gateway.CountConflicts},
		{Title: "Branches", Page: "branches", Param: "branch"},
	}
	if s.Clone != nil { // a host has its own page for this
		routes = append(routes, form{"access", []string{"after"}, s.teamPage, s.changeTeam}.routes()...)
		tabs = append(tabs, gateway.Tab{Title: "Access", Page: "access", Shown: s.isOwner})
	}
	return gateway.Part{Files: files, Routes: routes, Bar: s.bar, Tabs: tabs}
}

// Service adds the pages to a daemon. To change anything there, a caller needs a key that the daemon holds.
type Service struct{ locks sync.Map }

// Start implements service.Service.
func (s *Service) Start(host service.Host) error {
	host.Show(Part(s.Options(host)))
	return nil
}

// Options returns the options of a daemon's pages.
func (s *Service) Options(host service.Host) Options {
	return Options{Host: host, Locks: &s.locks, As: func(v *gateway.Visit, command string, fn func(repo.API) error) error {
		return host.UseAPIAs(v.Context(), v.Who(), v.Name(), command, func(_ *repo.Repo, api repo.API) error { return fn(api) })
	}}
}
