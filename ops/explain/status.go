package explain

import (
	"context"
	"errors"
	"fmt"

	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// ErrNewest says that the newest block of a branch is missing.
var ErrNewest = problem.New("repo.newest", "the head of")

// Status returns the state of the checked out branch or tag: its head, pending transactions and open
// disputes. It reads refs, pools and a few objects, so that its cost hardly depends on the size of the
// repository.
func (v Service) Status(ctx context.Context) (query.Status, error) {
	r := v.repo
	var st query.Status
	err := r.ReadConsistent(ctx, func() (err error) {
		st, err = tryStatus(ctx, r)
		return err
	})
	if err != nil {
		return st, err
	}
	if len(r.Config().Remotes) > 0 && !r.Capabilities().OwesContents {
		for _, u := range UnsentFiles(ctx, r, st.Head.String()) {
			st.UnsentFiles = append(st.UnsentFiles, u.Path)
		}
	}
	return st, r.CheckVanished(ctx)
}

// tryStatus is one attempt at Status.
func tryStatus(ctx context.Context, r *plumbing.Repository) (query.Status, error) {
	var st query.Status
	h, err := r.Head(ctx)
	if err != nil {
		return st, err
	}
	st.Branch, st.Tag, st.Lacking, st.Volumes = h.Branch, h.Tag, r.Partial(), r.Config().Volumes
	st.Away, st.Values = blobstore.OfflineVolumes(r), r.Config().Values == plumbing.InVolumes
	_, err = r.FS.Stat(query.UnsentErasureFile)
	st.HasUnsentErasure = err == nil
	if st.Unexecuted, err = r.Unexecuted(); err != nil {
		return st, err
	}
	if st.Head, err = r.CheckedOut(ctx); err != nil {
		return st, err
	}
	chain, err := r.Chain()
	if err != nil {
		return st, err
	}
	b, err := chain.Block(ctx, st.Head)
	if errors.Is(err, store.ErrNotFound) && !plumbing.IsLacking(err) {
		// The head's block can be missing if the repository's folder was copied during a commit.
		return st, fmt.Errorf("commit %s, %w %s, is missing: %w", st.Head.Short(), ErrNewest, h.Branch+h.Tag, err)
	}
	if err != nil {
		return st, err
	}
	st.Height = b.Height
	if st.Open, err = CountUndecided(ctx, chain, b); err != nil {
		return st, err
	}
	if st.Dependents, err = countDependents(ctx, r, b, st.Open); err != nil {
		return st, err
	}
	if st.Outdated, err = r.Outdated(ctx); err != nil {
		return st, err
	}
	names, err := r.PendingBranches() // usually far fewer than all branches
	if err != nil {
		return st, err
	}
	for _, name := range names {
		b, err := r.Refs.Branch(ctx, name)
		if errors.Is(err, ref.ErrNotFound) {
			continue // the branch has been deleted
		}
		if err != nil {
			return st, err
		}
		c, err := r.LoadPending(ctx, b)
		if err != nil {
			return st, err
		}
		p := plumbing.PendingIn(c)
		switch {
		case p == nil:
		case b.Name == st.Branch:
			st.Pending, st.Acknowledged = plumbing.CountPending(ctx, chain, p), p.CountAcknowledged()
		default:
			lists.Put(&st.Others, b.Name, plumbing.CountPending(ctx, chain, p))
		}
	}
	return st, nil
}

// Position returns the position of the checked out branch or tag. Unlike Status it reads no other branch.
func (v Service) Position(ctx context.Context) (at query.Position, err error) {
	at, err = plumbing.Recall(v.repo, func() (now query.Position, err error) {
		err = v.repo.ReadConsistent(ctx, func() (err error) {
			now, err = tryPosition(ctx, v.repo)
			return err
		})
		return now, err
	})
	if err != nil {
		return at, err
	}
	return at, v.repo.CheckVanishedOnce(ctx)
}

func tryPosition(ctx context.Context, r *plumbing.Repository) (query.Position, error) {
	head, err := r.Resolve(ctx, "HEAD")
	if err != nil {
		return query.Position{}, err
	}
	at := query.Position{Head: head.ID, Height: head.Height, Edition: plumbing.NewEdition}
	outdated, err := r.Outdated(ctx)
	if err != nil {
		return at, err
	}
	if outdated != nil {
		at.Edition = outdated.Edition
	}

	checkout, err := r.CheckoutState(ctx)
	at.Branch, at.HasPending = checkout.Head.Branch, checkout.Pending != nil
	return at, err
}
