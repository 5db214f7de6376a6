package plumbing

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/repo/oplog"
	"aergo/repo/store"
)

// MaxUndoable is the number of recent operations that can still be undone after a garbage collection.
const MaxUndoable = 1000

// findTailReference describes a reference to an object in the unreadable tail of a pack, or returns "" if
// there is none. The store calls it before truncating a tail: an unreferenced tail is left over from an
// interrupted append, whereas a referenced tail is damage.
//
// It searches the configuration, refs, pools, inboxes of submitted batches, the record of a change in
// progress (the intent) and the operations that can be undone. It reads no objects.
func (r *Repository) findTailReference(ctx context.Context, t *store.Tail) (by string, err error) {
	c, err := ReadConfig(r.FS)
	if err != nil {
		return "", Ignore(err, ErrNoRepository) // the repository is still being created
	}
	if t.MayHold(c.DirectoryHead()) {
		return ConfigFile, nil
	}
	for _, find := range [...]func(context.Context, *store.Tail) (string, error){r.findTailInRefs, r.findTailInPools, r.findTailInLog} {
		if by, err := find(ctx, t); by != "" || err != nil {
			return by, err
		}
	}
	return "", nil
}

// findTailInRefs looks for a ref whose object may lie in t, the data after the last completed write to the
// last pack. It returns the path of that ref's file, or "".
func (r *Repository) findTailInRefs(ctx context.Context, t *store.Tail) (string, error) {
	branches, err := r.Refs.Branches(ctx)
	if err != nil {
		return "", err
	}
	for _, b := range branches {
		if t.MayHold(b.Head) {
			return path.Join(RefsFolder, "branches", b.Name.File()), nil
		}
	}
	tags, err := r.Refs.Tags(ctx)
	if err != nil {
		return "", err
	}
	for _, g := range tags {
		if t.MayHold(g.Block) || !g.Object.IsZero() && t.MayHold(g.Object) {
			return path.Join(RefsFolder, "tags", g.Name.File()), nil
		}
	}
	seen, err := r.Refs.AllRemoteBranches(ctx)
	if err != nil {
		return "", err
	}
	for _, b := range seen {
		if t.MayHold(b.Head) {
			return path.Join(RefsFolder, "remotes", string(b.Remote), b.Name.File()), nil
		}
	}
	return "", nil
}

// findTailInPools looks for a branch's pool, or its inbox of submitted batches, that refers to an object in
// t, the data after the store's last committed write. It returns the path of that pool or inbox, or "".
func (r *Repository) findTailInPools(_ context.Context, t *store.Tail) (string, error) {
	pools, err := r.PendingBranches()
	if err != nil {
		return "", err
	}
	for _, name := range pools {
		c, err := r.PendingJournal(name).Load()
		if err != nil {
			return "", fmt.Errorf("uncommitted changes of %s: %w", name, err)
		}
		if p := PendingIn(c); p != nil && poolRefersTo(p, t) {
			return path.Join(PoolsFolder, name.File()), nil
		}
	}
	inboxes, err := r.BranchFolders(InboxesFolder)
	if err != nil {
		return "", err
	}
	for _, name := range inboxes {
		c, err := r.Inbox(name).Load()
		if err != nil {
			return "", fmt.Errorf("submissions to %s: %w", name, err)
		}
		for i := range c.Settled {
			if b := c.Settled[i].Block; !b.IsZero() && t.Holds(b) {
				return InboxFile(name), nil
			}
		}
	}
	return "", nil
}

func poolRefersTo(p *branch.PendingBatch, t *store.Tail) bool {
	return t.MayHold(p.Base) || p.Done.Count > 0 && t.MayHold(p.Done.State) ||
		slices.ContainsFunc(p.Closed, func(c object.ChunkRef) bool { return t.MayHold(c.Hash) }) ||
		slices.ContainsFunc(object.ValuesIn(p.Open.Names()), func(v object.BlobRef) bool { return t.MayHold(v.Hash) })
}

// findTailInLog looks for an operation that refers to an object in t, the data after the store's last commit.
// It checks the unfinished operation in IntentFile and the operation log. It returns a description of the
// operation that it finds, or "".
func (r *Repository) findTailInLog(ctx context.Context, t *store.Tail) (string, error) {
	stopped, err := r.unfinishedOperation(ctx)
	if err != nil {
		return "", err
	}
	if stopped != nil && entryRefersTo(stopped, t.MayHold) {
		return IntentFile, nil
	}
	holds := t.MayHold // for the newest operation only: the objects of older operations may have been collected
	left := MaxUndoable
	for entry, err := range r.Log.List(ctx) {
		if err != nil {
			return "", err
		}
		if entryRefersTo(&entry, holds) {
			return fmt.Sprintf("operation %d", entry.N), nil
		}
		holds = t.Holds
		left--
		if left == 0 {
			break
		}
	}
	return "", nil
}

// entryRefersTo reports whether entry refers to an object for which the function holds returns true.
func entryRefersTo(entry *oplog.Entry, holds func(object.Hash) bool) bool {
	for _, ch := range entry.Refs {
		for _, state := range [...]json.RawMessage{ch.Before, ch.After} {
			named, err := ObjectsOfRef(ch.Name, state)
			if err == nil && slices.ContainsFunc(named.All(), holds) {
				return true
			}
		}
	}
	return false
}

// RefObjects are the objects that a ref's record in the operation log points to. Unused fields are zero.
type RefObjects struct {
	Head, Block, Object object.Hash
	Directory           object.Hash `json:"directory_head"`
}

// All returns the hashes in o that are not zero.
func (o RefObjects) All() []object.Hash {
	return slices.DeleteFunc([]object.Hash{o.Head, o.Block, o.Object, o.Directory}, object.Hash.IsZero)
}

// ObjectsOfRef decodes the objects that a branch, tag, remote-tracking branch or the configuration pointed
// to, given its name and record in the operation log.
func ObjectsOfRef(name string, state json.RawMessage) (out RefObjects, err error) {
	switch kind, _, _ := strings.Cut(name, "/"); kind {
	case "branches", "tags", "remotes", ConfigFile:
	default:
		return out, nil
	}
	if len(state) == 0 {
		return out, nil
	}
	if err := json.Unmarshal(state, &out); err != nil {
		return RefObjects{}, errors.Join(oplog.ErrDamaged, err)
	}
	return out, nil
}
