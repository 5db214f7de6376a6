package query

import (
	"context"
	"errors"

	"aergo/ops/plumbing"
	"aergo/repo/ref"
)

// Distance counts the blocks between the branch that is checked out and a remote's of the same name, as it
// was seen last.
type Distance struct {
	Name   string `json:"name"`           // remote/branch
	Ahead  uint64 `json:"ahead"`          // blocks that the remote does not have
	Behind uint64 `json:"behind"`         // blocks that are not here
	Left   bool   `json:"left,omitempty"` // somebody who could not merge them has pushed them to this folder
}

// DistanceBlocks is how far Distances counts.
const DistanceBlocks = 100

// Distances returns how far the checked out branch is from the branches of the same name at remotes, where
// they differ.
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
			continue // what delegates have accepted is no other repository's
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
			continue // it is merged
		}
		out = append(out, d)
	}
	return out, nil
}

// countBlocksBetween counts the blocks of a revision that another one does not have.
func countBlocksBetween(ctx context.Context, r *plumbing.Repository, without, rev string) (n uint64, err error) {
	err = SearchLog(ctx, r, LogRequest{Rev: rev, Without: without, Limit: DistanceBlocks}, func(Block) error {
		n++
		return nil
	})
	return n, err
}
