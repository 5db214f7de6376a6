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

// PendingJournal returns the journal that stores a branch's pool.
func (r *Repository) PendingJournal(name ref.Name) *journal.Journal {
	return journal.New(r.FS, ref.Locate(r.FS, path.Join(PoolsFolder, name.File())))
}

// LoadPending reads the pending transactions of b. Committing takes two steps: it records the new block
// beside the pending transactions, in the field Sealed, and then moves the branch. The result has Sealed set
// only if b contains that block.
func (r *Repository) LoadPending(ctx context.Context, b ref.Branch) (journal.Contents, error) {
	c, err := r.PendingJournal(b.Name).Load()
	if err != nil {
		return c, fmt.Errorf("uncommitted changes of %s: %w", b.Name, err)
	}
	if c.Sealed != nil {
		committed, err := r.IsAncestor(ctx, c.Sealed.Block, b.Head)
		if err != nil {
			return c, err
		}
		if !committed {
			// The commit was interrupted before the branch moved, so the transactions are still pending.
			c.Sealed = nil
		}
	}
	return c, nil
}

// PendingIn returns the pending transactions in c, or nil if there are none.
func PendingIn(c journal.Contents) *branch.PendingBatch {
	if c.Pending == nil || c.Sealed != nil || c.Pending.Count() == 0 {
		return nil
	}
	return c.Pending
}

// PendingOrNew returns the pending transactions in c, or an empty list based on head.
func PendingOrNew(c journal.Contents, head branch.Block) *branch.PendingBatch {
	if p := PendingIn(c); p != nil {
		return p
	}
	return branch.NewPendingBatch(head)
}

// ClonePending returns a copy of p that can be modified without affecting p.
func ClonePending(p *branch.PendingBatch) *branch.PendingBatch {
	out := *p
	out.Closed = slices.Clone(p.Closed)
	out.Open = p.Open.Clone()
	return &out
}

// Inbox returns the store of accepted submissions for a branch.
func (r *Repository) Inbox(name ref.Name) *inbox.Inbox {
	return inbox.New(r.FS, ref.Locate(r.FS, InboxFile(name)))
}

// InboxFile returns the folder of a branch's inbox.
func InboxFile(name ref.Name) string { return path.Join(InboxesFolder, name.File()) }

// PendingBranches returns the branches that have a pool on disk, including deleted branches.
func (r *Repository) PendingBranches() ([]ref.Name, error) { return r.BranchFolders(PoolsFolder) }

// BranchFolders returns the branches that have a subfolder in folder.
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
