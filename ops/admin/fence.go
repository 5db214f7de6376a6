package admin

import (
	"context"

	"aergo/branch"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
)

// fenceRevokedSealers completes a change to the Directory in a shared folder. If the change revokes an
// identity's right to seal, every branch gets an empty block that cites the new Directory, so that no later
// block on the branch can cite an older Directory.
func fenceRevokedSealers(ctx context.Context, c *plumbing.Change, owner branch.Signer) error {
	r := c.Repo
	if !r.Capabilities().ManyUsers {
		return nil
	}

	after, err := r.Directories.At(ctx, c.Writer, c.Config.Head)
	if err != nil {
		return err
	}

	now := r.Now()
	if !after.Unseats(c.Ledger.Directory, now) || after.Network() != nil || !after.Produces(owner.Identity.Key, now) {
		return nil
	}

	branches, err := r.Refs.Branches(ctx)
	if err != nil {
		return err
	}

	m := branchMarker{change: c, owner: owner, ledger: edit.WithWriter(c.Ledger, c.Writer), to: c.Writer}
	m.ledger.Directory = after
	c.Proposing = true // the branch that stores the proposals needs the block too
	for _, b := range branches {
		if err := m.appendEmptyBlock(ctx, b); err != nil {
			return err
		}
	}
	return nil
}
