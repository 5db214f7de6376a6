// Package proposal keeps the proposals of a repository: somebody asks for the merge of a branch, and others
// comment, approve, merge or close.
//
// All that people do is a signed Act. The repository that has the branches checks it (Accept), and appends it
// to the tables of the branch aergo.proposals, which clones, bundles, backups and delegates have as they have
// any other. A Proposal is what its acts and the present heads of its two branches come to. docs/proposals.md
// specifies both.
//
// The package does not decide whether a block is valid: a merge carries its approvals, and branch/approval
// checks them.
package proposal

import (
	"context"

	"aergo/consensus/directory"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
)

// Branch has the proposals of a repository.
const Branch = plumbing.ProposalsBranch

var (
	// ErrNotFound says that no proposal has a number.
	ErrNotFound = problem.New("proposal.not-found", "proposal not found")
	// ErrRefused says that a proposal does not allow something as it stands: it is closed, has moved on,
	// lacks approvals or has conflicts.
	ErrRefused = problem.New("proposal.refused", "not now")
	// ErrBadAct means that an act lacks a field, or has one that its kind does not allow.
	ErrBadAct = problem.New("proposal.bad-act", "invalid act")
)

// Door has the verbs of this package. Verbs documents them.
type Door interface {
	Proposals(ctx context.Context, q Query) ([]Proposal, error)
	Proposal(ctx context.Context, remote string, number uint64) (Details, error)
	Review(ctx context.Context, req Request) (Proposal, error)
	Rules(ctx context.Context, remote string) ([]directory.Protection, error)
	SetRule(ctx context.Context, req RuleRequest) ([]directory.Protection, error)
}

// Verbs are the verbs of this package on one repository.
type Verbs struct{ in *plumbing.Repository }

// Of returns the verbs on a repository.
func Of(r *plumbing.Repository) Verbs { return Verbs{r} }
