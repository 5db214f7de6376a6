package sheets

import (
	"cmp"
	"slices"

	"aergo/branch"
	"aergo/ops/display"
	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/ops/query"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway"
)

// pageView is the data of the sheet's page. Its scripts fetch the rows.
type pageView struct {
	Table       string
	Missing     string      // instead of Table, if this version lacks it
	Branch      string      // a branch name, or another revision
	Commit      object.Hash // the commit if Branch is not a branch; zero otherwise
	Version     *repo.Block // describes Commit
	Tables      []repo.Table
	Uncommitted []string
	Branches    []ref.Branch
	Proposal    *proposal.Proposal // the open proposal of the branch, if any
}

func (s *server) page(v *gateway.Visit) (gateway.Answer, error) {
	b, isBranch := v.Branch(v.Param("branch"))
	m := pageView{Table: v.Param("table"), Branch: string(b.Name), Branches: v.ListedBranches()}
	if !isBranch {
		viewer, err := revisionViewer(v)
		if err != nil {
			return gateway.Answer{}, err
		}
		m.Branch, m.Commit = cmp.Or(v.Param("branch"), viewer.At.String()), viewer.At
		version, err := v.Commit(viewer.At.String())
		if err != nil {
			return gateway.Answer{}, err
		}
		m.Version = &version
	}

	tables, err := v.Repository().Tables(v.Context(), cmp.Or(m.Commit, b.Head).String())
	if err != nil {
		return gateway.Answer{}, err
	}
	if m.Uncommitted, err = s.uncommittedTables(v, b, tables); err != nil {
		return gateway.Answer{}, err
	}
	m.Tables = slices.DeleteFunc(tables, func(t repo.Table) bool { return display.IsInternal(t.Name) && t.Name != m.Table })

	if m.Table == "" && len(m.Tables) > 0 {
		m.Table = m.Tables[0].Name
	}
	m.Proposal = findProposal(v, b.Name)
	title := cmp.Or(m.Table, "Tables")
	if slices.Contains(m.Uncommitted, m.Table) {
		m.Table = ""
	} else if !slices.ContainsFunc(m.Tables, func(t repo.Table) bool { return t.Name == m.Table }) {
		m.Table, m.Missing = "", m.Table
	}
	return v.Render(gateway.Page{Template: "sheet", Title: title, Tab: "overview", At: m.Branch, Fetches: true, Main: m})
}

// searchedProposals is the number of open proposals among which the page looks for that of its branch.
const searchedProposals = 20

// findProposal returns the open proposal of a branch, or nil. Proposals reveal all branches, so the caller
// must be allowed to read all of them.
func findProposal(v *gateway.Visit, from ref.Name) *proposal.Proposal {
	if from == "" || from == plumbing.MainBranch(v.Branches()) || v.Allow(gateway.Read, "") != nil {
		return nil
	}
	open, _ := v.Repository().Proposals(v.Context(), proposal.Query{Limit: searchedProposals}) // the Proposals page reports the error
	if i := slices.IndexFunc(open, func(p proposal.Proposal) bool { return p.From == from }); i >= 0 {
		return &open[i]
	}
	return nil
}

// revisionViewer returns a read-only viewer for a request whose parameter "branch" names a tag or a commit
// rather than a branch.
func revisionViewer(v *gateway.Visit) (sheet.Viewer, error) {
	b, err := v.Block(v.Param("branch"))
	home, _ := v.Branch("")
	return sheet.Viewer{Branch: home.Name, At: b.ID}, err
}

// uncommittedTables returns the tables that exist only in the command line's uncommitted changes. It returns
// nil unless the sheets show these changes.
func (s *server) uncommittedTables(v *gateway.Visit, b ref.Branch, committed []repo.Table) (names []string, err error) {
	if !s.Local {
		return nil, nil
	}
	now, err := v.Repository().Inside().CheckoutState(v.Context())
	if err != nil || now.Pending == nil || now.Branch.ID != b.ID {
		return nil, err
	}

	tables, err := v.Repository().Tables(v.Context(), "")
	for _, t := range tables {
		if !sheet.IsReserved(t.Name) && !slices.ContainsFunc(committed, func(c repo.Table) bool { return c.Name == t.Name }) {
			names = append(names, t.Name)
		}
	}
	return names, plumbing.Ignore(err, branch.ErrStale)
}

// redirectTable redirects the URL that other pages use for a table to the table's sheet. The parameter "from"
// becomes a search.
func redirectTable(v *gateway.Visit) (gateway.Answer, error) {
	table := v.Param("table")
	at, err := v.Locate(v.Param("at"), "")
	if err != nil {
		return gateway.Answer{}, err
	}
	if _, err := query.NewReader(v.Repository().Inside()).Table(v.Context(), table, at.Version.String()); err != nil {
		return gateway.Answer{}, err
	}

	return gateway.SeeOther(at.Link("sheet", "table", table, "branch", v.Param("at"), "search", v.Param("from"))), nil
}
