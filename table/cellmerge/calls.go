package cellmerge

import (
	"slices"

	"aergo/table/value"
)

// To undo a transaction that the target has, replay starts from a block without it. The effects of calls are
// not ops, so that block must have exactly the target's calls: a call that it lacks would be lost, and a call
// of the source would count twice. This file handles the cells for which findStart has found no such block.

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
	isOtherSurplus := func(a *CellOp) bool { return c.Left[a.Tx] && (a.resetsRow() || a.Field == c.field && a.Kind != Add) }
	if !slices.ContainsFunc(c.own[0].all, isOtherSurplus) {
		return c.Ours, ours.withAdditions(c.invertSurplus())
	}

	b := c.rewindSurplus(c.Ours)
	isUncalled := c.lastCall(c.Ours, b) == Tx{} || c.isExplainedByOps(c.Ours, b, ours.Shown())
	if c.rowAt(b).Fields != nil && c.lastCall(b, c.Ours) == (Tx{}) && isUncalled {
		return b, c.rowAt(b).cell(c.field)
	}
	c.cannotUndo = true
	return c.Ours, ours
}

// invertSurplus returns the inverses of the excluded increments that the target's value includes.
func (c *cellMerge) invertSurplus() (inverses []*CellOp) {
	since := c.opsOnlyIn(c.Ours, c.rewindSurplus(c.Ours))
	for _, a := range c.liveAdditions(c.cellOpsWithClears(since)) {
		if negated, err := value.AppendNegated(nil, a.Value); err == nil && c.Left[a.Tx] {
			inverses = append(inverses, &CellOp{Tx: a.Tx, Field: a.Field, Kind: Add, Value: negated})
		}
	}
	return inverses
}
