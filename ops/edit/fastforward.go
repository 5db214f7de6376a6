package edit

import (
	"context"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/contract/link"
	"aergo/contract/vm"
	"aergo/repo/editions"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

// bypassesClosing reports whether fast-forwarding would let transactions evade a closed table or contract,
// that is, a table or contract that only a contract's functions or an administrator may change.
//
// Suppose the source forked, then the target closed a table, and then the source merged the target. The
// source now contains the target, but its own earlier transactions never ran against the closed table. So it
// needs a real merge, which runs them again. Blocks from another repository, such as the origin of this
// clone, are exempt.
func bypassesClosing(ctx context.Context, l *branch.Ledger, target, source branch.Block) (bool, error) {
	if !editions.Of(l.Edition).GuardedContracts {
		return false, nil
	}
	cited, err := l.DirectoryAt(ctx, source.Header.Directory)
	if err != nil || cited.Genesis != l.Directory.Genesis {
		return false, err
	}
	before, err := forkState(ctx, l, target, source)
	if err != nil {
		return false, err
	}

	changed, err := listClosedChanges(ctx, l, before, l.State(target), l.State(target))
	return len(changed) > 0, err
}

// listClosedChanges returns the state keys of the schemas and contracts that differ between two states, and
// are closed in a third.
func listClosedChanges(ctx context.Context, l *branch.Ledger, from, to, closedIn state.Tree) (keys []string, _ error) {
	runtime, ok := l.Runtime.(*vm.Runtime)
	if !ok {
		return nil, nil
	}
	view := branch.NewOverlay(ctx, runtime, closedIn)
	for _, prefix := range [][]byte{{byte(rowkey.KindSchema)}, rowkey.TablePrefix(vm.ContractTable)} {
		within := state.Span{From: prefix, To: rowkey.PrefixEnd(prefix)}
		err := state.DiffWithin(ctx, from, to, within, func(k, _, _ []byte) error {
			closed, err := runtime.IsClosedAt(view, k)
			if closed {
				keys = append(keys, string(k))
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return keys, nil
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
func (m *mergeJob) leavesItsChain(ctx context.Context, target, source branch.Block) (bool, error) {
	l := m.ledger
	if !editions.Of(l.Edition).BuiltinContracts {
		return false, nil
	}
	isLinked := m.repo.IsLinked(m.target)
	if !isLinked {
		if source.Branch == target.Branch && !m.IsPushed {
			return false, nil
		}
		schema, _ := rowkey.Schema(link.Table) // a constant, valid name
		if _, hasLinks, err := l.State(source).Get(ctx, schema); err != nil || !hasLinks {
			return false, err
		}
	}
	if m.IsPushed {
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
