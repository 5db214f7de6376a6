package cellmerge

import (
	"slices"

	"aergo/table/value"
)

// The effects of calls are not ops, so a value cannot be taken apart into what calls did and what ops did.
// This file has the rules of edition 3 that keep a merge from losing a call's effect, or counting it twice.

// followsTarget reports whether the cell is a number in which the sides differ by calls and increments alone.
// The target's value then has the effects of exactly the target's calls, and the source's calls run again, so
// only the increments are left to merge. Comparing the values instead could copy the source's number into one
// cell of a payment, and keep the target's in the other.
func (c *cellMerge) followsTarget() bool {
	if !c.Options(c.key).KeepsWritesAfterCalls || c.field == Existence {
		return false
	}
	if c.lastCall(c.Ours, c.Theirs) == (Tx{}) && c.lastCall(c.Theirs, c.Ours) == (Tx{}) {
		return false
	}
	for side, b := range c.sides {
		cell := c.rowAt(b).cell(c.field)
		isOther := func(a *CellOp) bool { return c.overwritesCell(a) || c.needsReplay(a, side) && c.isBuriedOnTarget(a) }
		if cell.IsOpen() || !value.IsNumber(cell.Shown()) || slices.ContainsFunc(c.own[side].all, isOther) {
			return false
		}
	}
	return true
}

// overwritesCell reports whether a may change the cell other than by an increment.
func (c *cellMerge) overwritesCell(a *CellOp) bool {
	return a.resetsRow() || a.Field == c.field && a.Kind != Add
}

// isBuriedOnTarget reports whether a changes the cell, and the target has a write that may have replaced it.
func (c *cellMerge) isBuriedOnTarget(a *CellOp) bool {
	return a.Field == c.field && slices.ContainsFunc(c.opsOnlyIn(c.Ours, c.Before(a.Tx)).all, c.overwritesCell)
}

// incrementTarget merges a cell that followsTarget.
func (c *cellMerge) incrementTarget() Cell {
	brought := filterOps(c.own[1].forField(c.field), func(a *CellOp) bool { return !c.Left[a.Tx] })
	return c.rowAt(c.Ours).cell(c.field).withAdditions(slices.Concat(c.invertExcluded(c.own[0].forField(c.field)), brought))
}

// standsForCalls reports whether the deletion of the row is attributed to tx only because tx is the target's
// last call. An earlier call may have deleted the row, so the history that tx saw proves nothing.
func (r *rowMerge) standsForCalls(tx Tx) bool {
	if !r.Options(r.key).KeepsWritesAfterCalls || !r.Has(r.Ours, tx) || r.lastCall(r.Ours, r.Before(tx)) == (Tx{}) {
		return false
	}
	return !slices.ContainsFunc(r.opsOnlyIn(r.Ours, r.Before(tx)).forField(Existence), func(a *CellOp) bool { return a.Tx == tx })
}

// mayBeFromUnseenCall reports whether a value that is attributed to by may come from a call that only the
// target has. tx is an incoming transaction that writes the cell. If tx has waited through an earlier merge,
// the target's last call may be one that came from the source, and the value is attributed to that call.
func (r *rowMerge) mayBeFromUnseenCall(by, tx Tx) bool {
	unseen := r.lastCall(r.Ours, r.Theirs)
	if !r.Options(r.key).KeepsWritesAfterCalls || unseen == (Tx{}) {
		return false
	}
	return by == unseen || by == r.lastCall(r.Ours, r.Before(tx))
}

// To undo a transaction that the target has, replay starts from a block without it. That block must have
// exactly the target's calls: a call that it lacks would be lost, and a call of the source would count twice.
// The functions below handle the cells for which findStart has found no such block.

// missesTargetCalls reports whether the merge undoes an op of the target, and start has other calls than the
// target.
func (c *cellMerge) missesTargetCalls(start Block) bool {
	if !c.Options(c.key).KeepsWritesAfterCalls || c.field == Existence || c.rowAt(c.Ours).Fields == nil {
		return false
	}
	return (c.lastCall(c.Ours, start) != Tx{} || c.lastCall(start, c.Ours) != Tx{}) && c.firstSurplus(c.Ours) != nil
}

// undoBesideCalls returns a block to replay from, and its cell without the surplus ops. Increments are
// subtracted from the target's value. A write is undone by going back to the block before it, if no call has
// changed the cell since. Otherwise it cannot be undone, which RowResult.CannotUndo reports.
func (c *cellMerge) undoBesideCalls() (start Block, cell Cell) {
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
