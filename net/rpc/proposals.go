package rpc

import (
	"context"

	"aergo/consensus/directory"
	"aergo/ops/proposal"
)

// Proposals implements repo.Door.
func (c *Client) Proposals(ctx context.Context, q proposal.Query) ([]proposal.Proposal, error) {
	return ask[[]proposal.Proposal](ctx, c, "Proposals", q)
}

// Proposal implements repo.Door.
func (c *Client) Proposal(ctx context.Context, remote string, number uint64) (proposal.Details, error) {
	return ask[proposal.Details](ctx, c, "Proposal", remote, number)
}

// Review implements repo.Door.
func (c *Client) Review(ctx context.Context, req proposal.Request) (proposal.Proposal, error) {
	return ask[proposal.Proposal](ctx, c, "Review", req)
}

// Rules implements repo.Door.
func (c *Client) Rules(ctx context.Context, remote string) ([]directory.Protection, error) {
	return ask[[]directory.Protection](ctx, c, "Rules", remote)
}

// SetRule implements repo.Door.
func (c *Client) SetRule(ctx context.Context, req proposal.RuleRequest) ([]directory.Protection, error) {
	return ask[[]directory.Protection](ctx, c, "SetRule", req)
}
