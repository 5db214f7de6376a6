package shape

import (
	"strings"
	"time"

	"aergo/branch/approval"
	"aergo/consensus/directory"
	"aergo/ops/exchange"
	"aergo/ops/proposal"
	"aergo/ops/query"
	"aergo/ops/remote"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Proposal is a proposal in a list.
type Proposal struct {
	Number   uint64         `json:"number"`
	Title    string         `json:"title"`
	Author   string         `json:"author"`
	State    proposal.State `json:"state"`
	From     ref.Name       `json:"from"`
	Into     ref.Name       `json:"into"`
	Head     object.Hash    `json:"head"`
	Commit   object.Hash    `json:"commit,omitzero"` // set if aergo log lists Head by another hash
	Base     object.Hash    `json:"base"`
	Block    object.Hash    `json:"block,omitzero"`
	Opened   time.Time      `json:"opened"`
	Changed  time.Time      `json:"changed"`
	Comments int            `json:"comments"`

	Needed    int      `json:"approvals_needed"`
	Approved  []string `json:"approved_by"`
	Lacking   []string `json:"approvals_lacking"`
	Objecting []string `json:"changes_requested_by"`
	Waits     string   `json:"waits,omitempty"`

	Statuses []proposal.Status `json:"statuses,omitempty"`
}

// OfProposal returns the JSON form of a proposal.
func OfProposal(p proposal.Proposal) Proposal {
	return Proposal{
		Number: p.Number, Title: p.Title, Author: p.Author, State: p.State, From: p.From, Into: p.Into, Head: p.Head, Base: p.Base,
		Block: p.Block, Opened: p.Opened, Changed: p.Changed, Comments: p.Comments, Needed: p.Needed, Waits: p.Waits,
		Approved: cloneNonNil(p.Approved), Lacking: cloneNonNil(p.Lacking), Objecting: cloneNonNil(p.Objecting), Statuses: p.Statuses,
		Commit: p.StandsFor,
	}
}

// ProposalDetails is a proposal with its comments, reviews and commits.
type ProposalDetails struct {
	Proposal
	Acts      []ProposalAct               `json:"acts"`
	Commits   []ProposalCommit            `json:"commits"`
	Conflicts uint64                      `json:"conflicts"`
	Workbooks []exchange.WorkbookConflict `json:"workbooks,omitempty"`
	Backfills []exchange.Backfill         `json:"backfills,omitempty"`
	Settled   []exchange.Settlement       `json:"settled,omitempty"`
	Discards  []ProposalDiscard           `json:"discards,omitempty"`
	Untried   string                      `json:"untried,omitempty"`

	Statements []query.RecordedStatement `json:"statements,omitempty"`
}

// ProposalDiscard is a commit of the target, of which the merge of a proposal would discard some
// transactions.
type ProposalDiscard struct {
	ProposalCommit
	Tables []string `json:"tables"`
}

// UpdatedProposal is a proposal of a branch that was pushed.
type UpdatedProposal struct {
	Number  uint64      `json:"number,omitempty"`
	From    ref.Name    `json:"from,omitempty"`
	Head    object.Hash `json:"head,omitzero"`
	Failure string      `json:"failure,omitempty"`
}

// OfUpdatedProposals returns the JSON form of the proposals in the result of a push.
func OfUpdatedProposals(all []remote.UpdatedProposal) []UpdatedProposal {
	return mapOrNil(all, func(u remote.UpdatedProposal) UpdatedProposal {
		return UpdatedProposal{u.Number, u.Branch, u.Head, u.Failure}
	})
}

// ProposalAct is an event in the history of a proposal, such as a comment or an approval.
type ProposalAct struct {
	Kind   proposal.Kind   `json:"kind"`
	By     string          `json:"by"`
	Key    string          `json:"key"`
	Time   time.Time       `json:"time"`
	Head   object.Hash     `json:"head"`
	Title  string          `json:"title,omitempty"`
	Text   string          `json:"text,omitempty"`
	Table  string          `json:"table,omitempty"`
	Row    string          `json:"row,omitempty"`
	Field  string          `json:"field,omitempty"`
	Signed bool            `json:"signed"`
	Stale  bool            `json:"stale,omitempty"`
	Weight approval.Weight `json:"weight,omitempty"`
}

// ProposalCommit is a batch that the merge of a proposal would bring.
type ProposalCommit struct {
	Batch        object.Hash `json:"batch"`
	Author       string      `json:"author"`
	Time         time.Time   `json:"time"`
	Message      string      `json:"message"`
	Transactions uint64      `json:"transactions"`
}

// OfProposalDetails returns the JSON form of one proposal.
func OfProposalDetails(d proposal.Details) ProposalDetails {
	out := ProposalDetails{
		Proposal: OfProposal(d.Proposal), Commits: mapSlice(d.Commits, ofProposalCommit), Conflicts: d.Conflicts, Backfills: d.Backfills,
		Settled: d.Settled, Workbooks: d.Workbooks, Untried: d.Untried, Statements: d.Statements,
	}
	for i := range d.Events {
		e := &d.Events[i]
		out.Acts = append(out.Acts, ProposalAct{
			Kind: e.Kind, By: e.Name, Key: e.By.String(), Time: e.Time, Head: e.Head, Title: e.Title, Text: e.Text,
			Table: e.Cell.Table, Row: e.Cell.Row, Field: e.Cell.Field, Signed: e.Signed, Stale: e.Stale, Weight: e.Weight,
		})
	}
	for _, x := range d.Discards {
		out.Discards = append(out.Discards, ProposalDiscard{ofProposalCommit(x.Commit), cloneNonNil(x.Tables)})
	}
	return out
}

func ofProposalCommit(c proposal.Commit) ProposalCommit {
	return ProposalCommit{c.Batch, c.Author.Name, c.Time, c.Message, c.Transactions}
}

// Protection is the rule of a protected branch.
type Protection struct {
	Branch    string   `json:"branch"`
	Approvals uint64   `json:"approvals"`
	From      []string `json:"from"`
	Statuses  []string `json:"statuses,omitempty"`
}

// String describes the rule in a sentence.
func (p Protection) String() string {
	needs := approval.DescribeRule(&directory.Protection{Approvals: p.Approvals, From: p.From})
	if len(p.Statuses) > 0 {
		needs += ", and a pass of " + strings.Join(p.Statuses, " and ")
	}
	return p.Branch + " can only be changed by proposals, with " + needs
}

// OfProtection returns the JSON form of a rule.
func OfProtection(p directory.Protection) Protection {
	return Protection{p.Branch, p.Approvals, cloneNonNil(p.From), p.Statuses}
}
