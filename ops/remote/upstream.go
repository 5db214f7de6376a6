package remote

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
)

// A Tracker is a local branch, and the name of the remote's branch that it tracks.
type Tracker struct{ Local, Tracked ref.Name }

func listTrackers(ctx context.Context, r *plumbing.Repository, c plumbing.Config, remote ref.Name) (all []Tracker, _ error) {
	if len(c.Upstreams) == 0 {
		return nil, nil
	}
	branches, err := r.Refs.Branches(ctx)
	for _, b := range branches {
		if u := c.UpstreamOf(b); u.Remote == remote && u != plumbing.DefaultUpstream(b.Name) {
			all = append(all, Tracker{b.Name, u.Branch})
		}
	}
	return all, err
}

// SetUpstream makes a branch, or the checked-out one if name is empty, track the fetched branch
// REMOTE/BRANCH. With an empty upstream it tracks the branch of its own name on origin again.
func (v Service) SetUpstream(ctx context.Context, name ref.Name, upstream string) (b ref.Branch, _ error) {
	err := v.repo.Update(ctx, "branch", func(c *plumbing.Change) (err error) {
		if b, err = v.repo.BranchOrCurrent(ctx, name); err != nil {
			return err
		}
		next, err := v.repo.FreshConfig()
		if err != nil {
			return err
		}

		u := plumbing.DefaultUpstream(b.Name)
		if upstream != "" {
			if u, err = findUpstream(ctx, v.repo, upstream); err != nil {
				return err
			}
		}
		if next.UpstreamOf(b) == u {
			return nil
		}
		next.SetUpstream(b, u)
		c.Config = &next
		return forgetDeleted(ctx, v.repo, next.Upstreams)
	})
	return b, err
}

// forgetDeleted removes the upstreams of the branches that no longer exist.
func forgetDeleted(ctx context.Context, r *plumbing.Repository, upstreams map[string]plumbing.Upstream) error {
	branches, err := r.Refs.Branches(ctx)
	exists := lists.Set(branches, func(b ref.Branch) string { return b.ID.String() })
	maps.DeleteFunc(upstreams, func(id string, _ plumbing.Upstream) bool { return !exists[id] })
	return err
}

func findUpstream(ctx context.Context, r *plumbing.Repository, typed string) (plumbing.Upstream, error) {
	remote, name, _ := strings.Cut(typed, "/")
	if r.Config().Remotes[ref.Name(remote)] == "" || name == "" {
		return plumbing.Upstream{}, hint.With(fmt.Errorf("%q: %w: an upstream is a branch of a remote", typed, plumbing.ErrNoRevision),
			"write REMOTE/BRANCH; aergo branch -r lists them")
	}
	b, err := r.RemoteBranch(ctx, remote, name)
	if errors.Is(err, ref.ErrNotFound) {
		err = hint.With(fmt.Errorf("%q: %w: no fetched branch has this name", typed, plumbing.ErrNoRevision),
			fmt.Sprintf("run aergo fetch %s if the remote has it, or else create it with aergo push -u %[1]s:%s", remote, name))
	}
	return plumbing.Upstream{Remote: b.Remote, Branch: b.Name}, err
}
