package sharing

import (
	"context"
	"errors"
	"fmt"

	"aergo/internal/hint"
	"aergo/ops/access"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/ops/refedit"
	"aergo/ops/remote"
	"aergo/ops/rewrite"
	"aergo/repo/ref"
)

// EditBranch asks a remote, given by name or path, to delete or rename a branch. It returns the branch that
// was deleted, or the branch under its new name. It also updates the remote-tracking branch.
func EditBranch(ctx context.Context, r *plumbing.Repository, remoteName string, req exchange.BranchEdit) (ref.Branch, error) {
	if err := checkNames(req); err != nil {
		return ref.Branch{}, err
	}
	other, name, err := remote.Dial(ctx, r, remoteName)
	if err != nil {
		return ref.Branch{}, err
	}
	defer other.Close()

	b, err := sendEdit(ctx, other, req)
	if err != nil {
		return ref.Branch{}, fmt.Errorf("remote: %w", err)
	}
	if name == "" {
		return b, nil
	}
	err = r.Update(ctx, "push", func(c *plumbing.Change) error { return moveTracking(ctx, c, name, req, b) })
	return b, hint.With(err, "the remote has made the change; only this clone's list of its branches is out of date")
}

func checkNames(req exchange.BranchEdit) error {
	if err := req.Branch.Check(); err != nil || req.NewName == "" {
		return err
	}
	return req.NewName.Check()
}

// sendEdit sends req to a daemon, or applies it directly to a folder with the caller's own key.
func sendEdit(ctx context.Context, other exchange.Remote, req exchange.BranchEdit) (ref.Branch, error) {
	if editor, ok := other.(exchange.BranchEditor); ok {
		return editor.EditBranch(ctx, req)
	}
	folder := remote.FolderOf(other)
	if folder == nil {
		return ref.Branch{}, fmt.Errorf("it cannot delete or rename branches: %w", errors.ErrUnsupported)
	}
	var edited ref.Branch
	err := folder.Batch(ctx, func(r *plumbing.Repository) error {
		r, err := r.Identified(ctx)
		if err != nil {
			return err
		}
		edited, err = ApplyBranchEdit(ctx, r, req)
		return err
	})
	return edited, err
}

// moveTracking removes the remote-tracking branch or, if req has a new name, renames it.
func moveTracking(ctx context.Context, c *plumbing.Change, name ref.Name, req exchange.BranchEdit, now ref.Branch) error {
	old, err := c.Repo.Refs.RemoteBranch(ctx, name, req.Branch)
	if err != nil {
		return plumbing.Ignore(err, ref.ErrNotFound)
	}
	c.SetRemote(old, ref.RemoteBranch{})
	if req.NewName == "" {
		return nil
	}

	stale, err := c.Repo.Refs.RemoteBranch(ctx, name, req.NewName)
	c.SetRemote(stale, ref.RemoteBranch{Remote: name, Name: req.NewName, Head: old.Head, ID: now.ID, Root: old.Root})
	return plumbing.Ignore(err, ref.ErrNotFound)
}

// ApplyBranchEdit deletes or renames a branch of r for the handle's actor, who must be allowed to push to
// both names. The right to push does not include losing commits, so only an administrator or the branch's own
// user may force a deletion. Apply refuses the checked out branch, protected branches and the branches of
// open proposals.
func ApplyBranchEdit(ctx context.Context, r *plumbing.Repository, req exchange.BranchEdit) (ref.Branch, error) {
	if err := checkNames(req); err != nil {
		return ref.Branch{}, err
	}
	if err := checkRights(ctx, r, req); err != nil {
		return ref.Branch{}, err
	}
	if err := checkUnused(ctx, r, req.Branch); err != nil {
		return ref.Branch{}, err
	}

	if req.NewName != "" {
		return rewrite.Of(r).RenameBranch(ctx, req.Branch, req.NewName)
	}
	return refedit.Of(r).DeleteBranch(ctx, req.Branch, req.Force)
}

func checkRights(ctx context.Context, r *plumbing.Repository, req exchange.BranchEdit) error {
	if err := r.Authorize(ctx, access.Push, req.Branch); err != nil {
		return err
	}
	switch {
	case req.NewName != "":
		return r.Authorize(ctx, access.Push, req.NewName)
	case req.Force:
		return r.Authorize(ctx, access.Discard, req.Branch)
	}
	return nil
}

// checkUnused fails if clones or reviewers rely on a branch by its name.
func checkUnused(ctx context.Context, r *plumbing.Repository, name ref.Name) error {
	b, err := r.Refs.Branch(ctx, name)
	if err != nil {
		return err
	}
	d, err := r.CurrentDirectory(ctx)
	if err != nil {
		return err
	}
	if err := plumbing.CheckUnprotected(d, b); err != nil {
		return err
	}
	if h, err := r.Refs.Head(ctx); err == nil && h.Branch == name {
		return fmt.Errorf("branch %s: %w: new clones start on it", name, rewrite.ErrShared)
	}

	number, err := proposal.FindOpen(ctx, r, name)
	if number != 0 {
		return fmt.Errorf("branch %s: %w: proposal %d is open", name, rewrite.ErrShared, number)
	}
	return err
}
