package statemachine

import (
	"context"
	"errors"
	"sync/atomic"

	"aergo/branch"
	"aergo/consensus/directorytree"
	"aergo/ops/edit"
	redact "aergo/ops/erase"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// FinalizeBlock moves the repository's refs to the trees that its delegates have agreed on. Branches, tags
// and the Directory move to the final tree. The remote branches of NetworkRemote move to the accepted tree,
// whose block may still be abandoned. It then resolves the submissions that the final blocks have decided.
//
// The error wraps ErrAbsent if blocks of either tree are not in the repository. Pending transactions of a
// branch move onto its new head if they still apply there, and are left in place otherwise. A ref that is
// ahead of the final tree stays there until the tree catches up.
//
// The cost depends on the changes since the last call, not on the number of refs. The refs are read again
// only if another program has moved one of them in between.
//
// Values that the final tree has erased are gone when FinalizeBlock returns.
func (m Machine) FinalizeBlock(ctx context.Context, accepted, final *directorytree.Tree) (err error) {
	defer mempool.MeterOf(m.Inside()).Begin(mempool.StageCommit)()

	r := m.Inside()
	defer func() {
		if err == nil {
			mempool.Of(r).SetTree(accepted)
		}
	}()
	if now := knownRefs(r).Swap(nil); now != nil {
		if err := moveRefs(ctx, r, now, accepted, final); err == nil || !isOutdated(err) {
			return err
		}
	}
	isErasing, err := redact.IsInterrupted(r)
	if err != nil {
		return err
	}
	if isErasing { // the node stopped in the middle of an erasure
		if err := redact.Finish(ctx, r); err != nil {
			return err
		}
	}
	now, err := m.readRefs(ctx)
	if err != nil {
		return err
	}
	if err := moveRefs(ctx, r, now, accepted, final); err != nil {
		return err
	}

	// A crash may have come between the last move and its outcomes.
	var all []plumbing.RefEdit[ref.Branch]
	for b := range final.Branches() {
		all = append(all, plumbing.RefEdit[ref.Branch]{Old: b, New: b})
	}
	return mempool.RecordFinalOutcomes(ctx, r, all)
}

// refTrees holds the two versions of the Tree of Life, accepted and final, to which a repository's refs
// currently correspond.
type refTrees struct{ accepted, final *directorytree.Tree }

// knownRefs returns a cache of the branches and tags of r, as the last FinalizeBlock has set them all. The
// cache holds nil if the refs have to be read from the repository.
func knownRefs(r *plumbing.Repository) *atomic.Pointer[refTrees] {
	return plumbing.Shared(r, func(*plumbing.Repository) *atomic.Pointer[refTrees] { return &atomic.Pointer[refTrees]{} })
}

// isOutdated reports whether an error comes from a ref that another program has moved.
func isOutdated(err error) bool {
	return errors.Is(err, ref.ErrConflict) || errors.Is(err, ref.ErrExists) || errors.Is(err, ref.ErrNotFound)
}

// readRefs reads all refs.
func (m Machine) readRefs(ctx context.Context) (*refTrees, error) {
	final, err := m.Tree(ctx)
	if err != nil {
		return nil, err
	}
	remotes, err := m.Inside().Refs.RemoteBranches(ctx, plumbing.NetworkRemote)
	if err != nil {
		return nil, err
	}
	accepted := make([]ref.Branch, len(remotes))
	for i, b := range remotes {
		accepted[i] = ref.Branch{Name: b.Name, Head: b.Head, ID: b.ID, Root: b.Root}
	}
	return &refTrees{accepted: directorytree.NewTree(object.Hash{}, "", accepted, nil), final: final}, nil
}

// moveRefs updates the repository's refs to match two new Trees of Life, accepted and final. The argument now
// holds the two trees that the refs match so far. All final refs move in one atomic change.
func moveRefs(ctx context.Context, r *plumbing.Repository, now *refTrees, accepted, final *directorytree.Tree) error {
	change := directorytree.Diff(now.final, final)
	if change.IsEmpty() { // only the accepted heads move
		diff := directorytree.Diff(now.final, accepted)
		if err := checkPresent(ctx, r, &diff); err != nil {
			return err
		}
		if err := r.SetAcceptedHeads(ctx, acceptedEdits(now.accepted, accepted)); err != nil {
			return err
		}
		knownRefs(r).Store(&refTrees{accepted, final})
		return nil
	}

	reached, erased := false, false
	var moved []plumbing.RefEdit[ref.Branch]
	err := r.Update(ctx, "network", func(c *plumbing.Change) error {
		c.Delegated = true
		for _, to := range [...]*directorytree.Tree{final, accepted} {
			diff := directorytree.Diff(now.final, to)
			if err := checkPresent(ctx, r, &diff); err != nil {
				return err
			}
		}
		var err error
		if reached, err = moveFinal(ctx, r, c, now.final, final); err != nil {
			return err
		}
		if erased, err = erase(ctx, r, c, change.Tags, final); err != nil {
			return err
		}
		moved = c.Branches
		for _, e := range acceptedEdits(now.accepted, accepted) {
			c.SetRemote(e.Old, e.New)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if erased {
		if err := redact.Finish(ctx, r); err != nil {
			return err
		}
	}
	if reached {
		knownRefs(r).Store(&refTrees{accepted, final})
	}
	return mempool.RecordFinalOutcomes(ctx, r, moved)
}

// moveFinal moves the repository's branches, tags and Directory from one Tree of Life, the argument now, to
// another, the argument final. It reports whether all of them match final afterwards. They may not, because a
// ref that is already ahead of final stays where it is.
func moveFinal(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, now, final *directorytree.Tree) (reached bool, err error) {
	diff := directorytree.Diff(now, final)
	reached, err = moveDirectory(ctx, r, c, now.Service, diff.Service)
	if err != nil {
		return false, err
	}
	for _, b := range diff.Branches {
		old, _ := now.Branch(b.Name)
		ahead, err := isBelow(ctx, r, b.Head, old.Head)
		if err == nil && !ahead {
			err = moveBranch(ctx, r, c, old, b)
		}
		if err != nil {
			return false, err
		}
		reached = reached && !ahead
	}
	for _, t := range diff.Tags {
		old, _ := now.Tag(t.Name)
		c.SetTag(old, t)
	}
	for _, name := range diff.Removed {
		if b, known := now.Branch(name); known {
			c.SetBranch(b, ref.Branch{})
		}
		if t, known := now.Tag(name); known && r.Erasures().Contains(t.Object) {
			reached = false
		} else if known {
			c.SetTag(t, ref.Tag{})
		}
	}
	return reached, nil
}

// moveDirectory sets the Directory's head to the block passed as the last argument. It does nothing if that
// hash is zero, or if that block has a lower height than the present head.
func moveDirectory(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, from, to object.Hash) (reached bool, err error) {
	ahead, err := isBelow(ctx, r, to, from)
	if err != nil || ahead || to.IsZero() {
		return !ahead, err
	}
	next, err := r.FreshConfig()
	if err != nil {
		return false, err
	}
	next.Head = to
	c.Config = &next
	return true, nil
}

// isBelow reports whether the block id has a lower height than the block final. That can happen on a joining
// node, which may have received blocks newer than the network's newest certificate. It returns false if
// either hash is zero.
func isBelow(ctx context.Context, r *plumbing.Repository, id, final object.Hash) (bool, error) {
	if id.IsZero() || final.IsZero() {
		return false, nil
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return false, err
	}
	b, last, err := l.BlockPair(ctx, id, final)
	return err == nil && b.Height < last.Height, err
}

// moveBranch moves a branch to a new head, and keeps the branch's pending transactions that still apply
// there.
func moveBranch(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, old, to ref.Branch) error {
	if old.Name == "" {
		c.SetBranch(old, to)
		return nil
	}
	contents, err := r.LoadPending(ctx, old)
	if err != nil {
		return err
	}
	if plumbing.PendingIn(contents) == nil { // saves reading the ledger
		c.SetBranch(old, to)
		return nil
	}
	l, w, err := c.Begin(ctx)
	if err != nil {
		return err
	}
	if c.Config != nil { // the Directory moves, too, and may bring another edition
		d, err := r.Directories.At(ctx, l.Objects, c.Config.DirectoryHead())
		if err != nil {
			return err
		}
		if next := r.NewLedger(r.Store, d); next.Edition > l.Edition {
			l = next
		}
	}
	err = edit.MoveBranch(ctx, c, l, w, old, to)
	if errors.Is(err, branch.ErrStale) {
		c.SetBranch(old, to)
		err = nil
	}
	return err
}

// acceptedEdits compares two snapshots of the network's branches, now and accepted. It returns the edits that
// move the remote-tracking branches of plumbing.NetworkRemote from the first snapshot to the second.
func acceptedEdits(now, accepted *directorytree.Tree) (edits []plumbing.RefEdit[ref.RemoteBranch]) {
	remoteBranch := func(t *directorytree.Tree, name ref.Name) ref.RemoteBranch {
		b, known := t.Branch(name)
		if !known {
			return ref.RemoteBranch{}
		}
		return ref.RemoteBranch{Remote: plumbing.NetworkRemote, Name: name, Head: b.Head, ID: b.ID, Root: b.Root}
	}
	diff := directorytree.Diff(now, accepted)
	changed := diff.Removed
	for _, b := range diff.Branches {
		changed = append(changed, b.Name)
	}
	for _, name := range changed {
		if old, next := remoteBranch(now, name), remoteBranch(accepted, name); old != next {
			edits = append(edits, plumbing.RefEdit[ref.RemoteBranch]{Old: old, New: next})
		}
	}
	return edits
}
