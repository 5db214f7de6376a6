package merge

import (
	"cmp"
	"context"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/merge/hold"
	"aergo/repo/object"
	"aergo/table/operation"
)

// The revert of a call puts old values back, and is a no-op where they are all in place. That is right if the
// target has its own revert of the call, or has not run the call. But it can also be a coincidence:
//
//	base:   call pay(a, b, 10)   a: 90, b: 110
//	ours:   call pay(b, a, 10)   a: 100, b: 100
//	theirs: revert of the first  put a=100, put b=100
//
// Only one of the two changes would count, and nothing would wait. The editions accept such a block, so
// the producer holds the revert, unless the user chooses the target's side.

// checkRevertsKept fails if the merge has lost the revert of a call. It looks only at the reverts that had an
// effect on the source, so that a choice is made once.
func (m *orderBuilder) checkRevertsKept(ctx context.Context, source branch.Block) error {
	if m.result.Noop == 0 || m.Mode == object.ModeOurs {
		return nil
	}
	chunks := &branch.ChunkReader{Chain: branch.Chain{Objects: m.writer}} // the merge may have signed a batch
	revertedSince := map[object.Hash]map[branch.TxID]bool{}               // by the block that a revert was signed on
	var faults []hold.Fault
	check := func(r callRevert) error {
		runs, err := m.ledger.Verdicts(source).Runs(ctx, r.Batch.Mark.Height, r.Batch.ID)
		if verdict, _ := runset.VerdictOf(runs, r.Index); err != nil || verdict != object.VerdictApplied {
			return err
		}
		if status, err := conflicts.StatusOf(ctx, m.draft.Run.State(), r.call); err != nil || status.IsAbsent {
			return err
		}
		signedOn := r.Batch.Mark.Block
		if revertedSince[signedOn] == nil {
			revertedSince[signedOn], err = findRevertedCalls(ctx, m.ledger, signedOn, m.target)
		}
		if err != nil || revertedSince[signedOn][r.call] {
			return err
		}
		faults = append(faults, m.describeLostRevert(r))
		return nil
	}

	for _, e := range m.draft.Run.Entries() {
		if err := eachCallRevert(ctx, chunks, e.Batch, runset.Only(e.Runs, object.VerdictNoop), check); err != nil {
			return err
		}
	}
	return m.refuseLostReverts(ctx, faults)
}

// findRevertedCalls returns the calls that head has reverted by transactions which the block since lacks.
func findRevertedCalls(ctx context.Context, l *branch.Ledger, since object.Hash, head branch.Block) (map[branch.TxID]bool, error) {
	b, err := l.Block(ctx, since)
	if err != nil {
		return nil, err
	}
	calls, chunks := map[branch.TxID]bool{}, &branch.ChunkReader{Chain: l.Chain}
	err = branch.EachMissing(ctx, l.Verdicts(b), l.Verdicts(head), func(e branch.BatchVerdicts) error {
		applied := slices.DeleteFunc(slices.Clone(e.Runs), func(run object.Run) bool { return !run.Verdict.Applied() })
		return eachCallRevert(ctx, chunks, e.Batch, applied, func(r callRevert) error {
			calls[r.call] = true
			return nil
		})
	})
	return calls, err
}

// callRevert is a transaction that reverts a call.
type callRevert struct {
	branch.StoredTx
	call branch.TxID
}

// eachCallRevert calls fn for the reverts of calls among some runs of a batch.
func eachCallRevert(ctx context.Context, chunks *branch.ChunkReader, id object.Hash, runs []object.Run, fn func(callRevert) error) error {
	return chunks.Each(ctx, id, runs, func(t branch.StoredTx) error {
		if of, at, ok := t.Tx.RevertedCall(); ok {
			return fn(callRevert{t, branch.TxID{Batch: of, Index: at}})
		}
		return nil
	})
}

// describeLostRevert returns the fault of a lost revert, in the first row that it writes.
func (m *orderBuilder) describeLostRevert(r callRevert) hold.Fault {
	f := hold.Fault{
		Txs:   []branch.TxID{{Batch: r.Batch.ID, Index: r.Index}},
		Words: "it reverts a call, but would have no effect, because other changes happen to leave the same values",
	}
	m.ledger.Runtime.Operations(r.Tx, m.ledger.Runtime.Prepare(r.Chunk.Names), func(ops []operation.Op) {
		if len(ops) > 0 {
			f.Rows = []string{string(ops[0].Key)}
		}
	})
	return f
}

// refuseLostReverts returns the error for lost reverts, or nil if there are none.
func (m *orderBuilder) refuseLostReverts(ctx context.Context, faults []hold.Fault) error {
	if faults == nil {
		return nil
	}
	name, row, err := nameRow(ctx, m.draft.Run.State(), []byte(cmp.Or(faults[0].Rows...)))
	if err != nil {
		return err
	}
	problem := "the revert of a call on row " + row + " would have no effect, because other changes happen to leave the same values"
	return hold.Blame(&RowConflictError{Kind: ErrLostRevert, Conflicts: []RowConflict{{name, problem}}}, faults...)
}
