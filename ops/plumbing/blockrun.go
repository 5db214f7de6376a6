package plumbing

import (
	"context"
	"errors"
	"path"

	"aergo/repo/oplog"
	"aergo/repo/ref"
)

// A node that moves one branch from final block to final block makes these moves a run, too. A block in a run
// has no intent, and syncs only its entry in the operation log. So after a power loss the branch and its
// accepted head may be old, empty or torn. Whoever ends the run writes them again, from the last entry.
//
// The node's journal cannot take the place of that entry: only a consensus engine can tell from it which
// blocks are final, and a backup or gc needs the newest heads before the node has started again.

// movedBranch returns the branch that a node's operation has moved. It is zero if the operation has changed
// more than one branch and its accepted head.
func movedBranch(e *oplog.Entry) ref.Branch {
	if e.Verb != "network" || len(e.Pools) > 0 || len(e.Refs) == 0 || len(e.Refs) > 2 {
		return ref.Branch{}
	}
	_, b, _ := decodeChange[ref.Branch](e.Refs[0]) // any other record fails the test of its name
	isAlone := len(e.Refs) == 1 || e.Refs[1].Name == path.Join("remotes", string(NetworkRemote), string(b.Name)) && e.Refs[1].After != nil
	if e.Refs[0].Name != "branches/"+string(b.Name) || !isAlone {
		return ref.Branch{}
	}
	return b
}

// opensBlockRun reports whether an intent has opened a run of blocks that reaches to the last operation. The
// intent of a single block may pass for one, which does no harm.
func opensBlockRun(intent, last *oplog.Entry) bool {
	name := movedBranch(intent).Name
	return name != "" && intent.N <= last.N && name == movedBranch(last).Name
}

// blockRun returns the run of blocks that this process has open, or nil.
func (r *Repository) blockRun() *clientRun {
	if run := r.ownRun(); run != nil && run.isBlocks {
		if now, err := r.currentStamp(); err == nil && now == run.stamp {
			return run
		}
	}
	return nil
}

// appendBlock applies a change that fits the open run of blocks. The entry comes last, since readers keep
// what they have read for as long as the LogStamp stays the same.
func (c *Change) appendBlock(ctx context.Context, entry *oplog.Entry, run clientRun) error {
	r := c.Repo
	err := c.applyRefs(ctx, ref.Unsynced)
	if err == nil {
		_, err = r.Log.Append(ctx, *entry)
	}
	if err != nil {
		r.clients.Store(nil)
		r.tryEndRun(ctx) // sets the branch back
		return err
	}
	c.finishIntent(&run)
	return nil
}

// restoreBranch durably sets a branch to b, and makes its accepted head durable. If that is damaged it
// becomes b's head, until the node sets it again.
func (r *Repository) restoreBranch(ctx context.Context, b ref.Branch) error {
	if err := ref.Overwrite(r.Refs, b); err != nil {
		return err
	}
	accepted, err := r.Refs.RemoteBranch(ctx, NetworkRemote, b.Name)
	if errors.Is(err, ref.ErrDamaged) {
		accepted = ref.RemoteBranch{Remote: NetworkRemote, Name: b.Name, Head: b.Head, ID: b.ID, Root: b.Root}
	} else if err != nil {
		return Ignore(err, ref.ErrNotFound)
	}
	return ref.Overwrite(r.Refs, accepted)
}
