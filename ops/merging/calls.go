package merging

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/renumber"
	"aergo/table"
	"aergo/table/value"
)

// checkRowsOfCalls refuses a block that applies a transaction to another row than its author meant.
func (v *Review) checkRowsOfCalls(ctx context.Context) error {
	checker := plumbing.NewRenumberChecker(v.Ledger)
	if v.merge == nil {
		return checker.CheckPick(ctx, v.After)
	}

	err := checker.CheckMerge(ctx, v.Before, v.merge.plan.Source, v.After)
	first, ok := errors.AsType[*renumber.Error](err)
	if !ok {
		return err
	}
	faults := lists.Map(append([]*renumber.Error{first}, first.Later...), func(found *renumber.Error) hold.Fault {
		return hold.Fault{Txs: []branch.TxID{found.Tx}, Rows: []string{found.Row()}, Words: found.Reason()}
	})
	return hold.Blame(err, faults...)
}

// blameFaults refuses a merge in the words of the first fault. It returns nil if there is none.
func blameFaults(faults ...hold.Fault) error {
	if len(faults) == 0 {
		return nil
	}
	return hold.Blame(fmt.Errorf("merge: %w: %s", edit.ErrConflict, faults[0].Words), faults...)
}

// blameCalls is like hold.Blame, but first adds to each fault the merged call that has last changed its
// cells. The policy cannot know which rows a call writes.
func (v *Review) blameCalls(ctx context.Context, refusal error, faults []hold.Fault) error {
	written, err := v.Ledger.Runtime.Written(branch.NewOverlay(ctx, v.Ledger.Runtime, v.Ledger.State(v.After)))
	if err != nil {
		return err
	}
	if len(written) == 0 || v.merge.out.FastForward {
		return hold.Blame(refusal, faults...)
	}

	byRow := map[string][]*hold.Fault{}
	for i := range faults {
		for _, row := range faults[i].Rows {
			byRow[row] = append(byRow[row], &faults[i])
		}
	}
	note := func(t branch.TxTrace) error {
		for i := 0; i < len(t.Effects) && t.IsOfContract; i++ {
			for _, f := range byRow[string(t.Effects[i].Key)] {
				if t.Before[i] == nil || t.After[i] == nil || differIn(t.Before[i], t.After[i], f.Fields...) {
					f.Txs = []branch.TxID{{Batch: t.Batch.ID, Index: t.Index}}
				}
			}
		}
		return nil
	}
	err = v.merge.eachNewBlock(ctx, v.After.ID, func(l *branch.Ledger, b branch.Block) error { return l.Trace(ctx, b, note) })
	if err != nil && !errors.Is(err, branch.ErrErased) && !errors.Is(err, branch.ErrInvalid) { // the policy then tries all calls
		return err
	}
	return hold.Blame(refusal, faults...)
}

// differIn reports whether two rows differ in one of some fields.
func differIn(a, b []byte, fields ...string) bool {
	return slices.ContainsFunc(fields, func(field string) bool {
		x, _ := table.Lookup(a, field)
		y, _ := table.Lookup(b, field)
		return !value.Equal(x, y)
	})
}
