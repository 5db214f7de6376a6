package query

import (
	"context"
	"errors"

	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Distance counts the blocks by which the checked out branch differs from a remote-tracking branch of the
// same name.
type Distance struct {
	Name   string `json:"name"`           // remote/branch
	Ahead  uint64 `json:"ahead"`          // blocks that the remote does not have; 0 if they bring it nothing
	Behind uint64 `json:"behind"`         // blocks that the local branch does not have
	Left   bool   `json:"left,omitempty"` // pushed to this folder by a user who could not merge them
}

// DistanceBlocks is the maximum number of blocks that Distances counts in each direction.
const DistanceBlocks = 100

// Distances compares the checked out branch with each remote-tracking branch of the same name, and returns a
// Distance for each that differs.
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
		if err := d.count(ctx, r, head, b.Head); err != nil {
			return nil, err
		}
		if d.Behind == 0 && (d.Left || d.Ahead == 0) {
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

// count sets the numbers of blocks between two heads.
func (d *Distance) count(ctx context.Context, r *plumbing.Repository, ours, theirs object.Hash) (err error) {
	if d.Ahead, err = countBlocksBetween(ctx, r, theirs.String(), ours.String()); err != nil {
		return err
	}
	if d.Behind, err = countBlocksBetween(ctx, r, ours.String(), theirs.String()); err != nil {
		return err
	}
	if d.Ahead == 0 || d.Ahead == DistanceBlocks {
		return nil
	}
	onlyPulls, err := hasOnlyPulled(ctx, r, ours, theirs, d.Ahead)
	if onlyPulls {
		d.Ahead = 0
	}
	if plumbing.IsLacking(err) {
		return nil
	}
	return err
}

// hasOnlyPulled reports whether the last n blocks up to ours only merge blocks that theirs has, to show their
// own side of a conflict. A push has nothing to send then.
func hasOnlyPulled(ctx context.Context, r *plumbing.Repository, ours, theirs object.Hash, n uint64) (bool, error) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return false, err
	}
	head, err := l.Block(ctx, ours)
	if err != nil {
		return false, err
	}
	for b := head; n > 0; n-- {
		if b.Absorbed.IsZero() || b.MergeMode != object.ModeExclude {
			return false, nil
		}
		if isTheirs, err := r.IsAncestor(ctx, b.Absorbed, theirs); err != nil || !isTheirs {
			return false, err
		}
		if b, err = l.Block(ctx, b.Parent); err != nil {
			return false, err
		}
	}

	pulled, err := l.Block(ctx, head.Absorbed)
	if err != nil {
		return false, err
	}
	apart, err := AreApart(ctx, l.State(head), l.State(pulled))
	return err == nil && !apart, err
}
