package admin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// UpgradeRequest has the settings of an upgrade.
type UpgradeRequest struct {
	DryRun bool // report the effects without changing anything
	Here   bool `json:",omitempty"` // leave the origin alone; see remote.Upgrade
}

// UpgradeResult describes an upgrade, or a vote for one.
type UpgradeResult struct {
	From, To uint64 // editions
	DryRun   bool
	Already  bool       // the repository already had the edition, or the vote was already cast
	Branches []ref.Name // branches that got a block of the new edition
	Remotes  []ref.Name // remotes that will refuse pushes until they are upgraded too

	Network bool     // delegates run the repository
	Voter   string   // the candidate who voted; empty if no vote is needed
	Missing []string // other candidates who have not voted yet

	Origin *OriginUpgrade `json:",omitempty"` // nil if the origin was not asked
}

// OriginUpgrade says what the upgrade of a clone has done to its origin.
type OriginUpgrade struct {
	From     uint64 // its edition before; 0 if it could not be read
	Upgraded bool   // or would be, in a dry run
	// Advice says who must run which command, if the origin is still at an earlier edition, or may be.
	Advice string
}

// Upgrade moves a repository to the newest edition, in a single operation that can be undone. Branches get an
// empty block of that edition, from which clones learn of the upgrade, and pending transactions are executed
// again. Upgrade requires the owner's key; without it the error wraps ErrNotPermitted. For a network, see
// VoteForEdition.
func Upgrade(ctx context.Context, r *plumbing.Repository, req UpgradeRequest) (UpgradeResult, error) {
	if err := r.RefreshConfig(); err != nil {
		return UpgradeResult{}, err
	}
	if Of(r).IsDelegated() {
		return VoteForEdition(ctx, r, req, func(context.Context, DirectoryChange) (DirectoryChangeResult, error) {
			return DirectoryChangeResult{}, hint.With(fmt.Errorf("upgrade: %w", plumbing.ErrDelegated),
				"voting needs this node's daemon: start aergo daemon, then run aergo upgrade again")
		})
	}
	var out UpgradeResult
	err := r.Update(ctx, "upgrade", func(c *plumbing.Change) (err error) {
		out, err = upgrade(ctx, c, req)
		return err
	})
	return out, err
}

func upgrade(ctx context.Context, c *plumbing.Change, req UpgradeRequest) (UpgradeResult, error) {
	r := c.Repo
	next, err := r.FreshConfig()
	if err != nil {
		return UpgradeResult{}, err
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return UpgradeResult{}, err
	}
	from := r.EditionUnder(l.Directory)
	out := UpgradeResult{From: from, To: branch.Edition, DryRun: req.DryRun, Already: from == branch.Edition}
	if out.Already {
		return out, nil
	}
	owner, err := r.Signer(ctx, next.Owner)
	if errors.Is(err, key.ErrNoKey) || err == nil && owner.Identity.Key != l.Directory.Owner.Key {
		name := l.Directory.Owner.Name
		err = hint.With(fmt.Errorf("upgrade: %w: this needs the key of %s, who owns the repository", plumbing.ErrNotPermitted, name),
			"ask "+name+" to run aergo upgrade here")
	}
	if err != nil {
		return UpgradeResult{}, err
	}
	if err := r.CheckReservedTables(ctx, l); err != nil {
		return UpgradeResult{}, err
	}

	next.Edition, out.Remotes = out.To, slices.Sorted(maps.Keys(next.Remotes))
	if !r.IsFiltered() { // a filtered clone has no blocks to make and nothing pending
		u := upgradeJob{branchMarker{change: c, owner: owner}}
		if out.Branches, err = u.run(ctx, next, req.DryRun); err != nil {
			return UpgradeResult{}, err
		}
	}
	if req.DryRun {
		c.Branches, c.Pools = nil, nil
		return out, nil
	}
	c.Config = &next
	return out, nil
}

// upgradeJob upgrades the branches of a repository to the edition of the ledger in its [branchMarker].
type upgradeJob struct{ branchMarker }

// run upgrades the branches, and returns the names of the branches that get a new block. The argument next is
// the repository's configuration after the upgrade.
func (u *upgradeJob) run(ctx context.Context, next plumbing.Config, dry bool) (marked []ref.Name, err error) {
	r := u.change.Repo
	if u.ledger, err = r.WithOptions(r.Opts, next).Ledger(ctx); err != nil {
		return nil, err
	}
	if dry {
		u.to, err = store.NewScratch(ctx, u.ledger.Objects)
	} else {
		_, u.to, err = u.change.Begin(ctx)
	}
	if err != nil {
		return nil, err
	}
	branches, err := r.Refs.Branches(ctx)
	if err != nil {
		return nil, err
	}
	for _, b := range branches {
		if b.Name == plumbing.ProposalsBranch { // this branch accepts only the blocks of aergo proposals
			continue
		}
		stays, err := u.keepAtHead(ctx, b)
		if err == nil && !stays {
			marked, err = append(marked, b.Name), u.appendEmptyBlock(ctx, b)
		}
		if err != nil {
			return nil, err
		}
	}
	return marked, nil
}

// keepAtHead reports whether a branch can be upgraded without a new block, because it has no commits of its
// own. If so, it executes the branch's pending transactions again. A new block would make a merged branch
// unmerged, and would prevent a clone's branch from ever fast-forwarding to the remote's branch.
func (u *upgradeJob) keepAtHead(ctx context.Context, b ref.Branch) (bool, error) {
	r := u.change.Repo
	if held, err := u.isContainedElsewhere(ctx, b); err != nil || !held {
		return false, err
	}
	contents, err := r.LoadPending(ctx, b)
	if err != nil || plumbing.PendingIn(contents) == nil {
		return true, err
	}
	err = edit.MoveBranch(ctx, u.change, u.ledger, u.to, b, b)
	return err == nil, plumbing.Ignore(err, branch.ErrStale) // a stale pool needs a new head, which voids its results
}

// isContainedElsewhere reports whether the head of b is in the history of the main branch (if b is not
// that branch) or, in a clone, of a remote's branch with the same name.
func (u *upgradeJob) isContainedElsewhere(ctx context.Context, b ref.Branch) (bool, error) {
	r := u.change.Repo
	branches, err := r.Refs.Branches(ctx)
	if err != nil {
		return false, err
	}

	var heads []object.Hash
	if main := plumbing.MainBranch(branches); b.Name != main {
		first, err := r.Refs.Branch(ctx, main)
		if err = plumbing.Ignore(err, ref.ErrNotFound); err != nil {
			return false, err
		}
		heads = append(heads, first.Head)
	}
	if u.ledger.Directory.Upstream != nil {
		for remote := range r.Config().Remotes {
			seen, err := r.Refs.RemoteBranch(ctx, remote, b.Name)
			if err = plumbing.Ignore(err, ref.ErrNotFound); err != nil {
				return false, err
			}
			heads = append(heads, seen.Head)
		}
	}
	for _, other := range heads {
		if other.IsZero() {
			continue
		}
		if has, err := r.IsAncestor(ctx, b.Head, other); has || err != nil && !plumbing.IsLacking(err) {
			return has, err
		}
	}
	return false, nil
}
