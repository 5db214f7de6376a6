package plumbing

import (
	"slices"

	"aergo/internal/problem"
	"aergo/repo/ref"
)

// ErrQuota says that a host's limit is reached: for a repository, for a person, or in total.
var ErrQuota = problem.New("repo.quota", "the quota is used up")

// Room returns an error that wraps ErrQuota if the repository may not grow by so many bytes; with 0 the
// folder is measured again. An overlay has no quota, since the delegates decide what becomes of it.
func (r *Repository) Room(moreBytes int64) error {
	if room := r.opener.Opts.Room; room != nil && r.Lower == nil {
		return room(moreBytes)
	}
	return nil
}

// keepQuota fails if the change makes the repository larger than it may be. Its objects are in the folder
// already, and go with the rollback.
func (c *Change) keepQuota(verb string) error {
	switch verb {
	case "directory", "upgrade": // a full repository can still be administered
		return nil
	case "erase", "reset", "restore", "store", "undo": // and be made smaller
		return nil
	case "seal", "network": // what has a receipt, or what the delegates have agreed on, is owed
		return nil
	}

	moves := slices.ContainsFunc(c.Branches, func(e RefEdit[ref.Branch]) bool { return e.New.Name != "" }) ||
		slices.ContainsFunc(c.remotes, func(e RefEdit[ref.RemoteBranch]) bool { return e.New.Name != "" }) ||
		slices.ContainsFunc(c.tags, func(e RefEdit[ref.Tag]) bool { return e.New.Name != "" })
	pends := slices.ContainsFunc(c.Pools, func(e PoolEdit) bool { return e.Pending != nil })
	if c.Delegated || !moves && !pends {
		return nil
	}
	if err := c.Repo.Room(0); err != nil || !pends {
		return err
	}
	return c.Repo.Room(c.pendingBytes())
}

// pendingBytes returns about how much the change adds to pools, which are written after the quota is asked.
func (c *Change) pendingBytes() (sum int64) {
	for _, e := range c.Pools {
		if e.Pending == nil {
			continue
		}
		added := e.Pending.Open.SizeBytes()
		if was := e.From.Pending; was != nil && e.From.Sealed == nil && len(was.Closed) == len(e.Pending.Closed) {
			added -= was.Open.SizeBytes()
		}
		sum += int64(max(added, 0))
	}
	return sum
}
