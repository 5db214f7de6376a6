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

// bypassesClosing says whether a source that leads to a target began beside it, before the target closed or
// changed a closed contract or table. The source's transactions were never checked against the closing, so
// they need a merge, not a fast-forward. The branches of the repository that this one was cloned from have
// the last word, and bypass nothing.
func bypassesClosing(ctx context.Context, l *branch.Ledger, target, source branch.Block) (bool, error) {
	runtime, ok := l.Runtime.(*vm.Runtime)
	if !ok || !editions.Of(l.Edition).GuardedContracts {
		return false, nil
	}
	cited, err := l.DirectoryAt(ctx, source.Header.Directory)
	if err != nil || cited.Genesis != l.Directory.Genesis {
		return false, err
	}
	before, err := beginning(ctx, l, target, source)
	if err != nil {
		return false, err
	}

	found, view := false, branch.NewOverlay(ctx, runtime, l.State(target))
	for _, prefix := range [][]byte{{byte(rowkey.KindSchema)}, rowkey.TablePrefix(vm.ContractTable)} {
		within := state.Span{From: prefix, To: rowkey.PrefixEnd(prefix)}
		err := state.DiffWithin(ctx, before, l.State(target), within, func(k, _, _ []byte) error {
			closed, err := runtime.IsClosedAt(view, k)
			found = found || closed
			return err
		})
		if err != nil {
			return false, err
		}
	}
	return found, nil
}

// beginning returns the state on which the blocks of a source's own chain begin that a target does not have.
func beginning(ctx context.Context, l *branch.Ledger, target, source branch.Block) (state.Tree, error) {
	_, alone, err := ancestry.Common(ctx, l.Node, ancestry.Head{Block: target.Node()}, ancestry.Head{Block: source.Node()})
	for b := source; err == nil; b, err = l.Block(ctx, b.Parent) {
		if _, isOwn := alone[b.ID]; !isOwn || b.Parent.IsZero() {
			return l.State(b), nil
		}
	}
	return state.Tree{}, err
}

// leavesItsChain says whether the target, in a ledger with links, would move to a block that was made on
// another branch or in a clone. Other ledgers believe only the blocks of the branch itself, and rely on what
// these have decided: elsewhere a message may have run that has timed out here, or have been sent under
// another number. A clone still moves to what it pulls from the repository that it was cloned from.
func leavesItsChain(ctx context.Context, l *branch.Ledger, target, source branch.Block, isPushed bool) (bool, error) {
	if !editions.Of(l.Edition).BuiltinContracts || source.Branch == target.Branch && !isPushed {
		return false, nil
	}
	schema, _ := rowkey.Schema(link.Table) // whose name is sound
	if _, hasLinks, err := l.State(source).Get(ctx, schema); err != nil || !hasLinks || isPushed {
		return hasLinks, err
	}

	cited, err := l.DirectoryAt(ctx, source.Header.Directory)
	if err != nil {
		return false, err
	}
	for up := l.Directory.Upstream; up != nil; up = up.Upstream {
		if up.Genesis == cited.Genesis {
			return false, nil
		}
	}
	return true, nil
}
