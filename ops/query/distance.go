package query

import (
	"context"
	"errors"

	"aergo/ops/plumbing"
	"aergo/repo/ref"
)

// Distance counts the blocks by which the checked out branch differs from a remote-tracking branch of the
// same name.
type Distance struct {
	Name   string `json:"name"`           // remote/branch
	Ahead  uint64 `json:"ahead"`          // blocks that the remote does not have
	Behind uint64 `json:"behind"`         // blocks that the local branch does not have
	Left   bool   `json:"left,omitempty"` // pushed to this folder by a user who could not merge them
}

// DistanceBlocks is the maximum number of blocks that Distances counts in each direction.
const DistanceBlocks = 100

// Distances compares the checked out branch with each remote-tracking branch of the same name, and returns a
// Distance for each that has a different head.
func Distances(ctx context.Context, r *plumbing.Repository) ([]Distance, error) {
	current, err := r.CurrentBranch(ctx)
	if err != nil {
		return nil, plumbing.Ignore(err, plumbing.ErrDetached)
	}
	head := current.Head
	remotes, err := r.Refs.Remotes(ctx)
	if err != nil {
		return nil, err
	}
	var out []Distance
	for _, remote := range remotes {
		if remote == plumbing.NetworkRemote {
			continue // these refs are the heads that delegates have accepted, not a real remote
		}
		b, err := r.Refs.RemoteBranch(ctx, remote, current.Name)
		if errors.Is(err, ref.ErrNotFound) || err == nil && b.Head == head {
			continue
		}
		if err != nil {
			return nil, err
		}
		_, known := r.Config().Remotes[remote]
		d := Distance{Name: string(remote) + "/" + string(b.Name), Left: !known}
		if d.Ahead, err = countBlocksBetween(ctx, r, b.Head.String(), head.String()); err == nil {
			d.Behind, err = countBlocksBetween(ctx, r, head.String(), b.Head.String())
		}
		if err != nil {
			return nil, err
		}
		if d.Left && d.Behind == 0 {
			continue // the push has been merged
		}
		out = append(out, d)
	}
	return out, nil
}

// countBlocksBetween counts the blocks of rev that are not reachable from without, up to DistanceBlocks.
func countBlocksBetween(ctx context.Context, r *plumbing.Repository, without, rev string) (n uint64, err error) {
	err = SearchLog(ctx, r, LogRequest{Rev: rev, Without: without, Limit: DistanceBlocks}, func(Block) error {
		n++
		return nil
	})
	return n, err
}
