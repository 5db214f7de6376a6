package plumbing

import (
	"slices"

	"aergo/internal/problem"
	"aergo/repo/ref"
)

// ErrQuota means that a host's storage limit is reached: for a repository, for a person, or in total.
var ErrQuota = problem.New("repo.quota", "storage quota exceeded")

// CheckQuota fails with ErrQuota if the repository may not grow by moreBytes. Passing 0 measures the folder
// again. An overlay has no quota, since the delegates decide which blocks are stored.
func (r *Repository) CheckQuota(moreBytes int64) error {
	if check := r.opener.Opts.Room; check != nil && r.Capabilities().Persists {
		return check(moreBytes)
	}
	return nil
}

// HasQuota reports whether a host limits the repository's size.
func (r *Repository) HasQuota() bool { return r.opener.Opts.Room != nil }

// checkQuota fails if the change makes the repository exceed its quota. The new objects are already in the
// folder and so are measured; the rollback removes them.
func (c *Change) checkQuota(op string) error {
	switch op {
	case "directory", "upgrade": // a full repository can still be administered
		return nil
	case "erase", "reset", "restore", "store", "undo": // a full repository can still be made smaller
		return nil
	case "seal", "network": // batches with a receipt and blocks that delegates agreed on must be stored
		return nil
	}

	moves := slices.ContainsFunc(c.Branches, func(e RefEdit[ref.Branch]) bool { return e.New.Name != "" }) ||
		slices.ContainsFunc(c.remotes, func(e RefEdit[ref.RemoteBranch]) bool { return e.New.Name != "" }) ||
		slices.ContainsFunc(c.tags, func(e RefEdit[ref.Tag]) bool { return e.New.Name != "" })
	addsPending := slices.ContainsFunc(c.Pools, func(e PoolEdit) bool { return e.Pending != nil })
	if c.Delegated || !moves && !addsPending {
		return nil
	}
	if err := c.Repo.CheckQuota(0); err != nil || !addsPending {
		return err
	}
	return c.Repo.CheckQuota(c.pendingBytes())
}

// pendingBytes estimates how many bytes of uncommitted transactions the change adds. They are written only
// after the quota check.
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
