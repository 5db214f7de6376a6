package admin

import (
	"context"
	"fmt"
	"slices"

	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/access"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
)

// ErrLastAdministrator is wrapped, beside edit.ErrRefused, if a change would remove a host's last one.
var ErrLastAdministrator = problem.NewSubkind("directory.last-administrator", "nobody could administer this repository any more")

// HintLastAdministrator is the hint for ErrLastAdministrator.
const HintLastAdministrator = "make somebody else an administrator first"

// checkAdministered refuses a change, which c has sealed, by which a served repository loses its last
// administrator. Its owner does not count, being the host, but may make that change: a person who leaves is
// revoked at once.
func checkAdministered(ctx context.Context, c *plumbing.Change, author directory.Key) error {
	r := c.Repo
	if _, isServed := r.Opts.Actor.Key(); !isServed || author == c.Ledger.Directory.Owner.Key {
		return nil
	}
	after, err := r.Directories.At(ctx, c.Writer, c.Config.Head)
	if err != nil {
		return err
	}
	administers := func(who *directory.Identity) bool {
		return who.Key != after.Owner.Key && after.Holder(who.Key, r.Now()) != nil &&
			access.Allows(after, who.Key, access.Administer, access.AllBranches, r.Now())
	}
	if after.Network() != nil || slices.ContainsFunc(after.Identities(), administers) {
		return nil
	}
	return hint.With(fmt.Errorf("%w: %w", edit.ErrRefused, ErrLastAdministrator), HintLastAdministrator)
}
