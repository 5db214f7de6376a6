package merging

import (
	"context"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/contract/link"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
)

// forward records the source as the target's new head.
func (m *job) forward(ctx context.Context) error {
	out, plan := m.out, m.plan
	out.FastForward = true
	out.Applied = plan.Replayed
	out.Inherited = plan.Inherited
	out.Dropped = plan.Dropped
	out.Block, out.Height = plan.Source.ID, plan.Source.Height
	if m.List {
		return listForwarded(ctx, m.ledger, plan, out)
	}
	return nil
}

// canFastForward reports whether the merge can simply move the target to the source's head. allows is the
// plan's MayForward, or its CanForward.
func (m *job) canFastForward(
	ctx context.Context, allows func(context.Context, *branch.Ledger, ref.Branch) (bool, error),
) (bool, error) {
	r := m.repo
	l := m.ledger
	head := m.plan.Target
	source := m.plan.Source

	// In a network, only the delegates may make a branch's blocks. A merge with approvals also needs a new
	// block, to carry them.
	if !m.plan.FastForward || m.Mode != object.ModeExclude || !m.decidesAlone || m.isApproved {
		return false, nil
	}
	if !r.IsFiltered() { // a filtered clone can only fast-forward, and has no changes of its own
		if may, err := allows(ctx, l, m.target); err != nil || !may {
			return false, err
		}
		if may, err := m.policy().AllowsForward(ctx, l, head, source); err != nil || !may {
			return false, err
		}
		if bypasses, err := bypassesClosing(ctx, l, head, source); err != nil || bypasses {
			return false, err
		}
		if leaves, err := m.leavesItsChain(ctx, head, source); err != nil || leaves {
			return false, err
		}
	}
	can, err := m.canAdopt(ctx, source)
	if err != nil {
		return false, err
	}
	if !can || m.from != FromPush {
		return can, nil
	}
	// Others may rely on the keys that calls have given to rows here.
	return plumbing.NewRenumberChecker(l).KeepsKeys(ctx, head, source)
}

// bypassesClosing reports whether fast-forwarding would let transactions evade a closed table or contract,
// that is, a table or contract that only a contract's functions or an administrator may change.
//
// Suppose the source forked, then the target closed a table, and then the source merged the target. The
// source now contains the target, but its own earlier transactions never ran against the closed table. So it
// needs a real merge, which runs them again. Blocks from another repository, such as the origin of this
// clone, are exempt.
func bypassesClosing(ctx context.Context, l *branch.Ledger, target, source branch.Block) (bool, error) {
	cited, err := l.DirectoryAt(ctx, source.Header.Directory)
	if err != nil || cited.Genesis != l.Directory.Genesis {
		return false, err
	}
	before, err := forkState(ctx, l, target, source)
	if err != nil {
		return false, err
	}

	changed, err := edit.ListClosedChanges(ctx, l, before, l.State(target), l.State(target))
	return len(changed) > 0, err
}

// forkState returns the state of the newest block on source's first-parent chain that target contains.
func forkState(ctx context.Context, l *branch.Ledger, target, source branch.Block) (state.Tree, error) {
	_, sourceOnly, err := ancestry.Common(ctx, l.Node, ancestry.Head{Block: target.Node()}, ancestry.Head{Block: source.Node()})
	for b := source; err == nil; b, err = l.Block(ctx, b.Parent) {
		if _, isOwn := sourceOnly[b.ID]; !isOwn || b.Parent.IsZero() {
			return l.State(b), nil
		}
	}
	return state.Tree{}, err
}

// leavesItsChain reports whether a fast-forward must be avoided because of links between ledgers (see package
// link). That is so if the target would move to a block that was made on another branch or in a clone, while
// this ledger links to another or another ledger's link follows the target.
//
// Linked ledgers trust only the blocks of the branch itself, and rely on their outcomes. On another branch, a
// message between the ledgers that timed out here may have run, or may have been sent under another number. A
// clone may still fast-forward to blocks from its upstream repositories.
func (m *job) leavesItsChain(ctx context.Context, target, source branch.Block) (bool, error) {
	l := m.ledger
	isLinked := m.repo.IsLinked(m.target)
	if !isLinked {
		if source.Branch == target.Branch && m.from != FromPush {
			return false, nil
		}
		if _, hasLinks, err := l.State(source).Get(ctx, []byte(schemaRow(link.Table))); err != nil || !hasLinks {
			return false, err
		}
	}
	if m.from == FromPush {
		return true, nil
	}

	// When a repository is shared in a folder, the shared copy keeps the IDs of the branches. So only the
	// Directory that a block refers to distinguishes the copy's blocks from local blocks.
	cited, err := l.DirectoryAt(ctx, source.Header.Directory)
	if err != nil || isLinked && source.Branch == m.target.ID && cited.Genesis == l.Directory.Genesis {
		return false, err
	}
	for up := l.Directory.Upstream; up != nil; up = up.Upstream {
		if up.Genesis == cited.Genesis {
			return false, nil
		}
	}
	return true, nil
}
