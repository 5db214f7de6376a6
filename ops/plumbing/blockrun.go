package plumbing

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path"
	"slices"

	"aergo/branch/wal"
	"aergo/repo/crypt"
	"aergo/repo/object"
	"aergo/repo/oplog"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// A node that moves one branch from final block to final block makes these moves a run, too. A block in a run
// has no intent and no entry in the operation log, and its refs are not synced. So after a power loss the
// branch and its accepted head may be old, empty or torn.
//
// The node's journal makes up for that: before a branch moves, a synced frame names its new final head.
// Whoever ends the run sets the branch to the newest head, and logs one entry for all its blocks. So a backup
// or gc finds every final block, even if the node has not started again.

// JournalFile is the name of a node's journal in NetworkFolder. Package net/replica describes it.
const JournalFile = "journal"

// JournalHeads is the version of the journal's frames whose next element lists final heads, each as the ID of
// a branch followed by that of a block.
const JournalHeads = 2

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

// appendBlock applies a change that fits the open run of blocks.
func (c *Change) appendBlock(ctx context.Context) error {
	err := c.applyRefs(ctx, ref.Unsynced)
	if err != nil {
		c.Repo.clients.Store(nil)
		c.Repo.tryEndRun(ctx)
	}
	return err
}

// logBlocks makes the moves of a run durable, and logs them. entry is the last operation.
func (r *Repository) logBlocks(ctx context.Context, entry *oplog.Entry) error {
	logged := movedBranch(entry)
	now, err := r.newestFinal(ctx, logged)
	if err != nil {
		return err
	}
	if err := r.restoreBranch(ctx, now); err != nil {
		return err
	}
	if now == logged {
		return nil
	}
	entry.Time, entry.Refs = r.Opts.Clock().UTC(), nil
	appendChange(&entry.Refs, "branches/"+string(now.Name), logged, now)
	_, err = r.Log.Append(ctx, *entry)
	return err
}

// newestFinal returns b with the highest of the heads that it, its file and the journal name.
func (r *Repository) newestFinal(ctx context.Context, b ref.Branch) (ref.Branch, error) {
	stored, err := r.Refs.Branch(ctx, b.Name)
	if r.blockRun() != nil { // the journal may be ahead, but this process has yet to move the branch there
		return stored, err
	}
	if err := Ignore(Ignore(err, ref.ErrDamaged), ref.ErrNotFound); err != nil {
		return b, err
	}
	heads, err := r.journaledHeads(b.ID)
	if err != nil {
		return b, err
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return b, err
	}

	reached, height := []object.Hash{b.Head, stored.Head}, uint64(0)
	for _, id := range append(heads, reached...) {
		head, err := l.Block(ctx, id)
		if errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrCorrupt) { // the node fetches it again
			continue
		}
		if err != nil {
			return b, err
		}
		// A block that cites a later Directory must wait until the node has moved that too.
		if head.Height > height && (slices.Contains(reached, id) || head.Directory == l.Directory.ID) {
			height, b.Head = head.Height, id
		}
	}
	return b, nil
}

// journaledHeads returns the final heads of a branch that the journal names. It stops at any damage, which
// the node reports.
func (r *Repository) journaledHeads(branch object.Hash) (heads []object.Hash, _ error) {
	data, err := crypt.SalvageFile(r.FS, path.Join(NetworkFolder, JournalFile))
	for payload, size := wal.Next(data); payload != nil; payload, size = wal.Next(data) {
		data = data[size:]
		frame := object.NewReader(payload)
		if frame.Array(3) != 3 || frame.Uint() != JournalHeads {
			continue
		}
		for pair := range slices.Chunk(frame.Bytes(len(payload)), 2*object.HashSize) {
			if head, ok := bytes.CutPrefix(pair, branch[:]); ok && len(head) == object.HashSize {
				heads = append(heads, object.Hash(head))
			}
		}
	}
	return heads, Ignore(err, os.ErrNotExist)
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
