package statemachine

import (
	"context"
	"fmt"
	"iter"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/internal/hint"
	"aergo/merge"
	"aergo/ops/edit"
	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// transition checks that one version of the Tree of Life may follow another, by the rules in
// consensus/directorytree/FORMAT.md. The new blocks have been executed already.
type transition struct {
	repo      *plumbing.Repository
	ledger    *branch.Ledger
	from, to  *directorytree.Tree
	producer  key.Public // the delegate whose turn it is
	maxBlocks int        // the limit on new blocks per branch
	due       []governance.SystemCall
	seated    []key.Public // see Sandbox.SetSeated
	// isUnfinished is set if the producer's turn is not complete: the producer has yet to add the
	// submissions, and the block with the network's own calls, such as for fees (the system block).
	isUnfinished bool

	blocks       []*newBlock // the new blocks of all branches and of the Directory, collected by check
	transactions uint64      // the number of transactions in blocks
}

// check returns an error that wraps directorytree.ErrInvalid if the change breaks a rule, or
// governance.ErrDenied.
func (t *transition) check(ctx context.Context, change *directorytree.Change) error {
	if change.Default != "" {
		return hint.With(fmt.Errorf("%w: the default branch cannot change from %s", directorytree.ErrInvalid, t.from.Default),
			"nothing was changed; a network keeps the default branch that it started with; "+
				"to work on another one, run aergo checkout BRANCH")
	}
	if err := t.checkChains(ctx, change); err != nil {
		return err
	}
	for _, tag := range change.Tags {
		if old, known := t.from.Tag(tag.Name); known {
			return hint.With(fmt.Errorf("tag %s: %w: it cannot move from block %s", tag.Name, directorytree.ErrInvalid, old.Block.Short()),
				"nothing was changed; tags in a network are permanent, so create a tag with another name")
		}
	}
	for _, name := range change.Removed {
		if err := t.checkRemoved(ctx, name); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	if err := t.checkVoters(ctx); err != nil {
		return err
	}
	if !change.Service.IsZero() || len(change.Removed) > 0 {
		if err := t.checkProtected(ctx); err != nil {
			return err
		}
	}
	return t.checkCharter(ctx, change)
}

// checkChains checks the new blocks of the branches and of the Directory, and collects them.
func (t *transition) checkChains(ctx context.Context, change *directorytree.Change) error {
	for _, b := range change.Branches {
		if err := t.checkBranch(ctx, b); err != nil {
			return fmt.Errorf("branch %s: %w", b.Name, err)
		}
	}
	if change.Service.IsZero() {
		return nil
	}
	return t.checkBlocks(ctx, change.Service, t.from.Service, object.Hash{})
}

// checkProtected checks that protected branches still exist, and that a new protection rule takes effect from
// the current head of its branch. New blocks on a protected branch name the Directory that is in force, and
// have already been validated against that Directory.
func (t *transition) checkProtected(ctx context.Context) error {
	d, err := t.ledger.DirectoryAt(ctx, t.to.Service)
	if err != nil {
		return err
	}

	for _, rule := range d.Protections() {
		b, _ := t.to.Branch(ref.Name(rule.Branch))
		if err := t.ledger.ProtectionChecker().CheckHead(ctx, d, rule, b.ID, b.Head); err != nil {
			return err
		}
	}
	return nil
}

// checkBranch checks that an existing branch continues from its old head, and changes in no other way. It
// leaves a new branch to checkNewBranch.
func (t *transition) checkBranch(ctx context.Context, b ref.Branch) error {
	old, known := t.from.Branch(b.Name)
	if !known {
		return t.checkNewBranch(ctx, b)
	}
	if old.ID != b.ID {
		return hint.With(fmt.Errorf("%w: it is replaced by another branch with the same name", directorytree.ErrInvalid),
			"nothing was changed; choose a branch name that is not in use; aergo branch lists the names")
	}
	moved := old
	moved.Head = b.Head
	if moved != b {
		return fmt.Errorf("%w: only its head may change", directorytree.ErrInvalid)
	}
	return t.checkBlocks(ctx, b.Head, old.Head, b.ID)
}

func (t *transition) checkNewBranch(ctx context.Context, b ref.Branch) error {
	// A new branch's ID must be derived from the block at which it starts (its root), its name and its nonce.
	// Only a branch from before the network was founded may instead begin with a block of its own.
	if b.ID != object.BranchID(t.ledger.Directory.Genesis, b.Root, string(b.Name), b.Nonce) {
		return fmt.Errorf("%w: its ID does not match its root and name", directorytree.ErrInvalid)
	}
	root, err := t.ledger.Block(ctx, b.Root)
	if err != nil {
		return err
	}
	if root.Branch.IsZero() {
		return hint.With(fmt.Errorf("%w: it starts at a block of the Directory", directorytree.ErrInvalid),
			"nothing was changed; start the branch at a commit of another branch, not of the list of users and permissions (the "+
				"Directory)")
	}
	native, err := edit.CanAdopt(ctx, t.repo, t.ledger, root)
	if err != nil {
		return err
	}
	if !native {
		return hint.With(fmt.Errorf("%w: it starts at a block of another repository", directorytree.ErrInvalid),
			"nothing was changed; start the branch at a commit that aergo log shows in this repository")
	}
	if err := t.checkRoot(ctx, root); err != nil {
		return err
	}
	return t.checkBlocks(ctx, b.Head, b.Root, b.ID)
}

// checkRoot checks the root of a new branch. The root must be reachable from a branch or tag, be a block of
// this turn, or predate the founding of the network. Otherwise a delegate could secretly make blocks that
// cite an outdated Directory, and start a branch on them.
func (t *transition) checkRoot(ctx context.Context, root branch.Block) error {
	at := root
	for n := 0; n < t.maxBlocks && at.Producer.Key == t.producer && at.Directory == t.from.Service && !at.Parent.IsZero(); n++ {
		var err error
		if at, err = t.ledger.Block(ctx, at.Parent); err != nil {
			return err
		}
	}
	cited, err := t.ledger.DirectoryAt(ctx, at.Directory)
	if err != nil || cited.Network() == nil {
		return err
	}
	has, err := t.isReachable(ctx, t.from, at)
	if err != nil || has {
		return err
	}
	return hint.With(fmt.Errorf("%w: it starts at a block that is on no branch", directorytree.ErrInvalid),
		"nothing was changed; start the branch at a commit that is on one of the network's branches; aergo log shows them")
}

// checkBlocks checks the blocks of the branch with the given id, from head back to, but not including, the
// block whose ID is in the argument after. The delegate whose turn it is must have made them all, and they
// must refer to the Directory as it was before the turn. The Directory's own branch has the zero id.
func (t *transition) checkBlocks(ctx context.Context, head, after, id object.Hash) error {
	start, err := t.ledger.Block(ctx, after)
	if err != nil {
		return err
	}
	for n, at := 0, head; at != after; n++ {
		b, err := t.ledger.Block(ctx, at)
		if err != nil {
			return err
		}
		switch {
		case n == t.maxBlocks:
			return hint.With(fmt.Errorf("%w: more than %d blocks in one turn", directorytree.ErrInvalid, t.maxBlocks),
				"nothing was changed; push or merge fewer commits at a time; if another delegate proposed it, tell its operator")
		case b.Branch != id:
			return fmt.Errorf("%w: block %s belongs to another branch", directorytree.ErrInvalid, at.Short())
		case b.Height <= start.Height:
			return fmt.Errorf("%w: block %s does not descend from %s", directorytree.ErrInvalid, head.Short(), after.Short())
		case b.Producer.Key != t.producer:
			return fmt.Errorf("%w: block %s was produced by another delegate", directorytree.ErrInvalid, at.Short())
		case !id.IsZero() && b.Directory != t.from.Service:
			return fmt.Errorf("%w: block %s refers to a Directory block that is not in effect", directorytree.ErrInvalid, at.Short())
		}
		if err := t.addBlock(ctx, b); err != nil {
			return err
		}
		at = b.Parent
	}
	return nil
}

// addBlock appends a new block to t.blocks, and counts its transactions.
func (t *transition) addBlock(ctx context.Context, b branch.Block) error {
	added, err := readNewBlock(ctx, t.repo, t.ledger, b)
	if err != nil {
		return err
	}
	for i := range added.body.Entries {
		t.transactions += runset.Count(added.body.Entries[i].Runs)
	}
	t.blocks = append(t.blocks, added)
	return nil
}

// checkRemoved checks that a branch is only deleted if another branch or a tag keeps its blocks, or if an
// administrator has abandoned them.
func (t *transition) checkRemoved(ctx context.Context, name ref.Name) error {
	gone, isBranch := t.from.Branch(name)
	if !isBranch {
		return hint.With(fmt.Errorf("%w: a tag cannot be deleted", directorytree.ErrInvalid),
			"nothing was changed; tags in a network are permanent, so leave it, and create a tag with another name if you need one")
	}
	head, err := t.ledger.Block(ctx, gone.Head)
	if err != nil {
		return err
	}
	kept, err := t.isReachable(ctx, t.to, head)
	if err != nil || kept {
		return err
	}
	d, err := t.ledger.DirectoryAt(ctx, t.from.Service)
	if err != nil || d.IsAbandoned(gone.Head) && name != t.from.Default {
		return err
	}
	return hint.With(fmt.Errorf("%w: it cannot be deleted, because %w", directorytree.ErrInvalid, directory.ErrNotAbandoned),
		"nothing was changed; merge it with aergo merge, or have an administrator run aergo branch -D in the folder of a delegate's node")
}

// isReachable reports whether a block is an ancestor of a branch or tag of a tree, merges included.
func (t *transition) isReachable(ctx context.Context, tree *directorytree.Tree, b branch.Block) (bool, error) {
	for id := range headsOn(tree) {
		head, err := t.ledger.Block(ctx, id)
		if err != nil {
			return false, err
		}
		if has, err := merge.IsAncestor(ctx, t.ledger.Chain, b, head); err != nil || has {
			return has, err
		}
	}
	return false, nil
}

// headsOn returns the heads of the branches, and the blocks of the tags, in a Tree of Life. The default
// branch comes first, since most other branches fork from it.
func headsOn(tree *directorytree.Tree) iter.Seq[object.Hash] {
	return func(yield func(object.Hash) bool) {
		if first, _ := tree.Branch(tree.Default); !yield(first.Head) {
			return
		}
		for b := range tree.Branches() {
			if !yield(b.Head) {
				return
			}
		}
		for t := range tree.Tags() {
			if !yield(t.Block) {
				return
			}
		}
	}
}
