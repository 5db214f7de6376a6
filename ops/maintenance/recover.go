package maintenance

import (
	"cmp"
	"context"
	"errors"

	"aergo/branch/wal"
	"aergo/ops/erase"
	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/ops/remote"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// Fetch is like remote.Fetch. If the fetch fails because local objects are damaged, and the remote has all of
// them, it repairs them and retries.
func (v Service) Fetch(ctx context.Context, remoteName string, branch ref.Name) (remote.FetchResult, error) {
	proposal.RestoreRequired(ctx, v.repo, remoteName)
	out, err := remote.Fetch(ctx, v.repo, remoteName, branch)
	repaired := recoverFromDamage(ctx, v.repo, remoteName, err)
	if len(repaired) == 0 {
		return out, err
	}
	out, err = remote.Fetch(ctx, v.repo, remoteName, branch)
	out.Repaired = repaired
	return out, errors.Join(err, finishErasing(ctx, v.repo))
}

// Pull is like remote.Pull, but repairs damaged objects as Fetch does.
func (v Service) Pull(ctx context.Context, req remote.PullRequest) (remote.PullResult, error) {
	proposal.RestoreRequired(ctx, v.repo, req.Remote)
	out, err := remote.Pull(ctx, v.repo, req)
	repaired := recoverFromDamage(ctx, v.repo, req.Remote, err)
	if len(repaired) == 0 {
		return out, err
	}
	out, err = remote.Pull(ctx, v.repo, req)
	out.Fetched.Repaired = repaired
	return out, errors.Join(err, finishErasing(ctx, v.repo))
}

// finishErasing completes an interrupted erasure, if there is one.
func finishErasing(ctx context.Context, r *plumbing.Repository) error {
	isErasing, err := erase.IsInterrupted(r)
	if err != nil {
		return err
	}
	if !isErasing {
		return nil
	}
	return erase.Finish(ctx, r)
}

// recoverFromDamage repairs the local objects from a remote if failure, the error of an exchange with that
// remote, was caused by damage to them. It moves no refs, and returns one line for each repair. It returns
// nil if the failure has another cause, or if the remote lacks some of the missing objects; the user must
// then run Repair.
func recoverFromDamage(ctx context.Context, r *plumbing.Repository, remoteName string, failure error) []string {
	if !isDamage(failure) || ctx.Err() != nil {
		return nil
	}
	unlock, err := r.Acquire(ctx)
	if err != nil {
		return nil
	}
	defer unlock()

	m := repairJob{repo: r, from: []string{cmp.Or(remoteName, string(remote.DefaultName))}}
	if m.repairPacks(ctx) != nil || m.fetchMissingObjects(ctx) != nil {
		return nil
	}
	roots, err := walk.RootsOf(ctx, r)
	if err != nil {
		return nil
	}
	if missing, err := isMissingAny(ctx, r, roots); err != nil || missing {
		return nil
	}
	return m.out.Done
}

// isDamage reports whether err means that stored objects are missing or unreadable. Objects that a partial
// clone omits on purpose do not count.
func isDamage(err error) bool {
	for _, kind := range [...]error{store.ErrCorrupt, store.ErrNotFound, wal.ErrDamaged, object.ErrMalformed} {
		if errors.Is(err, kind) {
			return !plumbing.IsLacking(err)
		}
	}
	return false
}
