package branch

import (
	"bytes"
	"context"

	"aergo/repo/state"
	"aergo/table/execution"
)

// Schema dependencies. A transaction's declaration, the list of its accesses, is derived from some rows of
// the state before the block, such as a table's rules or a contract's source. Once a transaction may have
// changed such a row, the declarations that depend on the row may be wrong, so later transactions with these
// declarations run alone.
//
// A validator sees the whole block and tracks all dependencies. An executor that resumes from a stored
// PendingResult has not seen the earlier transactions, and could run transactions in parallel that the
// validator would not. So when a declaration depends on a row that differs from the parent's state, the
// executor reads the earlier transactions again. Comparing the rows would miss a row that was changed and
// then changed back, so no PendingResult is stored if that may have happened (see findRevertedDependency).

// trackDependencies makes a transaction run alone if its access list was computed from a row that an earlier
// transaction of the block may have changed. If the transaction may itself change rows from which access
// lists are computed, it records these rows in x.dependencies.
func (x *Executor) trackDependencies(it *stageTx, declared []execution.Access) {
	for i := range declared {
		a := &declared[i]
		if a.Mode == execution.Read && a.Premise&x.dependencies[string(a.Key)] != 0 {
			it.alone = true
		}
	}
	for i := range declared {
		if a := &declared[i]; a.Premise != 0 && a.Mode != execution.Read {
			x.dependencies[string(a.Key)] |= a.Premise
			it.changesDependency = true
		}
	}
}

// resumeState is used by an executor that resumes from a PendingResult, the stored result of earlier
// transactions. It tracks whether these transactions have changed dependencies, the rows from which the
// access lists of later transactions are computed.
type resumeState struct {
	parent, stored state.Tree      // states before the block, and after the transactions of the stored result
	unseen         Span            // transactions of the stored result; empty once their dependencies are tracked
	unchanged      map[string]bool // dependencies that are equal in both states
	// isReverted is set if a transaction may have changed a row on which access lists depend, but that row
	// has the same value as before the block.
	isReverted bool
}

// checkUnseenDependencies is for an executor that has resumed from the stored result of earlier pending
// transactions, without running them. It calls trackUnseen if one of the declared accesses depends on a row
// that these transactions have changed.
func (x *Executor) checkUnseenDependencies(ctx context.Context, declared []execution.Access) error {
	p := x.resumed
	for i := 0; i < len(declared) && p.unseen.Count > 0; i++ {
		a := &declared[i]
		if a.Premise == 0 || a.Mode != execution.Read || p.unchanged[string(a.Key)] {
			continue
		}
		same, err := haveSameRow(ctx, p.parent, p.stored, a.Key)
		if err != nil {
			return err
		}
		if !same {
			return x.trackUnseen(ctx)
		}
		p.unchanged[string(a.Key)] = true
	}
	return nil
}

// trackUnseen is used when execution resumes from a stored result. It reads the transactions that this result
// already covers, and records which parts of the state they may have changed, since the access lists of later
// transactions may depend on these parts.
func (x *Executor) trackUnseen(ctx context.Context) error {
	declarer := NewDeclarer(ctx, x.runtime, x.resumed.parent, x.directory)
	in := newFeed(x.chain, x.runtime, declarer, []Span{x.resumed.unseen}, x.pool.Workers())
	x.resumed.unseen = Span{}
	return in.each(ctx, func(it *stageTx, declared []execution.Access) error {
		x.trackDependencies(it, declared)
		return nil
	})
}

// findRevertedDependency checks the rows in x.dependencies: rows from which access lists are computed, and
// which a transaction may have changed. It sets x.resumed.isReverted if one of these rows has the same value
// as before the block.
func (x *Executor) findRevertedDependency(ctx context.Context) (err error) {
	if x.resumed == nil {
		return nil
	}
	for k := range x.dependencies {
		if x.resumed.isReverted, err = haveSameRow(ctx, x.resumed.parent, x.tree, []byte(k)); err != nil || x.resumed.isReverted {
			break
		}
	}
	return err
}

func haveSameRow(ctx context.Context, a, b state.Tree, k []byte) (bool, error) {
	inA, _, err := a.Get(ctx, k)
	if err != nil {
		return false, err
	}
	inB, _, err := b.Get(ctx, k)
	return bytes.Equal(inA, inB), err
}
