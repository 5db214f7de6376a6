package plumbing

import (
	"context"
	"fmt"
	"os"
	"path"
	"slices"

	"aergo/branch"
	"aergo/branch/inbox"
	"aergo/branch/journal"
	"aergo/repo/durable"
	"aergo/repo/ref"
)

// PendingJournal returns the files of a branch's pool: the transactions that wait for a commit.
func (r *Repository) PendingJournal(name ref.Name) *journal.Journal {
	return journal.New(r.FS, path.Join(PoolsFolder, name.File()))
}

// LoadPending reads the pool of a branch, as of the branch's head. A pool that a commit has sealed
// keeps its Sealed only if that commit has moved the branch.
func (r *Repository) LoadPending(ctx context.Context, b ref.Branch) (journal.Contents, error) {
	c, err := r.PendingJournal(b.Name).Load()
	if err != nil {
		return c, fmt.Errorf("pool of %s: %w", b.Name, err)
	}
	if c.Sealed != nil {
		committed, err := r.IsAncestor(ctx, c.Sealed.Block, b.Head)
		if err != nil {
			return c, err
		}
		if !committed {
			// The commit stopped before its branch moved: the transactions are pending still.
			c.Sealed = nil
		}
	}
	return c, nil
}

// PendingIn returns the transactions that wait in a pool, nil if there are none.
func PendingIn(c journal.Contents) *branch.Pending {
	if c.Pending == nil || c.Sealed != nil || c.Pending.Count() == 0 {
		return nil
	}
	return c.Pending
}

// PendingOrNew returns the transactions that wait in a pool, or an empty list of them on the branch's
// head.
func PendingOrNew(c journal.Contents, head branch.Block) *branch.Pending {
	if p := PendingIn(c); p != nil {
		return p
	}
	return branch.NewPending(head)
}

// ClonePending returns a copy that can be changed while the original stays as it is.
func ClonePending(p *branch.Pending) *branch.Pending {
	out := *p
	out.Closed = slices.Clone(p.Closed)
	out.Open = p.Open.Clone()
	return &out
}

// Inbox returns the batches that were accepted for a branch.
func (r *Repository) Inbox(name ref.Name) *inbox.Inbox {
	return inbox.New(r.FS, InboxFile(name))
}

// InboxFile is the folder of an inbox.
func InboxFile(name ref.Name) string { return path.Join(InboxesFolder, name.File()) }

// PendingBranches returns the names under which pools are stored, those of deleted branches included.
func (r *Repository) PendingBranches() ([]ref.Name, error) { return r.BranchFolders(PoolsFolder) }

// BranchFolders returns the branches that have a folder of their own in another folder of the repository.
func (r *Repository) BranchFolders(folder string) ([]ref.Name, error) {
	infos, err := durable.List(r.FS, folder)
	if err != nil {
		return nil, Ignore(err, os.ErrNotExist)
	}
	var names []ref.Name
	for _, info := range infos {
		if name, err := ref.OfFile(info.Name()); err == nil && info.IsDir() {
			names = append(names, name)
		}
	}
	return names, nil
}
