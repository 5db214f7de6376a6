package daemon

import (
	"context"

	"aergo/consensus/directory"
	"aergo/ops/proposal"
	"aergo/repo"
)

// Review implements repo.API. The action is signed, so it is checked against its signer's rights.
func (d *delegatedRepo) Review(ctx context.Context, req proposal.Request) (proposal.Proposal, error) {
	if req.Remote != "" {
		return d.socketRepo.Review(ctx, req)
	}
	return runInTurn(ctx, d.member, d.Repo, func(r *repo.Repo) (proposal.Proposal, error) { return r.Review(ctx, req) })
}

// review accepts an action on a proposal that a peer has submitted.
func (s servedRepo) review(ctx context.Context, act repo.Submission) (out repo.SubmitResult, err error) {
	m := s.d.networks.await(ctx, s.name)
	accept := func(r *repo.Repo) (repo.SubmitResult, error) { return proposal.Accept(ctx, r.Inside(), act) }

	out, err = asPeer(ctx, s, []string{"proposals"}, func(r *repo.Repo) (repo.SubmitResult, error) {
		return runInTurn(ctx, m, r, accept)
	})
	err = explainNodeError(err)
	s.d.log.Log(ctx, outcomeLevel(ctx, err), "proposal", "peer", string(s.peer), "repository", s.name,
		"block", out.Block.Short(), "error", errorText(err))
	return out, err
}

// SetRule implements repo.API. Like every change of the Directory, it does not wait for this node's turn to
// make a block.
func (d *delegatedRepo) SetRule(ctx context.Context, req proposal.RuleRequest) ([]directory.Protection, error) {
	if req.Remote != "" {
		return d.socketRepo.SetRule(ctx, req)
	}

	change, err := proposal.RuleChange(ctx, d.Inside(), req)
	if err == nil {
		_, err = d.ChangeDirectory(ctx, change)
	}
	if err != nil {
		return nil, err
	}
	return d.Rules(ctx, "")
}
