package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo/key"
)

// EditionToAnnounce returns the Directory change with which this node's candidate automatically announces
// that it is ready for the network's current edition. needed is false if that edition has already been
// announced, or if the local identity is not a candidate. Nor is it under a governor, which may charge the
// owner for it: the Directory of such a network keeps its edition without announcements.
func (v Service) EditionToAnnounce(ctx context.Context) (req DirectoryChange, needed bool, err error) {
	l, err := RefreshedLedger(ctx, v.repo)
	if err != nil {
		return req, false, err
	}
	name, err := localCandidate(ctx, v.repo, l.Directory)
	if err != nil {
		return req, false, plumbing.Ignore(err, plumbing.ErrNotPermitted)
	}
	if n := l.Directory.Network(); n != nil && n.Governor != "" || l.Directory.EditionOf(name) >= l.Edition {
		return req, false, nil
	}
	return editionChange(v.repo, name, l.Edition), true, nil
}

// editionChange returns the change with which this node's candidate announces that it is ready for an
// edition.
func editionChange(r *plumbing.Repository, name string, edition uint64) DirectoryChange {
	return DirectoryChange{As: r.Config().Owner, Message: "Edition", Changes: []directory.Change{directory.KnownEdition(name, edition)}}
}

// localCandidate returns the name of the candidate who runs this node. The error wraps ErrNotPermitted if the
// node's owner is not a candidate, or if the caller does not have the owner's key.
func localCandidate(ctx context.Context, r *plumbing.Repository, d *directory.Directory) (string, error) {
	s, err := r.Signer(ctx, r.Config().Owner)
	if errors.Is(err, key.ErrNoKey) {
		return "", hint.With(fmt.Errorf("%w: this needs the key of %s, who owns this node", plumbing.ErrNotPermitted, r.Config().Owner),
			"run the command as the user who has that key, or set AERGO_HOME to the folder that holds it")
	}
	if err != nil {
		return "", err
	}
	who := d.Holder(s.Identity.Key, r.Now())
	if who == nil || !slices.ContainsFunc(d.Candidates(), func(c directory.Candidate) bool { return c.Name == who.Name && !c.Resigned }) {
		return "", hint.With(fmt.Errorf("%w: %s is not a candidate in the network", plumbing.ErrNotPermitted, s.Identity.Name),
			"run the command on a delegate's node; aergo network status lists them")
	}
	return who.Name, nil
}

// VoteForEdition is the equivalent of Upgrade for a network. It calls govern to announce that this node's
// candidate is ready for the newest edition. The network switches to that edition with the last required
// vote.
func VoteForEdition(
	ctx context.Context, r *plumbing.Repository, req UpgradeRequest, govern func(
		context.Context, DirectoryChange,
	) (DirectoryChangeResult, error),
) (UpgradeResult, error) {
	l, err := RefreshedLedger(ctx, r)
	if err != nil {
		return UpgradeResult{}, err
	}
	d := l.Directory
	out := UpgradeResult{From: l.Edition, To: branch.Edition, DryRun: req.DryRun, Network: true, Already: l.Edition == branch.Edition}
	if out.Already {
		return out, nil
	}
	if out.Voter, err = localCandidate(ctx, r, d); err != nil {
		return UpgradeResult{}, hint.With(fmt.Errorf("upgrade: %w", err),
			"each delegate must run aergo upgrade in its own node's folder; aergo status lists the missing votes")
	}
	if err := r.CheckReservedTables(ctx, l); err != nil {
		return UpgradeResult{}, err
	}
	out.Already = d.EditionOf(out.Voter) >= out.To
	if !out.Already && !req.DryRun {
		if _, err := govern(ctx, editionChange(r, out.Voter, out.To)); err != nil {
			return UpgradeResult{}, err
		}
		if d, err = r.CurrentDirectory(ctx); err != nil {
			return UpgradeResult{}, err
		}
	}
	out.Missing = slices.DeleteFunc(d.NotReadyFor(out.To), func(name string) bool { return name == out.Voter })
	return out, nil
}
