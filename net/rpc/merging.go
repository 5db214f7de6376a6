package rpc

import (
	"context"

	"aergo/repo"
)

// Merge implements repo.Door.
func (c *Client) Merge(ctx context.Context, req repo.MergeRequest) (repo.Merged, error) {
	return ask[repo.Merged](ctx, c, "Merge", req)
}

// CherryPick implements repo.Door.
func (c *Client) CherryPick(ctx context.Context, what, message string) (repo.Merged, error) {
	return ask[repo.Merged](ctx, c, "CherryPick", what, message)
}

// Excluded implements repo.Door.
func (c *Client) Excluded(ctx context.Context, rev string, fn func(repo.Exclusion) error) error {
	return each(ctx, c, fn, "Excluded", rev)
}

// ReplayExcluded implements repo.Door.
func (c *Client) ReplayExcluded(ctx context.Context, what, message string) (repo.Merged, error) {
	return ask[repo.Merged](ctx, c, "ReplayExcluded", what, message)
}

// DropExcluded implements repo.Door.
func (c *Client) DropExcluded(ctx context.Context, what, message string) (repo.Merged, error) {
	return ask[repo.Merged](ctx, c, "DropExcluded", what, message)
}

// Decide implements repo.Door.
func (c *Client) Decide(ctx context.Context, req repo.ResolveRequest) (repo.Decision, error) {
	return ask[repo.Decision](ctx, c, "Decide", req)
}

// Replay implements repo.Door.
func (c *Client) Replay(ctx context.Context, req repo.ReplayRequest) (repo.Replayed, error) {
	return ask[repo.Replayed](ctx, c, "Replay", req)
}

// Repair implements repo.Door.
func (c *Client) Repair(ctx context.Context, req repo.RepairRequest) (repo.Repaired, error) {
	return ask[repo.Repaired](ctx, c, "Repair", req)
}

// Conflicts implements repo.Door.
func (c *Client) Conflicts(ctx context.Context, rev string, fn func(repo.Conflict) error) error {
	return each(ctx, c, fn, "Conflicts", rev)
}

// InTheWay implements repo.Door.
func (c *Client) InTheWay(ctx context.Context, m repo.Merged, limit int) ([]repo.Conflict, error) {
	return ask[[]repo.Conflict](ctx, c, "InTheWay", m, limit)
}
