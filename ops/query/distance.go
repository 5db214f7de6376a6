package query

import (
	"context"
	"errors"

	"aergo/branch"
	"aergo/merge"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
)

// Distance counts the commits by which the checked out branch differs from a remote-tracking branch.
type Distance struct {
	Name   string `json:"name"`           // remote/branch
	Ahead  uint64 `json:"ahead"`          // commits that the remote does not have
	Behind uint64 `json:"behind"`         // commits that the local branch does not have
	Left   bool   `json:"left,omitempty"` // pushed to this folder by a user who could not merge them
	// OnlyConflicts is set if the commits are merges that show another side of unresolved conflicts. The rows
	// then differ until someone resolves these, and neither a push nor a pull changes that.
	OnlyConflicts bool `json:"only_conflicts,omitempty"`
}

// DistanceBlocks is the maximum number of commits that Distances counts in each direction.
const DistanceBlocks = 100

// Distances compares the checked out branch with its upstream, and with the branch of the same name of each
// other remote. It returns a Distance for each that differs.
func (v Service) Distances(ctx context.Context) ([]Distance, error) {
	r := v.repo
	current, err := r.CurrentBranch(ctx)
	if err != nil {
		return nil, plumbing.Ignore(err, plumbing.ErrDetached)
	}
	if err := r.RefreshConfig(); err != nil {
		return nil, err
	}
	head, upstream := current.Head, r.Config().UpstreamOf(current)
	remotes, err := r.Refs.Remotes(ctx)
	if err != nil {
		return nil, err
	}
	var out []Distance
	for _, remote := range remotes {
		if remote == plumbing.NetworkRemote {
			continue // these refs are the heads that delegates have accepted, not a real remote
		}
		name := current.Name
		if remote == upstream.Remote {
			name = upstream.Branch
		}
		b, err := r.Refs.RemoteBranch(ctx, remote, name)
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
// Merges that bring the other side no transaction do not count, with two exceptions: the remote's merges
// count if they change rows, and two heads with different rows are never level.
func (d *Distance) count(ctx context.Context, r *plumbing.Repository, ours, theirs object.Hash) (err error) {
	if d.Ahead, err = countCommitsBetween(ctx, r, theirs, ours); err != nil {
		return err
	}
	if d.Behind, err = countCommitsBetween(ctx, r, ours, theirs); err != nil {
		return err
	}
	return plumbing.IgnoreLacking(d.dropEmptyMerges(ctx, r.Loaded(), ours, theirs))
}

func (d *Distance) dropEmptyMerges(ctx context.Context, l *branch.Ledger, ourID, theirID object.Hash) error {
	ours, theirs, err := l.BlockPair(ctx, ourID, theirID)
	if err != nil {
		return err
	}
	ahead, _, err := countNews(ctx, l, ours, theirs, d.Ahead)
	if err != nil {
		return err
	}
	behind, bases, err := countNews(ctx, l, theirs, ours, d.Behind)
	if err != nil {
		return err
	}
	if ahead == d.Ahead && behind == d.Behind {
		return nil
	}
	hasNews := ahead+behind > 0
	if !hasNews {
		if apart, err := AreApart(ctx, l.State(ours), l.State(theirs)); err != nil || apart {
			return err
		}
	}

	differs, err := hasOtherRows(ctx, l, theirs, ours)
	if err != nil {
		return err
	}
	if differs && !d.Left {
		changesRows, err := hasOtherRows(ctx, l, theirs, bases...)
		if err != nil {
			return err
		}
		if changesRows {
			behind = d.Behind
		} else if !hasNews {
			ahead = d.Ahead
		}
		d.OnlyConflicts = !hasNews
	}
	d.Ahead, d.Behind = ahead, behind
	return nil
}

// countNews returns n, the number of commits that head has and other lacks. If head is a merge and they bring
// other no transaction, it returns 0 and the merge bases instead.
func countNews(ctx context.Context, l *branch.Ledger, head, other branch.Block, n uint64) (uint64, []branch.Block, error) {
	if n == 0 || n == DistanceBlocks || head.Absorbed.IsZero() {
		return n, nil, nil
	}
	plan, err := merge.NewPlan(ctx, l.Chain, other, head)
	if err != nil || len(plan.Spans) > 0 {
		return n, nil, err
	}
	return 0, plan.Bases, nil
}

// hasOtherRows reports whether the rows or schemas of b differ from those of any of the other blocks.
func hasOtherRows(ctx context.Context, l *branch.Ledger, b branch.Block, others ...branch.Block) (bool, error) {
	for _, other := range others {
		if differs, err := state.Differs(ctx, l.State(b), l.State(other), tablesSpan(), nil); err != nil || differs {
			return differs, err
		}
	}
	return false, nil
}
