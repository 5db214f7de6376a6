package query

import (
	"context"
	"errors"

	"aergo/branch"
	"aergo/merge"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Distance counts the commits by which the checked out branch differs from a remote-tracking branch of the
// same name.
type Distance struct {
	Name   string `json:"name"`           // remote/branch
	Ahead  uint64 `json:"ahead"`          // commits that the remote does not have; 0 if they bring it nothing
	Behind uint64 `json:"behind"`         // commits that the local branch does not have, likewise
	Left   bool   `json:"left,omitempty"` // pushed to this folder by a user who could not merge them
}

// DistanceBlocks is the maximum number of commits that Distances counts in each direction.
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

// countCommitsBetween counts the commits that the history of head has and that of without lacks.
func countCommitsBetween(ctx context.Context, r *plumbing.Repository, without, head object.Hash) (n uint64, err error) {
	blocks, err := CommitsBetween(ctx, r, without.String(), head.String())
	for _, b := range blocks {
		n += uint64(len(b.Commits()))
	}
	return min(n, DistanceBlocks), err
}

// count sets the numbers of commits between two heads.
//
// While a conflict is open, each side has merges that only show its own value. Neither a push nor a pull
// sends these, so they do not count, unless nothing else would tell that the two sides are apart.
func (d *Distance) count(ctx context.Context, r *plumbing.Repository, ours, theirs object.Hash) (err error) {
	if d.Ahead, err = countCommitsBetween(ctx, r, theirs, ours); err != nil {
		return err
	}
	if d.Behind, err = countCommitsBetween(ctx, r, ours, theirs); err != nil {
		return err
	}
	if err := d.dropEmptyMerges(ctx, r.Loaded(), ours, theirs); !plumbing.IsLacking(err) {
		return err
	}
	return nil
}

func (d *Distance) dropEmptyMerges(ctx context.Context, l *branch.Ledger, ourID, theirID object.Hash) error {
	ours, err := l.Block(ctx, ourID)
	if err != nil {
		return err
	}
	theirs, err := l.Block(ctx, theirID)
	if err != nil {
		return err
	}
	ahead, err := countNews(ctx, l, ours, theirs, d.Ahead)
	if err != nil {
		return err
	}
	behind, err := countNews(ctx, l, theirs, ours, d.Behind)
	if err != nil {
		return err
	}
	if ahead+behind == 0 {
		if apart, err := AreApart(ctx, l.State(ours), l.State(theirs)); err != nil || apart {
			return err
		}
	}
	d.Ahead, d.Behind = ahead, behind
	return nil
}

// countNews returns n, the number of commits that head has and other lacks, or 0 if head is a merge and they
// bring other no transaction.
func countNews(ctx context.Context, l *branch.Ledger, head, other branch.Block, n uint64) (uint64, error) {
	if n == 0 || n == DistanceBlocks || head.Absorbed.IsZero() {
		return n, nil
	}
	plan, err := merge.NewPlan(ctx, l.Chain, l.Edition, other, head)
	if err != nil || len(plan.Spans) > 0 {
		return n, err
	}
	return 0, nil
}
