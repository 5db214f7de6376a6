package cellmerge

import (
	"slices"

	"aergo/table/value"
)

// The changes that contract calls make to rows are not recorded as [CellOp] values, so a merge cannot tell
// how much of a cell's value comes from calls and how much from ordinary operations. This file has the rules
// of edition 3 that keep a merge from losing a call's change, or counting it twice.

// followsTarget reports whether the cell holds a number that differs between the two sides only because of
// contract calls and increments. The merge then starts from the target's value, which has the effects of
// exactly the target's calls. The source's calls run again, so only the increments are left to merge.
// Comparing the values instead could split a payment: one of its two cells would get the source's number, and
// the other would keep the target's.
func (c *cellMerge) followsTarget() bool {
	if !c.Options(c.key).KeepsWritesAfterCalls || c.field == Existence {
		return false
	}
	if c.lastCall(c.Ours, c.Theirs) == (Tx{}) && c.lastCall(c.Theirs, c.Ours) == (Tx{}) {
		return false
	}
	for side, b := range c.sides {
		cell := c.rowAt(b).cell(c.field)
		isOther := func(a *CellOp) bool {
			return c.overwritesCell(a) || c.needsReplay(a, side) && c.mayBeOverwrittenOnTarget(a)
		}
		if cell.IsOpen() || !value.IsNumber(cell.Shown()) || slices.ContainsFunc(c.own[side].all, isOther) {
			return false
		}
	}
	return true
}

// overwritesCell reports whether the op a may change the cell other than by an increment.
func (c *cellMerge) overwritesCell(a *CellOp) bool {
	return a.resetsRow() || a.Field == c.field && a.Kind != Add
}

// mayBeOverwrittenOnTarget reports whether the CellOp a changes the cell, and the target has a write that may
// have replaced the result of that change.
func (c *cellMerge) mayBeOverwrittenOnTarget(a *CellOp) bool {
	return a.Field == c.field && slices.ContainsFunc(c.opsOnlyIn(c.Ours, c.Before(a.Tx)).all, c.overwritesCell)
}

// incrementTarget merges a cell whose number differs between the two sides only because of contract calls and
// increments (see followsTarget). It starts from the target's value, subtracts the target's excluded
// increments, and adds the increments that the source brings.
func (c *cellMerge) incrementTarget() Cell {
	brought := filterOps(c.own[1].forField(c.field), func(a *CellOp) bool { return !c.Left[a.Tx] })
	return c.rowAt(c.Ours).cell(c.field).withAdditions(slices.Concat(c.invertExcluded(c.own[0].forField(c.field)), brought))
}

// isStandInForCalls reports whether the row's deletion is attributed to tx only because tx is the target's
// last contract call. An earlier call may really have deleted the row. So the history that tx had seen does
// not show which edits were known when the row was deleted.
func (r *rowMerge) isStandInForCalls(tx Tx) bool {
	if !r.Options(r.key).KeepsWritesAfterCalls || !r.Has(r.Ours, tx) || r.lastCall(r.Ours, r.Before(tx)) == (Tx{}) {
		return false
	}
	return !slices.ContainsFunc(r.opsOnlyIn(r.Ours, r.Before(tx)).forField(Existence), func(a *CellOp) bool { return a.Tx == tx })
}

// mayBeFromUnseenCall reports whether a cell's value may have been written by a contract call that the target
// has and the source lacks. The parameter by is the transaction to which the value is attributed, and tx is
// an incoming transaction that writes the cell.
//
// If tx has waited through an earlier merge, the target's last call may have come from the source in that
// merge. The value is then attributed to that call, even if a call that only the target has wrote it.
func (r *rowMerge) mayBeFromUnseenCall(by, tx Tx) bool {
	unseen := r.lastCall(r.Ours, r.Theirs)
	if !r.Options(r.key).KeepsWritesAfterCalls || unseen == (Tx{}) {
		return false
	}
	return by == unseen || by == r.lastCall(r.Ours, r.Before(tx))
}

// To undo a transaction that the target has, the merge recomputes the cell by replaying its operations,
// starting from a block without that transaction. That block must have exactly the target's contract calls: a
// call that it lacks would be lost, and a call of the source would count twice. The functions below handle
// the cells for which findStart has found no such block.

// missesTargetCalls reports whether recomputing the cell from its value at start, an earlier block, would
// lose the changes of a contract call, or apply them twice. That is so if the merge undoes an operation of
// the target, and the history of start does not have the same calls as the target.
func (c *cellMerge) missesTargetCalls(start Block) bool {
	if !c.Options(c.key).KeepsWritesAfterCalls || c.field == Existence || c.rowAt(c.Ours).Fields == nil {
		return false
	}
	return (c.lastCall(c.Ours, start) != Tx{} || c.lastCall(start, c.Ours) != Tx{}) && c.firstSurplus(c.Ours) != nil
}

// undoKeepingCalls undoes the target's operations that the merge leaves out, without losing the effects of
// the target's contract calls. It returns a block from which to recompute the cell, and the cell at that
// block without these operations. Increments are subtracted from the target's value. A write is undone by
// going back to the block before the write, if no call has changed the cell since then. Otherwise the write
// cannot be undone, and RowResult.CannotUndo is set.
func (c *cellMerge) undoKeepingCalls() (start Block, cell Cell) {
	ours := c.rowAt(c.Ours).cell(c.field)
	isOtherSurplus := func(a *CellOp) bool { return c.Left[a.Tx] && c.overwritesCell(a) }
	if !slices.ContainsFunc(c.own[0].all, isOtherSurplus) {
		since := c.opsOnlyIn(c.Ours, c.rewindSurplus(c.Ours))
		return c.Ours, ours.withAdditions(c.invertExcluded(c.liveAdditions(c.cellOpsWithClears(since))))
	}

	b := c.rewindSurplus(c.Ours)
	isUncalled := c.lastCall(c.Ours, b) == Tx{} || c.isExplainedByOps(c.Ours, b, ours.Shown())
	if c.rowAt(b).Fields != nil && c.lastCall(b, c.Ours) == (Tx{}) && isUncalled {
		return b, c.rowAt(b).cell(c.field)
	}
	c.cannotUndo = true
	return c.Ours, ours
}

// invertExcluded returns the inverses of the increments that the merge excludes.
func (c *cellMerge) invertExcluded(increments []*CellOp) (inverses []*CellOp) {
	for _, a := range increments {
		if negated, err := value.AppendNegated(nil, a.Value); err == nil && c.Left[a.Tx] {
			inverses = append(inverses, &CellOp{Tx: a.Tx, Field: a.Field, Kind: Add, Value: negated})
		}
	}
	return inverses
}
