package ethereum

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"aergo/contract/evm/wire"
	"aergo/ops/plumbing"
	"aergo/ops/rewrite"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/server/ethereum/jsonrpc"
)

// A snapshot of a development branch is a branch of its own, snapshot/BRANCH/NUMBER. So it survives a restart
// of the daemon, and aergo diff shows the changes since the snapshot.

func (v *visit) snapshotPrefix() string { return fmt.Sprintf("snapshot/%s/", v.branch) }

// snapshots returns the branch's snapshots, keyed by number.
func (v *visit) snapshots() (map[uint64]ref.Branch, error) {
	branches, err := v.repo.Inside().Refs.Branches(v.ctx)
	all := map[uint64]ref.Branch{}
	for _, b := range branches {
		rest, is := strings.CutPrefix(string(b.Name), v.snapshotPrefix())
		if n, err := strconv.ParseUint(rest, 10, 63); is && err == nil {
			all[n] = b
		}
	}
	return all, err
}

func (v *visit) snapshot(jsonrpc.Params) (any, error) {
	v.dev.mu.Lock()
	defer v.dev.mu.Unlock()

	head, err := v.head()
	if err != nil {
		return nil, err
	}
	all, err := v.snapshots()
	if err != nil {
		return nil, err
	}
	for n := range all {
		v.dev.lastSnapshot = max(v.dev.lastSnapshot, n)
	}

	v.dev.lastSnapshot++
	name := ref.Name(v.snapshotPrefix() + strconv.FormatUint(v.dev.lastSnapshot, 10))
	_, err = v.repo.CreateBranch(v.ctx, name, head.ID.String())
	return wire.Uint(v.dev.lastSnapshot), err
}

// revert moves the branch back to a snapshot, and deletes that snapshot and all later ones. It returns false
// if there is no such snapshot. Blocks that a remote has are not taken back.
func (v *visit) revert(number wire.Uint) (any, error) {
	v.dev.mu.Lock()
	defer v.dev.mu.Unlock()

	all, err := v.snapshots()
	to, exists := all[uint64(number)]
	if !exists || err != nil {
		return false, err
	}

	defer v.changes.Raise()
	v.dev.nextTimestamps.Delete(v.branch)
	r := v.repo.Inside()
	err = r.Update(v.ctx, "reset", func(c *plumbing.Change) error {
		current, err := r.Refs.Head(v.ctx)
		if err != nil {
			return err
		}
		for n, b := range all {
			if n >= uint64(number) && b.Head == b.Root && b.Name != current.Branch { // keep snapshot branches that are in use
				c.SetBranch(b, ref.Branch{})
			}
		}
		return rewrite.Rewind(v.ctx, c, v.branch, to.Root)
	})
	if errors.Is(err, repo.ErrPublished) || errors.Is(err, repo.ErrShared) || errors.Is(err, rewrite.ErrNotBehind) {
		return nil, errRefused("%v; to continue from the snapshot on a new branch, run aergo branch %s/again %s", err, v.branch, to.Name)
	}
	return true, err
}
