// Package proposal implements merge proposals: one user asks for a branch to be merged, and others comment,
// approve, merge or close.
//
// Every user action is a signed Act. The repository that holds the branches checks it (Accept) and appends it
// to the tables of the branch aergo.proposals, which is cloned, bundled, backed up and replicated like any
// other branch. A Proposal is derived from its acts and the current heads of its two branches.
// docs/guides/browser.md specifies both.
//
// Block validity does not depend on this package: a merge carries its approvals, and branch/approval checks
// them.
package proposal

import (
	"context"

	"aergo/consensus/directory"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
)

// Branch is the branch that stores the proposals of a repository.
const Branch = plumbing.ProposalsBranch

var (
	// ErrNotFound says that no proposal has the given number.
	ErrNotFound = problem.New("proposal.not-found", "proposal not found")
	// ErrRefused says that the state of a proposal does not allow a request: the proposal is closed, has a
	// new head, lacks approvals or has conflicts.
	ErrRefused = problem.New("proposal.refused", "request refused")
	// ErrBadAct means that an [Act], a signed action on a proposal, lacks a field, or has a field that its
	// kind does not allow.
	ErrBadAct = problem.New("proposal.bad-act", "invalid proposal request")
)

// API lists the operations of this package. Service documents them.
type API interface {
	Proposals(ctx context.Context, q Query) ([]Proposal, error)
	Proposal(ctx context.Context, remote string, number uint64) (Details, error)
	Review(ctx context.Context, req Request) (Proposal, error)
	Rules(ctx context.Context, remote string) ([]directory.Protection, error)
	SetRule(ctx context.Context, req RuleRequest) ([]directory.Protection, error)
}

// Service implements API for one repository.
type Service struct{ in *plumbing.Repository }

// Of returns the [Service] that provides this package's operations on proposals for the repository r.
func Of(r *plumbing.Repository) Service { return Service{r} }
