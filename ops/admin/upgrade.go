package admin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/contract/vm"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// UpgradeRequest has the settings of an upgrade.
type UpgradeRequest struct {
	DryRun bool // say what would happen, and change nothing
}

// UpgradeResult describes an upgrade, or a vote for one.
type UpgradeResult struct {
	From, To uint64 // editions
	DryRun   bool
	Already  bool       // the repository was of the edition before, or the vote had been given
	Branches []ref.Name // that have got a block of the edition
	Remotes  []ref.Name // which take no pushes from here unless they are upgraded, too

	Network bool     // delegates run the repository
	Voter   string   // the candidate whose vote it is; empty if the network needs none
	Missing []string // candidates whose votes are missing besides
}

// upgradeDeniedError reports that the caller is not allowed to upgrade the repository.
type upgradeDeniedError struct {
	error
	hint string
}

func (e upgradeDeniedError) Unwrap() error { return e.error }

// Hint says who has to type what.
func (e upgradeDeniedError) Hint() string { return e.hint }

// Upgrade brings a repository to the newest edition, in one operation that an undo takes back. Branches get
// an empty block of that edition, by which clones learn of it, and what is pending is executed again. It
// takes the owner's key: the error wraps ErrNotPermitted without it. For a network see VoteForEdition.
func Upgrade(ctx context.Context, r *plumbing.Repository, req UpgradeRequest) (UpgradeResult, error) {
	if err := r.RefreshConfig(); err != nil {
		return UpgradeResult{}, err
	}
	if IsDelegated(r) {
		return VoteForEdition(ctx, r, req, func(context.Context, DirectoryChange) (DirectoryChangeResult, error) {
			return DirectoryChangeResult{}, upgradeDeniedError{
				fmt.Errorf("upgrade: %w", plumbing.ErrDelegated), "voting needs this node's daemon: start aergo daemon, then run aergo upgrade again",
			}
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
	out := UpgradeResult{From: l.Edition, To: branch.Edition, DryRun: req.DryRun, Already: l.Edition == branch.Edition}
	if out.Already {
		return out, nil
	}
	owner, err := r.Signer(ctx, next.Owner)
	if errors.Is(err, key.ErrNoKey) || err == nil && owner.Identity.Key != l.Directory.Owner.Key {
		name := l.Directory.Owner.Name
		err = upgradeDeniedError{
			fmt.Errorf("upgrade: %w: this needs the key of %s, who owns the repository", plumbing.ErrNotPermitted, name),
			"ask " + name + " to run aergo upgrade here",
		}
	}
	if err != nil {
		return UpgradeResult{}, err
	}
	if err := checkReservedTables(ctx, r, l); err != nil {
		return UpgradeResult{}, err
	}

	next.Edition, out.Remotes = out.To, slices.Sorted(maps.Keys(next.Remotes))
	if !r.IsFiltered() { // which makes no blocks, and has nothing pending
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

// checkReservedTables refuses a branch with a table that passes for one of a built-in contract. Before there
// were any, any writer could make such a table, whose rows the contract and other ledgers would believe from
// now on.
func checkReservedTables(ctx context.Context, r *plumbing.Repository, l *branch.Ledger) error {
	branches, err := r.Refs.Branches(ctx)
	if err != nil || r.IsFiltered() {
		return err
	}

	runtime := vm.New()
	for _, b := range branches {
		head, err := l.Block(ctx, b.Head)
		if err != nil {
			return err
		}
		if edition, _ := branch.EditionOf(head); editions.Of(edition).BuiltinContracts {
			continue
		}

		claimed, err := runtime.BuiltinTables(branch.NewOverlay(ctx, runtime, l.State(head)))
		if err != nil {
			return err
		}
		if len(claimed) > 0 {
			err = fmt.Errorf("upgrade: %w: table %s on branch %s has a name that is reserved for a built-in contract",
				plumbing.ErrNotPermitted, claimed[0], b.Name)
			return upgradeDeniedError{err, "the table was created by hand; remove it, and run aergo upgrade again"}
		}
	}
	return nil
}

// upgradeJob brings the branches of a repository to the edition of a ledger.
type upgradeJob struct{ branchMarker }

// run returns the branches that get a block. next is the configuration after the upgrade.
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
		if b.Name == plumbing.ProposalsBranch { // it takes no block but those of aergo proposals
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

// keepAtHead leaves a branch at its head if it has nothing of its own, and executes what is pending there
// again. With a block, a branch that is merged would no longer be, and that of a clone could never again just
// move forward to its remote's.
func (u *upgradeJob) keepAtHead(ctx context.Context, b ref.Branch) (bool, error) {
	r := u.change.Repo
	if held, err := u.isHeldElsewhere(ctx, b); err != nil || !held {
		return false, err
	}
	contents, err := r.LoadPending(ctx, b)
	if err != nil || plumbing.PendingIn(contents) == nil {
		return true, err
	}
	err = edit.MoveBranch(ctx, u.change, u.ledger, u.to, b, b)
	return err == nil, plumbing.Ignore(err, branch.ErrStale) // a new head voids what was executed of it
}

// isHeldElsewhere reports whether the default branch has the head of another branch, or, in a clone, the
// branch of that name at a remote has it.
func (u *upgradeJob) isHeldElsewhere(ctx context.Context, b ref.Branch) (bool, error) {
	r := u.change.Repo
	var heads []object.Hash
	if b.Name != plumbing.DefaultBranch {
		first, err := r.Refs.Branch(ctx, plumbing.DefaultBranch)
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
