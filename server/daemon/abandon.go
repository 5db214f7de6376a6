package daemon

import (
	"context"
	"errors"
	"fmt"

	"aergo/consensus/directory"
	"aergo/ops/access"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/ref"
)

// DeleteBranch implements repo.API. The delegates delete a branch with blocks that no other branch or tag
// contains only after an administrator has abandoned it in the Directory.
func (d *delegatedRepo) DeleteBranch(ctx context.Context, name ref.Name, force bool) (ref.Branch, error) {
	remove := func() (ref.Branch, error) {
		return writeInTurn(ctx, d, name, func(r *repo.Repo) (ref.Branch, error) { return r.DeleteBranch(ctx, name, force) })
	}
	gone, err := remove()
	if !errors.Is(err, directory.ErrNotAbandoned) {
		return gone, err
	}
	if err := d.abandon(ctx, name); err != nil {
		return ref.Branch{}, err
	}
	return remove()
}

// abandon records in the Directory that the caller, an administrator, gives up a branch at its present head.
func (d *delegatedRepo) abandon(ctx context.Context, name ref.Name) error {
	here := d.Inside()
	now, err := here.CurrentDirectory(ctx)
	if err != nil {
		return err
	}
	by, err := here.Signer(ctx, here.Opts.Identity)
	if err != nil {
		return err
	}
	if err := access.Authorize(now, access.HolderOf(by.Identity.Key), access.Administer, access.AllBranches, here.Now); err != nil {
		return fmt.Errorf("branch %s is not merged: %w", name, err)
	}

	b, err := here.Refs.Branch(ctx, name)
	if err != nil {
		return err
	}
	changes := []directory.Change{directory.Abandon(b.Head)}
	_, err = d.ChangeDirectory(ctx, repo.DirectoryChange{Message: "Abandon " + string(name), Changes: changes})
	return plumbing.Ignore(err, repo.ErrNothing) // an earlier attempt got this far
}
