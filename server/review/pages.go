package review

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"aergo/consensus/directory"
	"aergo/ops/access"
	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/repo/shape"
	"aergo/server/gateway"
	"aergo/server/gateway/cells"
	"aergo/server/gateway/htmlform"
)

// rights are the caller's rights on a branch. They only select the buttons to show, and enforce nothing.
type rights struct {
	Name                  string
	Speak, Propose, Write bool
	Admin                 bool
}

func rightsOf(v *gateway.Visit, on ref.Name) (rights, error) {
	in, k := v.Repository().Inside(), v.Who().Key
	l, err := in.Ledger(v.Context())
	if err != nil {
		return rights{}, err
	}
	who := l.Directory.Member(k, in.Now())
	if who == nil {
		return rights{}, nil
	}

	may := func(action access.Action) bool { return access.Allows(l.Directory, k, action, on, in.Now()) }
	return rights{who.Name, true, may(access.Propose), may(access.Write), may(access.Administer)}, nil
}

type listView struct {
	Proposals []proposal.Proposal
	All       bool
	Before    uint64
	Rules     map[string]*ruleView // by branch
	Home      ref.Name
	Main      ref.Name
	Branches  []ref.Name
	May       rights
}

// ruleView is the protection of a branch, as the page and its form show it.
type ruleView struct {
	Text, From string
	Approvals  uint64
}

func readRules(v *gateway.Visit) (map[string]*ruleView, error) {
	rules, err := v.Repository().Rules(v.Context(), "")
	views := map[string]*ruleView{}
	for _, p := range rules {
		from := strings.ReplaceAll(strings.Join(p.From, " "), directory.RolePrefix, "@")
		views[p.Branch] = &ruleView{shape.OfProtection(p).String(), from, p.Approvals}
	}
	return views, err
}

func listPage(v *gateway.Visit) (_ gateway.Answer, err error) {
	home, _ := v.Branch("")
	m := listView{All: v.Param("all") == "true", Home: home.Name, Main: plumbing.MainBranch(v.Branches())}
	if m.Proposals, m.Before, err = listProposals(v); err != nil {
		return gateway.Answer{}, err
	}
	if m.May, err = rightsOf(v, home.Name); err != nil {
		return gateway.Answer{}, err
	}

	if m.Rules, err = readRules(v); err != nil {
		return gateway.Answer{}, err
	}
	for _, b := range v.Branches() {
		if b.Name != proposal.Branch {
			m.Branches = append(m.Branches, b.Name)
		}
	}
	return v.Render(gateway.Page{Template: "proposals", Title: "Proposals", At: v.Param("branch"), Main: m})
}

// maxShownRows limits the changed rows on one page.
const maxShownRows = 200

type proposalView struct {
	*proposal.Details
	Page     string // path below the repository, for the template function link
	Tables   []tableChange
	IsGone   bool // the proposal's blocks have been garbage-collected
	Skip     uint64
	Next     uint64 // offset of the next page's first row; 0 if there is none
	InTheWay []namedCell
	Asked    proposal.Cell // the cell that the viewer is about to comment on
	May      rights
	IsOwn    bool // the viewer opened the proposal, or signed one of its commits
	MayEnd   bool
	MayEdit  bool // the viewer can commit to the proposal's branch here
}

// tableChange holds a proposal's changes to one table, with the comments on its rows.
type tableChange struct {
	cells.TableDiff
	Lines []rowChange
	Span  int
}

// namedCell is a cell, or a row if Field is empty.
type namedCell struct {
	Table, Field string
	Row          cells.RowTitle
}

type rowChange struct {
	cells.RowDiff
	Comments []*proposal.Event
	IsAsked  bool
}

func proposalPage(v *gateway.Visit, d proposal.Details) (_ gateway.Answer, err error) {
	m := proposalView{Details: &d, Page: fmt.Sprint("proposals/", d.Number)}
	m.Asked = proposal.Cell{Table: v.Param("table"), Row: v.Param("row"), Field: v.Param("field")}
	if m.Skip, err = parseNumber("skip", v.Param("skip")); err != nil {
		return gateway.Answer{}, err
	}
	if m.May, err = rightsOf(v, d.Into); err != nil {
		return gateway.Answer{}, err
	}

	isByViewer := func(c proposal.Commit) bool { return c.Signer == m.May.Name }
	m.IsOwn = m.May.Name == d.Author || slices.ContainsFunc(d.Commits, isByViewer)
	m.MayEnd = m.May.Name == d.Author || m.May.Write
	m.MayEdit = m.May.Name == d.Author && d.State == proposal.IsOpen && remoteOf(v) == ""
	for i := range d.Cells {
		if c := &d.Cells[i]; c.Table != "" {
			m.InTheWay = append(m.InTheWay, namedCell{c.Table, c.Field, v.Rows(m.Head.String()).Title(v.Context(), c.Table, c.Key, nil)})
		}
	}

	if err := m.readChange(v); err != nil {
		return gateway.Answer{}, err
	}
	return v.Render(gateway.Page{Template: "proposal", Title: d.Title, Tab: "proposals", Main: &m})
}

// readChange reads the rows that the proposal changes, as many as fit one page, and prepares them for display
// with their comments.
func (m *proposalView) readChange(v *gateway.Visit) error {
	tables, hasMore, err := v.Changes(m.Base.String(), m.Head.String(), "", int(m.Skip), maxShownRows)
	m.IsGone = errors.Is(err, repo.ErrNoRevision)
	if err != nil && !m.IsGone {
		return err
	}
	if hasMore {
		m.Next = m.Skip + maxShownRows
	}

	comments := map[proposal.Cell][]*proposal.Event{}
	for i := range m.Events {
		e := &m.Events[i]
		row := proposal.Cell{Table: e.Cell.Table, Row: e.Cell.Row}
		comments[row] = append(comments[row], e)
	}
	for _, t := range tables {
		change := tableChange{TableDiff: t, Span: len(t.Columns) + 2}
		for _, row := range t.Rows {
			isAsked := m.May.Speak && m.Asked.Table == t.Table && m.Asked.Row == row.Key
			change.Lines = append(change.Lines, rowChange{row, comments[proposal.Cell{Table: t.Table, Row: row.Key}], isAsked})
		}
		m.Tables = append(m.Tables, change)
	}
	return nil
}

func (s server) actForm(v *gateway.Visit) (gateway.Answer, error) {
	f := v.Request().PostForm
	d := actRequest{
		Kind: proposal.Kind(f.Get("kind")), Head: f.Get("head"), Text: htmlform.PostedText(f.Get("text")),
		Table: f.Get("table"), Row: f.Get("row"), Field: f.Get("field"), From: ref.Name(f.Get("from")),
		Into: ref.Name(f.Get("into")), Title: f.Get("title"),
	}
	if d.Kind == proposal.Comment || d.Kind == proposal.Reopen {
		d.Head = "" // skip the head check, so that a push cannot lose the user's text
	}

	p, err := s.do(v, d)
	return gateway.SeeOther(gateway.Link(v.Name(), fmt.Sprint("proposals/", p.Number))), err
}

func (s server) ruleForm(v *gateway.Visit) (_ gateway.Answer, err error) {
	f := v.Request().PostForm
	rule := shape.Protection{Branch: f.Get("branch"), From: strings.Fields(strings.ReplaceAll(f.Get("from"), ",", " "))}
	if f.Get("approvals") == "" {
		return gateway.Answer{}, gateway.UsageError("approvals must be a number")
	}

	rules, err := readRules(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	if present := rules[rule.Branch]; present != nil && present.Text != f.Get("was") { // its sender has not seen this rule
		return gateway.Answer{}, gateway.NewError(http.StatusConflict, "exists", present.Text+" already", "reload the page, and change that rule")
	}

	if rule.Approvals, err = parseNumber("approvals", f.Get("approvals")); err == nil {
		_, err = s.setRule(v, rule)
	}
	return gateway.SeeOther(gateway.Link(v.Name(), "proposals")), err
}
