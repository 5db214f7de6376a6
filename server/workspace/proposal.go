package workspace

import (
	"slices"

	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/server/gateway"
	"aergo/worktree"
)

// runWithProposal runs a sync. If the caller has proposed the branch in origin, its new commits go into that
// proposal. They are then pushed only to a branch that origin has already, and never to the proposal's
// target.
func (s *server) runWithProposal(v *gateway.Visit, round *worktree.SyncRound, name ref.Name, report *syncReport) ([]error, error) {
	ctx, api := v.Context(), round.API
	if round.IsOffline || findOwnProposal(v, api, name) == nil {
		return round.Run(ctx)
	}
	if _, failed := api.Fetch(ctx, "", ""); failed != nil { // the proposal may have ended
		round.SkipsPush = true
		return round.Run(ctx) // the caller's fetch reports the error
	}
	open := findOwnProposal(v, api, name)
	if open == nil {
		return round.Run(ctx)
	}

	round.SkipsPush = name == open.Into || !slices.ContainsFunc(s.remoteBranches(v), func(b ref.RemoteBranch) bool { return b.Name == name })
	problems, err := round.Run(ctx)
	if err != nil {
		return problems, err
	}
	if report.hasUpdatedProposal {
		return problems, nil
	}
	p, err := api.Review(ctx, proposal.Request{Remote: string(repo.DefaultRemote), Kind: proposal.Open, Into: open.Into})
	switch {
	case plumbing.Ignore(err, repo.ErrNothing) != nil:
		problems = append(problems, err)
	case err == nil && p.Head != open.Head:
		report.add("Updated your proposal “%s”.", p.Title)
	default:
		report.add("Your commits are in the proposal “%s”.", open.Title)
	}
	return problems, nil
}

// findOwnProposal returns the open proposal that the caller has made from a local branch, as of the last
// fetch from origin, or nil.
func findOwnProposal(v *gateway.Visit, api repo.API, name ref.Name) *proposal.Proposal {
	l, err := v.Repository().Inside().Ledger(v.Context())
	if err != nil {
		return nil // the sync reports the error
	}
	author := plumbing.AuthorName(l.Directory, v.Who())
	open, _ := api.Proposals(v.Context(), proposal.Query{Remote: string(repo.DefaultRemote)}) // there may be no origin
	if i := slices.IndexFunc(open, func(p proposal.Proposal) bool { return p.Author == author && p.IsCopyOf(name) }); i >= 0 {
		return &open[i]
	}
	return nil
}
