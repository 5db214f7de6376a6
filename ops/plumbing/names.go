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

// Undoable is how many of the newest operations can be undone after a garbage collection.
const Undoable = 1000

// namesIn returns what names an object in the tail of the packs: a ref, a pool, an inbox, the intent or an
// operation that can be undone; empty if nothing does. It reads no objects.
func (r *Repository) namesIn(ctx context.Context, t *store.Tail) (by string, err error) {
	c, err := ReadConfig(r.FS)
	if err != nil {
		return "", Ignore(err, ErrNoRepository) // as long as it is being made, nothing counts
	}
	if t.MayHold(c.DirectoryHead()) {
		return ConfigFile, nil
	}
	for _, look := range [...]func(context.Context, *store.Tail) (string, error){r.refIn, r.pendingIn, r.operationIn} {
		if by, err := look(ctx, t); by != "" || err != nil {
			return by, err
		}
	}
	return "", nil
}

// refIn returns a ref that names an object in the tail.
func (r *Repository) refIn(ctx context.Context, t *store.Tail) (string, error) {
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

// pendingIn returns a pool or an inbox that names an object in the tail.
func (r *Repository) pendingIn(_ context.Context, t *store.Tail) (string, error) {
	pools, err := r.PendingBranches()
	if err != nil {
		return "", err
	}
	for _, name := range pools {
		c, err := r.PendingJournal(name).Load()
		if err != nil {
			return "", fmt.Errorf("pool of %s: %w", name, err)
		}
		if p := PendingIn(c); p != nil && poolIn(p, t) {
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
			return "", fmt.Errorf("inbox of %s: %w", name, err)
		}
		for i := range c.Settled {
			if b := c.Settled[i].Block; !b.IsZero() && t.Holds(b) {
				return InboxFile(name), nil
			}
		}
	}
	return "", nil
}

func poolIn(p *branch.Pending, t *store.Tail) bool {
	if t.MayHold(p.Base) || p.Done.Count > 0 && t.MayHold(p.Done.State) {
		return true
	}
	for _, chunk := range p.Closed {
		if t.MayHold(chunk.Hash) {
			return true
		}
	}
	for _, v := range object.ValuesIn(p.Open.Names()) {
		if t.MayHold(v.Hash) {
			return true
		}
	}
	return false
}

// operationIn returns the intent or an operation that names an object in the tail.
func (r *Repository) operationIn(ctx context.Context, t *store.Tail) (string, error) {
	stopped, err := r.interrupted(ctx)
	if err != nil {
		return "", err
	}
	if stopped != nil && entryIn(stopped, t.MayHold) {
		return IntentFile, nil
	}
	holds := t.MayHold // of older ones a garbage collection may have removed what they name
	left := Undoable
	for entry, err := range r.Log.List(ctx) {
		if err != nil {
			return "", err
		}
		if entryIn(&entry, holds) {
			return fmt.Sprintf("operation %d", entry.N), nil
		}
		holds = t.Holds
		if left--; left == 0 {
			break
		}
	}
	return "", nil
}

// entryIn says whether an operation names an object for which holds is true.
func entryIn(entry *oplog.Entry, holds func(object.Hash) bool) bool {
	for _, ch := range entry.Refs {
		for _, state := range [...]json.RawMessage{ch.Before, ch.After} {
			named, err := NamedByRef(ch.Name, state)
			for _, h := range named.All() {
				if err == nil && holds(h) {
					return true
				}
			}
		}
	}
	return false
}

// RefObjects are the objects that the record of a ref names in the operation log; zero for none.
type RefObjects struct {
	Head, Block, Object object.Hash
	Directory           object.Hash `json:"directory_head"`
}

// All returns those of the objects that are named.
func (o RefObjects) All() []object.Hash {
	return slices.DeleteFunc([]object.Hash{o.Head, o.Block, o.Object, o.Directory}, object.Hash.IsZero)
}

// NamedByRef returns the objects that a branch, a tag, a remote's branch or the configuration named, given
// its name and its record in the operation log.
func NamedByRef(name string, state json.RawMessage) (out RefObjects, err error) {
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
