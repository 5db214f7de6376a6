package gateway

import (
	"cmp"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/ops/choices"
	"aergo/ops/display"
	"aergo/ops/filetable"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/ref"
)

// pageFrame is the data of layout.html, which surrounds every page. A handler sets the first group of fields,
// and the render method sets the second group.
type pageFrame struct {
	Title  string
	Page   string // the page whose tab is open, if that is not the template's name
	At     string // the revision that the page shows, if one was named
	Commit string // the commit that the page describes, while its tabs lead to the head of the branch
	Query  string // the text in the search box
	Main   any

	Repository *Place   // nil on a page of the host
	Who        string   // empty for an anonymous caller
	Branch     ref.Name // the branch shown; empty at a tag or an old commit
	Names      []refChoice
	Edit       bool // the page has forms that change the repository
	Tabs, Menu []tabLink
	HostMenu   []tabLink
	Bar        any
}

// tabLink is a Tab resolved for one page.
type tabLink struct {
	Title, Link string
	Count       int
	IsOpen      bool
}

// refChoice is a branch or tag in the revision menu.
type refChoice struct {
	Name   string
	Title  string // set if Name is a hash
	Tag    bool
	Chosen bool
}

// Tab returns the page's main tab that has the given title, or the zero tabLink if there is no such tab.
func (f pageFrame) Tab(title string) tabLink {
	return lists.First(f.Tabs, func(t tabLink) bool { return t.Title == title })
}

// mainTabs returns the tabs that are not in the menu, in their order.
func mainTabs() []Tab {
	return []Tab{
		{Title: "Tables", Page: "overview", Param: "at", Count: countTables},
		{Title: "Conflicts", Page: "excluded", Param: "rev", Count: CountConflicts},
		{Title: "History", Page: "history", Param: "rev"},
		{Title: "Proposals", Shown: func(*Visit) bool { return false }}, // reserves the position for a part's tab
		{Title: "Query", Page: "query", Param: "at"},
	}
}

// allTabs returns the main tabs, followed by the gateway's other tabs and the tabs that each [Part] adds.
func allTabs(parts []Part) []Tab {
	tabs := append(mainTabs(),
		Tab{Title: "Compare", Page: "diff", Param: "to"},
		Tab{Title: "Files", Page: "files", Param: "at", Shown: func(v *Visit) bool { return v.hasFiles() }},
		Tab{Title: "Contracts", Page: "contracts", Param: "at", Shown: func(v *Visit) bool { return v.hasContracts() }},
	)
	for _, p := range parts {
		for _, t := range p.Tabs {
			i := slices.IndexFunc(tabs, func(old Tab) bool { return old.Title == t.Title && old.Host == t.Host })
			if i >= 0 {
				tabs[i] = t
			} else {
				tabs = append(tabs, t)
			}
		}
	}
	return tabs
}

// render executes a page's template within the layout.
func (v *Visit) render(a Answer, name string, f pageFrame) (Answer, error) {
	f.Page = cmp.Or(f.Page, name)
	f.Who = v.who.Name
	if v.visibleName != "" {
		v.frameRepository(&f)
	}
	v.addTabs(&f)

	body, err := v.g.pages.Render(name, f)
	if f.Repository != nil {
		body = f.Repository.addToForms(body)
	}
	a.Type, a.Body = pageType, body
	return a, err
}

// frameRepository fills in the fields that only a repository's pages have.
func (v *Visit) frameRepository(f *pageFrame) {
	// Ignore errors: a page without the counts on its tabs is better than no page, and the error page uses
	// this layout too.
	f.Repository, _ = v.Locate(cmp.Or(f.Commit, f.At), "")
	if f.At == "" {
		f.At, f.Repository.IsOld = string(f.Repository.On), false
	}
	v.shown, _ = v.Block(f.At)
	b, _ := v.Branch(f.At)
	f.Branch, f.Edit, f.Names = b.Name, v.MayEdit(), v.refChoices(f.At)

	if v.g.bar != nil {
		f.Bar = v.g.bar(v, f.Repository)
	}
}

func (v *Visit) addTabs(f *pageFrame) {
	mainCount := len(mainTabs())
	for i, t := range allTabs(v.g.opts.Parts) {
		if !t.Host && v.visibleName == "" || t.Shown != nil && !t.Shown(v) {
			continue
		}

		link := v.linkTab(t, f)
		switch {
		case t.Host:
			f.HostMenu = append(f.HostMenu, link)
		case i < mainCount:
			f.Tabs = append(f.Tabs, link)
		default:
			f.Menu = append(f.Menu, link)
		}
	}
}

// linkTab returns a tab for one page. The link keeps the page's revision, unless that is the home branch.
func (v *Visit) linkTab(t Tab, f *pageFrame) tabLink {
	link := tabLink{Title: t.Title, IsOpen: t.Page == f.Page && t.Host == (v.visibleName == "")}
	if t.Host {
		link.Link = "/" + t.Page
		return link
	}

	page, at := t.Page, f.At
	if page == "overview" {
		page = ""
	}
	if t.Param == "branch" {
		at = string(f.Repository.Branch)
	}
	home, _ := v.homeBranch()
	if t.Param == "" || at == string(home.Name) {
		at = ""
	}
	link.Link = f.Repository.Link(page, t.Param, at)

	if t.Count != nil && !v.shown.ID.IsZero() {
		link.Count = t.Count(v, v.shown)
	}
	return link
}

func countTables(v *Visit, at branch.Block) int {
	tables, _ := v.Repository().Tables(v.Context(), at.ID.String())
	return len(listedTables(tables))
}

// CountConflicts is a function for [Tab.Count] on a tab that lists conflicts. It counts them as the list
// does: a change of three cells may have three. That reads them all, so the count is cached.
func CountConflicts(v *Visit, at branch.Block) int {
	if n, isCached := v.g.conflicts.Get(at.ID); isCached {
		return n
	}
	counts, err := v.repo.CountConflicts(v.ctx, repo.OpenCellsRequest{At: at.ID.String()})
	n := int(min(choices.Total(counts), 1<<30))
	if err == nil {
		v.g.conflicts.Add(at.ID, n)
	}
	return n
}

func (v *Visit) hasFiles() bool {
	err := v.repo.ListFiles(v.ctx, filetable.ListRequest{At: v.shown.ID.String()}, func(filetable.File) error { return errFull })
	return errors.Is(err, errFull)
}

func (v *Visit) hasContracts() bool {
	err := v.repo.Contracts(v.ctx, v.shown.ID.String(), func(repo.Contract) error { return errFull })
	return errors.Is(err, errFull)
}

func (v *Visit) refChoices(at string) []refChoice {
	var out []refChoice
	for _, b := range v.ListedBranches() {
		out = append(out, refChoice{Name: string(b.Name), Chosen: string(b.Name) == at})
	}
	for _, t := range v.tags {
		out = append(out, refChoice{Name: string(t.Name), Tag: true, Chosen: string(t.Name) == at})
	}
	out = out[:min(len(out), v.g.opts.limits.choices)]
	if at != "" && !slices.ContainsFunc(out, func(n refChoice) bool { return n.Chosen }) {
		out = append([]refChoice{{Name: at, Title: v.revisionTitle(at), Chosen: true}}, out...)
	}
	return out
}

// listedTables removes the internal tables from a list. A page shows such a table only if its URL names the
// table.
func listedTables(tables []repo.Table) []repo.Table {
	return slices.DeleteFunc(tables, func(t repo.Table) bool { return display.IsInternal(t.Name) })
}

// ListedBranches returns the readable branches, without the branch that records proposals.
func (v *Visit) ListedBranches() []ref.Branch {
	return slices.DeleteFunc(slices.Clone(v.branches), func(b ref.Branch) bool { return b.Name == plumbing.ProposalsBranch })
}
