package rpc

import (
	"context"

	"aergo/repo"
	"aergo/repo/oplog"
	"aergo/repo/ref"
)

// UndoMany implements repo.Door.
func (c *Client) UndoMany(ctx context.Context, req repo.UndoRequest) ([]oplog.Entry, error) {
	return ask[[]oplog.Entry](ctx, c, "UndoMany", req)
}

// CommandOperations implements repo.Door.
func (c *Client) CommandOperations(ctx context.Context) ([]oplog.Entry, error) {
	return ask[[]oplog.Entry](ctx, c, "CommandOperations")
}

// Restore implements repo.Door.
func (c *Client) Restore(ctx context.Context, req repo.RestoreRequest) (repo.Restored, error) {
	return ask[repo.Restored](ctx, c, "Restore", req)
}

// Reset implements repo.Door.
func (c *Client) Reset(ctx context.Context, req repo.ResetRequest) (repo.ResetDone, error) {
	return ask[repo.ResetDone](ctx, c, "Reset", req)
}

// Amend implements repo.Door.
func (c *Client) Amend(ctx context.Context, req repo.CommitRequest, force bool) (repo.Committed, error) {
	return ask[repo.Committed](ctx, c, "Amend", req, force)
}

// Stashes implements repo.Door.
func (c *Client) Stashes(ctx context.Context) ([]repo.Stash, error) {
	return ask[[]repo.Stash](ctx, c, "Stashes")
}

// StashPending implements repo.Door.
func (c *Client) StashPending(ctx context.Context) (repo.Stash, error) {
	return ask[repo.Stash](ctx, c, "StashPending")
}

// PopStash implements repo.Door.
func (c *Client) PopStash(ctx context.Context, n uint64) (repo.Stash, error) {
	return ask[repo.Stash](ctx, c, "PopStash", n)
}

// DropStash implements repo.Door.
func (c *Client) DropStash(ctx context.Context, n uint64) (repo.Stash, error) {
	return ask[repo.Stash](ctx, c, "DropStash", n)
}

// RenameBranch implements repo.Door.
func (c *Client) RenameBranch(ctx context.Context, old, name ref.Name) (ref.Branch, error) {
	return ask[ref.Branch](ctx, c, "RenameBranch", old, name)
}
